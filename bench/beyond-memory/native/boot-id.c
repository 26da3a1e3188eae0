// A library for LD_PRELOAD that makes Node.js read the boot id from the file BOOT_ID_FILE.

#define _GNU_SOURCE
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = flags & (O_CREAT | O_TMPFILE) ? va_arg(rest, int) : 0;
  va_end(rest);
  if (strcmp(path, "/proc/sys/kernel/random/boot_id") == 0) path = getenv("BOOT_ID_FILE");
  return openat64(AT_FDCWD, path, flags, mode);
}
