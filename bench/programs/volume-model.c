/*
 * A model of a cloud volume: a FUSE file system with the single file "device", which is kept in memory.
 *
 * An operation waits for its turn under the limits on operations and bytes per second, and then for the latency.
 * Operations overlap, as on a network volume, and one of more than 256 KiB counts as several.
 *
 * usage: volume-model MOUNT_POINT SIZE_BYTES OPERATIONS_PER_SECOND BYTES_PER_SECOND LATENCY_SECONDS
 */
#define FUSE_USE_VERSION 31
#include <errno.h>
#include <fuse.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>

#define OPERATION_BYTES_MAX (256 * 1024)

static char *content;
static off_t size_bytes;
static double operations_per_second, bytes_per_second, latency_seconds;

static pthread_mutex_t schedule_lock = PTHREAD_MUTEX_INITIALIZER;
/* The times from which each limit admits the next operation, in seconds of the monotonic clock. */
static double operations_free_at, bytes_free_at;

static double later(double left, double right) {
    return left > right ? left : right;
}

static void wait_for_completion(size_t length) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    double now = time.tv_sec + time.tv_nsec / 1e9;
    size_t operation_count = (length + OPERATION_BYTES_MAX - 1) / OPERATION_BYTES_MAX;

    pthread_mutex_lock(&schedule_lock);
    double admitted_at = later(now, later(operations_free_at, bytes_free_at));
    operations_free_at = later(now, operations_free_at) + operation_count / operations_per_second;
    bytes_free_at = later(now, bytes_free_at) + length / bytes_per_second;
    pthread_mutex_unlock(&schedule_lock);

    double done_at = admitted_at + latency_seconds;
    time.tv_sec = (time_t)done_at;
    time.tv_nsec = (long)((done_at - time.tv_sec) * 1e9);
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL) == EINTR) continue;
}

static int describe(const char *path, struct stat *status, struct fuse_file_info *file) {
    if (strcmp(path, "/") == 0) *status = (struct stat){.st_mode = S_IFDIR | 0700, .st_nlink = 2};
    else if (strcmp(path, "/device") == 0) *status = (struct stat){.st_mode = S_IFREG | 0600, .st_nlink = 1, .st_size = size_bytes};
    else return -ENOENT;
    return 0;
}

static int read_device(const char *path, char *target, size_t length, off_t position, struct fuse_file_info *file) {
    if (position + (off_t)length > size_bytes) return -EINVAL;
    wait_for_completion(length);
    memcpy(target, content + position, length);
    return length;
}

static int write_device(const char *path, const char *source, size_t length, off_t position, struct fuse_file_info *file) {
    if (position + (off_t)length > size_bytes) return -ENOSPC;
    memcpy(content + position, source, length);
    wait_for_completion(length);
    return length;
}

int main(int argc, char **argv) {
    if (argc != 6) return 2;
    size_bytes = atoll(argv[2]);
    operations_per_second = atof(argv[3]);
    bytes_per_second = atof(argv[4]);
    latency_seconds = atof(argv[5]);
    content = mmap(NULL, size_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (content == MAP_FAILED) return 1;
    madvise(content, size_bytes, MADV_HUGEPAGE);
    prctl(PR_SET_TIMERSLACK, 1);
    struct fuse_operations operations = {.getattr = describe, .read = read_device, .write = write_device};
    char *arguments[] = {argv[0], "-f", "-o", "max_threads=64,max_idle_threads=64", argv[1]};
    return fuse_main(sizeof arguments / sizeof *arguments, arguments, &operations, NULL);
}
