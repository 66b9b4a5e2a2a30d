// A wall clock that is CLOCK_AHEAD seconds off, for LD_PRELOAD. libfaketime also moves Swift's timers, which run on other clocks.
// The target of the link /etc/clock.ahead overrides it.
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = (int)syscall(SYS_clock_gettime, clock, now);
    const char *ahead = getenv("CLOCK_AHEAD");
    if (result != 0 || clock != CLOCK_REALTIME || !ahead) return result;
    char stepped[24] = "";
    int before = errno;
    now->tv_sec += atol(readlink("/etc/clock.ahead", stepped, sizeof stepped - 1) > 0 ? stepped : ahead);
    errno = before;
    return result;
}

time_t time(time_t *place) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (place) *place = now.tv_sec;
    return now.tv_sec;
}
