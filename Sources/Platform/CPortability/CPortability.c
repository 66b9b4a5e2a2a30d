// Lets programs that are built on Debian 12 start on RHEL 9 and Amazon Linux 2023 (glibc 2.34, libstdc++ of GCC 11).
//
// The static libraries call four functions that have a newer symbol version on Debian 12. The linker prefers these definitions.
// deploy/package.d/check-symbols reports any other symbol that is too new.
#include <math.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

// GLIBC_2.36. Expat salts its hash tables with it.
void arc4random_buf(void *buffer, size_t size) {
    for (size_t done = 0; done < size; done += 256) {
        if (getentropy((char *)buffer + done, size - done < 256 ? size - done : 256) != 0) abort();
    }
}

// GLIBC_2.35. hypotl has kept its version.
double hypot(double x, double y) { return (double)hypotl(x, y); }
float hypotf(float x, float y) { return (float)hypotl(x, y); }

// GLIBCXX_3.4.30: std::condition_variable::wait(std::unique_lock<std::mutex>&). In libstdc++'s ABI, the variable and the mutex are
// their pthread types, and a lock begins with a pointer to its mutex.
void _ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE(pthread_cond_t *condition, pthread_mutex_t **lock) {
    pthread_cond_wait(condition, *lock);
}
