// A library for LD_PRELOAD that gives a process the speed of an ordinary cloud volume: 3,000 IOPS,
// 125 MiB/s and 1 ms per request. DISK_IOPS, DISK_MIBS and DISK_MICROS change these figures.
//
// - A read waits for what the kernel fetched from the real disk, including its read-ahead. So does
//   a page fault in a mapped file, if the kernel allows perf events. Cached pages are free.
// - Direct and synchronous writes wait at once. Buffered ones wait when their file is synced, and
//   count as one sequential write. Copies inside the kernel and writes without an offset are free.
// - A synchronous write that allocates blocks also waits for a commit of the file system's journal,
//   if DISK_COMMIT_KIB gives its size.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/perf_event.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { REQUEST_BYTES = 256 << 10, SOCKET_READ_BYTES = 64 << 10, INODE_BUCKETS = 1 << 16 };

static double iops, bytes_per_second, latency, commit_bytes;
static _Atomic double busy_until;
static _Atomic long unsynced_bytes[INODE_BUCKETS], allocated_blocks[INODE_BUCKETS];
static __thread long blocks_read __attribute__((tls_model("initial-exec")));

static double larger(double a, double b) { return a > b ? a : b; }

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static void sleep_until(double time) {
  double seconds = time - now();
  if (seconds > 0) usleep(seconds * 1e6);
}

// Threads take turns, one request at a time. There is no lock, because a signal handler calls this.
static void transfer(long bytes, double began) {
  double done = began;
  do {
    long part = bytes < REQUEST_BYTES ? bytes : REQUEST_BYTES;
    double cost = larger(part / bytes_per_second, 1 / iops), busy = busy_until;
    while (!atomic_compare_exchange_weak(&busy_until, &busy, larger(busy, done) + cost)) {}
    done = larger(busy, done) + cost;
    bytes -= part;
    sleep_until(bytes > 0 ? done : larger(done, began + latency));
  } while (bytes > 0);
}

static void wait_for_blocks_read(double began) {
  struct rusage usage;
  getrusage(RUSAGE_THREAD, &usage);
  long blocks = usage.ru_inblock - blocks_read;
  blocks_read = usage.ru_inblock;
  if (blocks > 0) transfer(blocks * 512, began);
}

static void on_major_fault(int number) {
  int saved = errno;
  wait_for_blocks_read(now());
  errno = saved;
}

// The kernel then sends SIGTRAP to each thread whose page fault needed the disk.
static void watch_major_faults(void) {
  struct perf_event_attr event = {
    .size = sizeof event, .type = PERF_TYPE_SOFTWARE, .config = PERF_COUNT_SW_PAGE_FAULTS_MAJ,
    .sample_period = 1, .sigtrap = 1, .inherit = 1, .inherit_thread = 1, .remove_on_exec = 1,
    .exclude_kernel = 1,
  };
  signal(SIGTRAP, on_major_fault);
  if (syscall(SYS_perf_event_open, &event, 0, -1, -1, PERF_FLAG_FD_CLOEXEC) < 0) {
    perror("cloud disk: reads of mapped files are not slowed");
  }
}

static double setting(const char *name, double otherwise) {
  return getenv(name) ? atof(getenv(name)) : otherwise;
}

__attribute__((constructor)) static void configure(void) {
  iops = setting("DISK_IOPS", 3000);
  bytes_per_second = setting("DISK_MIBS", 125) * (1 << 20);
  latency = setting("DISK_MICROS", 1000) / 1e6;
  commit_bytes = setting("DISK_COMMIT_KIB", 0) * 1024;
  watch_major_faults();
}

static _Atomic long *unsynced_bytes_of(int fd) {
  struct stat status;
  return &unsynced_bytes[fstat(fd, &status) ? 0 : status.st_ino % INODE_BUCKETS];
}

static void after_pread(int fd, long bytes, double began) { wait_for_blocks_read(began); }

// Sockets must not pay for another system call. A short read of a file counts with the next one.
static void after_read(int fd, long bytes, double began) {
  if (bytes > SOCKET_READ_BYTES) wait_for_blocks_read(began);
}

static int has_allocated(int fd) {
  struct stat status;
  if (fstat(fd, &status)) return 0;
  long blocks = status.st_blocks;
  return atomic_exchange(&allocated_blocks[status.st_ino % INODE_BUCKETS], blocks) != blocks;
}

static void after_write(int fd, long bytes, double began) {
  int flags = fcntl(fd, F_GETFL);
  if (flags & (O_DSYNC | O_DIRECT)) transfer(bytes, began);
  else *unsynced_bytes_of(fd) += bytes;
  if (commit_bytes > 0 && flags & O_DSYNC && has_allocated(fd)) transfer(commit_bytes, now());
}

static void after_sync(int fd, long result, double began) {
  transfer(atomic_exchange(unsynced_bytes_of(fd), 0), began);
}

#define WRAP(type, name, after, parameters, ...)           \
  type name parameters {                                   \
    static __typeof__(name) *real;                         \
    if (!real) real = dlsym(RTLD_NEXT, #name);             \
    double began = now();                                  \
    type result = real(fd, ##__VA_ARGS__);                 \
    if (result >= 0 && iops > 0) after(fd, result, began); \
    return result;                                         \
  }

WRAP(ssize_t, read, after_read, (int fd, void *b, size_t n), b, n)
WRAP(ssize_t, pread, after_pread, (int fd, void *b, size_t n, off_t at), b, n, at)
WRAP(ssize_t, pread64, after_pread, (int fd, void *b, size_t n, off64_t at), b, n, at)
WRAP(ssize_t, pwrite, after_write, (int fd, const void *b, size_t n, off_t at), b, n, at)
WRAP(ssize_t, pwrite64, after_write, (int fd, const void *b, size_t n, off64_t at), b, n, at)
WRAP(ssize_t, pwritev, after_write, (int fd, const struct iovec *v, int n, off_t at), v, n, at)
WRAP(ssize_t, pwritev64, after_write, (int fd, const struct iovec *v, int n, off64_t at), v, n, at)
WRAP(int, fsync, after_sync, (int fd))
WRAP(int, fdatasync, after_sync, (int fd))
