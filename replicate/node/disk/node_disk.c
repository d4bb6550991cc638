/* What becomes of the node's disk: opened, filled from, given up, or left as it is until others repair it. */
#include <stdarg.h>
#include <stdio.h>

#include "include/event.h"
#include "include/agent/management.h"
#include "replicate/node/node_internal.h"

static uint64_t fresh_incarnation(const struct node *node)
{
    uint64_t incarnation = 0;
    while (incarnation == 0) {
        node->machine->entropy(node->machine->context, &incarnation, 7);
    }
    return incarnation;
}

void node_stand_aside(struct node *node, enum store_disk disk, const char *format, ...)
{
    if (node->restarting || node->disk != STORE_DISK_OK) {
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(node->disk_reason, sizeof node->disk_reason, format, arguments);
    va_end(arguments);
    node_event(node, LOG_ERROR, EVENT_DISK, "node %u takes no part: %s",
               (unsigned)node->boot->node_number, node->disk_reason);
    node_withdraw(node, disk);
}

void node_withdraw(struct node *node, enum store_disk disk)
{
    node->disk = disk;
    node->leading = false;
    world_step_down(node->world);
    FOR_EACH_NODE (peer, node_peers(node)) {
        peers_reset(node->peers, peer);
    }
}

void node_lacks_memory(struct node *node)
{
    node_stand_aside(node, STORE_DISK_FOREIGN, "the world has more memory than the %llu MiB that this node has for it: give the node more",
                     (unsigned long long)(node->boot->world_memory_bytes >> 20));
}

void node_await_repair(struct node *node, const char *damage)
{
    if (node_peers(node) == 0) {
        node_stand_aside(node, STORE_DISK_CORRUPT, "%s: the disk is corrupt, and a cluster of one node has no other copy of its world", damage);
        return;
    }
    node->damaged_id = raft_id_make(node->boot->node_number, fresh_incarnation(node));
    node_stand_aside(node, STORE_DISK_CORRUPT, "%s: the disk is corrupt and stays as it is until a majority of the other nodes runs and repairs it", damage);
}

void node_await_rejoin(struct node *node, const char *why)
{
    node->damaged_id = raft_id_make(node->boot->node_number, fresh_incarnation(node));
    node_stand_aside(node, STORE_DISK_CORRUPT,
                     "%s: " MANAGEMENT_DISK_INTACT "; the node keeps its disk, and rejoins when a "
                     "majority of the others runs and has all its commits",
                     why);
}

void node_repair(struct node *node, const struct peers_greeting *leader)
{
    bool is_lossy = false;
    if (!group_may_give_up(node->group, leader, &is_lossy)) {
        return;
    }
    if (is_lossy) {
        node_event(node, LOG_ERROR, EVENT_DISK,
                   "node %u ran an old copy of its disk: it gives up what it committed alone, and "
                   "rejoins the cluster of node %u",
                   (unsigned)node->boot->node_number, raft_id_node(leader->hello.raft_id));
    }
    if (store_rejoin(node->store, fresh_incarnation(node)) != STATUS_OK) {
        node->disk = STORE_DISK_FAILED;
        snprintf(node->disk_reason, sizeof node->disk_reason, "the corrupt disk cannot be written: the new incarnation may not be on it");
        node_log(node, LOG_ERROR, "%s", node->disk_reason);
        return;
    }
    node_restart(node, "a majority does without its disk: it joins as a stranger under a new incarnation");
}

bool node_awaits_repair(const struct node *node)
{
    return !node->restarting && node->disk == STORE_DISK_CORRUPT && node->damaged_id != 0;
}

void node_divergence_tick(struct node *node)
{
    const unsigned self = node->boot->node_number;
    const unsigned peer = node_set_next(group_diverged(node->group), 0);
    if (peer != 0) {
        node_condition_raise(node, CONDITION_DIVERGED,
                             "nodes %u and %u have different commits, as disks have gone back in "
                             "time; both keep theirs",
                             self, peer);
    } else {
        node_condition_clear(node, CONDITION_DIVERGED, "node %u and its peers agree on all commits",
                             self);
    }
}

/* -- the start -- */

static void adopt_blank_disk(struct node *node)
{
    if (node_peers(node) == 0) {
        node_stand_aside(node, STORE_DISK_BLANK, "the disk is blank: a cluster of one node has its world on its own disk alone");
        return;
    }
    node_event(node, LOG_WARNING, EVENT_DISK,
               "the disk of node %u is blank: the node joins as a new one, and gets all data again",
               (unsigned)node->boot->node_number);
    if (store_adopt(node->store, fresh_incarnation(node)) != STATUS_OK) {
        node_stand_aside(node, STORE_DISK_FAILED, "the disk cannot be written");
    }
}

/* NO-AMNESIA: `node->first` names the incarnation that `create` drew for this node. Whoever has heard of it before finds that this disk is older, and it
 * joins as a stranger. */
static void begin_cluster(struct node *node)
{
    node_log(node, LOG_WARNING, "first start: this node's disk may start the cluster");
    if (store_begin(node->store, node->first->incarnations, node->boot->node_count) != STATUS_OK) {
        node_stand_aside(node, STORE_DISK_FAILED, "the disk cannot be written");
    }
}

/* Not so a disk whose node was told to join anew: then there is a cluster. */
static bool has_no_state(const struct node *node, enum store_disk disk)
{
    return disk == STORE_DISK_BLANK || (disk == STORE_DISK_OK && store_only_joined(node->store));
}

void node_open_disk(struct node *node)
{
    enum store_disk disk = STORE_DISK_OK;
    char why[REASON_BYTES_MAX] = "";
    enum status status = store_open(node->store, &disk, why);
    if (status == STATUS_OK && (disk == STORE_DISK_BLANK || disk == STORE_DISK_CORRUPT)) {
        status = store_open(node->store, &disk, why); /* one wrong read must not cost the disk */
    }
    if (status == STATUS_OK && node->first != NULL) {
        if (has_no_state(node, disk)) {
            begin_cluster(node);
            return;
        }
        node_log(node, LOG_WARNING, "first start: this node's disk is not blank and stays as it is");
    }
    if (status != STATUS_OK) {
        node_stand_aside(node, STORE_DISK_FAILED, "the disk cannot be read: %s", status_sentence(status));
    } else if (disk == STORE_DISK_BLANK) {
        adopt_blank_disk(node);
    } else if ((disk == STORE_DISK_OK || disk == STORE_DISK_CORRUPT) && node_roster_is_lost(node)) {
        node_await_repair(node, "neither copy of the roster verifies");
    } else if (disk == STORE_DISK_CORRUPT) {
        node_await_repair(node, why);
    } else if (disk != STORE_DISK_OK) {
        node_stand_aside(node, disk, "%s", why);
    } else if (store_finalize(node->store) != STATUS_OK) {
        node_stand_aside(node, STORE_DISK_FAILED, "the superblock cannot be written again");
    }
}

/* -- filling the image -- */

void node_begin_filling(struct node *node)
{
    node->filling = true;
    node->filling_since_ns = node_now_ns(node);
    node->rebased = node->fill_waits = false;
    keeper_restart(node);
    node_agreement_restart(node);
    node_blocked_restart(node);
    group_image_missing(node->group, true);
}

static enum status read_image(struct node *node)
{
    if (!node->rebased) {
        struct image_sums sums;
        const struct stale_pages *stale;
        enum status status = store_list_stale(node->store, &stale);
        status = status == STATUS_OK ? store_rebase(node->store, &sums) : status;
        if (status != STATUS_OK) {
            return status;
        }
        world_paging_restart(node->world, &sums, stale);
        node->rebased = true;
        node->loading = *store_checkpoint(node->store);
    }
    return world_paging_hold_fixed(node->world);
}

void node_fill_step(struct node *node)
{
    struct group_facts group;
    group_facts(node->group, &group);
    if (group.disk_failed) {
        return; /* this life comes to nothing, and a checkpoint that was pulled meanwhile may have taken the place of the one that is read */
    }
    enum status status = read_image(node);
    node->fill_waits = status == STATUS_BUSY;
    if (node->fill_waits) {
        return;
    }
    if (status == STATUS_CORRUPT && !node->rebased) {
        node_await_repair(node, "page store: the checkpoint does not verify");
        return;
    }
    if (status == STATUS_CORRUPT || status == STATUS_IO_ERROR) {
        node->fill_waits = true;
        node_paging_fail(node, image_missed(world_image(node->world)), status);
        return;
    }
    if (status != STATUS_OK) {
        node_restart(node, status_sentence(status));
        return;
    }
    const struct checkpoint *checkpoint = &node->loading;
    status = world_load(node->world, &checkpoint->record, checkpoint->epoch, checkpoint->digest);
    if (status == STATUS_UNKNOWN_VERSION) {
        node_stand_aside(node, STORE_DISK_FOREIGN, "the world runs programs that this machine's processor cannot run: it lacks %s",
                         world_processor_lacks(node->machine, checkpoint->record.abi_version));
        return;
    }
    if (status != STATUS_OK) {
        node_await_repair(node, "page store: the checkpoint's pages do not have the digest that it names");
        return;
    }
    node->filling = false;
    node_paging_start(node);
    group_image_missing(node->group, false);
}
