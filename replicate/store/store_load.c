/* The image of a moment in the place of `next`: to be read, gone back to, or built upon. */
#include <string.h>

#include "include/check.h"
#include "replicate/store/store_private.h"

/* Nodes and pages that one step looks at without reading them. */
enum { SCAN_MAX = 4096 };

/* -- loading -- */

/* An entry of `next` is to name `slot`, where that of `current` names `current_slot`. False: no map
 * that was written here does that. */
static bool claim(struct store *store, uint32_t slot, uint32_t current_slot)
{
    if (slot == 0 || slot == current_slot) {
        return true;
    }
    if (slot > store->slot_count || (store->slot_flags[slot] & (SLOT_CURRENT | SLOT_NEXT)) != 0) {
        return false;
    }
    slot_mark(store, slot, SLOT_NEXT);
    return true;
}

/* The children of the plain node in scratch into `next`, where they are still those of `current`. */
static bool take_pages(struct store *store, uint32_t index)
{
    for (uint32_t i = 0, page = index * STORE_FANOUT; i < STORE_FANOUT; i++, page++) {
        struct store_page_reference taken;
        memcpy(&taken, store->scratch + i * sizeof taken, sizeof taken);
        uint32_t before = page < store->pages_max ? store->current.pages[page].slot : 0;
        if (taken.slot == before) {
            continue;
        }
        if (page >= store->pages_max || (taken.slot != 0 && taken.hash == 0) ||
            !claim(store, taken.slot, before)) {
            return false;
        }
        map_set_next(store, page, taken.slot != 0 ? &taken : NULL);
        store->past.load.digest += store->next.pages[page].hash - store->current.pages[page].hash;
    }
    return true;
}

static bool take_nodes(struct store *store, uint32_t level, uint32_t index)
{
    for (uint32_t i = 0, child = index * STORE_FANOUT; i < STORE_FANOUT; i++, child++) {
        struct disk_block_reference taken;
        memcpy(&taken, store->scratch + i * sizeof taken, sizeof taken);
        bool exists = child < store->node_count[level - 2];
        uint32_t before = exists ? store->current.nodes[level - 2][child].slot : 0;
        if (taken.slot == before) {
            continue;
        }
        if (!exists || !claim(store, taken.slot, before)) {
            return false;
        }
        store->next.nodes[level - 2][child] =
            taken.slot != 0 ? taken : (struct disk_block_reference){0};
    }
    return true;
}

static enum status load_node(struct store *store, uint32_t level, uint32_t index)
{
    const struct table_image *image = &store->past.load.image;
    const struct disk_block_reference *reference = &store->next.nodes[level - 1][index];
    enum status status = STATUS_OK;
    memset(store->scratch, 0, STORE_BLOCK_BYTES);
    if (reference->slot != 0) {
        status = survey_fetch_node(store, level, index, reference, store->scratch);
    } else if (index == 0 && level > 1 && level == image->map_levels + 1) {
        /* The map was made for less memory: its root has no nodes above it. */
        memcpy(store->scratch, &image->map_root, sizeof image->map_root);
    }
    if (status != STATUS_OK) {
        return status;
    }
    bool taken = level == 1 ? take_pages(store, index) : take_nodes(store, level, index);
    return taken ? STATUS_OK : STATUS_CORRUPT;
}

static enum status load_record(struct store *store)
{
    struct load *load = &store->past.load;
    struct seal_context context = seal_context_world_record(WORLD_NUMBER);
    enum status status = survey_fetch(store, &context, &load->image.world_record, store->scratch);
    if (status != STATUS_OK) {
        return status;
    }
    struct world_record *record = &load->checkpoint.record;
    memcpy(record, store->scratch, sizeof *record);
    status = world_record_check(record, (uint64_t)store->pages_max * STORE_BLOCK_BYTES);
    if (status != STATUS_OK || record->epoch != load->checkpoint.epoch ||
        load->image.map_levels > store->levels) {
        return STATUS_CORRUPT;
    }
    struct disk_block_reference root = {0}, *top = &store->next.nodes[store->levels - 1][0];
    root = load->image.map_levels == store->levels ? load->image.map_root : root;
    if (!claim(store, root.slot, top->slot)) {
        return STATUS_CORRUPT;
    }
    *top = root.slot != top->slot ? root : *top;
    load->has_record = true;
    load->digest = store->checkpoint.digest - world_record_hash(&store->checkpoint.record) +
                   world_record_hash(record);
    return STATUS_OK;
}

/* From the root down; what the checkpoint has, too, is there already. The first node of each level
 * counts always, as either map may be lower than the other. */
static enum status load_nodes(struct store *store)
{
    struct load *load = &store->past.load;
    for (uint32_t read = 0, scanned = 0; load->level > 0; scanned++) {
        uint32_t level = load->level, index = load->index;
        if (read == MOMENTS_STEP_BLOCKS || scanned == SCAN_MAX) {
            return STATUS_BUSY;
        }
        if (index == 0 || store->next.nodes[level - 1][index].slot !=
                              store->current.nodes[level - 1][index].slot) {
            enum status status = load_node(store, level, index);
            if (status != STATUS_OK) {
                return status;
            }
            read++;
        }
        load->index = index + 1 < store->node_count[level - 1] ? index + 1 : 0;
        load->level -= load->index == 0;
    }
    return STATUS_OK;
}

/* As commit_abort, at the cost of what was loaded: the world may be running. */
static void unload(struct store *store)
{
    for (uint32_t leaf = 0; leaf < store->node_count[0]; leaf++) {
        bool loaded =
            leaf == 0 || store->next.nodes[0][leaf].slot != store->current.nodes[0][leaf].slot;
        uint32_t page = leaf * STORE_FANOUT;
        for (; loaded && page < (leaf + 1) * STORE_FANOUT && page < store->pages_max; page++) {
            if (store->next.pages[page].slot != store->current.pages[page].slot) {
                map_set_next(store, page, &store->current.pages[page]);
            }
        }
    }
    for (uint32_t level = 0; level < store->levels; level++) {
        for (uint32_t index = 0; index < store->node_count[level]; index++) {
            struct disk_block_reference *node = &store->next.nodes[level][index];
            if (node->slot != store->current.nodes[level][index].slot) {
                if (node->slot != 0) {
                    slot_unmark(store, node->slot, SLOT_NEXT);
                }
                *node = store->current.nodes[level][index];
            }
        }
    }
    store->phase = PHASE_IDLE;
}

static enum status give_up(struct store *store, enum status status)
{
    unload(store);
    survey_lose(store, store->past.load.number, status);
    return STATUS_CORRUPT;
}

static bool is_loading(const struct store *store, const void *who)
{
    return (store->phase == PHASE_LOAD || store->phase == PHASE_LOADED) &&
           store->past.load.who == who;
}

/* As store_moment_load, of an image that need not be whole. Reading needs no survey. */
static enum status load_step(struct store *store, const void *who, uint32_t number)
{
    struct load *load = &store->past.load;
    if (is_loading(store, who) && load->number != number) {
        unload(store);
    }
    if (store->phase == PHASE_IDLE) {
        const struct moment *moment = moment_list_find(store_moments(store), number);
        *load = (struct load){
            .who = who,
            .number = number,
            .image = *table_image_of(store, number),
            .level = store->levels,
            .checkpoint = {.epoch = moment->epoch, .digest = moment->digest},
        };
        store->phase = PHASE_LOAD;
    }
    if (!is_loading(store, who) || store->phase == PHASE_LOADED) {
        return is_loading(store, who) ? STATUS_OK : STATUS_BUSY;
    }
    enum status status = load->has_record ? STATUS_OK : load_record(store);
    status = status == STATUS_OK ? load_nodes(store) : status;
    if (status == STATUS_BUSY) {
        return status;
    }
    if (status != STATUS_OK ||
        (load->image.state == TABLE_WHOLE && load->digest != load->checkpoint.digest)) {
        return give_up(store, status != STATUS_OK ? status : STATUS_CORRUPT);
    }
    store->phase = PHASE_LOADED;
    return STATUS_OK;
}

enum status store_moment_load(struct store *store, const void *who, uint32_t number)
{
    if (!store_moment_held(store, number)) {
        store_moment_unload(store, who);
        return STATUS_NOT_FOUND;
    }
    return load_step(store, who, number);
}

void store_moment_unload(struct store *store, const void *who)
{
    if (is_loading(store, who)) {
        unload(store);
    }
}

/* -- using it -- */

void store_moment_pin(struct store *store)
{
    CHECK(store->phase == PHASE_LOADED);
    store_pin_pages(store, store->next.pages, &store->past.load.checkpoint);
    moment_list_clear(&store->past.pinned);
    unload(store);
}

/* Would going back make the checkpoint depend on this page's slot anew, or read it? */
static bool is_needed(const struct store *store, const struct image *image, uint32_t page)
{
    const struct store_page_reference *reference = &store->next.pages[page];
    return reference->slot != 0 && (reference->slot != store->current.pages[page].slot ||
                                    reference->hash != image_page_hash(image, page));
}

/* The needed pages from the next one on that stand in consecutive slots, by one read. */
static enum status verify_run(struct store *store, const struct image *image)
{
    struct load *load = &store->past.load;
    const struct store_page_reference *pages = &store->next.pages[load->page];
    uint32_t run = 1;
    while (run < STORE_FILL_PAGES && load->page + run < store->pages_max &&
           pages[run].slot == pages[0].slot + run && is_needed(store, image, load->page + run)) {
        run++;
    }
    enum status status = store->machine->block_fetch(
        store->machine->context, store_slot_offset(store, pages[0].slot), store->read_buffer,
        (size_t)run * STORE_BLOCK_BYTES);
    for (uint32_t i = 0; i < run && status == STATUS_OK; i++) {
        struct seal_context context = seal_context_page(WORLD_NUMBER, load->page);
        status = seal_verify_body(store->config.keys, &context, pages[i].nonce,
                                  store->read_buffer + (size_t)i * STORE_BLOCK_BYTES,
                                  STORE_BLOCK_BYTES, pages[i].tag);
        load->page += status == STATUS_OK;
    }
    return status;
}

enum status store_moment_verify(struct store *store, const struct image *image)
{
    struct load *load = &store->past.load;
    CHECK(store->phase == PHASE_LOADED);
    uint32_t reads = 0, verified = 0;
    for (uint32_t scanned = 0; load->page < store->pages_max; scanned++) {
        uint32_t first = load->page;
        if (reads == MOMENTS_STEP_BLOCKS || verified >= STORE_FILL_PAGES ||
            scanned == MOMENTS_STEP_SLOTS) {
            return STATUS_BUSY;
        }
        if (!is_needed(store, image, first)) {
            load->page++;
            continue;
        }
        enum status status = verify_run(store, image);
        if (status == STATUS_BUSY) {
            return status;
        }
        if (status != STATUS_OK) {
            store->past.rotten[store->past.rotten_count++ % MOMENTS_ROTTEN_MAX] =
                (struct rotten_page){load->page, store->next.pages[load->page].slot};
            return give_up(store, status);
        }
        reads++;
        verified += load->page - first;
    }
    return STATUS_OK;
}

/* The nodes of `next` stay as they are, but those that a map of `levels` lacks above its root. */
static void build_upon(struct store *store, uint32_t levels)
{
    map_unmark_all(store);
    if (levels != 0 && levels < store->levels) {
        bit_set(store->changed_nodes[levels], 0);
    }
}

enum status store_moment_go_back(struct store *store, const struct checkpoint *place,
                                 const struct moment_rewind *rewind)
{
    const struct load *load = &store->past.load;
    CHECK(store->phase == PHASE_LOADED);
    CHECK(store->past.surveyed);
    if (store->superblock_uncertain ||
        store->levels + table_slots_needed(store) + 1 > store->free_slots) {
        commit_abort(store);
        return store->superblock_uncertain ? STATUS_IO_ERROR : STATUS_NO_SPACE;
    }
    struct checkpoint *checkpoint = &store->next_checkpoint;
    *checkpoint = *place;
    checkpoint->epoch = rewind->epoch;
    checkpoint->digest = load->checkpoint.digest;
    checkpoint->record = load->checkpoint.record;
    moment_rewind_record(rewind, &checkpoint->record, &checkpoint->digest);
    store->past.next_table.list = store->past.told;
    store->write_failed = store->copies_overflowed = store->installing = false;
    store->next_step_ns = 0;
    build_upon(store, load->image.map_levels);
    commit_begin_marked(store);
    return STATUS_OK;
}

/* -- taking one from a peer -- */

/* The number of the image that is nearest to that of `row`: a part of itself, the next one, the one
 * before. 0: the disk has none. */
static uint32_t nearest(const struct table *table, uint32_t row)
{
    for (uint32_t other = row; other < table->list.count; other++) {
        if (table->images[other].state != TABLE_ABSENT) {
            return table->list.moments[other].number;
        }
    }
    while (row-- > 0) {
        if (table->images[row].state != TABLE_ABSENT) {
            return table->list.moments[row].number;
        }
    }
    return 0;
}

enum status store_moment_install(struct store *store, const void *who, uint32_t number,
                                 const struct checkpoint *moment, const uint64_t *hashes,
                                 const uint32_t *checks)
{
    const struct table *table = &store->past.table;
    if (!store_idle(store) && !is_loading(store, who)) {
        return STATUS_BUSY;
    }
    const struct moment *row = moment_list_find(&table->list, number);
    if (row == NULL || row->epoch != moment->epoch || row->digest != moment->digest ||
        store_moment_held(store, number)) {
        store_moment_unload(store, who);
        return STATUS_STALE;
    }
    uint32_t base = nearest(table, (uint32_t)(row - table->list.moments));
    if (base == 0) {
        store_moment_unload(store, who);
    } else if (load_step(store, who, base) != STATUS_OK) {
        return STATUS_BUSY; /* one that does not verify is forgotten: the next one is nearest */
    }
    build_upon(store, base != 0 ? store->past.load.image.map_levels : store->superblock.map_levels);
    for (uint32_t i = 0; i < MOMENTS_ROTTEN_MAX; i++) {
        const struct rotten_page *rotten = &store->past.rotten[i];
        if (rotten->slot != 0 && store->next.pages[rotten->page].slot == rotten->slot) {
            map_set_next(store, rotten->page, NULL);
        }
    }
    uint32_t checkpoint_slots = (uint32_t)store->superblock.page_count + TABLE_BLOCKS + 1;
    enum status status = store_pull_begin(store, moment, hashes, checks, checkpoint_slots);
    if (status != STATUS_OK) {
        commit_abort(store);
        return status;
    }
    store->past.next_table.list = table->list;
    store->past.pulled_number = number;
    return STATUS_OK;
}

void store_moment_install_cut_short(struct store *store)
{
    if (store->phase == PHASE_PULL && store->past.pulled_number != 0 && store->missing_left > 0) {
        store->missing_left = 0;
        store->past.pulled_part = true;
    }
}
