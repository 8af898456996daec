// Preloaded into emulated programs, which start copies of themselves. The kernel cannot run an arm64 program directly,
// so this starts the wrapper PROGRAM.qemu instead, if there is one.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int posix_spawn(pid_t *pid, const char *path, const posix_spawn_file_actions_t *actions,
                const posix_spawnattr_t *attributes, char *const arguments[], char *const environment[]) {
    char wrapper[PATH_MAX];
    snprintf(wrapper, sizeof wrapper, "%s.qemu", path);
    typeof(&posix_spawn) spawn = dlsym(RTLD_NEXT, "posix_spawn");
    return spawn(pid, access(wrapper, X_OK) == 0 ? wrapper : path, actions, attributes, arguments, environment);
}

// Native child processes cannot load this library.
__attribute__((constructor)) static void stop_preloading(void) { unsetenv("LD_PRELOAD"); }
