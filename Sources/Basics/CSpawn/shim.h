/// glibc has this function since 2.34, but declares it only with _GNU_SOURCE, which Swift does not define. Including
/// <spawn.h> for the type of `actions` would give Swift a second definition of the C library's types.
int posix_spawn_file_actions_addclosefrom_np(void *actions, int from);
