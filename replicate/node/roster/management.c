/* The roster's commands and status lines on the management port (include/agent/management.h). */
#include <sodium.h>
#include <stdio.h>

#include "include/agent/management.h"
#include "include/disk/hash64.h"
#include "replicate/decimal.h"
#include "replicate/node/roster/private.h"

enum { LINE_BYTES = MANAGEMENT_ROSTER_LINE_BYTES, BASE64 = sodium_base64_VARIANT_ORIGINAL };

static_assert(MANAGEMENT_SUSPEND_SPARE_S_MAX <= GROUP_SUSPEND_S_MAX, "the group accepts it");

/* --- Commands --- */

/* Parse `verb`, a number up to `max`, and `end`. Returns the rest; NULL: `text` is not that. */
static const char *parse_verb(const char *text, const char *verb, uint64_t max, char end,
                              uint64_t *out)
{
    if (strncmp(text, verb, strlen(verb)) != 0) {
        return NULL;
    }
    text += strlen(verb);
    return decimal_take(&text, max, end, out) ? text : NULL;
}

static void get(const struct node *node, const struct node_answer *answer, size_t offset)
{
    const uint8_t *roster = (const uint8_t *)node_roster(node);
    const size_t end = offset + MANAGEMENT_ROSTER_GET_BYTES;
    node_say(answer, "roster generation %llu", (unsigned long long)node->roster.head.generation);
    for (; roster != NULL && offset < end && offset < ROSTER_BYTES; offset += LINE_BYTES) {
        char text[2 * LINE_BYTES];
        const size_t left = ROSTER_BYTES - offset, bytes = left < LINE_BYTES ? left : LINE_BYTES;
        node_say(answer, "data %s",
                 sodium_bin2base64(text, sizeof text, roster + offset, bytes, BASE64));
    }
    node_say(answer, "ok");
}

static void put(struct node *node, const struct node_answer *answer, size_t offset,
                const char *text)
{
    struct roster_state *state = node->roster.state;
    uint8_t data[LINE_BYTES];
    size_t bytes;
    if (sodium_base642bin(data, sizeof data, text, strlen(text), NULL, &bytes, NULL, BASE64) != 0 ||
        bytes > ROSTER_BYTES - offset) {
        node_fail(answer, STATUS_INVALID, "the data is not base64, or is too long");
        return;
    }
    state->proposed_until_ns = 0; /* what was checked is changing */
    memcpy((uint8_t *)&state->proposal + offset, data, bytes);
    node_say(answer, "ok");
}

/* The checksum also finds a proposal of which parts are missing, or are somebody else's. */
static bool is_named(const struct roster *roster, uint64_t generation, uint64_t checksum)
{
    return roster->head.generation == generation && roster->checksum == checksum &&
           hash64(ROSTER_MAGIC, roster, offsetof(struct roster, checksum)) == checksum;
}

static void propose(struct node *node, const struct node_answer *answer)
{
    char reason[REASON_BYTES_MAX];
    const enum status status = node_roster_propose(node, reason);
    if (status != STATUS_OK) {
        node_fail(answer, status, reason);
        return;
    }
    node_say(answer, "committed 0");
    node_say(answer, "ok");
}

static void submit(struct node *node, const struct node_answer *answer, uint64_t generation,
                   uint64_t checksum)
{
    const struct roster_state *state = node->roster.state;
    if (is_named(&state->current, generation, checksum)) {
        node_say(answer, "committed 1");
        node_say(answer, "ok");
    } else if (generation <= node->roster.head.generation) {
        node_fail(answer, STATUS_STALE, "the roster has changed meanwhile");
    } else if (!node_takes_part(node)) {
        node_fail(answer, STATUS_NOT_LEADER, node->disk_reason);
    } else if (!node->leading) {
        node_fail_not_host(node, answer);
    } else if (!is_named(&state->proposal, generation, checksum)) {
        node_fail(answer, STATUS_NOT_FOUND, "this node lacks that proposal: put it again");
    } else {
        propose(node, answer);
    }
}

void node_roster_command(struct node *node, const struct node_answer *answer, const char *arguments)
{
    uint64_t number = 0, offset = 0, generation = 0;
    const char *after_put = parse_verb(arguments, "put ", ROSTER_BYTES - 1, ' ', &offset);
    const char *after_submit = parse_verb(arguments, "submit ", UINT64_MAX, ' ', &generation);
    if (after_put != NULL) {
        put(node, answer, offset, after_put);
    } else if (after_submit != NULL && decimal_parse(after_submit, UINT64_MAX, &number)) {
        submit(node, answer, generation, number);
    } else if (parse_verb(arguments, "get ", ROSTER_BYTES - 1, '\0', &offset) != NULL) {
        get(node, answer, offset);
    } else if (parse_verb(arguments, "suspend-spare ", MANAGEMENT_SUSPEND_SPARE_S_MAX, '\0',
                          &number) != NULL) {
        group_suspend_spares(node->group, (uint32_t)number);
        node_say(answer, "ok");
    } else {
        node_fail(answer, STATUS_INVALID,
                  "roster takes get OFFSET, put OFFSET BASE64, submit GENERATION CHECKSUM, or "
                  "suspend-spare SECONDS (at most 3600)");
    }
}

/* --- Status --- */

/* Up to date, with all restore points. */
static node_set complete_nodes(const struct node *node)
{
    if (!node_majority(node) || group_disk_failed(node->group)) {
        return 0;
    }
    node_set complete = group_ready(node->group) & roster_staying(&node->roster.head);
    FOR_EACH_NODE (number, complete) {
        if (!keeper_node_holds_all(node, number)) {
            complete &= ~node_set_of(number);
        }
    }
    return complete;
}

/* Is this node a sole voter that gives no vote until another newcomer has caught up? */
static bool withholds_votes(const struct node *node)
{
    return node->roster.head.generation != 0 && group_is_sole_voter(node->group) &&
           (group_wanted_voters(node->group) & ~group_ready(node->group)) != 0;
}

static const char *actual_role(const struct node *node, unsigned number)
{
    struct group_member_facts member = {0};
    if (node_takes_part(node)) {
        group_member(node->group, number, &member);
    }
    return node_member_word(&member);
}

static void report_member(const struct node *node, const struct node_answer *answer,
                          unsigned number, bool is_ready, bool is_waiting)
{
    static const char *const roles[] = {"none", "voter", "spare", "leaving"};
    const struct roster_node *wanted = &node->roster.head.nodes[number - 1];
    const bool is_self = number == node->boot->node_number;
    char generation[24] = "-";
    if (is_self || peers_is_up(node->peers, number, PEERS_LANE_RAFT)) {
        const unsigned long long known =
            is_self ? node->roster.head.generation : node->roster.state->peer_generations[number];
        (void)snprintf(generation, sizeof generation, "%llu", known);
    }
    node_say(answer, "member %u wanted %s actual %s lead %s generation %s ready %d waiting %d",
             number, roles[wanted->role], actual_role(node, number), roster_lead_name(wanted->lead),
             generation, is_ready, is_waiting);
}

void node_roster_report(const struct node *node, const struct node_answer *answer)
{
    const struct roster_head *head = &node->roster.head;
    const node_set complete = complete_nodes(node);
    const node_set misplaced =
        complete != 0 ? group_voters(node->group) ^ group_wanted_voters(node->group) : 0;
    const node_set ready = complete & ~misplaced;
    const node_set waiting = misplaced != 0 && withholds_votes(node)
                                 ? complete & misplaced & ~group_voters(node->group)
                                 : 0;
    node_say(answer, "roster generation %llu keys %u removed %d ready %d settled %d",
             (unsigned long long)head->generation, (unsigned)head->key_count,
             node->roster.is_removed, node_set_has(ready, node->boot->node_number),
             node_takes_part(node) && node->leading && group_roster_reached(node->group));
    FOR_EACH_NODE (number, roster_members(head)) {
        report_member(node, answer, number, node_set_has(ready, number),
                      node_set_has(waiting, number));
    }
    node_lineage_report(node, answer);
}
