#include "tests/unit/support/store_past.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

uint32_t past_add(struct bench *bench, struct moment_list *list)
{
    const struct moment moment = {.kind = MOMENT_SCHEDULED,
                                  .world = WORLD_NUMBER,
                                  .epoch = bench->epoch,
                                  .digest = bench_checkpoint_of(bench).digest};
    uint32_t number = moment_list_add(list, &moment, NULL);
    store_tell_moments(bench->store, list);
    return number;
}

uint32_t past_keep(struct bench *bench, struct moment_list *list)
{
    uint32_t number = past_add(bench, list);
    bench_make_checkpoint(bench);
    bench_settle(bench);
    assert_true(store_moment_held(bench->store, number));
    return number;
}

enum status past_load(struct bench *bench, uint32_t number)
{
    enum status status;
    BENCH_AWAIT(bench, status, store_moment_load(bench->store, bench, number));
    return status;
}

enum status past_read(struct bench *bench, uint32_t number)
{
    static struct sealed_page sealed;
    enum status status = past_load(bench, number);
    if (status != STATUS_OK) {
        return status;
    }
    store_moment_pin(bench->store);
    uint64_t digest = world_record_hash(&store_pinned(bench->store)->record);
    for (uint32_t page = 0; page < bench->pages; page++) {
        struct seal_context context = seal_context_page(WORLD_NUMBER, page);
        status = bench_pinned_page(bench, page, &sealed);
        if (status == STATUS_NOT_FOUND) {
            continue;
        }
        if (status != STATUS_OK) {
            return status;
        }
        assert_int_equal(seal_open_body(&bench->keys, &context, sealed.nonce, sealed.cipher, PAGE,
                                        sealed.tag, sealed.cipher),
                         STATUS_OK);
        digest += image_hash_content(page, sealed.cipher);
    }
    assert_int_equal(digest, restore_point_in(store_moments(bench->store), number)->digest);
    return STATUS_OK;
}

void past_begin_going_back(struct bench *bench, uint32_t number)
{
    assert_int_equal(past_load(bench, number), STATUS_OK);
    bench->epoch++;
    const struct moment_rewind rewind = {.epoch = bench->epoch, .number = number};
    const struct checkpoint place = bench_checkpoint_of(bench);
    assert_int_equal(store_moment_go_back(bench->store, &place, &rewind), STATUS_OK);
}
