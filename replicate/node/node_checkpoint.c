/* Checkpoints of this node's own image: when one begins, what it covers, and what follows when it is durable. */
#include "replicate/node/node_internal.h"

void node_want_checkpoint(void *context)
{
    struct node *node = context;
    node->checkpoint_wanted = true;
}

/* What this node has spent on epochs in this life: a standby by applying them, a host by making them,
 * which takes about as long. */
static uint64_t epochs_work_ns(const struct node *node)
{
    const struct world_times *times = world_times(node->world);
    return times->apply.sum_ns + node->open_times.sum_ns + times->capture.sum_ns + times->seal.sum_ns;
}

enum status node_checkpoint_begin(struct node *node, struct checkpoint *checkpoint, const struct moment_list *moments)
{
    struct world_facts facts;
    world_facts(node->world, &facts);
    checkpoint->epoch = facts.committed;
    checkpoint->digest = facts.digest;
    checkpoint->record = *world_committed_record(node->world);
    store_tell_moments(node->store, moments);
    enum status status = store_checkpoint_begin(node->store, world_image(node->world), checkpoint);
    world_hold_freezes(node->world, false);
    if (status == STATUS_OK) {
        node->checkpoint_work_ns = epochs_work_ns(node);
    }
    return status;
}

static bool yield_pin(struct node *node)
{
    if (!store_pin_takes_room(node->store)) {
        return false;
    }
    catchup_yield_pin(node->catchup);
    node_log(node, LOG_WARNING, "the page store is full: a checkpoint that was kept for a peer is given up");
    return true;
}

bool node_make_room(struct node *node, enum moment_rank last)
{
    const bool has_reader = node->keep_until_ns != 0; /* unlike a peer, it cannot resume */
    return (!has_reader && yield_pin(node)) || keeper_sacrifice(node, MOMENT_RANK_SCHEDULED) ||
           store_drop_part(node->store) ||
           (last >= MOMENT_RANK_READ && (yield_pin(node) || keeper_sacrifice(node, last)));
}

/* Begin the wanted checkpoint when the image's captured content is that of a committed epoch. */
static void begin_checkpoint(struct node *node)
{
    bool hosting = world_hosting(node->world);
    if (hosting && !world_pipeline_empty(node->world)) {
        world_hold_freezes(node->world, true);
        return;
    }
    struct image *image = world_image(node->world);
    const bool spills = image_is_torn(image) && node->slices_index != 0 &&
                        image_pressure(image) >= IMAGE_WANTS_CHECKPOINT;
    if ((image_is_torn(image) && !spills) || !world_is_settled(node->world)) {
        return;
    }
    struct checkpoint checkpoint = {0};
    if (!hosting && node->assembly_next != 0) {
        /* Between the parts of an epoch the image stands before the first of them. To wait for the last could be to wait for ever: the log may have no
         * room for it. */
        checkpoint = node->assembly_start;
    } else {
        group_applied(node->group, &checkpoint.raft_index, &checkpoint.raft_term, &checkpoint.configuration_index, checkpoint.members,
                      &checkpoint.member_count);
    }
    if (!spills && (checkpoint.configuration_index > checkpoint.raft_index ||
                    !group_applied_whole(node->group))) {
        /* Applying has gone back behind a change of members that stays in force: a disk that says so could not be started from. What follows soon, a
         * barrier at the latest, ends that. */
        return;
    }
    enum status status = spills ? store_checkpoint_begin(node->store, image, NULL)
                                : node_checkpoint_begin(node, &checkpoint, &node->keeper.list);
    if (status == STATUS_NO_SPACE && node_make_room(node, MOMENT_RANK_NAMED)) {
        node->checkpoint_retry_ns = node_now_ns(node) + (uint64_t)NODE_CHECKPOINT_ROOM_MS * 1000000u;
        return;
    }
    if (status != STATUS_OK && status != STATUS_BUSY) {
        node->checkpoint_retry_ns = node_now_ns(node) + (uint64_t)NODE_CHECKPOINT_RETRY_MS * 1000000u;
    }
    node->checkpoint_wanted = status == STATUS_BUSY;
}

static enum image_pressure pressure_of(const struct node *node)
{
    return node->filling ? IMAGE_CALM : image_pressure(world_image(node->world));
}

bool node_checkpoint_is_urgent(const struct node *node)
{
    return group_log_nearly_full(node->group) || pressure_of(node) >= IMAGE_URGENT;
}

/* Pages have changed below a map node that no disk has, and nobody can wait any longer. A replay
 * then finds the node blocked (node_blocked.h), while its log still has room for a rewind. */
static bool cannot_save(const struct node *node)
{
    struct store_damage_facts damage;
    store_damage_facts(node->store, &damage);
    return damage.checkpoint_lacks && !damage.peers_may_have && !store_repairs_map(node->store) &&
           (node_checkpoint_is_urgent(node) || node->keeper.request.kind == REQUEST_REWIND);
}

static void step_checkpoint(struct node *node)
{
    enum status status = store_checkpoint_step(node->store);
    if (status == STATUS_EMPTY) {
        const struct checkpoint *checkpoint = store_checkpoint(node->store);
        node->checkpoint_wanted = false; /* what was asked for meanwhile; the group asks again if this one was not enough */
        group_checkpoint_done(node->group, checkpoint->raft_index, checkpoint->raft_term);
        node_log(node, LOG_INFO, "checkpoint of epoch %llu is durable", (unsigned long long)checkpoint->epoch);
    } else if (status == STATUS_CORRUPT) {
        node_memory_fail(node);
    } else if (status == STATUS_IO_ERROR && cannot_save(node)) {
        node_restart(node, "no checkpoint can be written, as a block of the map is lost");
    } else if (status != STATUS_OK) {
        node_log(node, LOG_ERROR, "the checkpoint failed: %s; the old one is intact",
                 status == STATUS_FULL ? "too many pages changed before they were written"
                                       : status_sentence(status));
        node->checkpoint_retry_ns = node_now_ns(node) + (uint64_t)NODE_CHECKPOINT_RETRY_MS * 1000000u;
    }
}

void node_checkpoint_tick(struct node *node)
{
    uint64_t work_ns = epochs_work_ns(node) - node->checkpoint_work_ns;
    group_checkpoint_due(node->group, work_ns >= NODE_REPLAY_MS * 1000000ull);
    node->checkpoint_wanted |= pressure_of(node) >= IMAGE_WANTS_CHECKPOINT;
    bool urgent = node_checkpoint_is_urgent(node);
    store_hurry(node->store, urgent || store_copies_short(node->store) || keeper_hurries(node));
    if (node->checkpoint_wanted && (urgent || node->keep_until_ns != 0)) {
        catchup_yield_moment(node->catchup);
    }
    if (store_failed(node->store)) {
        node_stand_aside(node, STORE_DISK_FAILED, "a superblock could not be written, or the map not be read: no checkpoint can be made or taken any more");
    } else if (store_checkpointing(node->store)) {
        step_checkpoint(node);
    } else if (!store_idle(node->store) || catchup_receiving(node->catchup) ||
               keeper_needs_store(node) || node->agreement.is_in_doubt) {
        world_hold_freezes(node->world, false);
    } else if (node->checkpoint_wanted && !node->filling && node_now_ns(node) >= node->checkpoint_retry_ns) {
        begin_checkpoint(node);
    }
}
