#ifndef HOLDFAST_CLINUX_SHIM_H
#define HOLDFAST_CLINUX_SHIM_H

// What glibc declares only for _GNU_SOURCE, or in headers that Swift's Glibc module leaves out. Prototypes as in
// <link.h>, <sys/eventfd.h>, <spawn.h>, <sys/reboot.h>, <sys/stat.h>, <sys/fsuid.h> and <sched.h> of glibc 2.36.
#include <elf.h>
#include <link.h>
#include <malloc.h>
#include <linux/stat.h>
#include <spawn.h>
#include <sys/types.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/reboot.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

extern int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *actions, int from);
extern int posix_spawn_file_actions_addchdir_np(posix_spawn_file_actions_t *actions, const char *path);
struct holdfast_loaded_object {
    ElfW(Addr) address;
    const char *name;
    const ElfW(Phdr) *segments;
    ElfW(Half) count;
};
extern int holdfast_iterate_objects(int (*use)(struct holdfast_loaded_object *, size_t, void *), void *data) __asm__("dl_iterate_phdr");
extern int setfsuid(uid_t user);
extern int setfsgid(gid_t group);
extern int unshare(int flags);
extern int fallocate(int file, int mode, off_t offset, off_t length);
extern int setns(int file, int kind);
extern int statx(int directory, const char *path, int flags, unsigned int mask, struct statx *status);

// mallopt(3), which Swift does not see. Threads that allocate at the same time otherwise get heaps of their own.
static inline void holdfast_share_one_heap(void) { mallopt(M_ARENA_MAX, 1); }

// pidfd_open(2), which glibc has a function for only since 2.36.
static inline int holdfast_pidfd_open(pid_t pid) { return (int)syscall(SYS_pidfd_open, pid, 0u); }

// gettid(2) and PR_SET_NAME, which Swift does not see.
static inline pid_t holdfast_thread_id(void) { return (pid_t)syscall(SYS_gettid); }
static inline void holdfast_name_thread(const char *name) { prctl(PR_SET_NAME, name); }

// mlockall(2) with MCL_CURRENT | MCL_ONFAULT: a page of the present mappings stays in memory once it has been used.
static inline int holdfast_lock_used_pages(void) { return (int)syscall(SYS_mlockall, 1 | 4); }

// POSIX_SPAWN_SETSID: the child leads a session, and so a process group, of its own.
static const short holdfast_spawn_setsid = 0x80;

// CLONE_FS: what threads share of umask, root and working directory. CLONE_NEWNS: mounts.
static const int holdfast_clone_fs = 0x200;
static const int holdfast_clone_newns = 0x20000;

// RENAME_EXCHANGE: two files get each other's name at once.
extern int renameat2(int from_directory, const char *from, int to_directory, const char *to, unsigned int flags);
static const unsigned int holdfast_rename_exchange = 2;

// FALLOC_FL_KEEP_SIZE: room for later writes; the file stays as long as it is.
static const int holdfast_keep_size = 1;

#endif
