#include "cluster-sim/command/disks/page_rescue.h"

#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/limits.h"
#include "consensus/log.h"
#include "replicate/store/store_repair.h"
#include "replicate/world/image/page_check.h"

static_assert(STORE_FANOUT == 64, "a word has a bit for each child");

/* A disk that is asked for blocks. The own disk is one too, for its other images. */
struct donor {
    enum { DONOR_CLOSED, DONOR_OPEN, DONOR_UNUSABLE } state;
    enum { VIEW_UNTRIED, VIEW_USABLE, VIEW_UNUSABLE } view_state;
    struct store_file *file;
    struct page_view view;
};

struct map_node {
    enum { NODE_NONE, NODE_OWN, NODE_BORROWED, NODE_LOST } origin;
    struct store_outline outline; /* of a lost inner node: all children may be present */
};

struct page_rescue {
    struct store_file *file;
    struct rescue_disks disks;
    struct disk_knowledge knowledge; /* log NULL: none is applied, and nodes may be running */
    uint64_t digest;                 /* with that log */
    uint32_t pages_max;
    struct map_node path[STORE_LEVELS_MAX + 1]; /* the last node of each level */
    struct donor donors[COMMAND_NODES_MAX + 1];
    uint64_t *lost;
    uint32_t lost_count;
    bool saw_other_version;
};

/* A page at level 0, or a map node. */
struct wanted {
    uint32_t level, index;
    struct page_sums sums;
    uint8_t *content;
    const uint8_t *summary;
    struct store_outline *outline;
};

/* --- Donors --- */

/* The own disk comes last, as a bad sector may take seconds to fail. */
static unsigned disk_at(const struct page_rescue *rescue, unsigned turn)
{
    return (rescue->disks.own + turn) % rescue->disks.count + 1;
}

/* NULL: it cannot be read. */
static struct store *donor_store(struct page_rescue *rescue, unsigned disk)
{
    struct donor *donor = &rescue->donors[disk];
    if (donor->state == DONOR_CLOSED) {
        page_view_drop_changes(&donor->view);
        donor->file = rescue->disks.open(rescue->disks.context, disk);
        donor->state = donor->file != NULL ? DONOR_OPEN : DONOR_UNUSABLE;
        donor->view_state = disk == rescue->disks.own ? VIEW_UNUSABLE : VIEW_UNTRIED;
    }
    return donor->state == DONOR_OPEN ? store_file_store(donor->file) : NULL;
}

/* Running nodes move on, and repair their disks. */
static void close_donors(struct page_rescue *rescue)
{
    for (unsigned disk = 1; disk <= rescue->disks.count; disk++) {
        struct donor *donor = &rescue->donors[disk];
        if (disk == rescue->disks.own ||
            (donor->state == DONOR_OPEN && rescue->knowledge.log == NULL)) {
            donor->state = DONOR_CLOSED;
        }
    }
}

/* The own log writes bytes whatever they were before, so it may be applied to any state that it
 * passes itself. Equal index and term mean equal logs up to there (Raft, section 5.3). */
static bool is_ancestor(const struct page_rescue *rescue, uint64_t index, uint64_t term,
                        uint64_t digest)
{
    const struct store *store = store_file_store(rescue->file);
    const struct checkpoint *base = store_pinned(store), *checkpoint = store_checkpoint(store);
    if (base == NULL || digest == base->digest) {
        return base != NULL;
    }
    if (rescue->knowledge.log == NULL) {
        return false;
    }
    const bool has_rewind = base->digest != checkpoint->digest;
    return digest == rescue->digest ||
           (!has_rewind && index > checkpoint->raft_index && index <= rescue->knowledge.index &&
            log_term_of(rescue->knowledge.log, index) == term);
}

static bool open_view(const struct page_rescue *rescue, struct donor *donor)
{
    struct store *store = store_file_store(donor->file);
    const struct checkpoint *pinned = store_pinned(store);
    struct disk_knowledge knowledge;
    struct world_record record;
    char reason[REASON_BYTES_MAX];
    uint64_t digest;
    donor->view =
        (struct page_view){.base = store_pinned_source(store), .pages_max = rescue->pages_max};
    if (is_ancestor(rescue, pinned->raft_index, pinned->raft_term, pinned->digest)) {
        return true;
    }
    return rescue->knowledge.log != NULL &&
           disk_knowledge_open(&knowledge, donor->file, reason) == STATUS_OK &&
           disk_knowledge_apply(&knowledge, donor->file, &donor->view, &record, &digest) ==
               STATUS_OK &&
           is_ancestor(rescue, knowledge.index, knowledge.term, digest);
}

/* NULL: none of its pages can be taken unless the hash is known. */
static const struct page_view *donor_view(struct page_rescue *rescue, unsigned disk)
{
    struct donor *donor = &rescue->donors[disk];
    if (donor_store(rescue, disk) == NULL) {
        return NULL;
    }
    if (donor->view_state == VIEW_UNTRIED) {
        donor->view_state = open_view(rescue, donor) ? VIEW_USABLE : VIEW_UNUSABLE;
    }
    return donor->view_state == VIEW_USABLE ? &donor->view : NULL;
}

/* --- One block --- */

/* Whatever the pinned image of `store` has at that place. False: it is damaged. */
static bool take_pinned(struct store *store, const struct wanted *wanted, uint32_t ahead)
{
    if (wanted->level > 0) {
        return store_pinned_outline(store, wanted->level, wanted->index, wanted->outline) ==
               STATUS_OK;
    }
    const struct page_source source = store_pinned_source(store);
    struct page_sums sums;
    const enum status status =
        source.read(source.context, wanted->index, ahead, wanted->content, &sums);
    return status == STATUS_OK || status == STATUS_NOT_FOUND;
}

/* By the own map, from the own disk or a mirror. */
static bool take_own(struct page_rescue *rescue, const struct wanted *wanted, uint32_t ahead)
{
    struct store *own = store_file_store(rescue->file);
    bool is_taken = take_pinned(own, wanted, ahead);
    for (unsigned disk = 1; disk <= rescue->disks.count && !is_taken; disk++) {
        if (disk != rescue->disks.own && !store_file_is_cut_off(rescue->file) &&
            donor_store(rescue, disk) != NULL) {
            store_file_use_mirror(rescue->file, rescue->donors[disk].file);
            is_taken = take_pinned(own, wanted, 0);
            store_file_use_mirror(rescue->file, NULL);
        }
    }
    return is_taken;
}

static bool take_node(const struct page_rescue *rescue, struct store *store,
                      const struct wanted *wanted)
{
    uint8_t summary[STORE_SUMMARY_BYTES];
    if (!take_pinned(store, wanted, 0)) {
        return false;
    }
    seal_summary(store_file_keys(rescue->file), wanted->outline, sizeof *wanted->outline, summary);
    return memcmp(summary, wanted->summary, sizeof summary) == 0;
}

static bool take_from_donors(struct page_rescue *rescue, const struct wanted *wanted)
{
    for (unsigned turn = 0; turn < rescue->disks.count; turn++) {
        struct store *store = donor_store(rescue, disk_at(rescue, turn));
        uint32_t cursor = 0;
        if (store != NULL &&
            (wanted->level > 0 ? take_node(rescue, store, wanted)
                               : store_find_content(store, wanted->index, &wanted->sums, &cursor,
                                                    wanted->content) == STATUS_OK)) {
            return true;
        }
    }
    for (unsigned disk = 1; disk <= rescue->disks.count && wanted->level == 0; disk++) {
        const struct page_view *view = donor_view(rescue, disk);
        if (view != NULL && page_view_read(view, wanted->index, wanted->content) == STATUS_OK) {
            return true;
        }
    }
    return false;
}

static bool have_all_answered(const struct page_rescue *rescue)
{
    for (unsigned disk = 1; disk <= rescue->disks.count; disk++) {
        const struct donor *donor = &rescue->donors[disk];
        if ((rescue->disks.needed >> disk & 1) != 0 && donor->state != DONOR_CLOSED &&
            (donor->state == DONOR_UNUSABLE || store_file_is_cut_off(donor->file))) {
            return false;
        }
    }
    return !store_file_is_cut_off(rescue->file);
}

/* NOT_FOUND: no disk has it. CORRUPT: it was overwritten. IO_ERROR. */
static enum status rescue_block(struct page_rescue *rescue, const struct wanted *wanted)
{
    if (store_file_is_cut_off(rescue->file)) {
        return STATUS_IO_ERROR;
    }
    if (take_from_donors(rescue, wanted)) {
        return STATUS_OK;
    }
    close_donors(rescue);
    if (take_from_donors(rescue, wanted)) {
        return STATUS_OK;
    }
    const struct store *own = donor_store(rescue, rescue->disks.own);
    const bool has_moved_on =
        own == NULL || store_superblock(own)->sequence !=
                           store_superblock(store_file_store(rescue->file))->sequence;
    bool is_overwritten = false;
    for (unsigned disk = 1; disk <= rescue->disks.count; disk++) {
        struct store *store = donor_store(rescue, disk);
        if (store != NULL && store_checkpoint(store)->epoch != 0 && take_pinned(store, wanted, 0)) {
            rescue->saw_other_version |= disk != rescue->disks.own;
            is_overwritten |= disk == rescue->disks.own && has_moved_on;
        }
    }
    return !have_all_answered(rescue) ? STATUS_IO_ERROR
           : is_overwritten           ? STATUS_CORRUPT
                                      : STATUS_NOT_FOUND;
}

static void lose(struct page_rescue *rescue, uint32_t page)
{
    rescue->lost_count += (rescue->lost[page / 64] >> page % 64 & 1) == 0;
    rescue->lost[page / 64] |= 1ull << page % 64;
}

/* --- The map --- */

/* A leaf that no disk has as it is. IO_ERROR. */
static enum status compose_leaf(struct page_rescue *rescue, struct store_outline *leaf)
{
    for (uint32_t at = 0; at < STORE_FANOUT; at++) {
        const uint32_t page = leaf->index * STORE_FANOUT + at;
        bool is_found = false;
        for (unsigned disk = 1; disk <= rescue->disks.count && !is_found; disk++) {
            const struct page_view *view = donor_view(rescue, disk);
            is_found = view != NULL && page_view_find(view, page, &leaf->pages[at]) == STATUS_OK;
        }
        if (is_found) {
            leaf->present |= (uint64_t)(leaf->pages[at].hash != 0) << at;
        } else if (have_all_answered(rescue)) {
            lose(rescue, page);
        } else {
            return STATUS_IO_ERROR;
        }
    }
    return STATUS_OK;
}

/* Into the path, which has its parent. The highest level is never stored. */
static enum status load_node(struct page_rescue *rescue, uint32_t level, uint32_t index)
{
    static const struct map_node top = {.origin = NODE_OWN, .outline.present = 1};
    const struct map_node *parent = level < STORE_LEVELS_MAX ? &rescue->path[level + 1] : &top;
    struct map_node *node = &rescue->path[level];
    const struct store_outline empty = {.level = level, .index = index};
    const struct wanted wanted = {.level = level,
                                  .index = index,
                                  .summary = parent->outline.summaries[index % STORE_FANOUT],
                                  .outline = &node->outline};
    *node = (struct map_node){.origin = NODE_OWN, .outline = empty};
    if ((parent->outline.present >> index % STORE_FANOUT & 1) == 0 ||
        (parent->origin == NODE_OWN && take_own(rescue, &wanted, 0))) {
        return STATUS_OK;
    }
    enum status status =
        parent->origin == NODE_LOST ? STATUS_NOT_FOUND : rescue_block(rescue, &wanted);
    node->origin = NODE_BORROWED;
    if (status == STATUS_NOT_FOUND) {
        *node = (struct map_node){.origin = NODE_LOST, .outline = empty};
        node->outline.present = level > 1 ? UINT64_MAX : 0;
        status = level > 1 ? STATUS_OK : compose_leaf(rescue, &node->outline);
    }
    node->origin = status == STATUS_OK ? node->origin : NODE_NONE;
    return status;
}

/* The path gets the nodes above `page`, down to `level`. */
static enum status descend(struct page_rescue *rescue, uint32_t page, uint32_t level)
{
    enum status status = STATUS_OK;
    for (uint32_t at = STORE_LEVELS_MAX; at >= level && status == STATUS_OK; at--) {
        const struct map_node *node = &rescue->path[at];
        if (node->origin == NODE_NONE || node->outline.index != page >> 6 * at) {
            status = load_node(rescue, at, page >> 6 * at);
        }
    }
    return status;
}

/* --- The source --- */

static enum status find_page(void *context, uint32_t page, struct page_sums *out)
{
    struct page_rescue *rescue = context;
    const struct store_outline *leaf = &rescue->path[1].outline;
    const enum status status = descend(rescue, page, 1);
    if (status == STATUS_OK) {
        const bool is_there = ((leaf->present & ~rescue->lost[page / 64]) >> page % 64 & 1) != 0;
        *out = is_there ? leaf->pages[page % 64] : (struct page_sums){.hash = 0};
    }
    return status;
}

static enum status next_page(void *context, uint32_t from, uint32_t *page)
{
    struct page_rescue *rescue = context;
    for (uint32_t level = STORE_LEVELS_MAX; from < rescue->pages_max;) {
        const enum status status = descend(rescue, from, level);
        if (status != STATUS_OK) {
            return status;
        }
        const uint32_t shift = 6 * (level - 1), child = from >> shift;
        const uint64_t lost = level == 1 ? rescue->lost[from / 64] : 0;
        const uint64_t left = (rescue->path[level].outline.present & ~lost) >> child % 64;
        if (left == 0) {
            from = ((child | 63) + 1) << shift;
            level = STORE_LEVELS_MAX;
        } else if ((left & 1) == 0) {
            from = (child + (uint32_t)__builtin_ctzll(left)) << shift;
        } else if (--level == 0) {
            *page = from;
            return STATUS_OK;
        }
    }
    return STATUS_EMPTY;
}

static enum status read_page(void *context, uint32_t page, uint32_t ahead, uint8_t *content,
                             struct page_sums *out)
{
    struct page_rescue *rescue = context;
    struct wanted wanted = {.index = page, .content = content};
    enum status status = find_page(rescue, page, &wanted.sums);
    if (status != STATUS_OK || wanted.sums.hash == 0) {
        return status != STATUS_OK ? status : STATUS_NOT_FOUND;
    }
    if (rescue->path[1].origin == NODE_OWN && take_own(rescue, &wanted, ahead)) {
        *out = wanted.sums.check != 0 ? wanted.sums : page_sums_of(page, content);
        return STATUS_OK;
    }
    status = rescue_block(rescue, &wanted);
    if (status == STATUS_OK) {
        *out = page_sums_of(page, content);
    } else if (status == STATUS_NOT_FOUND) {
        lose(rescue, page);
    }
    return status;
}

struct page_rescue *page_rescue_create(struct store_file *file, const struct rescue_disks *disks)
{
    const uint32_t pages_max = store_file_machine(file)->pages_max;
    struct page_rescue *rescue = calloc(1, sizeof *rescue);
    uint64_t *lost = rescue == NULL ? NULL : calloc(pages_max / 64 + 1, sizeof *lost);
    if (lost == NULL) {
        free(rescue);
        return NULL;
    }
    rescue->file = file;
    rescue->disks = *disks;
    rescue->disks.needed |= 1u << disks->own;
    rescue->pages_max = pages_max;
    rescue->lost = lost;
    return rescue;
}

void page_rescue_note_log(struct page_rescue *rescue, const struct disk_knowledge *knowledge,
                          uint64_t digest)
{
    rescue->knowledge = *knowledge;
    rescue->digest = digest;
}

struct page_source page_rescue_source(struct page_rescue *rescue)
{
    return (struct page_source){
        .context = rescue, .find = find_page, .read = read_page, .next = next_page};
}

enum status page_rescue_outline(struct page_rescue *rescue, uint32_t level, uint32_t index,
                                struct store_outline *out)
{
    const enum status status = descend(rescue, index << 6 * level, level);
    *out = rescue->path[level].outline;
    for (uint32_t at = 0; at < STORE_FANOUT; at++) {
        if ((index * STORE_FANOUT + at) << 6 * (level - 1) >= rescue->pages_max) {
            out->present &= ~(1ull << at);
        }
    }
    return status;
}

const uint64_t *page_rescue_lost(const struct page_rescue *rescue)
{
    return rescue->lost;
}

uint32_t page_rescue_lost_count(const struct page_rescue *rescue)
{
    return rescue->lost_count;
}

bool page_rescue_saw_other_version(const struct page_rescue *rescue)
{
    return rescue->saw_other_version;
}

void page_rescue_free(struct page_rescue *rescue)
{
    if (rescue == NULL) {
        return;
    }
    for (unsigned disk = 1; disk <= rescue->disks.count; disk++) {
        page_view_drop_changes(&rescue->donors[disk].view);
    }
    free(rescue->lost);
    free(rescue);
}
