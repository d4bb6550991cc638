#include "cluster-sim/command/backup/repository/check.h"

#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/backup/repository/packs.h"
#include "cluster-sim/command/backup/repository/tree.h"
#include "cluster-sim/command/base/progress.h"

static bool check_page(struct repository *repository, const struct tree_item *item,
                       enum check_depth depth)
{
    _Alignas(64) uint8_t content[REPOSITORY_PAGE_BYTES];
    struct pack *pack = packs_get(repository, item->address);
    const bool is_good = blob_set_has(pack->used, item->address.blob) ||
                         (depth == CHECK_TREE && packs_is_sound(repository, item->address)) ||
                         tree_read_page(repository, item, content);
    if (is_good) {
        blob_set_add(pack->used, item->address.blob);
    }
    return is_good;
}

/* A base is used but not walked: the children that its patch replaces may be pruned. */
static bool check_node(struct tree_walk *walk, const struct tree_item *item, enum check_depth depth)
{
    struct pack *pack = packs_get(walk->repository, item->address);
    if (depth == CHECK_TREE && blob_set_has(pack->walked, item->address.blob)) {
        return true;
    }
    const struct tree_node *node = tree_walk_enter(walk, item);
    if (node == NULL) {
        return false;
    }
    blob_set_add(pack->used, item->address.blob);
    blob_set_add(pack->walked, item->address.blob);
    if (node->base.run != 0) {
        blob_set_add(packs_get(walk->repository, node->base)->used, node->base.blob);
    }
    return true;
}

void check_backup(struct repository *repository, struct catalog_entry *entry,
                  enum check_depth depth)
{
    struct progress_meter meter =
        progress_begin("checking a backup", (uint64_t)entry->root.pages * REPOSITORY_PAGE_BYTES);
    struct tree_walk walk;
    uint64_t hashes = 0, pages = 0;
    entry->is_damaged = entry->is_unreadable;
    tree_walk_begin(&walk, repository, catalog_top(repository, entry));
    for (struct tree_item item; tree_walk_next(&walk, &item);) {
        if (item.level > 0) {
            entry->is_damaged |= !check_node(&walk, &item, depth);
            continue;
        }
        entry->is_damaged |= !check_page(repository, &item, depth);
        hashes += item.sums.hash;
        pages++;
        progress_add(&meter, REPOSITORY_PAGE_BYTES);
    }
    if (depth == CHECK_PAGES && !entry->is_unfinished) {
        entry->is_damaged |= hashes != entry->root.hashes || pages != entry->root.pages;
    }
    /* The next backup may share the damaged subtree, and must not skip it. */
    for (size_t at = 0; entry->is_damaged && at < repository->packs->count; at++) {
        struct pack *pack = repository->packs->all[at];
        memset(pack->walked, 0, sizeof pack->walked);
    }
}

void check_rest(struct repository *repository)
{
    uint8_t stored[BLOB_BYTES_MAX];
    size_t bytes;
    bool may_write = access(repository->path, W_OK) == 0;
    for (size_t at = 0; at < repository->packs->count; at++) {
        struct pack *pack = repository->packs->all[at];
        if (pack->bytes == 0) {
            continue;
        }
        packs_load_header(repository, pack);
        bool is_good = pack->fault == NULL;
        for (uint32_t blob = 0; blob < PACK_BLOBS_MAX && is_good; blob++) {
            is_good = !blob_set_has(pack->header.present, blob) || blob_set_has(pack->used, blob) ||
                      packs_read_stored(repository, pack_address(pack, blob), stored, &bytes) != 0;
        }
        if (is_good && may_write) {
            may_write = packs_unflag(repository, pack) == OUTCOME_OK;
        }
    }
}
