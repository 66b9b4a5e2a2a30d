#include "CTimeZones.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

#if !__has_embed("/usr/share/zoneinfo/tzdata.zi")
#error "/usr/share/zoneinfo/tzdata.zi is missing: install the package tzdata"
#endif

static const unsigned char zones[] = {
#embed "/usr/share/zoneinfo/tzdata.zi" suffix(, )
#embed "legacy.zi" suffix(, 0)
};

const char *holdfast_time_zones(void) { return (const char *)zones; }
