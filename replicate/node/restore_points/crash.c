#include "replicate/node/restore_points/crash.h"

#include "include/abi/crashes.h"
#include "include/event.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/crash_points.h"

#define MINUTE_NS 60000000000ull
/* Before a crash point replaces another, the keeper has so long to start what else is due. */
#define IDLE_NS 100000000ull

static void report_replaced(struct node *node)
{
    struct keeper_crash *crash = &node->keeper.crash;
    if (crash->replaced != 0 && restore_point_in(&node->keeper.list, crash->replaced) == NULL) {
        node_event(node, LOG_WARNING, EVENT_PYTHON,
                   "restore point %u is replaced by a newer one: at most %d are kept for crashes",
                   (unsigned)crash->replaced, CRASH_POINTS_MAX);
        crash->replaced = 0;
    }
}

static int64_t result_of(const struct node *node, uint32_t number)
{
    const unsigned holders = keeper_holders(node, number);
    if (keeper_most_hold(node, number)) {
        return number;
    }
    return holders == 0 && node->keeper.unkept == number ? -ABI_EIO : -ABI_EAGAIN;
}

/* A world that asks without pause must not starve the schedule. */
static bool may_start(struct node *node, bool replaces)
{
    struct keeper *keeper = &node->keeper;
    uint64_t *idle_since_ns = &keeper->crash.idle_since_ns;
    if (keeper->request.kind != REQUEST_NONE || keeper->submitted ||
        (replaces && keeper_counts(node))) {
        *idle_since_ns = 0;
        return false;
    }
    if (*idle_since_ns == 0) {
        *idle_since_ns = node_now_ns(node);
    }
    return !replaces || node_now_ns(node) - *idle_since_ns >= IDLE_NS;
}

int64_t keeper_crash_point(struct node *node, uint64_t epoch, uint64_t spared)
{
    struct keeper *keeper = &node->keeper;
    const struct moment *newest = crash_points_newest(&keeper->list);
    const struct moment *replaced = crash_points_replaced(&keeper->list);
    struct world_facts world;
    world_facts(node->world, &world);
    report_replaced(node);
    if (newest != NULL && newest->epoch >= epoch) {
        return result_of(node, newest->number);
    }
    if (world.only_looked_at) {
        return -ABI_ENOSYS;
    }
    if (replaced != NULL && replaced->number == spared) {
        return -ABI_ENOSPC;
    }
    if (world.committed >= epoch && may_start(node, replaced != NULL)) {
        keeper->request = (struct keeper_request){.kind = REQUEST_KEEP,
                                                  .asked_ns = node_now_ns(node),
                                                  .moment.kind = MOMENT_BEFORE_CRASH};
        keeper->crash.idle_since_ns = 0;
        keeper->crash.replaced = replaced != NULL ? replaced->number : 0;
    }
    return -ABI_EAGAIN;
}

int64_t keeper_crash_event(struct node *node, const char *text, bool is_loss)
{
    struct keeper_crash *crash = &node->keeper.crash;
    struct keeper_crash_events *events = is_loss ? &crash->losses : &crash->crashes;
    const enum log_level level = is_loss ? LOG_ERROR : LOG_WARNING;
    if (events->count == 0 || node_now_ns(node) - events->since_ns >= MINUTE_NS) {
        *events = (struct keeper_crash_events){.since_ns = node_now_ns(node)};
    }
    if (events->count > ABI_CRASH_EVENTS_PER_MINUTE) {
        return -ABI_EAGAIN;
    }
    if (events->count++ == ABI_CRASH_EVENTS_PER_MINUTE) {
        node_event(
            node, level, EVENT_PYTHON,
            "Python crashes again and again; that is not logged for the rest of this minute");
        return -ABI_EAGAIN;
    }
    node_event(node, level, EVENT_PYTHON, "%s", text);
    return 0;
}
