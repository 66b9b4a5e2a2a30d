#include "CVersion.h"

static const char commit[64] __attribute__((section(".holdfast_commit"), used)) = "";

const char *holdfast_commit(void) { return commit; }
