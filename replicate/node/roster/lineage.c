/* After `recover` there is one world (replicate/roster/lineage.h).
 *
 * 1. A node that has notices broadcasts them each second, and soon after any node announces its
 *    roster. So a node that returns hears them before it can lead.
 * 2. A node without notices copies those of its lineage's other nodes.
 * 3. A node that hears a signed notice for its own lineage is suspended for good. It stores that,
 *    and then has no links, and never writes to its disk again. */
#include <stdio.h>

#include "include/event.h"
#include "replicate/node/roster/private.h"

#define MS_NS 1000000ull

enum {
    BROADCAST_MS = 1000,
    ANSWER_MS = 50, /* the least time between two broadcasts */
    FORGERY_MS = 5, /* no signature is checked for so long after a wrong one */
    HEARD_MS = 5 * BROADCAST_MS,
};

static struct lineage_state *state_of(const struct node *node)
{
    return &node->roster.state->lineage;
}

static bool has_notices(const struct node *node)
{
    return state_of(node)->record.magic != 0;
}

bool node_is_suspended(const struct node *node)
{
    return state_of(node)->record.ended_node != 0;
}

static void save(struct node *node)
{
    const struct machine *machine = node->machine;
    uint8_t *block = node->roster.state->scratch.entry;
    memset(block, 0, DISK_BLOCK_BYTES);
    memcpy(block, &state_of(node)->record, sizeof(struct lineage_record));
    if (machine->block_write(machine->context, LINEAGE_DISK_OFFSET, block, DISK_BLOCK_BYTES) !=
        STATUS_OK) {
        node_log(node, LOG_ERROR, "the notice of a recovery cannot be written to the disk");
    }
}

static void suspend(struct node *node)
{
    (void)snprintf(node->disk_reason, sizeof node->disk_reason,
                   "it is suspended, as `recover` has continued the world without it; its disk "
                   "stays as it is, and `backup` can read it");
    node_withdraw(node, STORE_DISK_FOREIGN);
    node_event(node, LOG_WARNING, EVENT_NODE, "node %u takes no part: %s",
               (unsigned)node->boot->node_number, node->disk_reason);
}

void node_lineage_load(struct node *node)
{
    struct lineage_record *record = &state_of(node)->record;
    uint8_t *block = node->roster.state->scratch.entry;
    if (!lineage_read(node->machine, &node->keys, LINEAGE_DISK_OFFSET, block, record) &&
        lineage_read(node->machine, &node->keys, LINEAGE_FIRST_DISK_OFFSET, block, record)) {
        save(node);
    }
    if (node_is_suspended(node)) {
        suspend(node);
    }
}

/* --- Receiving --- */

static void take_end(struct node *node, const struct lineage_record *record,
                     const struct lineage_notice *notice)
{
    struct lineage_state *state = state_of(node);
    if (node_now_ns(node) < state->check_due_ns) {
        return;
    }
    if (!lineage_is_signed(notice, &node->roster.head)) {
        state->check_due_ns = node_now_ns(node) + FORGERY_MS * MS_NS;
        return;
    }
    const bool is_own_disk = node->disk == STORE_DISK_OK || node->disk == STORE_DISK_CORRUPT;
    state->record = *record;
    state->record.ended_node = node->boot->node_number;
    lineage_tag(&state->record, &node->keys);
    state->due_ns = 0;
    suspend(node);
    if (is_own_disk) {
        save(node);
    }
}

static void take_record(struct node *node, const struct lineage_record *record)
{
    struct lineage_state *state = state_of(node);
    const struct lineage_notice *notice = lineage_find(record, &node->roster.head);
    if (notice != NULL) {
        take_end(node, record, notice);
    } else if (record->ended_node != 0) {
        if (has_notices(node) && record->ended_node <= ROSTER_NODES_MAX) {
            state->heard_until_ns[record->ended_node] = node_now_ns(node) + HEARD_MS * MS_NS;
        }
    } else if (!has_notices(node) && node_takes_part(node) &&
               lineage_is_tagged(record, &node->keys)) {
        state->record = *record;
        save(node);
    }
}

void node_lineage_receive(struct node *node, const void *data, size_t bytes)
{
    struct lineage_state *state = state_of(node);
    struct lineage_record record;
    if (bytes != sizeof record) {
        state->due_ns = state->sent_ns + ANSWER_MS * MS_NS;
    } else if (!node_is_suspended(node)) {
        memcpy(&record, data, sizeof record);
        if (record.magic == LINEAGE_MAGIC) {
            take_record(node, &record);
        }
    }
}

/* --- Sending --- */

uint64_t node_lineage_deadline_ns(const struct node *node)
{
    const bool sends =
        has_notices(node) && !node->restarting && node->machine->datagram_send != NULL;
    return sends ? state_of(node)->due_ns : UINT64_MAX;
}

void node_lineage_tick(struct node *node)
{
    struct lineage_state *state = state_of(node);
    if (!has_notices(node) || node_now_ns(node) < node_lineage_deadline_ns(node)) {
        return;
    }
    state->sent_ns = node_now_ns(node);
    state->due_ns = state->sent_ns + BROADCAST_MS * MS_NS;
    node->machine->datagram_send(node->machine->context, &state->record, sizeof state->record);
}

void node_lineage_report(const struct node *node, const struct node_answer *answer)
{
    if (!has_notices(node)) {
        return;
    }
    node_set heard = 0;
    FOR_EACH_NODE (number, node_set_up_to(ROSTER_NODES_MAX)) {
        if (node_now_ns(node) < state_of(node)->heard_until_ns[number]) {
            heard |= node_set_of(number);
        }
    }
    node_say(answer, "lineage suspended %d hears_suspended %u", node_is_suspended(node),
             (unsigned)heard);
}
