#ifndef HOLDFAST_CERRORSTREAM_H
#define HOLDFAST_CERRORSTREAM_H

#include <stddef.h>

// Passes what libraries print to the C stream `stderr` to a function, line by line. Descriptor 2 stays as it is.
void holdfast_divert_stderr(void (*_Nonnull receive)(const void *_Nonnull bytes, size_t count));

#endif
