#pragma once

#include <sqlite3.h>

/// Makes SQLite copy a bound value. Swift cannot import the macro.
static inline sqlite3_destructor_type holdfast_sqlite_transient(void) { return SQLITE_TRANSIENT; }
