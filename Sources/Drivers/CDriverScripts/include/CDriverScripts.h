#pragma once

/// The scripts in Files, as NUL-terminated UTF-8.
extern const char *_Nonnull const script_abandon_timelines;
extern const char *_Nonnull const script_clean_replica;
extern const char *_Nonnull const script_compose_image;
extern const char *_Nonnull const script_compose_resume;
extern const char *_Nonnull const script_compose_thaw;
extern const char *_Nonnull const script_copy_old_data;
extern const char *_Nonnull const script_decrypt_wal;
extern const char *_Nonnull const script_enclose;
extern const char *_Nonnull const script_find_unfinished_drop;
extern const char *_Nonnull const script_graft;
extern const char *_Nonnull const script_last_problem;
extern const char *_Nonnull const script_list_files;
extern const char *_Nonnull const script_logged_failures;
extern const char *_Nonnull const script_make_readable;
extern const char *_Nonnull const script_mark_archived;
extern const char *_Nonnull const script_overwrite;
extern const char *_Nonnull const script_prepare_replay;
extern const char *_Nonnull const script_read_access_stamp;
extern const char *_Nonnull const script_read_content;
extern const char *_Nonnull const script_private_server;
extern const char *_Nonnull const script_remote_hook;
extern const char *_Nonnull const script_replace;
extern const char *_Nonnull const script_restore_access_files;
extern const char *_Nonnull const script_save_access;
extern const char *_Nonnull const script_save_own_file;
extern const char *_Nonnull const script_show_setting;
extern const char *_Nonnull const script_ssh_connection;
extern const char *_Nonnull const script_stop_remote_hook;
