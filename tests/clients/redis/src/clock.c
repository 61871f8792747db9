/* Preloaded into redis-server, so that its wall clock is a file of the test: milliseconds since 1970, as one native integer. */

#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/select.h>

static volatile int64_t *milliseconds;

int gettimeofday(struct timeval *time, void *zone) {
    (void)zone;
    if (!milliseconds) {
        milliseconds = mmap(NULL, sizeof *milliseconds, PROT_READ, MAP_SHARED, open(getenv("CLOCK_FILE"), O_RDONLY), 0);
    }
    time->tv_sec = *milliseconds / 1000;
    time->tv_usec = *milliseconds % 1000 * 1000;
    return 0;
}
