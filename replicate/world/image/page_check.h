/* A second page checksum, the *check*, for contents whose hashes collide.
 *
 * hash64 multiplies words of the content with each other. Content that equals one of its constants
 * can make a factor 0 or 2^64 - 1, which erases the other factor and all earlier input. Disks
 * store that hash, so it cannot change, and the check supplements it.
 *
 * Here the second factor is a constant, so no content can erase the state. It guards against
 * faults, not attackers. It is part of the disk and wire formats, and must never change. */
#ifndef EIDOLON_REPLICATE_PAGE_CHECK_H
#define EIDOLON_REPLICATE_PAGE_CHECK_H

#include <stdint.h>

#include "replicate/world/image/page_source.h"

/* The check of `content` (a whole page) as page number `page`. Never 0. */
uint32_t page_check(uint32_t page, const uint8_t *content);

/* That check and image_hash_content, in one pass over the page. */
struct page_sums page_sums_of(uint32_t page, const uint8_t *content);

#endif
