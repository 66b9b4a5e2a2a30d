// One wall clock for all programs of all hosts, for /etc/ld.so.preload. clock.py writes its jumps to the file JUMPS.
//
// A file's time is moved by the offset that applied when the kernel stamped it. libfaketime applies the current offset to every
// file, so archived WAL would never age.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

// From the true second `since`, the clock is `ahead` seconds ahead. The list ends with zeros.
static const volatile struct { int64_t since, ahead; } *jumps;

__attribute__((constructor)) static void map_jumps(void) {
    int file = open(JUMPS, O_RDONLY);
    void *mapped = mmap(NULL, 4096, PROT_READ, MAP_SHARED, file, 0);
    if (mapped != MAP_FAILED) jumps = mapped;
    close(file);
}

static int64_t moved(int64_t second) {
    int64_t ahead = 0;
    for (int i = 0; jumps && jumps[i].since && jumps[i].since <= second; i++) ahead = jumps[i].ahead;
    return second + ahead;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = (int)syscall(SYS_clock_gettime, clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec = moved(now->tv_sec);
    return result;
}

int gettimeofday(struct timeval *now, void *zone) {
    int result = (int)syscall(SYS_gettimeofday, now, zone);
    if (result == 0) now->tv_sec = moved(now->tv_sec);
    return result;
}

time_t time(time_t *place) {
    struct timeval now;
    gettimeofday(&now, NULL);
    if (place) *place = now.tv_sec;
    return now.tv_sec;
}

// A time in the true future was set by a program, such as rsync, and is already moved.
static int64_t stamped(int64_t second) {
    struct timespec now;
    syscall(SYS_clock_gettime, CLOCK_REALTIME, &now);
    return second > now.tv_sec ? second : moved(second);
}

static int restamp(long result, struct stat *status) {
    if (result != 0) return -1;
    status->st_mtime = stamped(status->st_mtime);
    status->st_ctime = stamped(status->st_ctime);
    return 0;
}

int fstatat(int at, const char *path, struct stat *status, int flags) {
    return restamp(syscall(SYS_newfstatat, at, path, status, flags), status);
}
int fstat(int file, struct stat *status) { return restamp(syscall(SYS_fstat, file, status), status); }
int stat(const char *path, struct stat *status) { return fstatat(AT_FDCWD, path, status, 0); }
int lstat(const char *path, struct stat *status) { return fstatat(AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW); }
int fstatat64(int, const char *, struct stat64 *, int) __attribute__((alias("fstatat")));
int fstat64(int, struct stat64 *) __attribute__((alias("fstat")));
int stat64(const char *, struct stat64 *) __attribute__((alias("stat")));
int lstat64(const char *, struct stat64 *) __attribute__((alias("lstat")));

int statx(int at, const char *path, int flags, unsigned mask, struct statx *status) {
    if (syscall(SYS_statx, at, path, flags, mask, status) != 0) return -1;
    status->stx_mtime.tv_sec = stamped(status->stx_mtime.tv_sec);
    status->stx_ctime.tv_sec = stamped(status->stx_ctime.tv_sec);
    status->stx_btime.tv_sec = stamped(status->stx_btime.tv_sec);
    return 0;
}
