// For LD_PRELOAD. Reads of live.db wait while the file live.db.hang exists beside it, take 5 ms
// while live.db.slow does, and fail while live.db.fail does.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static int is_marked(int fd, const char *suffix) {
  char link[32], path[1024];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path - 8);
  if (length < 0) return 0;
  strcpy(path + length, suffix);
  return access(path, F_OK) == 0;
}

ssize_t pread64(int fd, void *bytes, size_t length, off64_t position) {
  static __typeof__(pread64) *real;
  if (!real) real = dlsym(RTLD_NEXT, "pread64");
  while (is_marked(fd, ".hang")) usleep(10000);
  if (is_marked(fd, ".slow")) usleep(5000);
  if (!is_marked(fd, ".fail")) return real(fd, bytes, length, position);
  errno = EIO;
  return -1;
}
