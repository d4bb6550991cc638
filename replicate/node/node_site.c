#include "replicate/node/node_site.h"

#include <string.h>

#include "consensus/message_types.h"
#include "include/agent/management.h"
#include "replicate/node/node_internal.h"

#define SECOND_NS 1000000000ull
#define WATCHED_MARK "EIDNSITE"

enum { SITE_CHECK_S = 30, SITE_FORGET_S = 24 * 3600, SITE_DISK_OFFSET = 61 * DISK_BLOCK_BYTES };

/* Numbers are part of the protocol. */
enum { SITE_UNKNOWN, SITE_CLEAR, SITE_TAKEN, SITE_FINDINGS };

/* --- The disk. A wrong mark only adds or omits a wait, so it has no tag. --- */

static void set_watched(struct node *node, bool is_watched)
{
    const struct machine *machine = node->machine;
    if (node->site.is_watched == is_watched) {
        return;
    }
    node->site.is_watched = is_watched;
    uint8_t *block = node_roster_scratch(node);
    memset(block, 0, DISK_BLOCK_BYTES);
    memcpy(block, WATCHED_MARK, is_watched ? sizeof WATCHED_MARK : 0);
    if (machine->block_write(machine->context, SITE_DISK_OFFSET, block, DISK_BLOCK_BYTES) !=
        STATUS_OK) {
        node_log(node, LOG_ERROR, "the mark of a far copy cannot be written to the disk");
    }
}

void node_site_start(struct node *node)
{
    const struct machine *machine = node->machine;
    uint8_t *block = node_roster_scratch(node);
    node->site.heard_ns = node_now_ns(node);
    node->site.is_watched = node->site.awaits_check =
        machine->block_read(machine->context, SITE_DISK_OFFSET, block, DISK_BLOCK_BYTES) ==
            STATUS_OK &&
        memcmp(block, WATCHED_MARK, sizeof WATCHED_MARK) == 0;
}

/* --- Findings --- */

static void take_finding(struct node *node, uint8_t finding)
{
    struct node_site *site = &node->site;
    site->heard_ns = node_now_ns(node);
    set_watched(node, true);
    if (finding != SITE_UNKNOWN) {
        site->is_taken = finding == SITE_TAKEN && node->leading;
    }
    /* One from before the quorum may be outdated by the time that comes. */
    site->awaits_check &= finding != SITE_CLEAR || site->check_until_ns == 0;
}

void node_site_command(struct node *node, const struct node_answer *answer, const char *finding)
{
    static const char *const words[SITE_FINDINGS] = {"unknown", "clear", "taken"};
    uint8_t number = 0;
    while (number < SITE_FINDINGS && strcmp(finding, words[number]) != 0) {
        number++;
    }
    if (number == SITE_FINDINGS) {
        node_fail(answer, STATUS_INVALID, "site takes unknown, clear or taken");
        return;
    }
    take_finding(node, number);
    FOR_EACH_NODE (peer, node_peers(node)) {
        const struct peers_hello *hello = peers_hello_of(node->peers, peer, PEERS_LANE_RAFT);
        if (hello != NULL && release_hello_of(hello->flags).minor != RELEASE_PREVIOUS_MINOR) {
            const enum status status = peers_send(node->peers, peer, PEERS_LANE_RAFT,
                                                  NODE_MESSAGE_SITE, &number, 1, NULL, 0);
            (void)status; /* the service repeats it */
        }
    }
    node_say(answer, "ok");
}

enum status node_site_message(struct node *node, unsigned peer, const struct peers_message *message)
{
    (void)peer;
    const uint8_t *finding = message->header;
    if (message->header_bytes != 1 || message->body_bytes != 0 || *finding >= SITE_FINDINGS) {
        return STATUS_INVALID;
    }
    take_finding(node, *finding);
    return STATUS_OK;
}

/* --- The world --- */

static bool is_committed(const struct node *node)
{
    return strcmp(world_committed_record(node->world)->stop_reason, MANAGEMENT_TAKEN_OVER) == 0;
}

void node_site_say_status(const struct node *node, const struct node_answer *answer)
{
    if (is_committed(node)) {
        node_say(answer, "site suspended");
    }
}

bool node_site_is_suspended(const struct node *node)
{
    return world_hosting(node->world) && is_committed(node);
}

/* The other site may have the address, which a suspended world does not need. */
bool node_site_allows_resume(const struct node *node)
{
    return node->site.is_taken || world_stays_suspended(node->world, MANAGEMENT_TAKEN_OVER) ||
           (!node->site.awaits_check && node_arp_is_claimed(node));
}

static void watch_check(struct node *node)
{
    struct node_site *site = &node->site;
    if (site->awaits_check && site->check_until_ns == 0 && node_majority(node)) {
        site->check_until_ns = node_now_ns(node) + SITE_CHECK_S * SECOND_NS;
    }
    const bool is_late = node_now_ns(node) >= node_site_deadline_ns(node);
    site->awaits_check &= !is_late && node->clock.followed == 0;
    if (site->awaits_check && node->leading && !world_hosting(node->world)) {
        node_condition_raise(node, CONDITION_SITE_CHECK,
                             "the world waits up to %d s for the check that no other site has "
                             "taken it over",
                             SITE_CHECK_S);
    } else if (is_late) {
        node_condition_clear(node, CONDITION_SITE_CHECK,
                             "the world resumes without the check for a take-over");
    } else {
        node_condition_forget(node, CONDITION_SITE_CHECK);
    }
}

void node_site_tick(struct node *node)
{
    struct node_site *site = &node->site;
    watch_check(node);
    if (node_now_ns(node) - site->heard_ns > SITE_FORGET_S * SECOND_NS) {
        set_watched(node, false);
    }
    site->is_taken &= node->leading && !node_site_is_suspended(node);
    if (site->is_taken && world_hosting(node->world) &&
        node->keeper.request.kind != REQUEST_REWIND && node_move_deadline_ns(node) == UINT64_MAX) {
        world_withdraw(node->world, MANAGEMENT_TAKEN_OVER);
    }
}

uint64_t node_site_deadline_ns(const struct node *node)
{
    const struct node_site *site = &node->site;
    return site->awaits_check && site->check_until_ns != 0 ? site->check_until_ns : UINT64_MAX;
}
