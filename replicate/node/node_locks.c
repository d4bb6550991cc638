#include "replicate/node/node_locks.h"

#include "replicate/node/node_internal.h"
#include "replicate/world/image/image_locks.h"

#define NS_PER_MS 1000000ull

void node_locks_start(struct node *node)
{
    node->locks.resume_ns = 0;
}

static bool has_work(struct node *node)
{
    struct image *image = world_image(node->world);
    image_locks_note(image, world_paging_locks(node->world));
    return image_locks_have_work(image);
}

static void step(struct node *node)
{
    struct node_locks *locks = &node->locks;
    struct image *image = world_image(node->world);
    const uint64_t began_ns = node_now_ns(node);
    struct image_facts before, after;
    image_facts(image, &before);
    locks->step_waits = image_locks_step(image);
    image_facts(image, &after);
    uint64_t pace = LOCKS_PACE;
    if (began_ns < locks->resume_ns && !world_hosting(node->world)) {
        pace = 1;
    } else if (locks->step_waits || after.reads != before.reads) {
        pace = world_runnable(node->world) ? PRELOAD_PACE_BUSY : PRELOAD_PACE;
    }
    locks->step_ns = began_ns + pace * replicate_step_ns(began_ns, node_now_ns(node));
}

static void report(struct node *node, uint64_t now_ns)
{
    const struct image *image = world_image(node->world);
    const struct image_locks_facts facts = image_locks_facts(image);
    const unsigned self = node->boot->node_number, kib = ABI_PAGE_BYTES / 1024;
    if (facts.excess > 0) {
        node_condition_raise(node, CONDITION_LOCKS_EXCEED_RAM,
                             "programs have locked %u KiB more than the %u KiB that node %u can "
                             "keep in RAM",
                             facts.excess * kib, image_locks_max(image) * kib, self);
    } else if (facts.evictions != node->locks.evictions) {
        node_condition_raise(node, CONDITION_LOCKS_EXCEED_RAM,
                             "node %u has evicted locked pages to make room for changed ones",
                             self);
    } else {
        node_condition_clear(node, CONDITION_LOCKS_EXCEED_RAM,
                             "node %u keeps all locked memory in RAM again", self);
        return;
    }
    node->locks.evictions = facts.evictions;
    node->locks.report_ns = now_ns + LOCKS_REPORT_MS * NS_PER_MS;
}

void node_locks_tick(struct node *node, uint64_t now_ns)
{
    if (node->locks.resume_ns == 0 && node_leader(node) != 0 &&
        node_leader(node) != node->boot->node_number) {
        node->locks.resume_ns = now_ns; /* a failover or a move never waits */
    }
    if (has_work(node) && now_ns >= node->locks.step_ns) {
        step(node);
    }
    if (now_ns >= node->locks.report_ns) {
        report(node, now_ns);
    }
}

uint64_t node_locks_deadline_ns(const struct node *node)
{
    if (!image_locks_have_work(world_image(node->world))) {
        return UINT64_MAX;
    }
    return node->locks.step_ns + (node->locks.step_waits ? PAGE_SOURCE_RETRY_NS : 0);
}

bool node_locks_allow_resume(struct node *node)
{
    struct node_locks *locks = &node->locks;
    if (!has_work(node)) {
        return true;
    }
    const uint64_t now_ns = node_now_ns(node);
    if (locks->resume_ns == 0 && now_ns - node->filling_since_ns < LOCKS_START_MS * NS_PER_MS) {
        locks->resume_ns = now_ns + LOCKS_RESUME_MS * NS_PER_MS;
        locks->step_ns = now_ns;
    }
    return now_ns >= locks->resume_ns;
}
