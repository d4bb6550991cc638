#include "tests/unit/support/store_fill.h"

#include "include/check.h"
#include "replicate/world/image/page_check.h"

enum { WAITS_MAX = 100000 };

static void wait_for_disk(struct fake_machine *fake, unsigned waits)
{
    CHECK(waits < WAITS_MAX);
    if (!fake_disk_complete(fake, true)) {
        fake->now_ns += PAGE_SOURCE_RETRY_NS;
    }
}

enum status fill_restart(struct fake_machine *fake, struct store *store, struct image *image)
{
    struct image_sums sums;
    enum status status;
    for (unsigned waits = 0; (status = store_rebase(store, &sums)) == STATUS_BUSY; waits++) {
        wait_for_disk(fake, waits);
    }
    if (status == STATUS_OK) {
        image_restart(image, &sums, NULL);
    }
    return status;
}

enum status fill_page(struct fake_machine *fake, struct image *image, uint32_t page)
{
    enum status status;
    for (unsigned waits = 0; (status = image_fetch(image, page)) == STATUS_BUSY; waits++) {
        wait_for_disk(fake, waits);
    }
    return status;
}

enum status fill_all(struct fake_machine *fake, struct store *store, struct image *image,
                     uint32_t *page)
{
    const struct page_source source = store_source(store);
    uint64_t digest = 0, checks = 0;
    enum status status = fill_restart(fake, store, image);
    *page = 0;
    for (uint32_t from = 0; status == STATUS_OK; from = *page + 1) {
        for (unsigned waits = 0; (status = source.next(source.context, from, page)) == STATUS_BUSY;
             waits++) {
            wait_for_disk(fake, waits);
        }
        status = status == STATUS_OK ? fill_page(fake, image, *page) : status;
        const uint8_t *content = status == STATUS_OK ? image_captured(image, *page) : NULL;
        if (content != NULL) {
            digest += image_hash_content(*page, content);
            checks += page_check(*page, content);
        }
    }
    if (status != STATUS_EMPTY) {
        return status;
    }
    return digest == image_digest(image) && checks == image_checks(image) ? STATUS_OK
                                                                          : STATUS_INVALID;
}
