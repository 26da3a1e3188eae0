// evict DIRECTORY: syncs the files below the directory, and drops them from the page cache. The
// kernel keeps pages that a process has mapped.

#define _GNU_SOURCE
#include <fcntl.h>
#include <ftw.h>
#include <unistd.h>

static int evict(const char *path, const struct stat *status, int type) {
  int fd = type == FTW_F && S_ISREG(status->st_mode) ? open(path, O_RDONLY) : -1;
  // The server may have removed it meanwhile.
  if (fd < 0) return 0;
  // Unlike fsync, this sends nothing to the disk if the file is clean.
  int failed = sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE_AND_WAIT) ||
               posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  close(fd);
  return failed;
}

int main(int count, char **arguments) { return count != 2 || ftw(arguments[1], evict, 16) != 0; }
