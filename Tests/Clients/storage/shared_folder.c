// Imitates an SMB or VirtualBox share: a directory cannot be synced, and with NO_MAPPING no database can be mapped.
#define _GNU_SOURCE
#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int file) {
    struct stat status;
    if (fstat(file, &status) == 0 && S_ISDIR(status.st_mode)) return errno = EINVAL, -1;
    return syscall(SYS_fsync, file);
}

#ifdef NO_MAPPING
void *mmap64(void *at, size_t size, int access, int flags, int file, off_t offset) {
    if (file >= 0 && (flags & MAP_SHARED)) return errno = EINVAL, MAP_FAILED;
    return (void *)syscall(SYS_mmap, at, size, access, flags, file, offset);
}

void *mmap(void *at, size_t size, int access, int flags, int file, off_t offset) {
    return mmap64(at, size, access, flags, file, offset);
}
#endif
