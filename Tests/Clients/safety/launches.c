// A preloaded library that appends the parent's id and the command line of each new process to the file $LAUNCHES.
// Polling /proc would miss the processes that end at once.
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

__attribute__((constructor)) static void record_launch(void) {
    static char line[1 << 16];
    const char *path = getenv("LAUNCHES");
    if (!path) return;
    int start = snprintf(line, sizeof line, "%d ", (int)getppid());
    int source = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    ssize_t count = source < 0 ? -1 : read(source, line + start, sizeof line - start - 1);
    if (count < 0) abort();
    close(source);
    ssize_t end = start + count;
    for (ssize_t index = start; index < end; index++) {
        if (line[index] == 0 || line[index] == '\n') line[index] = ' ';
    }
    line[end++] = '\n';
    int target = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (target < 0) return;
    if (write(target, line, end) != end) abort();
    close(target);
}
