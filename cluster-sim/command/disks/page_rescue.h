/* The pages of one disk's image, with each damaged block taken from any disk that has a good copy.
 *
 *   damaged      taken from
 *   either       the same slot of another disk, if that verifies
 *   a page       any image on any disk that has a page with the same hash
 *   a map node   another disk's image whose node has the summary that the parent states
 *   either       another disk's checkpoint and log, if they give this image or one on its way
 *
 * What no disk has is *lost*, and reads as zeros from then on: one page, or those below a map node.
 * A block counts as lost only if the disk, opened again, still has it damaged. If a running node
 * has overwritten it, the read ends with CORRUPT; if a needed disk falls silent, with IO_ERROR. */
#ifndef EIDOLON_COMMAND_DISKS_PAGE_RESCUE_H
#define EIDOLON_COMMAND_DISKS_PAGE_RESCUE_H

#include "cluster-sim/command/disks/disk_knowledge.h"

struct page_rescue;

/* The disks of a cluster, numbered from 1. */
struct rescue_disks {
    void *context;
    unsigned count, own;
    unsigned needed; /* a bit for each disk without which nothing is declared lost, besides `own` */
    /* Closes the disk if it is open, and opens it with the wanted image pinned. NULL: it cannot. */
    struct store_file *(*open)(void *context, unsigned disk);
};

/* Of the image that is pinned in `file` at the first read; `file` is borrowed. NULL: no memory. */
struct page_rescue *page_rescue_create(struct store_file *file, const struct rescue_disks *disks);

/* Before the first read: the caller applies this log to the pages, which results in `digest`. */
void page_rescue_note_log(struct page_rescue *rescue, const struct disk_knowledge *knowledge,
                          uint64_t digest);

struct page_source page_rescue_source(struct page_rescue *rescue);

/* A node of the map. One that is lost has all children that the world has room for, without
 * summaries. A leaf may list pages that are lost. CORRUPT, IO_ERROR. */
MUST_CHECK enum status page_rescue_outline(struct page_rescue *rescue, uint32_t level,
                                           uint32_t index, struct store_outline *out);

/* A bit for each page that was found lost so far, and their number. Below a lost map node, pages of
 * zeros count too. */
const uint64_t *page_rescue_lost(const struct page_rescue *rescue);
uint32_t page_rescue_lost_count(const struct page_rescue *rescue);

/* Does another disk have intact, different content in place of something that is lost? */
bool page_rescue_saw_other_version(const struct page_rescue *rescue);

void page_rescue_free(struct page_rescue *rescue);

#endif
