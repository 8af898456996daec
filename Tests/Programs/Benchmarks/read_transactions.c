// Counts the read transactions of any build, from the outside. storage.py loads it with LD_PRELOAD.
// All processes add to the 64-bit number in the file $READ_TRANSACTIONS.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

static _Atomic uint64_t *count;
static int (*step)(sqlite3_stmt *);

__attribute__((constructor)) static void start(void) {
    const char *path = getenv("READ_TRANSACTIONS");
    int file = path ? open(path, O_RDWR) : -1;
    count = mmap(NULL, sizeof *count, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    step = dlsym(RTLD_NEXT, "sqlite3_step");
    if (count == MAP_FAILED || !step) abort();
    close(file);
}

int sqlite3_step(sqlite3_stmt *statement) {
    // Outside a transaction, a read-only statement is a plain BEGIN, or a query with a transaction of its own.
    if (statement && !sqlite3_stmt_busy(statement) && sqlite3_stmt_readonly(statement) &&
        sqlite3_get_autocommit(sqlite3_db_handle(statement)))
        ++*count;
    return step(statement);
}
