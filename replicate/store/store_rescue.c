#include "replicate/store/store_rescue.h"

#include "replicate/store/store_private.h"

bool store_rescue(struct store *store)
{
    const struct disk_superblock *superblock = &store->superblock;
    if (superblock->sequence == 0) {
        return false;
    }
    store->checkpoint.record.epoch = superblock->epoch;
    store->current = store->base = (struct stored_image){
        .tree = {.root = superblock->map_root, .levels = superblock->map_levels},
        .totals = {.hashes = record_page_hashes(&store->checkpoint),
                   .pages = (uint32_t)superblock->page_count},
    };
    return true;
}
