/* The pages of a stored image, with the changes that a log makes to them.
 *
 * The changes stay in the form that the log has, and are applied to a page when it is read. So
 * memory is bounded by the size of the log, however many pages it touches. */
#ifndef EIDOLON_COMMAND_DISKS_PAGE_VIEW_H
#define EIDOLON_COMMAND_DISKS_PAGE_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "replicate/world/image/page_source.h"

struct page_change;
struct store_outline;

/* To begin, set the first three fields and zero the others. */
struct page_view {
    struct page_source base; /* never BUSY */
    uint32_t pages_max;
    struct image_sums sums; /* of the base, until page_view_settle adds the changes */
    bool knows_checks;      /* `sums` has them */
    uint8_t *items;
    size_t item_bytes, item_bytes_max;
    struct page_change *changes;
    size_t change_count, change_bytes_max;
};

/* Add the page items of the next delta; copied. INVALID, TRUNCATED: malformed. NO_MEMORY. */
MUST_CHECK enum status page_view_change(struct page_view *view, const uint8_t *items, size_t bytes);

/* After the last change, and before any read. */
void page_view_sort(struct page_view *view);

/* The same, and add the changes to `sums`, once. Reads the changed pages. CORRUPT, IO_ERROR: as the
 * base. */
MUST_CHECK enum status page_view_settle(struct page_view *view);

/* Compute `sums` from all pages instead. Reads the whole map. CORRUPT, IO_ERROR. */
MUST_CHECK enum status page_view_recount(struct page_view *view);

/* The sums of any page. CORRUPT, IO_ERROR. */
MUST_CHECK enum status page_view_find(const struct page_view *view, uint32_t page,
                                      struct page_sums *sums);

/* The first page from `from` on that is not zeros. EMPTY: there is none. CORRUPT, IO_ERROR. */
MUST_CHECK enum status page_view_next(const struct page_view *view, uint32_t from, uint32_t *page,
                                      struct page_sums *sums);

/* The content of any page. Ascending order is the fastest. CORRUPT, IO_ERROR. */
MUST_CHECK enum status page_view_read(const struct page_view *view, uint32_t page,
                                      uint8_t *content);

/* The same, for a caller that needs only `ahead` of the following pages. */
MUST_CHECK enum status page_view_read_ahead(const struct page_view *view, uint32_t page,
                                            uint32_t ahead, uint8_t *content);

/* Apply the changes to an outline of the base. Above the leaves, a child with changes is present
 * and has no summary. CORRUPT, IO_ERROR. */
MUST_CHECK enum status page_view_amend_outline(const struct page_view *view,
                                               struct store_outline *outline);

/* Forget the changes, and free their memory. */
void page_view_drop_changes(struct page_view *view);

#endif
