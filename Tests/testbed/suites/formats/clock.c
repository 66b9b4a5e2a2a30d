// For LD_PRELOAD: moves the wall clock of Holdfast's programs by CLOCK_AHEAD seconds, in either direction.
//
// Holdfast hangs under libfaketime, which also moves Swift's timers. With hosts/clock.c, a clock that is behind ends every wait
// for a semaphore at once, and pg_ctl inherits a clock that disagrees with its server's.
#define _GNU_SOURCE
#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long ahead(void) {
    const char *seconds = getenv("CLOCK_AHEAD");
    return seconds && strstr(program_invocation_short_name, "holdfast") ? atol(seconds) : 0;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = (int)syscall(SYS_clock_gettime, clock, now);
    if (result == 0 && clock == CLOCK_REALTIME) now->tv_sec += ahead();
    return result;
}

// The caller took its deadline from the moved clock, and the kernel compares it with the true one.
int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    struct timespec moved = {deadline->tv_sec - ahead(), deadline->tv_nsec};
    return sem_clockwait(semaphore, CLOCK_REALTIME, &moved);
}
