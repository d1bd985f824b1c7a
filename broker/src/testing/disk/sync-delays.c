// A preloaded library that delays every sync of a process, also those of LevelDB and writes with O_DSYNC.
// The delay in milliseconds is the size of the file $SYNC_DELAY_DIRECTORY/PID; see sync-delays.ts.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static char delay_path[PATH_MAX];

[[gnu::constructor]] static void find_delay_path() {
  const char *directory = getenv("SYNC_DELAY_DIRECTORY");
  if (directory != nullptr) snprintf(delay_path, sizeof delay_path, "%s/%d", directory, getpid());
}

static long long now_ms() {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1'000'000;
}

// The delay is read again while it lasts, so that a test can end a hang.
static void delay_sync() {
  const int saved_errno = errno;
  const long long start_ms = now_ms();
  struct stat delay;
  while (stat(delay_path, &delay) == 0 && now_ms() - start_ms < delay.st_size) usleep(5000);
  errno = saved_errno;
}

static void delay_write(int descriptor) {
  const int flags = fcntl(descriptor, F_GETFL);
  if (flags != -1 && (flags & O_DSYNC) != 0) delay_sync();
}

#define CALL_ORIGINAL(name, ...)                                \
  static typeof(name) *original;                                \
  if (original == nullptr) original = dlsym(RTLD_NEXT, #name); \
  return original(__VA_ARGS__)

int fsync(int descriptor) {
  delay_sync();
  CALL_ORIGINAL(fsync, descriptor);
}

int fdatasync(int descriptor) {
  delay_sync();
  CALL_ORIGINAL(fdatasync, descriptor);
}

int syncfs(int descriptor) {
  delay_sync();
  CALL_ORIGINAL(syncfs, descriptor);
}

ssize_t pwrite64(int descriptor, const void *bytes, size_t count, off64_t position) {
  delay_write(descriptor);
  CALL_ORIGINAL(pwrite64, descriptor, bytes, count, position);
}

ssize_t pwritev64(int descriptor, const struct iovec *buffers, int count, off64_t position) {
  delay_write(descriptor);
  CALL_ORIGINAL(pwritev64, descriptor, buffers, count, position);
}
