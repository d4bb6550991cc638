#include "cluster-sim/command/backup/repository/save.h"

#include <sodium.h>
#include <string.h>

#include "cluster-sim/command/backup/repository/pack_writer.h"
#include "cluster-sim/command/backup/repository/tree.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "replicate/world/image/page_check.h"

enum {
    /* A scattered change of 1 % touches half of the leaves. Without patches they would outweigh
     * the pages of a world that compresses well. */
    PATCH_CHILDREN_MAX = 12,
    STEP_BLOBS_MAX = TREE_FANOUT + TREE_LEVELS, /* the pages of a leaf, and the path above them */
    PASSES_MAX = 3,
};

static_assert((int)TREE_FANOUT == STORE_FANOUT && (int)TREE_LEVELS == STORE_LEVELS_MAX &&
                  (int)TREE_SUMMARY_BYTES == STORE_SUMMARY_BYTES,
              "the tree has the shape of the map");

/* A node of the parent that is becoming one of the new backup. */
struct open_node {
    struct tree_node node;       /* with all children; `base` is what a patch would refer to */
    struct blob_address address; /* of a blob that equals it; run 0: there is none */
};

struct pass {
    struct save *save;
    const struct save_source *source;
    bool *failed;
    struct progress_meter meter;
    struct open_node path[TREE_LEVELS + 1]; /* by level */
};

/* --- The parent --- */

static bool is_better_parent(const struct save *save, const struct catalog_entry *entry)
{
    const bool is_own = catalog_same_cluster(entry, &save->entry);
    if (save->parent == NULL) {
        return true;
    }
    return is_own != catalog_same_cluster(save->parent, &save->entry)
               ? is_own
               : entry->root.sequence > save->parent->root.sequence;
}

static void choose_parent(struct save *save)
{
    struct repository *repository = save->repository;
    for (size_t at = repository->backup_count; at-- > 0;) {
        const struct catalog_entry *entry = &repository->backups[at];
        struct tree_node node;
        save->met_damage |= entry->is_unreadable && !entry->is_unfinished;
        if (!is_better_parent(save, entry)) {
            continue;
        }
        const struct tree_item top = tree_top(catalog_top(repository, entry));
        if (top.address.run != 0 && tree_read_node(repository, &top, &node)) {
            save->parent = entry;
            save->entry.root.top = top.address;
        } else {
            save->met_damage |= top.address.run != 0;
        }
    }
}

enum outcome save_begin(struct save *save, struct repository *repository,
                        const struct repository_root *about)
{
    char name[REPOSITORY_NAME_BYTES];
    *save = (struct save){.repository = repository,
                          .pack_blobs = PACK_BLOBS_MAX,
                          .entry = catalog_new_entry(repository)};
    struct repository_root *root = &save->entry.root;
    root->made_s = about->made_s;
    root->instance = about->instance;
    memcpy(root->cluster_id, about->cluster_id, sizeof root->cluster_id);
    memcpy(root->name, about->name, sizeof root->name);
    save->writer = pack_writer_create(repository, save->entry.run);
    choose_parent(save);
    if (save->parent != NULL) {
        save->reads_all = ((about->flags | save->parent->root.flags) & ROOT_READS_ALL) != 0 ||
                          !catalog_same_cluster(save->parent, &save->entry);
        /* Its run may have been killed before it flushed the name of its last pack. */
        TRY(repository_sync(repository, packs_name(root->top, 0, name)));
    }
    struct catalog_entry unfinished = save->entry;
    unfinished.root.flags = save->reads_all ? ROOT_READS_ALL : 0;
    return catalog_write(repository, &unfinished, NULL);
}

/* --- Nodes --- */

static bool may_use(struct save *save, struct blob_address address)
{
    const bool is_sound = packs_is_sound(save->repository, address);
    save->met_damage |= !is_sound;
    return is_sound;
}

/* False: the parent has nothing readable there, and the node is empty. */
static bool open_node(struct save *save, const struct tree_item *item, struct open_node *open)
{
    struct tree_node *node = &open->node;
    if (item->address.run == 0 || !tree_read_node(save->repository, item, node)) {
        save->met_damage |= item->address.run != 0;
        *open = (struct open_node){.node = {.level = item->level, .index = item->index}};
        return false;
    }
    open->address = item->address;
    node->base = node->base.run != 0 ? node->base : item->address;
    if (!may_use(save, open->address) || !may_use(save, node->base)) {
        open->address = node->base = (struct blob_address){.run = 0};
    }
    return true;
}

static void set_child(struct open_node *open, const struct tree_item *item)
{
    const uint32_t at = item->index % TREE_FANOUT;
    struct tree_node *node = &open->node;
    if (memcmp(&node->children[at], &item->address, sizeof item->address) != 0 ||
        memcmp(node->summaries[at], item->summary, sizeof item->summary) != 0) {
        node->children[at] = item->address;
        memcpy(node->summaries[at], item->summary, sizeof item->summary);
        node->changed |= 1ull << at;
        open->address.run = 0;
    }
}

/* The result has no summary, and no address if the node is empty. */
static struct tree_item store_node(struct save *save, const struct open_node *open)
{
    struct tree_node node = open->node;
    struct tree_item item = {.level = node.level, .index = node.index};
    int children = 0;
    for (uint32_t at = 0; at < TREE_FANOUT; at++) {
        children += node.children[at].run != 0;
    }
    if (children == 0 || open->address.run != 0) {
        item.address = children == 0 ? item.address : open->address;
        return item;
    }
    const int changed = __builtin_popcountll(node.changed);
    if (node.base.run == 0 || changed > PATCH_CHILDREN_MAX || children <= PATCH_CHILDREN_MAX) {
        node.base = (struct blob_address){.run = 0};
        node.changed = 0;
    }
    for (uint32_t at = 0; at < TREE_FANOUT && node.base.run != 0; at++) {
        if ((node.changed >> at & 1) == 0) {
            node.children[at] = (struct blob_address){.run = 0};
            memset(node.summaries[at], 0, TREE_SUMMARY_BYTES);
        }
    }
    item.address = pack_writer_add(save->writer, &node, sizeof node);
    return item;
}

static enum status flush(struct pass *pass, struct blob_address top)
{
    if (pack_writer_flush(pass->save->writer) != OUTCOME_OK) {
        *pass->failed = true;
        return STATUS_IO_ERROR;
    }
    pass->save->entry.root.top = top;
    return STATUS_OK;
}

/* A pack ends with the open nodes, from `level` up. They form a tree with the new pages so far and
 * the parent's after them, which is the parent of a run that resumes. */
static enum status end_pack_if_full(struct pass *pass, uint32_t level)
{
    struct save *save = pass->save;
    if (pack_writer_count(save->writer) + STEP_BLOBS_MAX <= save->pack_blobs) {
        return STATUS_OK;
    }
    struct tree_item item = store_node(save, &pass->path[level]);
    while (item.level < TREE_LEVELS) {
        struct open_node above = pass->path[item.level + 1];
        set_child(&above, &item);
        item = store_node(save, &above);
    }
    return flush(pass, item.address);
}

/* --- Pages --- */

static bool has_page(struct save *save, const struct tree_item *old, const struct page_sums *sums)
{
    return old->address.run != 0 && memcmp(&old->sums, sums, sizeof *sums) == 0 &&
           may_use(save, old->address);
}

/* `item` is the parent's, and becomes the new one. */
static enum status save_page(struct pass *pass, struct tree_item *item, uint32_t ahead)
{
    _Alignas(64) uint8_t content[REPOSITORY_PAGE_BYTES], stored[REPOSITORY_PAGE_BYTES];
    struct save *save = pass->save;
    const enum status status =
        pass->source->read(pass->source->context, item->index, ahead, content);
    if (status != STATUS_OK ||
        (content[0] == 0 && memcmp(content, content + 1, sizeof content - 1) == 0)) {
        *item = (struct tree_item){.index = item->index};
        return status;
    }
    const struct page_sums sums = page_sums_of(item->index, content);
    if (has_page(save, item, &sums)) {
        if (!tree_read_page(save->repository, item, stored)) {
            save->met_damage = true;
        } else if (memcmp(content, stored, sizeof content) == 0) {
            return STATUS_OK;
        }
    }
    item->sums = sums;
    item->address = pack_writer_add(save->writer, content, sizeof content);
    save->stored_pages++;
    return STATUS_OK;
}

static enum status save_leaf(struct pass *pass, const struct store_outline *outline)
{
    struct save *save = pass->save;
    struct open_node *leaf = &pass->path[1];
    uint64_t wanted = outline->present;
    for (uint32_t at = 0; at < TREE_FANOUT && !save->reads_all; at++) {
        const struct tree_item old = tree_child(&leaf->node, at);
        wanted &= ~((uint64_t)has_page(save, &old, &outline->pages[at]) << at);
    }
    for (uint32_t at = 0; at < TREE_FANOUT; at++) {
        struct tree_item item = tree_child(&leaf->node, at);
        if ((outline->present >> at & 1) == 0) {
            item = (struct tree_item){.index = item.index};
        } else if ((wanted >> at & 1) != 0) {
            const uint32_t ahead = (uint32_t)__builtin_ctzll(~(wanted >> at >> 1));
            const enum status status = save_page(pass, &item, ahead);
            if (status != STATUS_OK) {
                return status;
            }
        }
        set_child(leaf, &item);
        save->entry.root.hashes += item.sums.hash;
        save->entry.root.pages += item.address.run != 0;
    }
    progress_add(&pass->meter,
                 (uint64_t)__builtin_popcountll(outline->present) * REPOSITORY_PAGE_BYTES);
    return STATUS_OK;
}

/* --- The descent --- */

static void outline_of(const struct tree_node *node, struct store_outline *out)
{
    *out = (struct store_outline){.level = node->level, .index = node->index};
    memcpy(out->summaries, node->summaries, sizeof out->summaries);
    for (uint32_t at = 0; at < TREE_FANOUT; at++) {
        out->present |= (uint64_t)(node->children[at].run != 0) << at;
    }
}

/* `item` is the parent's, and becomes the new one. `summary` is the map's. */
/* NOLINTNEXTLINE(misc-no-recursion): TREE_LEVELS deep */
static enum status save_node(struct pass *pass, struct tree_item *item, const uint8_t *summary)
{
    const struct save_source *source = pass->source;
    struct open_node *open = &pass->path[item->level];
    struct store_outline outline;
    enum status status = STATUS_OK;
    const bool is_same = open_node(pass->save, item, open) && !pass->save->reads_all &&
                         !sodium_is_zero(summary, TREE_SUMMARY_BYTES) &&
                         memcmp(summary, item->summary, TREE_SUMMARY_BYTES) == 0;
    source->keep(source->context);
    if (is_same) {
        outline_of(&open->node, &outline);
    } else {
        status = source->outline(source->context, item->level, item->index, &outline);
    }
    if (item->level == 1 && status == STATUS_OK) {
        status = save_leaf(pass, &outline);
    }
    for (uint32_t at = 0; item->level > 1 && at < TREE_FANOUT && status == STATUS_OK; at++) {
        struct tree_item child = tree_child(&open->node, at);
        if ((outline.present >> at & 1) != 0) {
            status = save_node(pass, &child, outline.summaries[at]);
        } else {
            child = (struct tree_item){.level = child.level, .index = child.index};
        }
        set_child(open, &child);
        status = status == STATUS_OK ? end_pack_if_full(pass, item->level) : status;
    }
    if (status != STATUS_OK || (is_same && open->address.run != 0)) {
        return status;
    }
    *item = store_node(pass->save, open);
    if (item->address.run != 0 && !source->has_loss(source->context)) {
        memcpy(item->summary, summary, TREE_SUMMARY_BYTES);
    }
    return STATUS_OK;
}

static size_t count_faults(const struct repository *repository)
{
    size_t count = 0;
    for (size_t at = 0; at < repository->packs->count; at++) {
        count += repository->packs->all[at]->fault != NULL;
    }
    return count;
}

/* A pack may prove damaged after some of its blobs were taken over. Another pass replaces them. */
enum status save_pages(struct save *save, const struct save_source *source, bool *failed)
{
    static const uint8_t unknown[TREE_SUMMARY_BYTES];
    struct repository_root *root = &save->entry.root;
    struct pass pass = {.save = save, .source = source, .failed = failed};
    for (unsigned count = 0; count < PASSES_MAX; count++) {
        const size_t faults = count_faults(save->repository);
        struct tree_item top = tree_top(root->top);
        pass.meter =
            progress_begin("writing the backup", (uint64_t)source->pages * REPOSITORY_PAGE_BYTES);
        root->hashes = root->pages = 0;
        pack_writer_discard(save->writer);
        enum status status = save_node(&pass, &top, unknown);
        status = status == STATUS_OK ? flush(&pass, top.address) : status;
        if (status != STATUS_OK || count_faults(save->repository) == faults) {
            return status;
        }
    }
    *failed = true;
    (void)outcome_fail(OUTCOME_FAILED,
                       "backup failed: more and more files of %s prove damaged; use another disk",
                       save->repository->shown);
    return STATUS_IO_ERROR;
}

enum outcome save_finish(struct save *save, const struct catalog_head *head)
{
    struct repository *repository = save->repository;
    const struct catalog_entry unfinished = save->entry;
    save->entry.is_unfinished = false;
    save->entry.root.added_bytes = repository->written_bytes;
    TRY(catalog_write(repository, &save->entry, head));
    for (size_t at = 0; at < repository->backup_count; at++) {
        const struct catalog_entry *entry = &repository->backups[at];
        if (entry->is_unfinished && catalog_same_cluster(entry, &save->entry)) {
            TRY(catalog_delete(repository, entry));
        }
    }
    return catalog_delete(repository, &unfinished);
}

void save_free(struct save *save)
{
    pack_writer_free(save->writer);
    save->writer = NULL;
}
