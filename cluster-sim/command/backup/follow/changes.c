#include "cluster-sim/command/backup/follow/changes.h"

#include "include/abi/abi.h"
#include "replicate/world/image/delta.h"

enum { PAGE = REPLICATE_PAGE_BYTES, KIND_SHIFT = 14, LENGTH_SHIFT = 12 };

struct changed_page {
    uint8_t content[PAGE], is_set[PAGE];
};

static int compare_pages(const void *left, const void *right, void *unused)
{
    (void)unused;
    return (left > right) - (left < right);
}

void changes_reset(struct changes *changes, uint32_t first, int count_max)
{
    changes_free(changes);
    *changes = (struct changes){g_tree_new_full(compare_pages, NULL, NULL, g_free), first,
                                UINT32_MAX, count_max};
}

void changes_free(struct changes *changes)
{
    g_clear_pointer(&changes->pages, g_tree_destroy);
}

static void merge_item(struct changes *changes, struct page_item item)
{
    static uint8_t ones[PAGE];
    if (ones[0] == 0) {
        memset(ones, 1, PAGE);
    }
    struct changed_page *page = g_tree_lookup(changes->pages, GUINT_TO_POINTER(item.page));
    if (page == NULL) {
        page = g_new0(struct changed_page, 1);
        g_tree_insert(changes->pages, GUINT_TO_POINTER(item.page), page);
    }
    if (item.kind == DELTA_KIND_ZERO) {
        memset(page->content, 0, PAGE);
        memset(page->is_set, 1, PAGE);
    } else {
        page_item_apply(&item, page->content);
        item.bytes = ones;
        page_item_apply(&item, page->is_set);
    }
    if (g_tree_nnodes(changes->pages) > changes->count_max) {
        changes->end = GPOINTER_TO_UINT(g_tree_node_key(g_tree_node_last(changes->pages)));
        g_tree_remove(changes->pages, GUINT_TO_POINTER(changes->end));
    }
}

enum status changes_merge(struct changes *changes, const uint8_t *items, size_t bytes)
{
    struct page_item item;
    enum status status;
    size_t at = 0;
    while ((status = page_item_next(items, bytes, ABI_WORLD_BYTES_MAX / PAGE, &at, &item)) ==
           STATUS_OK) {
        if (item.page >= changes->first && item.page < changes->end) {
            merge_item(changes, item);
        }
    }
    return status == STATUS_EMPTY ? STATUS_OK : status;
}

/* Runs cannot bridge a gap, as its content is unknown. */
static gboolean encode_page(void *key, void *value, void *out)
{
    const struct changed_page *page = value;
    const uint32_t number = GPOINTER_TO_UINT(key);
    uint8_t runs[PAGE / 2 * DELTA_RUN_BYTES], bytes[PAGE];
    uint32_t run_count = 0, count = 0;
    for (const uint8_t *from = page->is_set, *end = from + PAGE;
         (from = memchr(from, 1, (size_t)(end - from))) != NULL;) {
        const uint8_t *gap = memchr(from, 0, (size_t)(end - from));
        const uint32_t offset = (uint32_t)(from - page->is_set);
        const uint32_t length = (uint32_t)((gap != NULL ? gap : end) - from);
        const uint32_t run = offset | (length - 1) << LENGTH_SHIFT;
        memcpy(runs + (size_t)DELTA_RUN_BYTES * run_count++, &run, DELTA_RUN_BYTES);
        memcpy(bytes + count, page->content + offset, length);
        count += length;
        from += length;
    }
    const bool is_zero = count == PAGE && delta_page_is_zero(page->content);
    const uint16_t kind = (uint16_t)(is_zero ? DELTA_KIND_ZERO << KIND_SHIFT : run_count);
    g_byte_array_append(out, (const uint8_t *)&number, sizeof number);
    g_byte_array_append(out, (const uint8_t *)&kind, sizeof kind);
    if (!is_zero) {
        g_byte_array_append(out, runs, DELTA_RUN_BYTES * run_count);
        g_byte_array_append(out, bytes, count);
    }
    return FALSE;
}

void changes_encode(const struct changes *changes, GByteArray *out)
{
    g_tree_foreach(changes->pages, encode_page, out);
}

uint32_t changes_next(const struct changes *changes, uint32_t from)
{
    GTreeNode *node = g_tree_lower_bound(changes->pages, GUINT_TO_POINTER(from));
    return node != NULL ? GPOINTER_TO_UINT(g_tree_node_key(node)) : changes->end;
}

void changes_apply(const struct changes *changes, uint32_t page, uint8_t *content)
{
    const struct changed_page *changed = g_tree_lookup(changes->pages, GUINT_TO_POINTER(page));
    for (size_t at = 0; changed != NULL && at < PAGE; at++) {
        content[at] = changed->is_set[at] ? changed->content[at] : content[at];
    }
}
