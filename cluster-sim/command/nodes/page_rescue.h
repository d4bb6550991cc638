/* A page that one disk cannot give, read from another disk of the cluster that has the same content. */
#ifndef EIDOLON_COMMAND_NODES_PAGE_RESCUE_H
#define EIDOLON_COMMAND_NODES_PAGE_RESCUE_H

#include "cluster-sim/command/state/cluster.h"
#include "replicate/world/page_source.h"

struct page_rescue;

/* Replace *pages, which come from a disk of `cluster`, by a source that falls back on all its disks:
 * on the restore point `moment`, or on their checkpoints if that is 0. Call it in the cluster's
 * directory. NULL: no memory, and *pages is unchanged. */
struct page_rescue *page_rescue_wrap(const struct cluster *cluster, uint32_t moment,
                                     struct page_source *pages);

/* After a read of `page` has failed: is it damaged on every disk that is not blank? */
bool page_rescue_is_lost(const struct page_rescue *rescue, uint32_t page);

void page_rescue_free(struct page_rescue *rescue);

#endif
