#include "replicate/node/restore_points/access.h"

#include "replicate/node/node_internal.h"

/* For one restore point: the world must not wait for a block that no peer can repair. */
#define READ_NS 10000000000ull

static enum status read_pages(struct node *node, uint32_t number)
{
    struct node_access *search = &node->access;
    const uint32_t first = (ABI_ACCESS_ADDRESS - ABI_WORLD_BASE) / ABI_PAGE_BYTES;
    catchup_yield_moment(node->catchup);
    enum status status = store_moment_load(node->store, search, number);
    while (status == STATUS_OK && search->page < sizeof search->pages / ABI_PAGE_BYTES) {
        uint8_t *content = (uint8_t *)&search->pages + search->page * ABI_PAGE_BYTES;
        status = store_point_read_page(node->store, first + search->page, content);
        search->page += status == STATUS_OK;
    }
    return status;
}

/* All restore points are read: the newest may be of a world that never took its record. */
bool node_access_allows_resume(struct node *node)
{
    struct node_access *search = &node->access;
    const struct moment_list *list = &node->keeper.list;
    const uint64_t epoch = node_applied_epoch(node);
    if (!world_access_is_missing(node->world)) {
        return true;
    }
    if (search->epoch != epoch) {
        world_access_begin_search(node->world);
        search->epoch = epoch;
        search->row = search->page = 0;
        search->is_complete = false;
        search->until_ns = node_now_ns(node) + READ_NS;
    }
    for (; search->row < list->count; search->row++) {
        const struct moment *point = &list->moments[search->row];
        const enum status status = read_pages(node, point->number);
        if (status == STATUS_BUSY && node_now_ns(node) < search->until_ns) {
            return false;
        }
        if (status == STATUS_OK) {
            world_access_offer(node->world, &search->pages);
            search->is_complete |= point->epoch + 1 == epoch;
        }
        store_moment_unload(node->store, search);
        search->page = 0;
        search->until_ns = node_now_ns(node) + READ_NS;
    }
    world_access_end_search(node->world, search->is_complete);
    search->epoch = 0;
    return true;
}

void node_access_end(struct node *node)
{
    if (node->access.epoch != 0) {
        store_moment_unload(node->store, &node->access);
        node->access.epoch = 0;
    }
}
