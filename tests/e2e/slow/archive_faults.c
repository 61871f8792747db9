/* Preloaded into an archiver. Its wall clock is off by the seconds in the file `offset`, and its disk is full while the
   file `full` exists. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long offset_seconds(void) {
    char digits[32] = {0};
    int file = open("offset", O_RDONLY);
    if (file < 0) return 0;
    long seconds = read(file, digits, sizeof digits - 1) > 0 ? strtol(digits, NULL, 10) : 0;
    close(file);
    return seconds;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int status = (int)syscall(SYS_clock_gettime, clock, now);
    if (clock == CLOCK_REALTIME) now->tv_sec += offset_seconds();
    return status;
}

int fsync(int file) {
    if (access("full", F_OK) != 0) return (int)syscall(SYS_fsync, file);
    errno = ENOSPC;
    return -1;
}
