// With LD_PRELOAD, kills the process as soon as it has synced its journal or a hook ledger for the DIE_AFTER-th time.
#define _GNU_SOURCE
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static atomic_int count;

int fsync(int file) {
    char link[64], path[4096] = {0};
    int result = syscall(SYS_fsync, file);
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    const char *name = readlink(link, path, sizeof path - 1) > 0 ? strrchr(path, '/') : NULL;
    if (name && (!strcmp(name, "/coordination.sqlite-wal") || !strcmp(name, "/hooks")) && ++count == atoi(getenv("DIE_AFTER")))
        kill(getpid(), SIGKILL);
    return result;
}

int fdatasync(int file) { return fsync(file); }
