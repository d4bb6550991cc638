/* An image's backing store, for the pages that have not changed since its checkpoint.
 *
 * No function blocks. BUSY means that the reads have begun, or that there was no room for them:
 * retry at each tick, and within PAGE_SOURCE_RETRY_NS. Each call uses the then current checkpoint,
 * so no stale read is delivered. CORRUPT: the page is lost. IO_ERROR: the disk failed. */
#ifndef EIDOLON_REPLICATE_PAGE_SOURCE_H
#define EIDOLON_REPLICATE_PAGE_SOURCE_H

#include <stdint.h>

#include "include/status.h"

enum { PAGE_SOURCE_RETRY_NS = 1000000 };

/* Both are 0 for a page of zeros. `check` alone is 0 if an old disk has none. */
struct page_sums {
    uint64_t hash;
    uint32_t check;
    uint32_t reserved; /* 0 */
};

/* Sums over all pages of an image, without its record. */
struct image_sums {
    uint64_t digest, checks;
    uint32_t pages; /* that are not zeros */
};

/* The pages of a source that its successor has changed or lacks. Pages of zeros are not listed. */
enum { STALE_GROUPS_MAX = 1024 };
struct stale_pages {
    uint32_t count;
    struct stale_group {
        uint64_t pages; /* bit n: page `first` + n */
        uint32_t first;
    } groups[STALE_GROUPS_MAX];
};

struct page_source {
    void *context;
    /* Reads only the map. */
    enum status (*find)(void *context, uint32_t page, struct page_sums *out);
    /* The verified content and both sums. NOT_FOUND: the page is zeros. Up to `ahead` following
     * pages come with the same read if they follow on the disk; ask for them at once afterwards.
     * With `content` NULL it only checks that the page has come (OK), and `out` may be NULL. */
    enum status (*read)(void *context, uint32_t page, uint32_t ahead, uint8_t *content,
                        struct page_sums *out);
    /* The first page from `from` on that is not zeros. EMPTY: there is none. */
    enum status (*next)(void *context, uint32_t from, uint32_t *page);
    /* All pages are zeros from now on, and the next checkpoint builds on that. */
    void (*clear)(void *context);
};

#endif
