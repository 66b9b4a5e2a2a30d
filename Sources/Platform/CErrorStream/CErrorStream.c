#define _GNU_SOURCE
#include "CErrorStream.h"
#include <stdio.h>

static void (*receiver)(const void *, size_t);

static ssize_t pass_on(void *cookie, const char *bytes, size_t count) {
    (void)cookie;
    receiver(bytes, count);
    return (ssize_t)count;
}

void holdfast_divert_stderr(void (*receive)(const void *, size_t)) {
    receiver = receive;
    FILE *stream = fopencookie(NULL, "w", (cookie_io_functions_t){.write = pass_on});
    if (stream == NULL) return;
    setvbuf(stream, NULL, _IOLBF, 0);
    // In glibc, the standard streams are ordinary variables.
    stderr = stream;
}
