/* The bytes of a file: pages by their number in it.
 *
 * A page is a frame that stays where it is until the file loses it. So a file grows without a copy,
 * and whoever has mapped it goes on. A page that nobody wrote to is a hole: it costs nothing and
 * reads as zeros. Tables of 512 frames stand above the pages, as many levels as the last one needs. */
#ifndef OBJECTS_LINUX_FILES_PAGES_H
#define OBJECTS_LINUX_FILES_PAGES_H

#include <stdbool.h>
#include <stdint.h>

#define PAGES_NONE UINT64_MAX

struct probe;

/* Zeros: there is no page. */
struct pages {
    uint64_t root;  /* a table, or the only page; 0: there is nothing */
    uint64_t count; /* of pages that are there */
    uint32_t levels, reserved;
};

/* The frame with this page; 0: it is a hole. */
uint64_t pages_find(const struct pages *pages, uint64_t number);
/* Likewise, but 0 also if a table on the way is not resident (paging/paging.h). */
uint64_t pages_find_resident(const struct pages *pages, uint64_t number, struct probe *probe);
/* As pages_find, but a hole gets a page of zeros. 0: there is no memory. */
uint64_t pages_take(struct pages *pages, uint64_t number);
/* Pages from `first` to before `end` become holes; `end` PAGES_NONE: all behind `first`. */
void pages_drop(struct pages *pages, uint64_t first, uint64_t end);
/* The first page from `number` on that is there. PAGES_NONE: there is none. */
uint64_t pages_next(const struct pages *pages, uint64_t number);
/* The number of the `count`th page from the end, where a table counts as a page too. 0: there are
 * no more than that, or all fit one table. */
uint64_t pages_tail(const struct pages *pages, uint64_t count);
/* How many are there. */
uint64_t pages_of_all_files(void);
uint64_t pages_with_tables(void);

#endif
