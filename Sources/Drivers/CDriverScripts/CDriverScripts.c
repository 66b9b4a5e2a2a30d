#include "CDriverScripts.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

const char *const script_abandon_timelines = (const char[]){
#embed "Files/abandon-timelines.sh" suffix(, 0)
};
const char *const script_clean_replica = (const char[]){
#embed "Files/clean-replica.sh" suffix(, 0)
};
const char *const script_compose_image = (const char[]){
#embed "Files/compose-image.sh" suffix(, 0)
};
const char *const script_compose_resume = (const char[]){
#embed "Files/compose-resume.sh" suffix(, 0)
};
const char *const script_compose_thaw = (const char[]){
#embed "Files/compose-thaw.sh" suffix(, 0)
};
const char *const script_copy_old_data = (const char[]){
#embed "Files/copy-old-data.sh" suffix(, 0)
};
const char *const script_decrypt_wal = (const char[]){
#embed "Files/decrypt-wal.sh" suffix(, 0)
};
const char *const script_enclose = (const char[]){
#embed "Files/enclose.sh" suffix(, 0)
};
const char *const script_find_unfinished_drop = (const char[]){
#embed "Files/find-unfinished-drop.sh" suffix(, 0)
};
const char *const script_graft = (const char[]){
#embed "Files/graft.sh" suffix(, 0)
};
const char *const script_last_problem = (const char[]){
#embed "Files/last-problem.sh" suffix(, 0)
};
const char *const script_list_files = (const char[]){
#embed "Files/list-files.sh" suffix(, 0)
};
const char *const script_logged_failures = (const char[]){
#embed "Files/logged-failures.sh" suffix(, 0)
};
const char *const script_make_readable = (const char[]){
#embed "Files/make-readable.sh" suffix(, 0)
};
const char *const script_mark_archived = (const char[]){
#embed "Files/mark-archived.sh" suffix(, 0)
};
const char *const script_overwrite = (const char[]){
#embed "Files/overwrite.sh" suffix(, 0)
};
const char *const script_prepare_replay = (const char[]){
#embed "Files/prepare-replay.sh" suffix(, 0)
};
const char *const script_read_access_stamp = (const char[]){
#embed "Files/read-access-stamp.sh" suffix(, 0)
};
const char *const script_read_content = (const char[]){
#embed "Files/read-content.sh" suffix(, 0)
};
const char *const script_private_server = (const char[]){
#embed "Files/private-server.sh" suffix(, 0)
};
const char *const script_remote_hook = (const char[]){
#embed "Files/remote-hook.sh" suffix(, 0)
};
const char *const script_replace = (const char[]){
#embed "Files/replace.sh" suffix(, 0)
};
const char *const script_restore_access_files = (const char[]){
#embed "Files/restore-access-files.sh" suffix(, 0)
};
const char *const script_save_access = (const char[]){
#embed "Files/save-access.sh" suffix(, 0)
};
const char *const script_save_own_file = (const char[]){
#embed "Files/save-own-file.sh" suffix(, 0)
};
const char *const script_show_setting = (const char[]){
#embed "Files/show-setting.sh" suffix(, 0)
};
const char *const script_ssh_connection = (const char[]){
#embed "Files/ssh-connection.sh" suffix(, 0)
};
const char *const script_stop_remote_hook = (const char[]){
#embed "Files/stop-remote-hook.sh" suffix(, 0)
};
