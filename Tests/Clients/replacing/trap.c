// A preloaded library that numbers the renames and removals of one process, and interrupts it at one of them.
//
// $TRAP names a directory. While it has the file `order` with "TEXT NUMBER ACTION", each such call on a network's files
// is appended to `calls`, if the command line of the process contains TEXT. At call NUMBER, ACTION is one of:
//   before, after   the process is killed before or after the call
//   full            the call fails as on a full disk
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// Every record has this length, so that the size of the file counts the calls of all threads.
enum { RECORD_BYTES = 512 };
enum Action { PASS, AFTER, FULL };

static ssize_t read_text(const char *path, char *text, size_t size) {
    int file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t count = file < 0 ? -1 : read(file, text, size - 1);
    if (file >= 0) close(file);
    text[count < 0 ? 0 : count] = 0;
    return count;
}

static enum Action trap(const char *call, int directory, const char *name) {
    char path[4096], order[256], command[4096], text[128], action[16], record[RECORD_BYTES];
    long number;
    struct stat status;
    if (!getenv("TRAP")) return PASS;
    snprintf(path, sizeof path, "%s/order", getenv("TRAP"));
    if (read_text(path, order, sizeof order) <= 0 || sscanf(order, "%127s %ld %15s", text, &number, action) != 3) return PASS;
    ssize_t length = read_text("/proc/self/cmdline", command, sizeof command);
    if (length <= 0 || !memmem(command, length, text, strlen(text))) return PASS;
    // A call on a file that does not exist changes nothing.
    if ((directory == AT_FDCWD && !strstr(name, ".testnet")) || fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW)) return PASS;
    memset(record, ' ', sizeof record);
    record[snprintf(record, sizeof record - 1, "%s %.400s", call, name)] = ' ';
    record[sizeof record - 1] = '\n';
    snprintf(path, sizeof path, "%s/calls", getenv("TRAP"));
    int calls = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
    if (calls < 0 || write(calls, record, sizeof record) != sizeof record) abort();
    long count = lseek(calls, 0, SEEK_CUR) / RECORD_BYTES;
    close(calls);
    if (count != number) return PASS;
    if (!strcmp(action, "before")) kill(getpid(), SIGKILL);
    return strcmp(action, "full") ? AFTER : FULL;
}

#define TRAPPED(function, directory, name, ...)                                                                        \
    enum Action action = trap(#function, directory, name);                                                             \
    if (action == FULL) return errno = ENOSPC, -1;                                                                     \
    int result = ((__typeof__(&function))dlsym(RTLD_NEXT, #function))(__VA_ARGS__);                                    \
    if (action == AFTER) kill(getpid(), SIGKILL);                                                                      \
    return result;

int rename(const char *from, const char *to) { TRAPPED(rename, AT_FDCWD, from, from, to) }
int renameat(int at, const char *from, int other, const char *to) { TRAPPED(renameat, at, from, at, from, other, to) }
int unlink(const char *name) { TRAPPED(unlink, AT_FDCWD, name, name) }
int unlinkat(int at, const char *name, int flags) { TRAPPED(unlinkat, at, name, at, name, flags) }
int rmdir(const char *name) { TRAPPED(rmdir, AT_FDCWD, name, name) }
int remove(const char *name) { TRAPPED(remove, AT_FDCWD, name, name) }
