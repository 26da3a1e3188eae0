// Creates a TAP device, and returns every frame that is sent to it after a fixed time. It stands in
// for netem, which small kernels lack. Frames keep their segmentation offload, so that the line
// costs little processor time, and it ends when its standard input does.
//
//   delay-line DEVICE MICROSECONDS

#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <linux/virtio_net.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

struct frame {
  struct frame *next;
  long long due_ns;
  ssize_t length;
  char bytes[];
};

static long long now_ns(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000000LL + time.tv_nsec;
}

int main(int count, char **args) {
  if (count != 3) return 2;
  long long delay_ns = atoll(args[2]) * 1000;
  struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI | IFF_VNET_HDR};
  strncpy(request.ifr_name, args[1], IFNAMSIZ - 1);
  int tap = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (tap < 0 || ioctl(tap, TUNSETIFF, &request) < 0 ||
      ioctl(tap, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4) < 0) {
    perror("delay-line");
    return 1;
  }
  struct ifreq own = request;
  if (ioctl(tap, SIOCGIFHWADDR, &own) < 0) return 1;
  puts("ready");
  fflush(stdout);

  static char received[1 << 17];
  struct frame *first = NULL, *last = NULL;
  for (;;) {
    while (first != NULL && first->due_ns <= now_ns()) {
      struct frame *due = first;
      first = due->next;
      // A frame that the kernel refuses is lost, as on a wire.
      if (write(tap, due->bytes, due->length) < 0) perror("delay-line");
      free(due);
    }
    long long wait_ns = first == NULL ? 0 : first->due_ns - now_ns();
    if (wait_ns < 0) wait_ns = 0;
    struct timespec wait = {wait_ns / 1000000000, wait_ns % 1000000000};
    struct pollfd events[] = {{.fd = tap, .events = POLLIN}, {.fd = 0, .events = POLLIN}};
    ppoll(events, 2, first == NULL ? NULL : &wait, NULL);
    if (events[1].revents != 0) return 0;
    for (ssize_t length; (length = read(tap, received, sizeof received)) > 0;) {
      struct frame *frame = malloc(sizeof *frame + length);
      if (frame == NULL) return 1;
      *frame = (struct frame){.due_ns = now_ns() + delay_ns, .length = length};
      memcpy(frame->bytes, received, length);
      // Frames of the loopback device have no address, and would return as those of another host.
      char *address = frame->bytes + sizeof(struct virtio_net_hdr);
      if (memcmp(address, "\0\0\0\0\0\0", 6) == 0) memcpy(address, own.ifr_hwaddr.sa_data, 6);
      if (first == NULL) first = frame;
      else last->next = frame;
      last = frame;
    }
  }
}
