#include "replicate/node/health/node_health.h"

#include <stdio.h>
#include <string.h>

#include "replicate/node/node_internal.h"
#include "replicate/store/store_repair.h"

#define SECOND_NS 1000000000ull

enum {
    FULL_PERCENT = 90,
    NO_LONGER_FULL_PERCENT = 85,
    SERVICES_PAUSE_S = 10, /* after an event: a world must not flood the log */
    PAGES_PER_MIB = (1 << 20) / ABI_PAGE_BYTES,
};

/* Scheduled restore points fill any disk, and give way by themselves: they count as free. */
static void check_store(struct node *node)
{
    const struct moment_list *list = store_moments(node->store);
    const unsigned self = node->boot->node_number, room = store_points_slots_max(node->store);
    unsigned kept = 0;
    for (uint32_t row = 0; row < list->count; row++) {
        if (list->moments[row].kind != MOMENT_SCHEDULED) {
            kept += store_moment_slots(node->store, list->moments[row].number);
        }
    }
    const bool was_full = node_condition_is_raised(node, CONDITION_STORE_FULL);
    if (100ull * kept > (uint64_t)room * (was_full ? NO_LONGER_FULL_PERCENT : FULL_PERCENT)) {
        node_condition_raise(node, CONDITION_STORE_FULL,
                             "the store of node %u is nearly full: named and undo restore points "
                             "take %u MiB, and the world leaves them %u",
                             self, kept / PAGES_PER_MIB, room / PAGES_PER_MIB);
    } else {
        node_condition_clear(node, CONDITION_STORE_FULL, "the store of node %u has space again",
                             self);
    }
}

/* Only the events. The command derives the condition from the count. */
static void check_blocks(struct node *node)
{
    const struct condition_type *type = &condition_types[CONDITION_BLOCKS_LOST];
    const unsigned self = node->boot->node_number;
    struct store_damage_facts damage;
    store_damage_facts(node->store, &damage);
    if (damage.lost > 0 && !node->health.has_lost_blocks) {
        node_event(node, LOG_ERROR, type->event, "node %u has blocks without a good copy; %s", self,
                   type->advice);
    } else if (damage.lost == 0 && node->health.has_lost_blocks) {
        node_event(node, LOG_INFO, type->event, "node %u has no lost blocks any more", self);
    }
    node->health.has_lost_blocks = damage.lost > 0;
}

/* The text of the first notice that begins with `prefix`, not terminated. NULL: there is none. */
static const char *find_notice(const struct abi_notices *notices, const char *prefix)
{
    for (unsigned i = 0; i < ABI_NOTICES_MAX; i++) {
        if (memcmp(notices->notices[i].text, prefix, strlen(prefix)) == 0) {
            return notices->notices[i].text;
        }
    }
    return NULL;
}

/* Only the world knows: its reserves and its files of zeros take no page of the node. */
static void check_size(struct node *node, const struct abi_notices *notices)
{
    if (find_notice(notices, CONDITION_WORLD_FULL_NOTICE) != NULL) {
        node_condition_raise(node, CONDITION_WORLD_FULL, "the world is nearly full");
    } else {
        node_condition_clear(node, CONDITION_WORLD_FULL, "the world has space again");
    }
}

/* `names` begins as zeros, and stays so if the world has no such notice. */
static void read_crash_loops(const struct abi_notices *notices, char names[ABI_NOTICE_TEXT_BYTES])
{
    const size_t skip = strlen(CONDITION_CRASH_LOOP_NOTICE);
    const char *text = find_notice(notices, CONDITION_CRASH_LOOP_NOTICE);
    for (size_t at = skip; text != NULL && at < ABI_NOTICE_TEXT_BYTES && text[at] != '\0'; at++) {
        names[at - skip] = (char)(text[at] >= ' ' && text[at] <= '~' ? text[at] : '?');
    }
}

/* Each change of the list is an event. True: there was one. */
static bool check_services(struct node *node, const struct abi_notices *notices)
{
    char names[ABI_NOTICE_TEXT_BYTES] = "", text[CONDITION_TEXT_BYTES] = "";
    read_crash_loops(notices, names);
    if (names[0] != '\0') {
        (void)snprintf(text, sizeof text, "services in a crash loop: %s", names);
    }
    if (strcmp(text, node->conditions.texts[CONDITION_CRASH_LOOP]) == 0) {
        return false;
    }
    if (text[0] == '\0') {
        node_condition_clear(node, CONDITION_CRASH_LOOP, "no service is in a crash loop any more");
    } else {
        node_condition_forget(node, CONDITION_CRASH_LOOP);
        node_condition_raise(node, CONDITION_CRASH_LOOP, "%s", text);
    }
    return true;
}

void node_health_tick(struct node *node)
{
    struct node_health *health = &node->health;
    const struct abi_notices *notices = world_notices(node->world);
    const uint64_t now_ns = node_now_ns(node);
    if (now_ns < health->due_ns || node->filling) {
        return;
    }
    health->due_ns = now_ns + SECOND_NS;
    check_blocks(node);
    if (!keeper_counts(node)) {
        check_store(node);
    }
    if (notices == NULL) {
        node_condition_forget(node, CONDITION_WORLD_FULL);
        node_condition_forget(node, CONDITION_CRASH_LOOP);
        return;
    }
    check_size(node, notices);
    if (now_ns >= health->services_due_ns && check_services(node, notices)) {
        health->services_due_ns = now_ns + SERVICES_PAUSE_S * SECOND_NS;
    }
}
