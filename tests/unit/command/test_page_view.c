/* A stored image with the changes of a log, against a plain array of pages. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/disks/page_view.h"
#include "replicate/world/image/delta.h"
#include "replicate/world/image/image.h"
#include "tests/unit/support/test.h"

enum { PAGES = 8, BYTES = REPLICATE_PAGE_BYTES };

static _Alignas(64) uint8_t stored[PAGES][BYTES], model[PAGES][BYTES];
static uint32_t damaged;

static enum status find(void *context, uint32_t page, struct page_sums *out)
{
    (void)context;
    *out = (struct page_sums){.hash = page % 2 == 0 ? image_hash_content(page, stored[page]) : 0};
    return STATUS_OK;
}

static enum status read_page(void *context, uint32_t page, uint32_t ahead, uint8_t *content,
                             struct page_sums *out)
{
    (void)ahead;
    if (page == damaged || page % 2 != 0) {
        return page == damaged ? STATUS_CORRUPT : STATUS_NOT_FOUND;
    }
    memcpy(content, stored[page], BYTES);
    return find(context, page, out);
}

static enum status next(void *context, uint32_t from, uint32_t *page)
{
    (void)context;
    *page = from + from % 2;
    return *page < PAGES ? STATUS_OK : STATUS_EMPTY;
}

/* The even pages are stored. */
static struct page_view begin(void)
{
    struct page_view view = {.base = {.find = find, .read = read_page, .next = next},
                             .pages_max = PAGES};
    for (uint32_t page = 0; page < PAGES; page += 2) {
        memset(stored[page], 0xff, BYTES);
        view.sums.digest += image_hash_content(page, stored[page]);
        view.sums.pages++;
    }
    memcpy(model, stored, sizeof model);
    damaged = PAGES;
    return view;
}

static void change(struct page_view *view, uint32_t page, uint8_t value, size_t bytes)
{
    static _Alignas(64) uint8_t before[BYTES], buffer[2 * BYTES];
    struct page_items items = {.buffer = buffer, .capacity = sizeof buffer};
    memcpy(before, model[page], BYTES);
    memset(model[page], value, bytes);
    (void)delta_append_page(&items, page, before,
                            delta_page_is_zero(model[page]) ? NULL : model[page]);
    assert_int_equal(page_view_change(view, items.buffer, items.bytes), STATUS_OK);
}

static void assert_equals_model(struct page_view *view)
{
    struct image_sums all = {.pages = 0};
    struct page_sums sums;
    uint8_t content[BYTES];
    uint32_t from = 0, found;
    assert_int_equal(page_view_settle(view), STATUS_OK);
    for (uint32_t page = 0; page < PAGES; page++) {
        assert_int_equal(page_view_read(view, page, content), STATUS_OK);
        assert_memory_equal(content, model[page], BYTES);
        if (!delta_page_is_zero(model[page])) {
            assert_int_equal(page_view_next(view, from, &found, &sums), STATUS_OK);
            assert_int_equal(found, page);
            assert_int_equal(sums.hash, image_hash_content(page, content));
            all.digest += sums.hash;
            all.pages++;
            from = page + 1;
        }
    }
    assert_int_equal(page_view_next(view, from, &found, &sums), STATUS_EMPTY);
    assert_int_equal(view->sums.digest, all.digest);
    assert_int_equal(view->sums.pages, all.pages);
    page_view_drop_changes(view);
}

TEST(test_page_view_every_order_of_three_changes_equals_the_model)
{
    enum { KINDS = 3, CHOICES = KINDS * 3 };
    for (unsigned order = 0; order < CHOICES * CHOICES * CHOICES; order++) {
        struct page_view view = begin();
        for (unsigned step = 1, rest = order; step <= 3; step++, rest /= CHOICES) {
            const unsigned kind = rest % KINDS;
            change(&view, PAGES - 1 - rest % CHOICES / KINDS,
                   kind == DELTA_KIND_ZERO ? 0 : (uint8_t)step,
                   kind == DELTA_KIND_RUNS ? 60 / step : BYTES);
        }
        assert_equals_model(&view);
    }
}

TEST(test_page_view_damaged_page_matters_only_if_a_part_of_it_stays)
{
    struct page_view view = begin();
    damaged = 2;
    change(&view, 2, 1, 10);
    change(&view, 2, 2, BYTES);
    assert_equals_model(&view);
    view = begin();
    damaged = 2;
    change(&view, 2, 1, 10);
    assert_int_equal(page_view_settle(&view), STATUS_CORRUPT);
    page_view_drop_changes(&view);
}

TEST(test_page_view_item_beyond_the_world_is_invalid)
{
    static const uint8_t item[DELTA_ITEM_BYTES] = {PAGES, [5] = DELTA_KIND_ZERO << 6};
    struct page_view view = begin();
    assert_int_equal(page_view_change(&view, item, sizeof item), STATUS_INVALID);
    page_view_drop_changes(&view);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
