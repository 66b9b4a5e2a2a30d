#pragma once

/// The IANA time zone database of the build host, in the compact input format of zic(8), NUL-terminated.
const char *_Nonnull holdfast_time_zones(void);
