#include "replicate/node/node_cores.h"

#include "include/abi/paging.h"
#include "include/event.h"
#include "replicate/decimal.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/epoch/epoch_size.h"

#define NS_PER_MS 1000000ull

/* -- for lending -- */

bool node_cores_may_run(const struct node *node)
{
    return !node->restarting && world_cores_may_run(node->world);
}

bool node_cores_may_start(const struct node *node)
{
    return !node->restarting && world_cores_may_start(node->world);
}

bool node_cores_can_grant(const struct node *node, uint32_t page, bool write)
{
    return world_can_grant(node->world, page, write);
}

bool node_cores_epoch_is_full(const struct node *node)
{
    return epoch_size_left(node->world) == 0;
}

uint64_t node_cores_dirtied(const struct node *node)
{
    return world_cores_dirtied(node->world);
}

void *node_cores_dirty_bytes(struct node *node, uint64_t address)
{
    return image_dirty_bytes(world_image(node->world), abi_place_of(address));
}

/* -- a core that does not stop -- */

/* Unlike a move, this loses the open epoch, as a failover does. */
static void hand_over(struct node *node)
{
    const unsigned target = node_takes_part(node) ? node_give_way(node) : 0;
    if (target != 0) {
        node->cores.hand_over_ns = node->cores.late_ns + CORES_HAND_OVER_MS * NS_PER_MS;
        node_event(node, LOG_WARNING, EVENT_NODE,
                   "a processor core of node %u does not respond, so the world goes to node %u; "
                   "check the load of its host",
                   (unsigned)node->boot->node_number, target);
    }
}

static void watch_late_core(struct node *node)
{
    struct node_cores *cores = &node->cores;
    const uint64_t now_ns = node_now_ns(node), gap_max_ns = 2 * NS_PER_MS * CORES_LOOK_MS;
    const uint64_t stop = node->machine->cores->counts.late_stops;
    if (cores->stop != stop) {
        *cores = (struct node_cores){
            .stop = stop, .looked_ns = now_ns, .hand_over_ns = CORES_HAND_OVER_MS * NS_PER_MS};
    }
    const uint64_t gap_ns = now_ns - cores->looked_ns;
    cores->late_ns += gap_ns < gap_max_ns ? gap_ns : gap_max_ns;
    cores->looked_ns = now_ns;
    if (cores->late_ns >= CORES_RESTART_MS * NS_PER_MS) {
        node_restart(node, "a processor core does not respond");
    } else if (cores->late_ns >= cores->hand_over_ns) {
        hand_over(node);
    }
}

void node_cores_tick(struct node *node)
{
    if (node->machine->cores == NULL || node->restarting) {
        return;
    }
    world_cores_tick(node->world);
    if (machine_cores_are_late(node->machine)) {
        watch_late_core(node);
    }
}

uint64_t node_cores_deadline_ns(const struct node *node)
{
    if (node->machine->cores == NULL || node->restarting) {
        return UINT64_MAX;
    }
    if (machine_cores_are_late(node->machine)) {
        return node_now_ns(node) + CORES_LOOK_MS * NS_PER_MS;
    }
    return world_cores_owe_work(node->world) ? 0 : UINT64_MAX;
}

/* -- management -- */

void node_cores_report(const struct node *node, const struct node_answer *answer)
{
    const struct machine_cores *cores = node->machine->cores;
    const struct {
        const char *name;
        unsigned long long value;
    } metrics[] = {
        {"lent", cores->lent},
        {"late", cores->is_late},
        {"hold_pending", cores->hold_ns != 0},
        {"lends", cores->counts.lends},
        {"refusals", cores->counts.refusals},
        {"returns", cores->counts.returns},
        {"served", cores->counts.served},
        {"forwarded", cores->counts.forwarded},
        {"stops", cores->counts.stops.count},
        {"late_stops", cores->counts.late_stops},
    };
    for (size_t i = 0; i < sizeof metrics / sizeof *metrics; i++) {
        node_say(answer, "metric cores_%s %llu", metrics[i].name, metrics[i].value);
    }
}

void node_cores_hold(struct node *node, const struct node_answer *answer, const char *argument)
{
    uint64_t hold_ms;
    if (!decimal_parse(argument, CORES_HOLD_MS_MAX, &hold_ms)) {
        node_fail(answer, STATUS_INVALID, "hold-core takes 0 to 3600000 milliseconds");
    } else if (node->machine->cores == NULL) {
        node_fail(answer, STATUS_UNSUPPORTED, "this node has only one core");
    } else {
        node->machine->cores->hold_ns = hold_ms * NS_PER_MS;
        node->machine->cores->held_until_ns = 0;
        node_say(answer, "ok");
    }
}
