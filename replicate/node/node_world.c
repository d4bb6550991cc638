/* Passes the world's faults, calls and frames from the kernel to replicate/world/. */
#include "replicate/node/node_internal.h"

uint8_t *node_world_registers(struct node *node)
{
    return world_registers(node->world);
}

void node_world_page_fault(struct node *node, uint64_t address, bool write, bool execute)
{
    world_page_fault(node->world, address, write, execute);
}

enum node_touch node_world_touch(struct node *node, uint32_t page, bool write, bool may_tell)
{
    static const enum node_touch results[] = {
        [WORLD_TOUCH_READY] = NODE_TOUCH_READY,
        [WORLD_TOUCH_WAITS] = NODE_TOUCH_WAITS,
        [WORLD_TOUCH_MISS] = NODE_TOUCH_MISS,
        [WORLD_TOUCH_LOST] = NODE_TOUCH_LOST,
    };
    return results[world_touch(node->world, page, write, may_tell)];
}

bool node_world_awaits_page(const struct node *node)
{
    return world_awaits_page(node->world);
}

bool node_world_takes_miss(const struct node *node, bool of_program, uint64_t rip)
{
    return world_takes_miss(node->world, of_program, rip);
}

void node_world_faulted(struct node *node, const char *reason)
{
    world_faulted(node->world, reason);
}

bool node_world_frame_is_overdue(const struct node *node, uint64_t computed_ns)
{
    return world_frame_is_overdue(node->world, computed_ns);
}

uint32_t node_world_abi(const struct node *node)
{
    return world_abi(node->world);
}

void node_world_heap(const struct node *node, uint32_t *first, uint32_t *end)
{
    world_heap(node->world, first, end);
}

bool node_world_allows(const struct node *node, uint64_t address, bool write, bool execute)
{
    return world_allows(node->world, address, write, execute);
}

bool node_world_give(struct node *node, uint64_t address, const void *data, size_t bytes)
{
    return world_give(node->world, address, data, bytes);
}

void node_world_stalls(struct node *node, uint64_t for_ns, uint64_t address)
{
    world_stalls(node->world, for_ns, address);
}

void node_world_wait_for_room(struct node *node)
{
    world_wait_for_room(node->world);
}

bool node_world_call(struct node *node, uint64_t number, const uint64_t arguments[4],
                     uint64_t *result)
{
    return world_call(node->world, number, arguments, result);
}

bool node_world_read_clock(const struct node *node, bool wall, uint64_t *ns)
{
    return world_read_clock(node->world, wall, ns);
}

void node_world_frame_received(struct node *node, const void *frame, size_t bytes)
{
    if (!node->restarting && (world_hosting(node->world) || node_move_takes_frames(node))) {
        world_frame_received(node->world, frame, bytes);
    }
}
