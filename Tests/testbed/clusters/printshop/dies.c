/* For LD_PRELOAD: ends the program right after its Nth write to a file whose name contains a text (DIES_AT=N, DIES_ON=TEXT). */
#define _GNU_SOURCE
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static atomic_int writes;

static void written(const char *path) {
    const char *text = getenv("DIES_ON"), *at = getenv("DIES_AT");
    if (text && at && strstr(path, text) && atomic_fetch_add(&writes, 1) + 1 == atoi(at)) kill(getpid(), SIGKILL);
}

static int synced(int result, int file) {
    char link[64], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (result == 0 && readlink(link, path, sizeof path - 1) > 0) written(path);
    return result;
}

int fsync(int file) { return synced((int)syscall(SYS_fsync, file), file); }

int fdatasync(int file) { return synced((int)syscall(SYS_fdatasync, file), file); }
