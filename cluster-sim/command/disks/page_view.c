#include "cluster-sim/command/disks/page_view.h"

#include <stdlib.h>
#include <string.h>

#include "include/check.h"
#include "replicate/store/store_transfer.h"
#include "replicate/world/image/delta.h"
#include "replicate/world/image/image.h"
#include "replicate/world/image/page_check.h"

enum { AHEAD_PAGES = 15 };

struct page_change {
    uint32_t page;
    uint32_t offset; /* of its item; later changes have higher ones */
};

/* NULL: no memory, and `array` is unchanged. */
static void *make_room(void *array, size_t *capacity, size_t bytes)
{
    if (bytes <= *capacity) {
        return array;
    }
    void *larger = bytes <= UINT32_MAX ? realloc(array, 2 * bytes) : NULL;
    *capacity = larger != NULL ? 2 * bytes : *capacity;
    return larger;
}

enum status page_view_change(struct page_view *view, const uint8_t *items, size_t bytes)
{
    size_t offset = view->item_bytes;
    uint8_t *all = make_room(view->items, &view->item_bytes_max, offset + bytes + 1);
    if (all == NULL) {
        return STATUS_NO_MEMORY;
    }
    memcpy(all + offset, items, bytes);
    view->items = all;
    view->item_bytes += bytes;
    for (;;) {
        struct page_item item;
        const uint32_t start = (uint32_t)offset;
        enum status status = page_item_next(all, view->item_bytes, view->pages_max, &offset, &item);
        if (status != STATUS_OK) {
            return status == STATUS_EMPTY ? STATUS_OK : status;
        }
        struct page_change *changes = make_room(view->changes, &view->change_bytes_max,
                                                (view->change_count + 1) * sizeof *changes);
        if (changes == NULL) {
            return STATUS_NO_MEMORY;
        }
        changes[view->change_count++] = (struct page_change){item.page, start};
        view->changes = changes;
    }
}

static int compare_changes(const void *left, const void *right)
{
    const struct page_change *one = left, *two = right;
    if (one->page != two->page) {
        return one->page < two->page ? -1 : 1;
    }
    return (one->offset > two->offset) - (one->offset < two->offset);
}

/* The index of the first change to `page` or to a later page. */
static size_t first_change(const struct page_view *view, uint32_t page)
{
    size_t low = 0, high = view->change_count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (view->changes[middle].page < page) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct page_item item_at(const struct page_view *view, size_t index)
{
    struct page_item item;
    size_t offset = view->changes[index].offset;
    enum status status =
        page_item_next(view->items, view->item_bytes, view->pages_max, &offset, &item);
    CHECK(status == STATUS_OK);
    return item;
}

enum status page_view_read(const struct page_view *view, uint32_t page, uint8_t *content)
{
    return page_view_read_ahead(view, page, AHEAD_PAGES, content);
}

enum status page_view_read_ahead(const struct page_view *view, uint32_t page, uint32_t ahead,
                                 uint8_t *content)
{
    const size_t first = first_change(view, page), end = first_change(view, page + 1);
    size_t at = end;
    bool needs_base = true;
    while (at > first && needs_base) {
        needs_base = item_at(view, --at).kind == DELTA_KIND_RUNS;
    }
    struct page_sums sums;
    enum status status = needs_base
                             ? view->base.read(view->base.context, page, ahead, content, &sums)
                             : STATUS_NOT_FOUND;
    if (status == STATUS_NOT_FOUND) {
        memset(content, 0, REPLICATE_PAGE_BYTES);
    } else if (status != STATUS_OK) {
        return status;
    }
    for (; at < end; at++) {
        const struct page_item item = item_at(view, at);
        if (item.kind != DELTA_KIND_ZERO) {
            page_item_apply(&item, content);
        }
    }
    return STATUS_OK;
}

static enum status compute_sums(const struct page_view *view, uint32_t page, struct page_sums *sums)
{
    _Alignas(64) uint8_t content[REPLICATE_PAGE_BYTES];
    enum status status = page_view_read_ahead(view, page, 0, content);
    *sums = (struct page_sums){.hash = 0};
    if (status == STATUS_OK && !delta_page_is_zero(content)) {
        sums->hash = image_hash_content(page, content);
        sums->check = page_check(page, content);
    }
    return status;
}

enum status page_view_find(const struct page_view *view, uint32_t page, struct page_sums *sums)
{
    return first_change(view, page) < first_change(view, page + 1)
               ? compute_sums(view, page, sums)
               : view->base.find(view->base.context, page, sums);
}

enum status page_view_amend_outline(const struct page_view *view, struct store_outline *outline)
{
    const uint32_t shift = 6 * (outline->level - 1);
    enum status status = STATUS_OK;
    for (uint32_t at = 0; at < STORE_FANOUT && status == STATUS_OK; at++) {
        const uint32_t child = outline->index * STORE_FANOUT + at;
        if (first_change(view, child << shift) == first_change(view, (child + 1) << shift)) {
            continue;
        }
        memset(outline->summaries[at], 0, STORE_SUMMARY_BYTES);
        outline->present |= 1ull << at;
        if (outline->level == 1) {
            status = compute_sums(view, child, &outline->pages[at]);
            outline->present &= ~((uint64_t)(outline->pages[at].hash == 0) << at);
        }
    }
    return status;
}

void page_view_sort(struct page_view *view)
{
    if (view->change_count > 0) {
        qsort(view->changes, view->change_count, sizeof *view->changes, compare_changes);
    }
}

enum status page_view_settle(struct page_view *view)
{
    page_view_sort(view);
    for (size_t at = 0; at < view->change_count;) {
        const uint32_t page = view->changes[at].page;
        struct page_sums before, after;
        enum status status = view->base.find(view->base.context, page, &before);
        status = status == STATUS_OK ? compute_sums(view, page, &after) : status;
        if (status != STATUS_OK) {
            return status;
        }
        view->sums.digest += after.hash - before.hash;
        view->sums.checks += (uint64_t)after.check - before.check;
        view->sums.pages += (uint32_t)(after.hash != 0) - (uint32_t)(before.hash != 0);
        at = first_change(view, page + 1);
    }
    return STATUS_OK;
}

enum status page_view_next(const struct page_view *view, uint32_t from, uint32_t *page,
                           struct page_sums *sums)
{
    for (; from < view->pages_max; from = *page + 1) {
        enum status status = view->base.next(view->base.context, from, page);
        if (status != STATUS_OK && status != STATUS_EMPTY) {
            return status;
        }
        const size_t at = first_change(view, from);
        if (at == view->change_count || (status == STATUS_OK && *page < view->changes[at].page)) {
            return status == STATUS_OK ? view->base.find(view->base.context, *page, sums) : status;
        }
        *page = view->changes[at].page;
        status = compute_sums(view, *page, sums);
        if (status != STATUS_OK || sums->hash != 0) {
            return status;
        }
    }
    return STATUS_EMPTY;
}

enum status page_view_recount(struct page_view *view)
{
    struct image_sums all = {.pages = 0};
    struct page_sums sums;
    enum status status;
    for (uint32_t page = 0; (status = page_view_next(view, page, &page, &sums)) == STATUS_OK;
         page++) {
        all.digest += sums.hash;
        all.checks += sums.check;
        all.pages++;
    }
    view->sums = status == STATUS_EMPTY ? all : view->sums;
    return status == STATUS_EMPTY ? STATUS_OK : status;
}

void page_view_drop_changes(struct page_view *view)
{
    free(view->items);
    free(view->changes);
    *view = (struct page_view){.base = view->base, .pages_max = view->pages_max};
}
