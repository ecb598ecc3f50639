// Preloaded into a server by slow-disk.ts. While the file $SLOW_DISK exists, it holds "syncMs bytesPerSecond pattern",
// and I/O on the matching paths waits. Each delayed call adds a byte to the file $SLOW_DISK_DELAYS.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static double now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

static double cost_ms(const char *rule, int fd, size_t bytes, int is_sync) {
  char pattern[256], name[32], path[PATH_MAX] = "";
  double sync_ms, rate;
  FILE *file = fopen(rule, "re");
  if (!file) return 0;
  int fields = fscanf(file, "%lf %lf %255s", &sync_ms, &rate, pattern);
  fclose(file);
  snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
  if (fields != 3 || readlink(name, path, sizeof path - 1) < 0 || fnmatch(pattern, path, 0)) return 0;
  return bytes * 1e3 / rate + (is_sync || fcntl(fd, F_GETFL) & O_DSYNC ? sync_ms : 0);
}

static void delay(int fd, size_t bytes, int is_sync) {
  const char *rule = getenv("SLOW_DISK");
  // Pipes and sockets cannot seek. Signal handlers write to them, and must not reach stdio.
  if (!rule || lseek(fd, 0, SEEK_CUR) < 0) return;
  double left = cost_ms(rule, fd, bytes, is_sync), end = now_ms() + left;
  if (left == 0) return;
  FILE *delays = fopen(getenv("SLOW_DISK_DELAYS"), "ae");
  if (delays) {
    fputc('.', delays);
    fclose(delays);
  }
  for (; left > 0 && access(rule, F_OK) == 0; left = end - now_ms()) usleep(1000 * (left < 50 ? left : 50));
}

static size_t length(const struct iovec *parts, int count) {
  size_t bytes = 0;
  while (count-- > 0) bytes += parts[count].iov_len;
  return bytes;
}

#define SLOW(type, name, parameters, arguments, bytes, is_sync) \
  static type(*next_##name) parameters;                         \
  type name parameters {                                        \
    if (!next_##name) next_##name = dlsym(RTLD_NEXT, #name);    \
    delay(fd, bytes, is_sync);                                  \
    return next_##name arguments;                               \
  }

SLOW(int, fsync, (int fd), (fd), 0, 1)
SLOW(int, fdatasync, (int fd), (fd), 0, 1)
SLOW(ssize_t, write, (int fd, const void *data, size_t n), (fd, data, n), n, 0)
SLOW(ssize_t, pwrite64, (int fd, const void *data, size_t n, off64_t at), (fd, data, n, at), n, 0)
SLOW(ssize_t, writev, (int fd, const struct iovec *parts, int n), (fd, parts, n), length(parts, n), 0)
SLOW(ssize_t, pwritev, (int fd, const struct iovec *parts, int n, off_t at), (fd, parts, n, at), length(parts, n), 0)
SLOW(ssize_t, pwritev64, (int fd, const struct iovec *parts, int n, off64_t at), (fd, parts, n, at), length(parts, n), 0)
