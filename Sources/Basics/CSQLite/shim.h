#include <sqlite3.h>

// Swift cannot call a variadic function. It has no effect once SQLite is in use.
static inline void disable_sqlite_memory_statistics(void) { sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }
