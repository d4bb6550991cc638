/* Decides which missing restore point a node fetches, from which peer, and when.
 *
 * It fetches one at a time, while its store is idle: the target of a rewind, else the newest.
 *
 *   the last request           the next one
 *   brought pages that fit     the first offer, at once
 *   yielded to other work      the same offer, MOMENTS_RESUME_MS after the last request
 *   failed or has no answer    the next offer, after MOMENTS_ASK_MS, doubled for each round
 *
 * An offer that only yields gives way to the next one after the same time as one that fails. */
#include "replicate/node/node_internal.h"

/* The longest pause between two requests is 17 minutes. */
enum { DOUBLINGS_MAX = 10 };

static bool is_missing(const struct node *node, uint32_t moment)
{
    return !store_moment_held(node->store, moment) &&
           restore_point_in(&node->keeper.list, moment) != NULL;
}

/* Returns the number of offers, and the one at `place`. The leader's offer of an image comes last,
 * since it has the world to run. */
static uint32_t find_offer(const struct node *node, uint32_t place, struct keeper_offer *out)
{
    const struct moment_list *list = store_moments(node->store);
    const uint32_t urgent = node->keeper.fetch.urgent;
    const unsigned leader = node_leader(node);
    uint32_t found = 0;
    for (uint32_t row = list->count; row-- > 0;) {
        const uint32_t moment = list->moments[row].number;
        const bool is_wanted = urgent != 0 ? moment == urgent : is_missing(node, moment);
        for (unsigned behind = 0; is_wanted && behind < MACHINE_PEERS_MAX; behind++) {
            const unsigned peer = (leader + behind) % MACHINE_PEERS_MAX + 1;
            if (keeper_node_holds(node, peer, moment) && found++ == place) {
                *out = (struct keeper_offer){.peer = peer, .moment = moment};
            }
        }
    }
    return found;
}

static void choose_next_offer(struct node *node, uint64_t now_ns)
{
    struct keeper_fetch *fetch = &node->keeper.fetch;
    fetch->offer = (struct keeper_offer){0};
    const uint32_t offers = find_offer(node, UINT32_MAX, &fetch->offer);
    uint32_t rounds = 0;
    if (offers > 0) {
        rounds = fetch->asks / offers;
        (void)find_offer(node, fetch->asks++ % offers, &fetch->offer);
    }
    rounds = rounds < DOUBLINGS_MAX ? rounds : DOUBLINGS_MAX;
    fetch->ask_ns = now_ns + (MOMENTS_ASK_MS * 1000000ull << rounds);
}

static void start_over(struct keeper_fetch *fetch)
{
    fetch->asks = 0;
    fetch->ask_ns = 0;
}

static uint32_t missing_rewind_target(const struct node *node)
{
    FOR_EACH_NODE (number, node_members(node)) {
        const uint32_t target = node->keeper.targets[number];
        if (target != 0 && is_missing(node, target)) {
            return target;
        }
    }
    return 0;
}

/* A rewind waits neither for the fetch of another image nor for the end of a pause. */
static void follow_rewind(struct node *node)
{
    struct keeper_fetch *fetch = &node->keeper.fetch;
    const uint32_t urgent = missing_rewind_target(node);
    if (urgent == fetch->urgent) {
        return;
    }
    fetch->urgent = urgent;
    start_over(fetch);
    if (urgent != 0) {
        catchup_yield_moment(node->catchup);
    }
}

static bool store_is_free(const struct node *node)
{
    return !catchup_receiving(node->catchup) && !node->filling && !node->checkpoint_wanted &&
           !node->keeper.waits && !node->keeper.holds && node->keep_until_ns == 0 &&
           store_idle(node->store);
}

void keeper_fetch_lacks_room(struct node *node, uint32_t number)
{
    struct catchup_facts facts;
    catchup_facts(node->catchup, &facts);
    node->keeper.fetch.brought = facts.pages_received + facts.moments;
    keeper_target_lacks_room(node, number);
}

void keeper_fetch_tick(struct node *node)
{
    struct keeper_fetch *fetch = &node->keeper.fetch;
    follow_rewind(node);
    if (!store_is_free(node)) {
        return;
    }
    struct catchup_facts facts;
    catchup_facts(node->catchup, &facts);
    if (facts.pages_received + facts.moments != fetch->brought) {
        fetch->brought = facts.pages_received + facts.moments;
        start_over(fetch);
    }
    const uint64_t now_ns = node_now_ns(node);
    if (now_ns >= fetch->ask_ns) {
        choose_next_offer(node, now_ns);
    } else if (facts.yields == fetch->yields || now_ns < fetch->resume_ns) {
        return;
    }
    fetch->yields = facts.yields;
    fetch->resume_ns = now_ns + MOMENTS_RESUME_MS * 1000000ull;
    if (fetch->offer.moment != 0) {
        catchup_ask(node->catchup, fetch->offer.peer, fetch->offer.moment);
    }
}

void keeper_fetch_offers_changed(struct node *node)
{
    struct keeper_fetch *fetch = &node->keeper.fetch;
    const uint64_t soon_ns = node_now_ns(node) + MOMENTS_ASK_MS * 1000000ull;
    fetch->asks = 0;
    fetch->ask_ns = fetch->ask_ns < soon_ns ? fetch->ask_ns : soon_ns;
}
