#ifndef HOLDFAST_CVERSION_H
#define HOLDFAST_CVERSION_H

/// The commit that this program was built from; empty unless `deploy/package` has written it into the finished program.
/// That way a new commit compiles and links nothing.
const char *holdfast_commit(void);

#endif
