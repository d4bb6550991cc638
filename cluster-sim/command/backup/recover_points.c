#include "cluster-sim/command/backup/recover_points.h"

#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/disks/page_rescue.h"
#include "cluster-sim/command/history/past.h"
#include "cluster-sim/command/state/disk.h"

enum { UNKNOWN_PAGES_MAX = 2 * STORE_FANOUT * STORE_FANOUT }; /* each takes a slot */

/* One restore point on its way. */
struct copy {
    struct world_source source;
    struct recovery *recovery;
    struct store_file *file;
    struct store *store;
    const struct restore_point *point;
    uint32_t number;
    enum status read; /* the first failure of `source` */
    /* The first page whose hash is lost with its map node, and the hash that it gets; 0: none. */
    uint32_t carrier;
    uint64_t carrier_hash;
};

/* --- From one disk --- */

/* The pages of `leaf` whose hashes are lost. */
static uint64_t unknown_pages(const struct copy *copy, const struct store_outline *leaf)
{
    return page_rescue_lost(copy->source.rescue)[leaf->index] & ~leaf->present;
}

/* Such pages get the hash 1, and one of them what makes the hashes add up to the digest. */
static enum status choose_carrier(struct copy *copy, uint32_t page)
{
    struct store_outline leaf;
    uint64_t rest = copy->source.pages.sums.digest;
    uint32_t unknown = 0;
    for (uint32_t index = 0; index * STORE_FANOUT < copy->source.pages.pages_max; index++) {
        const enum status status = page_rescue_outline(copy->source.rescue, 1, index, &leaf);
        if (status != STATUS_OK) {
            return status;
        }
        unknown += (uint32_t)__builtin_popcountll(unknown_pages(copy, &leaf));
        for (unsigned at = 0; at < STORE_FANOUT; at++) {
            rest -= leaf.pages[at].hash;
        }
    }
    copy->carrier = page;
    copy->carrier_hash = rest - unknown + 1;
    return unknown <= UNKNOWN_PAGES_MAX ? STATUS_OK : STATUS_CORRUPT;
}

static enum status read_leaf(struct copy *copy, uint32_t index, struct store_outline *leaf)
{
    enum status status = page_rescue_outline(copy->source.rescue, 1, index, leaf);
    for (uint64_t left = unknown_pages(copy, leaf); status == STATUS_OK && left != 0;
         left &= left - 1) {
        const uint32_t at = (uint32_t)__builtin_ctzll(left), page = index * STORE_FANOUT + at;
        status = copy->carrier_hash == 0 ? choose_carrier(copy, page) : STATUS_OK;
        leaf->present |= 1ull << at;
        leaf->pages[at].hash = page == copy->carrier ? copy->carrier_hash : 1;
    }
    return status;
}

/* Summaries are keyed, so those of the old disk say nothing to the new one. */
static enum status get_outline(void *context, uint32_t level, uint32_t index,
                               struct store_outline *out)
{
    struct copy *copy = context;
    if (out == NULL) {
        return STATUS_OK;
    }
    if (level == 1) {
        copy->read = read_leaf(copy, index, out);
    } else {
        copy->read = page_rescue_outline(copy->source.rescue, level, index, out);
        memset(out->summaries, 0, sizeof out->summaries);
    }
    return copy->read == STATUS_OK ? STATUS_OK : STATUS_BUSY;
}

static enum status seal_page(struct copy *copy, uint32_t page, struct sealed_page *out)
{
    const struct seal_context context = seal_context_page(WORLD_NUMBER, page);
    struct store_outline leaf;
    *out = (struct sealed_page){.page = page};
    enum status status = read_leaf(copy, page / STORE_FANOUT, &leaf);
    status = status == STATUS_OK ? world_source_read(&copy->source, page, out->cipher) : status;
    if (status != STATUS_OK) {
        return status;
    }
    out->hash = leaf.pages[page % STORE_FANOUT].hash;
    out->is_lost = page_rescue_lost(copy->source.rescue)[page / 64] >> page % 64 & 1;
    if (!out->is_lost) {
        secrets_machine()->entropy(NULL, out->nonce, sizeof out->nonce);
        seal_body(store_file_keys(copy->file), &context, out->nonce, out->cipher,
                  sizeof out->cipher, out->cipher, out->tag);
    }
    return STATUS_OK;
}

/* A page that the store does not take now is missing again in the next round. */
static void give_missing_pages(struct copy *copy)
{
    struct sealed_page sealed;
    uint32_t cursor = 0, page;
    while (copy->read == STATUS_OK && store_install_missing(copy->store, &cursor, &page, 1) == 1) {
        copy->read = seal_page(copy, page, &sealed);
        if (copy->read == STATUS_OK) {
            const enum status taken = store_install_page(copy->store, &sealed);
            copy->read = taken == STATUS_OK || taken == STATUS_FULL ? STATUS_OK : STATUS_CORRUPT;
        }
        store_file_work(copy->file);
    }
}

/* CORRUPT: the old disk's image. NO_SPACE. IO_ERROR: either disk. CLOSED: interrupted. */
static enum status install(struct copy *copy)
{
    const struct store *old = store_file_store(copy->source.file);
    const struct store_outlines outlines = {copy, get_outline, store_pinned_pages(old)};
    enum status status = store_file_prepare(copy->file);
    if (status == STATUS_OK) {
        status = store_moment_install(copy->store, copy->number, store_pinned(old), &outlines);
    }
    copy->read = STATUS_OK;
    copy->carrier_hash = 0;
    while (status == STATUS_OK) {
        if (*copy->recovery->source.interrupted) {
            return STATUS_CLOSED;
        }
        if (progress_is_due()) {
            progress("copying restore point %u", copy->number);
        }
        give_missing_pages(copy);
        if (copy->read != STATUS_OK) {
            (void)store_install_cut_short(copy->store);
        }
        status = store_install_step(copy->store);
        store_upkeep_step(copy->store);
        store_file_work(copy->file);
    }
    if (status == STATUS_EMPTY) {
        return copy->read;
    }
    return status == STATUS_NO_SPACE || status == STATUS_IO_ERROR ? status : STATUS_CORRUPT;
}

/* Frees the slots of all images that are incomplete or forgotten. IO_ERROR. */
static enum status tidy(struct copy *copy)
{
    while (store_file_error(copy->file) == 0 && store_reclaim(copy->store)) {
        store_upkeep_step(copy->store);
        store_file_work(copy->file);
    }
    return store_file_error(copy->file) != 0 ? STATUS_IO_ERROR : store_file_prepare(copy->file);
}

/* False: the new disk has no scheduled one. */
static bool drop_oldest_scheduled(struct copy *copy)
{
    const struct moment_list *list = store_moments(copy->store);
    for (const struct moment *row = list->moments; row < list->moments + list->count; row++) {
        if (row->kind == MOMENT_SCHEDULED && store_keeps_point(copy->store, row->number)) {
            store_moment_forget(copy->store, row->number);
            return true;
        }
    }
    return false;
}

/* As `install`. NOT_FOUND: that disk is lost, or does not have it. */
static enum status copy_from(struct copy *copy, unsigned node, bool *is_damaged)
{
    const struct recovery *recovery = copy->recovery;
    const struct world_survivors *survivors = &recovery->survivors;
    const bool is_readable = node == survivors->node || survivors->is_whole_voter[node];
    char reason[REASON_BYTES_MAX];
    const int before = folder_visit(recovery->directory);
    if (before < 0) {
        return STATUS_IO_ERROR;
    }
    enum status status =
        world_source_of_restore_point(&copy->source, recovery->cluster, node, copy->number, reason);
    if (!folder_return(before)) {
        status = STATUS_IO_ERROR;
    } else if (status == STATUS_OK) {
        do {
            status = install(copy);
        } while (status == STATUS_NO_SPACE && copy->point->kind != MOMENT_SCHEDULED &&
                 drop_oldest_scheduled(copy) && (status = tidy(copy)) == STATUS_OK);
        *is_damaged = page_rescue_lost_count(copy->source.rescue) > 0;
    } else if (status != STATUS_NO_MEMORY && (status != STATUS_IO_ERROR || !is_readable)) {
        status = STATUS_NOT_FOUND;
    }
    world_source_close(&copy->source);
    return status;
}

/* --- From any disk --- */

static enum status refuse(const struct copy *copy, unsigned node, enum status status)
{
    const char *name = command_name(), *shown = copy->recovery->cluster->shown;
    const unsigned number = copy->number;
    if (store_file_error(copy->file) != 0) {
        return STATUS_IO_ERROR;
    }
    if (status == STATUS_CLOSED) {
        (void)outcome_fail(OUTCOME_FAILED, "interrupted; %s is as it was", shown);
    } else if (status == STATUS_NO_SPACE) {
        (void)outcome_fail(OUTCOME_FAILED,
                           "not recovered: the new disk has no room for restore point %u; save "
                           "those that you need: %s backup %s FILE --at MOMENT; then add "
                           "--drop-restore-points",
                           number, name, shown);
    } else {
        (void)outcome_fail(OUTCOME_FAILED,
                           "not recovered: restore point %u cannot be read from node %u (%s); try "
                           "again",
                           number, node, status_sentence(status));
    }
    return STATUS_CLOSED;
}

static enum status copy_point(struct copy *copy)
{
    struct recovery *recovery = copy->recovery;
    const bool is_scheduled = copy->point->kind == MOMENT_SCHEDULED;
    char text[PAST_TEXT_BYTES];
    bool is_damaged = false;
    FOR_EACH_NODE (node, recovery->cluster->members) {
        if (recovery->absent[node] || store_keeps_point(copy->store, copy->number)) {
            continue;
        }
        const enum status status = copy_from(copy, node, &is_damaged);
        if (status == STATUS_NO_SPACE && is_scheduled) {
            break;
        }
        if (status != STATUS_OK && status != STATUS_NOT_FOUND && status != STATUS_CORRUPT) {
            return refuse(copy, node, status);
        }
    }
    const bool is_kept = store_keeps_point(copy->store, copy->number);
    if (!is_scheduled && (!is_kept || is_damaged)) {
        progress("%s: %s", is_kept ? "kept, but with lost pages" : "lost, as no disk can give it",
                 restore_point_text(copy->point, text));
        recovery->has_lost_point = true;
    }
    return tidy(copy);
}

enum status recover_copy_points(void *recovery, struct store_file *file)
{
    static struct past past;
    static struct copy copy;
    unsigned kept = 0;
    copy = (struct copy){.recovery = recovery, .file = file, .store = store_file_store(file)};
    past_take_list(&past, store_moments(copy.store));
    for (unsigned at = past.count; at-- > 0;) {
        copy.point = &past.points[at];
        copy.number = (uint32_t)copy.point->number;
        const enum status status = copy_point(&copy);
        if (status != STATUS_OK) {
            return status;
        }
    }
    for (unsigned at = 0; at < past.count; at++) {
        kept += store_keeps_point(copy.store, (uint32_t)past.points[at].number);
    }
    if (past.count > 0) {
        progress("restore points on the new disk: %u of %u", kept, past.count);
    }
    return STATUS_OK;
}
