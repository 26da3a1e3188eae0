// A library for LD_PRELOAD that sets the clocks of a process ahead. The file CLOCK_FILE holds the
// number of seconds as an int, and may change while the process runs.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>

static volatile int none, *seconds_ahead = &none;

__attribute__((constructor)) static void configure(void) {
  int fd = open(getenv("CLOCK_FILE"), O_RDONLY | O_CLOEXEC);
  seconds_ahead = mmap(NULL, sizeof(int), PROT_READ, MAP_SHARED, fd, 0);
}

#define FIND_REAL(name) static __typeof__(name) *real; if (!real) real = dlsym(RTLD_NEXT, #name)

int clock_gettime(clockid_t id, struct timespec *time) {
  FIND_REAL(clock_gettime);
  int result = real(id, time);
  int is_cpu_time = id == CLOCK_PROCESS_CPUTIME_ID || id == CLOCK_THREAD_CPUTIME_ID;
  if (!is_cpu_time) time->tv_sec += *seconds_ahead;
  return result;
}

int gettimeofday(struct timeval *time, void *zone) {
  FIND_REAL(gettimeofday);
  int result = real(time, zone);
  time->tv_sec += *seconds_ahead;
  return result;
}

// The kernel compares the deadline with its own clock.
int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *lock, const struct timespec *at) {
  FIND_REAL(pthread_cond_timedwait);
  return real(cond, lock, &(struct timespec){at->tv_sec - *seconds_ahead, at->tv_nsec});
}
