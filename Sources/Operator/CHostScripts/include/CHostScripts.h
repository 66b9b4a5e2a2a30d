#pragma once

/// The scripts in Files, as NUL-terminated UTF-8.
extern const char *_Nonnull const host_script_add_controllers;
extern const char *_Nonnull const host_script_applications;
extern const char *_Nonnull const host_script_archives;
extern const char *_Nonnull const host_script_archiving;
extern const char *_Nonnull const host_script_backups;
extern const char *_Nonnull const host_script_bundle;
extern const char *_Nonnull const host_script_certificates;
extern const char *_Nonnull const host_script_change_address;
extern const char *_Nonnull const host_script_check_configuration;
extern const char *_Nonnull const host_script_cluster_archiving;
extern const char *_Nonnull const host_script_etcd;
extern const char *_Nonnull const host_script_find_database;
extern const char *_Nonnull const host_script_find_patroni;
extern const char *_Nonnull const host_script_growth;
extern const char *_Nonnull const host_script_history;
extern const char *_Nonnull const host_script_maintenance;
extern const char *_Nonnull const host_script_make_etcd_renewable;
extern const char *_Nonnull const host_script_mark;
extern const char *_Nonnull const host_script_need_journal;
extern const char *_Nonnull const host_script_need_rsync;
extern const char *_Nonnull const host_script_patroni;
extern const char *_Nonnull const host_script_pgbackrest_push;
extern const char *_Nonnull const host_script_postgres;
extern const char *_Nonnull const host_script_put_der;
extern const char *_Nonnull const host_script_repository_folder;
extern const char *_Nonnull const host_script_rotate_secret;
extern const char *_Nonnull const host_script_server;
extern const char *_Nonnull const host_script_uninstall;
extern const char *_Nonnull const host_script_unpack;
