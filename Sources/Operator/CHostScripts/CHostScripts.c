#include "CHostScripts.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

const char *const host_script_add_controllers = (const char[]){
#embed "Files/add-controllers.sh" suffix(, 0)
};
const char *const host_script_applications = (const char[]){
#embed "Files/applications.sh" suffix(, 0)
};
const char *const host_script_archives = (const char[]){
#embed "Files/archives.sh" suffix(, 0)
};
const char *const host_script_archiving = (const char[]){
#embed "Files/archiving.sh" suffix(, 0)
};
const char *const host_script_backups = (const char[]){
#embed "Files/backups.sh" suffix(, 0)
};
const char *const host_script_bundle = (const char[]){
#embed "Files/bundle.sh" suffix(, 0)
};
const char *const host_script_certificates = (const char[]){
#embed "Files/certificates.sh" suffix(, 0)
};
const char *const host_script_change_address = (const char[]){
#embed "Files/change-address.sh" suffix(, 0)
};
const char *const host_script_check_configuration = (const char[]){
#embed "Files/check-configuration.sh" suffix(, 0)
};
const char *const host_script_cluster_archiving = (const char[]){
#embed "Files/cluster-archiving.sh" suffix(, 0)
};
const char *const host_script_etcd = (const char[]){
#embed "Files/etcd.sh" suffix(, 0)
};
const char *const host_script_find_database = (const char[]){
#embed "Files/find-database.sh" suffix(, 0)
};
const char *const host_script_find_patroni = (const char[]){
#embed "Files/find-patroni.sh" suffix(, 0)
};
const char *const host_script_growth = (const char[]){
#embed "Files/growth.sh" suffix(, 0)
};
const char *const host_script_history = (const char[]){
#embed "Files/history.sh" suffix(, 0)
};
const char *const host_script_maintenance = (const char[]){
#embed "Files/maintenance.sh" suffix(, 0)
};
const char *const host_script_make_etcd_renewable = (const char[]){
#embed "Files/make-etcd-renewable.sh" suffix(, 0)
};
const char *const host_script_mark = (const char[]){
#embed "Files/mark.sh" suffix(, 0)
};
const char *const host_script_need_journal = (const char[]){
#embed "Files/need-journal.sh" suffix(, 0)
};
const char *const host_script_need_rsync = (const char[]){
#embed "Files/need-rsync.sh" suffix(, 0)
};
const char *const host_script_patroni = (const char[]){
#embed "Files/patroni.sh" suffix(, 0)
};
const char *const host_script_pgbackrest_push = (const char[]){
#embed "Files/pgbackrest-push.sh" suffix(, 0)
};
const char *const host_script_postgres = (const char[]){
#embed "Files/postgres.sh" suffix(, 0)
};
const char *const host_script_put_der = (const char[]){
#embed "Files/put-der.sh" suffix(, 0)
};
const char *const host_script_repository_folder = (const char[]){
#embed "Files/repository-folder.sh" suffix(, 0)
};
const char *const host_script_rotate_secret = (const char[]){
#embed "Files/rotate-secret.sh" suffix(, 0)
};
const char *const host_script_server = (const char[]){
#embed "Files/server.sh" suffix(, 0)
};
const char *const host_script_uninstall = (const char[]){
#embed "Files/uninstall.sh" suffix(, 0)
};
const char *const host_script_unpack = (const char[]){
#embed "Files/unpack.sh" suffix(, 0)
};
