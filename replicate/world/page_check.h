/* A page's check: what tells two contents of a page apart where their hashes do not.
 *
 * hash64 multiplies words of the content with each other. Where a factor is 0 or 2^64 - 1, as it
 * is if the content has one of the hash's own constants there, the product is the same whatever
 * the other factor is, and what stands before is forgotten. Nodes of release 0.1 compare and
 * store that hash, so it stays what it is, and the check stands beside it.
 *
 * Here the second factor is always the same constant, so no content can choose it: each word
 * goes into a state that keeps what it had. It guards against faults, not against attackers, and
 * is part of the formats on disk and on the wire: it must never change. */
#ifndef EIDOLON_REPLICATE_PAGE_CHECK_H
#define EIDOLON_REPLICATE_PAGE_CHECK_H

#include <stdint.h>

#include "replicate/world/page_source.h"

/* The check of `content` (a whole page) as page number `page`. Never 0. */
uint32_t page_check(uint32_t page, const uint8_t *content);

/* That check and image_hash_content, in one pass over the page. */
struct page_sums page_sums_of(uint32_t page, const uint8_t *content);

#endif
