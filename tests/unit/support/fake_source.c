#include "tests/unit/support/fake_source.h"

#include <stdlib.h>
#include <string.h>

#include "include/check.h"
#include "replicate/world/image/page_check.h"

static struct page_sums sums_of(const struct fake_source *source, uint32_t page)
{
    const uint8_t *content = source->contents[page];
    if (content == NULL) {
        return (struct page_sums){0};
    }
    return (struct page_sums){.hash = image_hash_content(page, content),
                              .check = page_check(page, content)};
}

static enum status find(void *context, uint32_t page, struct page_sums *out)
{
    struct fake_source *source = context;
    source->calls++;
    if (source->asked[page] == 0) {
        source->asked[page] = source->round + 1;
    }
    if (source->is_slow && source->asked[page] == source->round + 1) {
        return STATUS_BUSY;
    }
    *out = sums_of(source, page);
    return STATUS_OK;
}

static enum status read_page(void *context, uint32_t page, uint32_t ahead, uint8_t *content,
                             struct page_sums *out)
{
    struct fake_source *source = context;
    CHECK(ahead < STORE_READ_BLOCKS);
    if (find(source, page, out) == STATUS_BUSY) {
        return STATUS_BUSY;
    }
    if (source->contents[page] == NULL) {
        return STATUS_NOT_FOUND;
    }
    if (source->failure == STATUS_OK) {
        memcpy(content, source->contents[page], REPLICATE_PAGE_BYTES);
        source->asked[page] = 0;
        source->reads++;
    }
    return source->failure;
}

static void clear(void *context)
{
    struct fake_source *source = context;
    for (uint32_t page = 0; page < FAKE_SOURCE_PAGES; page++) {
        free(source->contents[page]);
        source->contents[page] = NULL;
    }
}

struct page_source fake_source_of(struct fake_source *source)
{
    return (struct page_source){.context = source, .find = find, .read = read_page, .clear = clear};
}

void fake_source_free(struct fake_source *source)
{
    clear(source);
    while (source->saving_count > 0) {
        free(source->saving[--source->saving_count]);
    }
}

struct image_sums fake_source_sums(const struct fake_source *source)
{
    struct image_sums sums = {0};
    for (uint32_t page = 0; page < FAKE_SOURCE_PAGES; page++) {
        const struct page_sums one = sums_of(source, page);
        sums.digest += one.hash;
        sums.checks += one.check;
        sums.pages += one.hash != 0;
    }
    return sums;
}

void fake_source_begin_checkpoint(struct fake_source *source, struct image *image)
{
    CHECK(source->saving_count == 0);
    source->saving_count = image_list_unsaved(image, source->saving_pages);
    for (uint32_t i = 0; i < source->saving_count; i++) {
        CHECK(image_knows(image, source->saving_pages[i]));
        const uint8_t *captured = image_captured(image, source->saving_pages[i]);
        source->saving[i] = NULL;
        if (captured != NULL) {
            source->saving[i] = malloc(REPLICATE_PAGE_BYTES);
            CHECK(source->saving[i] != NULL);
            memcpy(source->saving[i], captured, REPLICATE_PAGE_BYTES);
        }
    }
    image_checkpoint_begun(image);
}

void fake_source_end_checkpoint(struct fake_source *source, struct image *image, bool saved)
{
    for (uint32_t i = 0; i < source->saving_count; i++) {
        uint8_t **content = &source->contents[source->saving_pages[i]];
        if (saved) {
            free(*content);
            *content = source->saving[i];
        } else {
            free(source->saving[i]);
        }
    }
    source->saving_count = 0;
    image_checkpoint_ended(image, saved);
}

void fake_source_save(struct fake_source *source, struct image *image)
{
    fake_source_begin_checkpoint(source, image);
    fake_source_end_checkpoint(source, image, true);
}
