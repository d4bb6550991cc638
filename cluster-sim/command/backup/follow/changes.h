/* Merges the page items of deltas (replicate/world/image/delta.h), so that each byte counts once.
 * It never sees the pages, so it knows only the bytes that were set. 8 KiB for each changed page. */
#ifndef EIDOLON_COMMAND_FOLLOW_CHANGES_H
#define EIDOLON_COMMAND_FOLLOW_CHANGES_H

#include <glib.h>
#include <stdint.h>

#include "include/status.h"

/* Begin with zeros, and call changes_reset. */
struct changes {
    GTree *pages;
    uint32_t first, end; /* other pages are left out */
    int count_max;       /* `end` falls, so that there are no more pages than this */
};

void changes_reset(struct changes *changes, uint32_t first, int count_max);
void changes_free(struct changes *changes);

/* INVALID, TRUNCATED: the items are malformed. */
MUST_CHECK enum status changes_merge(struct changes *changes, const uint8_t *items, size_t bytes);

/* Append them as page items. */
void changes_encode(const struct changes *changes, GByteArray *out);

/* The first changed page from `from` on; `end` if there is none. */
uint32_t changes_next(const struct changes *changes, uint32_t from);
void changes_apply(const struct changes *changes, uint32_t page, uint8_t *content);

#endif
