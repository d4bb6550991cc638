#include <string.h>

#include "consensus/message_types.h"
#include "replicate/node/node_internal.h"

#define NS_PER_MS 1000000ull

enum {
    WARM_POOL_SHARE = 2,    /* warm pages fill no more of the pool */
    STEP_LOOKUPS_MAX = 256, /* of pages that need no read, in one background step */
};

static struct image_facts cache_facts(const struct node *node)
{
    struct image_facts facts;
    image_facts(world_image(node->world), &facts);
    return facts;
}

/* -- failures -- */

void node_paging_fail(struct node *node, uint32_t page, enum status status)
{
    if (status != STATUS_CORRUPT) {
        node_stand_aside(node, STORE_DISK_FAILED, "the checkpoint cannot be read: %s",
                         status_sentence(status));
        return;
    }
    node_blocked_by(node, page);
}

void node_paging_lacks_frames(struct node *node)
{
    node_stand_aside(node, STORE_DISK_FOREIGN,
                     "this node has RAM for only %u pages of the world, and needs %u: give the "
                     "node more memory",
                     (unsigned)cache_facts(node).frames, (unsigned)POOL_FRAMES_ENOUGH);
}

/* -- warm lists -- */

/* Pages beyond this node's world are left out: the leader may have room for a larger one. */
static void take_list(struct node *node, const void *pages, uint32_t count)
{
    struct node_paging *paging = &node->paging;
    const uint32_t most = (cache_facts(node).frames - FIXED_PAGES) / WARM_POOL_SHARE;
    paging->warm_count = paging->warm_next = 0;
    paging->wants_stored_list = false;
    for (uint32_t i = 0; i < count && paging->warm_count < most; i++) {
        uint32_t page;
        memcpy(&page, (const uint8_t *)pages + i * sizeof page, sizeof page);
        if (page < node->machine->pages_max) {
            paging->warm[paging->warm_count++] = page;
        }
    }
}

/* False: the world fits. Its list is not kept up to date, so a start must not rely on it. */
static bool store_list(struct node *node)
{
    if (image_fits(world_image(node->world))) {
        return false;
    }
    store_set_warm(node->store, node->paging.warm, node->paging.warm_count);
    return true;
}

enum status node_paging_message(struct node *node, unsigned peer,
                                const struct peers_message *message)
{
    struct node_paging *paging = &node->paging;
    if (message->header_bytes != 0 || message->body_bytes % sizeof(uint32_t) != 0 ||
        message->body_bytes > sizeof paging->warm) {
        return STATUS_INVALID;
    }
    if (peer == node_leader(node)) {
        take_list(node, message->body, (uint32_t)(message->body_bytes / sizeof(uint32_t)));
        (void)store_list(node);
        memset(paging->reported_sums, 0, sizeof paging->reported_sums);
    } else if (message->body_bytes == 0) {
        paging->is_asked = true;
    }
    return STATUS_OK;
}

void node_paging_peer_down(struct node *node, unsigned peer)
{
    node->paging.reported_sums[peer] = 0;
}

/* The same for any order. */
static uint64_t list_sum(const struct node_paging *paging)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < paging->warm_count; i++) {
        const uint64_t spread = (paging->warm[i] + 1ull) * 0x9e3779b97f4a7c15ull;
        sum += spread ^ spread >> 29;
    }
    return sum;
}

static bool send_list(struct node *node, unsigned peer, uint32_t count)
{
    const struct peers_span body = {(const uint8_t *)node->paging.warm, count * sizeof(uint32_t)};
    return peer != node->boot->node_number && peers_is_up(node->peers, peer, PEERS_LANE_RAFT) &&
           peers_send(node->peers, peer, PEERS_LANE_BULK, NODE_MESSAGE_WARM, NULL, 0, &body, 1) ==
               STATUS_OK;
}

static void report_warm(struct node *node)
{
    struct node_paging *paging = &node->paging;
    struct image *image = world_image(node->world);
    image_sweep(image);
    paging->warm_next = paging->warm_count = image_list_warm(image, paging->warm, WARM_PAGES_MAX);
    const uint64_t sum = list_sum(paging);
    if (paging->reported_sums[0] != sum && store_list(node)) {
        paging->reported_sums[0] = sum;
    }
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (paging->reported_sums[peer] != sum && send_list(node, peer, paging->warm_count)) {
            paging->reported_sums[peer] = sum;
        }
    }
}

/* -- reading in the background. A page that cannot be read is left to a miss. -- */

static bool warms(const struct node *node)
{
    return node->paging.warm_next < node->paging.warm_count;
}

/* It never evicts, and leaves some frames for what the world needs next. */
static bool preloads(const struct node *node)
{
    const struct image *image = world_image(node->world);
    return node->paging.preload_next != UINT32_MAX && !image_is_complete(image) &&
           image_fits(image) && image_free_frames(image) > FETCH_STEP_PAGES;
}

/* Has a step that began at `reads` done enough? */
static bool step_is_full(const struct node *node, uint64_t reads, uint32_t busy)
{
    const uint32_t most = node->paging.yields ? PRELOAD_COMMITTING_STEP_PAGES : FETCH_STEP_PAGES;
    return busy >= most || cache_facts(node).reads - reads >= most;
}

/* Both steps return whether they wait for the disk. */
static bool warm_step(struct node *node)
{
    struct node_paging *paging = &node->paging;
    struct image *image = world_image(node->world);
    const uint64_t reads = cache_facts(node).reads;
    const uint32_t end = paging->warm_next + STEP_LOOKUPS_MAX;
    uint32_t busy = 0;
    for (uint32_t at = paging->warm_next;
         at < paging->warm_count && at < end && !step_is_full(node, reads, busy); at++) {
        busy += image_prefetch(image, paging->warm[at], 0) == STATUS_BUSY;
        image_favour(image, paging->warm[at], false);
        paging->warm_next += busy == 0;
    }
    return busy > 0;
}

static bool preload_step(struct node *node)
{
    struct node_paging *paging = &node->paging;
    struct image *image = world_image(node->world);
    const uint64_t reads = cache_facts(node).reads;
    uint32_t busy = 0, page = paging->preload_next;
    for (uint32_t i = 0; i < STEP_LOOKUPS_MAX && !step_is_full(node, reads, busy); i++, page++) {
        const enum status status = image_next_stored(image, page, &page);
        if (status != STATUS_OK) {
            const bool waits = busy > 0 || status == STATUS_BUSY;
            paging->preload_next = waits ? paging->preload_next : UINT32_MAX;
            return waits;
        }
        busy += image_prefetch(image, page, STORE_READ_BLOCKS - 1) == STATUS_BUSY;
        paging->preload_next = busy == 0 ? page + 1 : paging->preload_next;
    }
    return busy > 0;
}

static uint64_t preload_deferral_ns(const struct node *node, uint64_t now_ns)
{
    if (now_ns - node->filling_since_ns >= PRELOAD_YIELDS_MS * NS_PER_MS) {
        return 0;
    }
    const uint64_t ms = (cache_facts(node).reads - node->paging.step_reads) * PRELOAD_DEFER_MS;
    return (ms < PRELOAD_DEFER_MS_MAX ? ms : PRELOAD_DEFER_MS_MAX) * NS_PER_MS;
}

static void watch_log(struct node *node, uint64_t last_index, uint64_t now_ns)
{
    struct node_paging *paging = &node->paging;
    if (last_index != paging->last_index) {
        paging->last_index = last_index;
        paging->appended_ns = now_ns;
    }
    const bool is_committing = now_ns - paging->appended_ns < PRELOAD_COMMITTING_MS * NS_PER_MS;
    paging->yields = is_committing && image_fits(world_image(node->world));
}

static uint64_t read_pace(const struct node *node, const struct group_facts *group)
{
    if (node->paging.yields) {
        return PRELOAD_PACE_COMMITTING;
    }
    const bool awaits_election = group->leader_id == 0 && !warms(node);
    if (world_runnable(node->world) || group->recovered_max != 0 || awaits_election) {
        return PRELOAD_PACE_BUSY;
    }
    return PRELOAD_PACE;
}

static void read_step(struct node *node)
{
    struct node_paging *paging = &node->paging;
    struct group_facts group;
    group_facts(node->group, &group);
    const uint64_t began_ns = node_now_ns(node);
    const uint64_t deferral_ns = warms(node) ? 0 : preload_deferral_ns(node, began_ns);
    watch_log(node, group.last_index, began_ns);
    paging->step_waits = warms(node) ? warm_step(node) : preload_step(node);
    const uint64_t pace = read_pace(node, &group);
    paging->step_ns = began_ns + pace * replicate_step_ns(began_ns, node_now_ns(node));
    paging->step_ns += deferral_ns;
    paging->step_reads = cache_facts(node).reads;
}

/* -- the loop -- */

void node_paging_start(struct node *node)
{
    struct node_paging *paging = &node->paging;
    paging->wants_stored_list = paging->warm_count == 0;
    paging->warm_next = paging->preload_next = 0;
    node_locks_start(node);
}

static void take_stored_list(struct node *node)
{
    const uint32_t *pages = NULL;
    uint32_t count = 0;
    if (store_warm(node->store, &pages, &count) != STATUS_BUSY) {
        take_list(node, pages, count);
    }
}

static void exchange_lists(struct node *node)
{
    struct node_paging *paging = &node->paging;
    const bool fits = image_fits(world_image(node->world));
    paging->preload_next = fits ? paging->preload_next : 0; /* for when it shrinks */
    if (world_hosting(node->world)) {
        if ((!fits || paging->is_asked) && !warms(node) && !paging->wants_stored_list) {
            report_warm(node);
        }
    } else if (preloads(node) && paging->yields && node_leader(node) != 0) {
        (void)send_list(node, node_leader(node), 0); /* repeated each time */
    }
    paging->is_asked = false;
}

/* Lists have no deadline: they are looked at while the node is awake anyway. */
void node_paging_tick(struct node *node)
{
    struct node_paging *paging = &node->paging;
    const uint64_t now_ns = node_now_ns(node);
    uint32_t page;
    world_paging_set_quota(node->world,
                           catchup_write_quota(node->catchup, node_wanted_voters(node)));
    world_paging_tick(node->world, now_ns);
    const enum status failure = world_paging_failure(node->world, &page);
    if (failure != STATUS_OK) {
        node_paging_fail(node, page, failure);
        return;
    }
    node_locks_tick(node, now_ns);
    if (paging->wants_stored_list) {
        take_stored_list(node);
    }
    if (now_ns >= paging->step_ns && (warms(node) || preloads(node))) {
        read_step(node);
    }
    if (now_ns - paging->told_ns >= WARM_EVERY_MS * NS_PER_MS) {
        paging->told_ns = now_ns;
        exchange_lists(node);
    }
}

uint64_t node_paging_deadline_ns(const struct node *node)
{
    const struct node_paging *paging = &node->paging;
    const uint64_t world_ns = world_paging_deadline_ns(node->world);
    if (!warms(node) && !preloads(node)) {
        return world_ns;
    }
    const uint64_t due_ns = paging->step_ns + (paging->step_waits ? PAGE_SOURCE_RETRY_NS : 0);
    return due_ns < world_ns ? due_ns : world_ns;
}
