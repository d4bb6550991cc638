/* page_limit PAGES: the least that a changed page can cost a leader, in seconds.
 *
 * A plain loop compares so many pages with their copies, hashes them as the formats demand, and
 * copies them. The best of several rounds counts. */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "replicate/limits.h"
#include "replicate/world/image/page_check.h"

enum { ROUNDS = 200, PAGE_BYTES = REPLICATE_PAGE_BYTES };

static volatile uint64_t digest;

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
    const size_t pages = argc == 2 ? strtoul(argv[1], NULL, 10) : 0;
    uint8_t *frames = pages > 0 ? aligned_alloc(PAGE_BYTES, 2 * pages * PAGE_BYTES) : NULL;
    if (frames == NULL)
        errx(2, "usage: page_limit PAGES");
    uint8_t *copies = frames + pages * PAGE_BYTES;
    double best_s = 1e9;
    memset(frames, 1, 2 * pages * PAGE_BYTES);
    for (unsigned round = 0; round < ROUNDS; round++) {
        for (size_t at = PAGE_BYTES - 1; at < pages * PAGE_BYTES; at += PAGE_BYTES)
            frames[at]++; /* the last byte, so that all are compared */
        const double began_s = now_s();
        for (size_t at = 0; at < pages * PAGE_BYTES; at += PAGE_BYTES) {
            if (memcmp(frames + at, copies + at, PAGE_BYTES) != 0) {
                digest = digest + page_sums_of((uint32_t)(at / PAGE_BYTES), frames + at).hash;
                memcpy(copies + at, frames + at, PAGE_BYTES);
            }
        }
        const double took_s = now_s() - began_s;
        best_s = took_s < best_s ? took_s : best_s;
    }
    printf("%g\n", best_s / (double)pages);
    free(frames);
    return 0;
}
