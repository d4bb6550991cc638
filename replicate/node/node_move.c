/* A planned move: the target has nearly all of the log; the world stands still, everything it did is committed, leadership is handed over, the other
 * node resumes.
 *
 *   IDLE, DONE, FAILED --node_move_request--> APPROACHING --target is near the end of the log, world paused--> DRAINING --all committed-->
 *   TRANSFERRING --leadership lost--> AWAY --the other resumed--> DONE
 *   TRANSFERRING --the library gave up--> APPROACHING: the world goes on meanwhile
 *   APPROACHING, DRAINING, TRANSFERRING --deadline--> FAILED: the world goes on here.
 *
 * Frames that the world has not seen follow it (replicate/world/gate/world_frames.h). */
#include <stdio.h>

#include "consensus/message_types.h"
#include "include/abi/abi.h"
#include "include/event.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/gate/world_frames.h"

static void fail(struct node *node, const char *reason)
{
    node->move.state = MOVE_FAILED;
    snprintf(node->move.reason, sizeof node->move.reason, "%s", reason);
    node_event(node, LOG_WARNING, EVENT_MOVE, "the world stays on node %u: it could not go to node %u: %s",
               (unsigned)node->boot->node_number, node->move.target, reason);
    world_pause(node->world, false);
}

const char *node_move_refusal(const struct node *node, uint64_t target)
{
    if (target > MACHINE_PEERS_MAX || !node_set_has(node_members(node), (unsigned)target)) {
        return "there is no such node";
    }
    if (node_set_has(node_witnesses(node), (unsigned)target)) {
        return "that node is a witness, and never runs the world";
    }
    if (node_set_has(node_wanted_voters(node), (unsigned)target)) {
        return NULL;
    }
    return node->roster.head.nodes[target - 1].role == ROSTER_LEAVING
               ? "that node is leaving the cluster"
               : "that node is a spare, and only a voter can run the world";
}

int64_t node_move_request(struct node *node, uint64_t target)
{
    if (node_move_refusal(node, target) != NULL) {
        return -ABI_EINVAL;
    }
    bool under_way = node->move.state == MOVE_APPROACHING || node->move.state == MOVE_DRAINING || node->move.state == MOVE_TRANSFERRING;
    if (!world_hosting(node->world) || under_way) {
        return -ABI_EAGAIN;
    }
    if (target == node->boot->node_number) {
        return 1;
    }
    struct group_member_facts member;
    group_member(node->group, (unsigned)target, &member);
    if (!member.link || member.raft_id == 0) {
        return -ABI_ENOENT;
    }
    bool worse = node->disk_health == DISK_HEALTH_OK && node_disk_unwell(node, (unsigned)target);
    if (member.role != DISK_ROLE_VOTER || worse || !node_features_allow_move(node, (unsigned)target)) {
        return -ABI_EAGAIN;
    }
    node->move = (struct move){.state = MOVE_APPROACHING, .target = (unsigned)target, .started_ns = node_now_ns(node)};
    return 0;
}

/* A target that lags, or has no image yet, would let the world stand still while it catches up, and the library gives a transfer up after an election
 * timeout. A distant one always lags, so the lag that is accepted grows while the move waits. */
static void approach(struct node *node)
{
    struct group_facts facts;
    struct group_member_facts target;
    group_facts(node->group, &facts);
    group_member(node->group, node->move.target, &target);
    const uint64_t waited_ns = node_now_ns(node) - node->move.started_ns;
    const bool is_near = target.match_index + NODE_MOVE_LAG_ENTRIES >= facts.last_index ||
                         (target.behind_ns <= GROUP_LAG_MS * 1000000ull &&
                          target.behind_ns <= waited_ns / 2);
    if (target.link && target.role == DISK_ROLE_VOTER && target.image_there && is_near) {
        node->move.state = MOVE_DRAINING;
        node->move.paused_ns = node_now_ns(node);
        world_pause(node->world, true);
    }
}

/* A disk that does not answer counts for no majority, and gives others nothing of the log that they
 * lack: what the world did last may never be committed here. The target has it in its log. */
static bool drains_in_vain(const struct node *node)
{
    uint64_t waited_ns = node_now_ns(node) - node->move.paused_ns;
    return node->disk_health != DISK_HEALTH_OK && waited_ns > NODE_MOVE_HURRY_MS * 1000000ull;
}

static void drain(struct node *node)
{
    if (!world_drained(node->world) && !drains_in_vain(node)) {
        return;
    }
    enum status status = group_transfer(node->group, node->move.target);
    if (status == STATUS_OK) {
        node->move.state = MOVE_TRANSFERRING;
    } else if (status != STATUS_BUSY) {
        fail(node, status_sentence(status));
    }
}

bool node_move_takes_frames(const struct node *node)
{
    const struct move *move = &node->move;
    const uint64_t until_ns =
        move->paused_ns + move->stopped_ns + NODE_MOVE_STRAGGLERS_MS * 1000000ull;
    return move->state == MOVE_AWAY || (move->successor != 0 && node_now_ns(node) < until_ns);
}

static void pass_frames_on(struct node *node)
{
    const unsigned peer = node->move.successor;
    if (peer == 0 || !peers_is_up(node->peers, peer, PEERS_LANE_RAFT)) {
        return;
    }
    struct unseen_frame unseen;
    for (size_t bytes; (bytes = world_frames_take(node->world, &unseen)) > 0;) {
        enum status status = peers_send(node->peers, peer, PEERS_LANE_RAFT, NODE_MESSAGE_FRAME,
                                        &unseen, bytes, NULL, 0);
        (void)status; /* lost, as on a congested wire */
    }
}

void node_move_tick(struct node *node)
{
    struct move *move = &node->move;
    pass_frames_on(node);
    bool late = node_now_ns(node) - move->started_ns > (uint64_t)NODE_MOVE_DEADLINE_MS * 1000000u;
    switch (move->state) {
    case MOVE_APPROACHING:
        if (late) {
            fail(node, "the other node does not keep up with the log, or still reads its image from the disk");
        } else {
            approach(node);
        }
        if (move->state == MOVE_DRAINING) {
            drain(node); /* a world at rest has nothing that would wake us */
        }
        break;
    case MOVE_DRAINING:
        if (late) {
            fail(node, "what the world did last was not committed in time");
        } else {
            drain(node);
        }
        break;
    case MOVE_TRANSFERRING:
        if (late) {
            fail(node, "the other node did not take the leadership");
        } else if (!group_transferring(node->group)) {
            move->state = MOVE_APPROACHING;
            world_pause(node->world, false);
        }
        break;
    case MOVE_AWAY:
        if (late) {
            move->state = MOVE_FAILED;
            snprintf(move->reason, sizeof move->reason, "leadership was handed over, but nobody said that the world was resumed");
        }
        break;
    case MOVE_IDLE:
    case MOVE_DONE:
    case MOVE_FAILED:
        break;
    }
}

void node_move_lost(struct node *node)
{
    node->move.successor = 0; /* of an earlier move */
    if (node->move.state == MOVE_TRANSFERRING) {
        node->move.state = MOVE_AWAY;
        if (node->move.resumed_early) {
            node_move_resumed(node, node->move.target);
        }
    } else if (node->move.state == MOVE_APPROACHING || node->move.state == MOVE_DRAINING) {
        node->move.state = MOVE_FAILED;
        snprintf(node->move.reason, sizeof node->move.reason, "this node lost the leadership before everything was committed");
    }
}

void node_move_resumed(struct node *node, unsigned peer)
{
    struct move *move = &node->move;
    if (move->state == MOVE_TRANSFERRING) {
        /* Believed when the leadership is lost: until then the world is here, and who still speaks of an older term may not end its move. */
        move->resumed_early |= peer == move->target;
        return;
    }
    if (move->state != MOVE_AWAY) {
        return;
    }
    move->stopped_ns = node_now_ns(node) - move->paused_ns;
    move->successor = peer;
    if (peer == move->target) {
        move->state = MOVE_DONE;
        move->reason[0] = '\0';
        uint64_t stopped_ms = move->stopped_ns / 1000000u;
        node_event(node, LOG_INFO, EVENT_MOVE,
                   "the world went from node %u to node %u; it stood still for %llu.%02llu s",
                   (unsigned)node->boot->node_number, peer, (unsigned long long)(stopped_ms / 1000),
                   (unsigned long long)(stopped_ms % 1000 / 10));
    } else {
        move->state = MOVE_FAILED;
        snprintf(move->reason, sizeof move->reason, "node %u took the world instead", peer);
    }
}

enum status node_move_message(struct node *node, unsigned peer, const struct peers_message *message)
{
    if (message->body_bytes != 0) {
        return STATUS_INVALID;
    }
    if (message->type == NODE_MESSAGE_FRAME) {
        return world_frames_accept(node->world, message->header, message->header_bytes);
    }
    if (message->header_bytes != 0) {
        return STATUS_INVALID;
    }
    node_move_resumed(node, peer);
    return STATUS_OK;
}

static bool move_under_way(const struct node *node)
{
    return node_move_deadline_ns(node) != UINT64_MAX;
}

bool node_leave(struct node *node)
{
    uint64_t now = node_now_ns(node), limit_ns = NODE_LEAVE_DEADLINE_MS * 1000000ull;
    bool anew = node->leaving_ns == 0 || now - node->leave_asked_ns > limit_ns;
    node->leaving_ns = anew ? now : node->leaving_ns;
    node->leave_asked_ns = now;
    if (node->restarting || node->disk != STORE_DISK_OK || now - node->leaving_ns > limit_ns) {
        return true;
    }
    if (move_under_way(node)) {
        return false;
    }
    unsigned best = world_hosting(node->world) ? node_best_target(node) : 0;
    if (anew && best != 0 && node_move_request(node, best) == 0) {
        return false;
    }
    /* The node behind the one that was tried last comes first. */
    for (unsigned behind = 0; world_hosting(node->world) && behind < MACHINE_PEERS_MAX; behind++) {
        unsigned target = (node->move.target + behind) % MACHINE_PEERS_MAX + 1;
        if (target != node->boot->node_number && node_move_request(node, target) == 0) {
            return false;
        }
    }
    return true;
}

uint64_t node_move_deadline_ns(const struct node *node)
{
    if (node->move.state == MOVE_APPROACHING || node->move.state == MOVE_DRAINING || node->move.state == MOVE_TRANSFERRING || node->move.state == MOVE_AWAY) {
        return node_now_ns(node) + 5000000u; /* what it waits for arrives as events; this only bounds the look at the deadline */
    }
    return UINT64_MAX;
}
