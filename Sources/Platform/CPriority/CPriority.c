// Keeps all threads at the priority with which the program was started.
//
// Swift's libdispatch gives each of its threads a nice value by its quality of service, mostly 0, and the threads that those start
// inherit it. The `Nice=` of a unit would hold for the main thread alone, which does no work.
#define _GNU_SOURCE
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

// In place of the C library's. A thread that names itself by 0 gets the priority of the main thread: libdispatch may have
// started it from one that renews leases, whose higher priority it has inherited.
int setpriority(__priority_which_t which, id_t who, int priority) {
    if (which == PRIO_PROCESS && who == 0) priority = getpriority(PRIO_PROCESS, (id_t)getpid());
    return (int)syscall(SYS_setpriority, which, who, priority);
}
