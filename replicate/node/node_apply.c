/* What the group tells the node: committed entries, leadership, checkpoints, snapshots. */
#include <string.h>

#include "include/event.h"
#include "replicate/node/node_internal.h"

static void discard_parts(void *context)
{
    struct node *node = context;
    node->assembly_epoch = 0;
    node->assembly_next = node->assembly_parts = 0;
    node->assembly_bytes = 0;
    node->assembly_open_ns = 0;
    node->slices_index = 0;
    if (!world_hosting(node->world)) {
        image_release(world_image(node->world));
    }
}

/* Does the entry continue the epoch under assembly, or start one? */
static bool part_fits(struct node *node, const struct group_entry *entry)
{
    if (entry->part == 0) {
        discard_parts(node);
        node->assembly_epoch = entry->epoch;
        node->assembly_parts = entry->parts;
    }
    bool last = entry->part + 1 == entry->parts;
    return entry->parts >= 1 && entry->parts <= DELTA_PARTS_MAX && entry->epoch == node->assembly_epoch && entry->parts == node->assembly_parts &&
           entry->part == node->assembly_next && entry->bytes >= 1 && entry->bytes <= DELTA_PART_BYTES_MAX &&
           (last || entry->bytes == DELTA_PART_BYTES_MAX) && node->assembly_bytes + entry->bytes <= DELTA_BYTES_MAX;
}

/* Did this life begin with reading the log? Then nobody is helped by reading it again. */
static bool read_lately(const struct node *node)
{
    return node_now_ns(node) - node->started_ns < NODE_LIFE_YOUNG_MS * 1000000ull;
}

/* A committed epoch that cannot be applied is never skipped: whoever did could host the world from an epoch that everybody has left behind. Read anew from
 * the disk it may be another. */
static void give_up_on(struct node *node, const struct group_entry *entry, enum status status)
{
    node_log(node, LOG_ERROR, "part %u of %u of epoch %llu does not apply: %s", (unsigned)entry->part, (unsigned)entry->parts,
             (unsigned long long)entry->epoch, status_sentence(status));
    if (status == STATUS_UNKNOWN_VERSION || read_lately(node)) {
        node_stand_aside(node, status == STATUS_UNKNOWN_VERSION ? STORE_DISK_FOREIGN : STORE_DISK_CORRUPT, "epoch %llu of the log does not apply: %s",
                         (unsigned long long)entry->epoch, status_sentence(status));
    } else {
        node_restart(node, "a committed delta is not the one that comes next: the image is read anew from the disk");
    }
}

static void does_not_open(struct node *node)
{
    if (read_lately(node)) {
        node_await_repair(node, "log: a committed delta does not open with the cluster's key");
    } else {
        node_restart(node, "a committed delta does not open with the cluster's key: it is read anew");
    }
}

/* Decrypt a part to `offset` of the delta buffer. False: the node no longer takes part. */
static bool open_part(struct node *node, const struct group_entry *entry, const uint8_t *body,
                      size_t offset)
{
    struct seal_context context =
        seal_context_delta(entry->world, entry->epoch, entry->part, entry->parts);
    uint8_t *plain = world_delta_buffer(node->world) + offset;
    uint64_t began_ns = node_now_ns(node);
    if (seal_open_body(&node->keys, &context, entry->nonce, body, entry->bytes, entry->tag,
                       plain) != STATUS_OK) {
        does_not_open(node);
        return false;
    }
    node->assembly_open_ns += node_now_ns(node) - began_ns;
    return true;
}

static bool fits_buffer(const struct node *node, size_t bytes)
{
    return bytes <= DELTA_BYTES_FOR(world_epoch_pages_max(node->world));
}

/* Each part has passed part_fits. Other entries may stand between them. */
static enum status apply_slice(struct node *node)
{
    enum status status;
    while ((status = world_slices_step(node->world, &node->slices)) == STATUS_EMPTY) {
        struct group_entry entry;
        const uint8_t *body;
        status = group_read_again(node->group, node->slices_index, &entry, &body);
        if (status == STATUS_BUSY) {
            return status;
        }
        node->slices_index++;
        if (status != STATUS_OK || entry.type != GROUP_ENTRY_EPOCH || entry.world != WORLD_NUMBER) {
            continue;
        }
        if (!open_part(node, &entry, body, node->slices.bytes)) {
            return STATUS_BUSY;
        }
        node->slices.bytes += entry.bytes;
        node->slices.is_complete = entry.part + 1 == entry.parts;
    }
    return status;
}

/* An epoch from before this node was added, or had its RAM reduced, may not fit its buffer or its
 * frames. Only now is it known to be complete, so its parts are read again for slices. */
static enum status apply_assembled(struct node *node)
{
    if (node->slices_index != 0) {
        return apply_slice(node);
    }
    const enum status status = fits_buffer(node, node->assembly_bytes)
                                   ? world_apply_delta(node->world, node->assembly_bytes)
                                   : STATUS_NO_MEMORY;
    if (status != STATUS_NO_MEMORY) {
        return status;
    }
    node_log(node, LOG_INFO, "epoch %llu is too large for this node's RAM: it is applied in slices",
             (unsigned long long)node->assembly_epoch);
    node->slices_index = node->assembly_start.raft_index + 1;
    node->slices = (struct world_slices){0};
    return STATUS_BUSY;
}

/* BUSY: the epoch stays assembled, and its last part is to be offered again. */
static enum status apply_epoch(struct node *node, const struct group_entry *entry)
{
    node->repair.is_applying = true;
    enum status status = apply_assembled(node);
    node->repair.is_applying = false;
    if (status == STATUS_BUSY || status == STATUS_FULL) {
        node->assembly_reads = status == STATUS_BUSY;
        return STATUS_BUSY;
    }
    histogram_add(&node->open_times, node->assembly_open_ns);
    discard_parts(node);
    switch (status) {
    case STATUS_OK:
        node_agreement_applied(node, false);
        break;
    case STATUS_REFUSED:
        node_agreement_applied(node, true);
        break;
    case STATUS_CORRUPT:
        node_memory_fail(node);
        break;
    case STATUS_UNSUPPORTED:
        node_lacks_memory(node);
        break;
    case STATUS_NO_MEMORY:
        if (image_room_max(world_image(node->world)) < DIRTY_PAGES_MAX) {
            node_paging_lacks_frames(node);
        } else {
            node_restart(node, "no frame was left for a page of the world");
        }
        break;
    default:
        give_up_on(node, entry, status);
        break;
    }
    return STATUS_OK;
}

/* An entry of a reserved world. */
static enum status apply_record(struct node *node, uint64_t index, uint64_t term, const struct group_entry *entry, const uint8_t *body)
{
    enum status status = entry->world == GROUP_ROSTER_WORLD
                             ? node_roster_apply(node, entry, body)
                             : keeper_apply(node, index, term, entry, body);
    if (status == STATUS_CORRUPT) {
        does_not_open(node);
    } else if (status != STATUS_OK && status != STATUS_BUSY) {
        give_up_on(node, entry, status);
    }
    return status;
}

static enum status apply_part(struct node *node, const struct group_entry *entry, const uint8_t *body)
{
    if (node->assembly_next == node->assembly_parts && entry->part + 1 == node->assembly_next &&
        entry->epoch == node->assembly_epoch && node->assembly_next != 0) {
        return apply_epoch(node, entry);
    }
    if (!part_fits(node, entry)) {
        discard_parts(node);
        give_up_on(node, entry, STATUS_INVALID);
        return STATUS_OK;
    }
    if (fits_buffer(node, node->assembly_bytes + entry->bytes) &&
        !open_part(node, entry, body, node->assembly_bytes)) {
        return STATUS_OK;
    }
    node->assembly_bytes += entry->bytes;
    node->assembly_next++;
    return node->assembly_next == node->assembly_parts ? apply_epoch(node, entry) : STATUS_OK;
}

/* The last entry before an epoch's first part: a checkpoint that falls between its parts stands there. */
static void note_start(struct node *node)
{
    struct checkpoint *start = &node->assembly_start;
    group_applied(node->group, &start->raft_index, &start->raft_term, &start->configuration_index, start->members, &start->member_count);
}

static enum status apply(void *context, uint64_t index, uint64_t term, bool own, const struct group_entry *entry, const uint8_t *body)
{
    struct node *node = context;
    if ((node->filling && !node->blocked.skips) || node->disk != STORE_DISK_OK) {
        return STATUS_BUSY;
    }
    if (own && node->agreement.is_in_doubt) {
        return STATUS_BUSY; /* so the gate stays closed */
    }
    if (node->restarting) {
        return STATUS_OK;
    }
    if (!world_is_settled(node->world) ||
        (entry->type == GROUP_ENTRY_RESET && !machine_cores_stop(node->machine))) {
        return STATUS_BUSY;
    }
    if (entry->type == GROUP_ENTRY_EPOCH &&
        (entry->world == MOMENT_LIST_WORLD || entry->world == GROUP_ROSTER_WORLD)) {
        return apply_record(node, index, term, entry, body);
    }
    if (node->blocked.skips) {
        node_blocked_pass(node, entry);
        return STATUS_OK;
    }
    /* A reset would take more pages from a checkpoint than that can copy. */
    if (keeper_delays(node, entry) ||
        (entry->type == GROUP_ENTRY_RESET && store_checkpointing(node->store))) {
        return STATUS_BUSY;
    }
    if (entry->type == GROUP_ENTRY_EPOCH && entry->part == 0) {
        note_start(node);
    }
    if (entry->type == GROUP_ENTRY_RESET) {
        discard_parts(node);
        bool anew = world_reset(node->world, entry->epoch) == STATUS_OK;
        if (anew && node->leading) {
            node_event(node, LOG_WARNING, EVENT_WORLD, "the world begins anew, as somebody asked");
        }
        node_log(node, LOG_INFO, "the world %s at epoch %llu", anew ? "begins anew" : "was reset already: nothing to do", (unsigned long long)entry->epoch);
    } else if (entry->type != GROUP_ENTRY_EPOCH) {
        node_log(node, LOG_WARNING, "an entry of an unknown type is ignored");
    } else if (!own) {
        if (apply_part(node, entry, body) == STATUS_BUSY) {
            return STATUS_BUSY;
        }
        world_epoch_came(node->world, entry->epoch, group_appended_ns(node->group, index));
    } else if (entry->part + 1 == entry->parts) {
        world_epoch_committed(node->world, entry->epoch);
        node_agreement_applied(node, false);
    }
    return STATUS_OK;
}

static void lead(void *context, uint64_t term)
{
    struct node *node = context;
    discard_parts(node);
    node->leading = true;
    node->soundness.elected_ns = node_now_ns(node);
    node_agreement_lead(node);
    node_log(node, LOG_INFO, "this node leads in term %llu", (unsigned long long)term);
}

/* What was not committed never happened; the log says how much that was. */
static void step_down(struct node *node)
{
    struct world_facts before, after;
    world_facts(node->world, &before);
    world_step_down(node->world);
    world_facts(node->world, &after);
    if (before.host) {
        node_log(node, LOG_INFO, "the world stands at epoch %llu again, %llu epochs in flight undone", (unsigned long long)after.committed,
                 (unsigned long long)(after.undone_epochs - before.undone_epochs));
    }
}

static void lost(void *context)
{
    struct node *node = context;
    if (node->leading) {
        node_log(node, LOG_INFO, "this node no longer leads");
    }
    if (world_hosting(node->world)) {
        node_blocked_restart(node); /* a follower may not need that page */
    }
    node->leading = false;
    node->checkpoint_wanted = false; /* the group asks again, when it stands behind whole epochs */
    catchup_stop_serving(node->catchup);
    if (!node->restarting) {
        step_down(node);
    }
    keeper_host_end(node);
    node_access_end(node);
    node_move_lost(node);
}

static void send_snapshot(void *context, uint64_t raft_id)
{
    struct node *node = context;
    catchup_send_snapshot(node->catchup, raft_id);
}

static void dismissed(void *context, const char *why)
{
    node_await_rejoin(context, why);
}

static void damaged(void *context, const char *damage)
{
    node_await_repair(context, damage);
}

struct group_ops node_group_ops(struct node *node)
{
    return (struct group_ops){
        .context = node,
        .apply = apply,
        .discard_parts = discard_parts,
        .lead = lead,
        .lost = lost,
        .want_checkpoint = node_want_checkpoint,
        .send_snapshot = send_snapshot,
        .dismissed = dismissed,
        .damaged = damaged,
    };
}
