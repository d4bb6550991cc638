#include "tests/unit/support/store_pull.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "replicate/store/store_repair.h"

static enum status get_outline(void *context, uint32_t level, uint32_t index,
                               struct store_outline *out)
{
    struct bench *giver = context;
    if (out == NULL) {
        return STATUS_BUSY;
    }
    const enum status status = store_pinned_outline(giver->store, level, index, out);
    assert_true(status == STATUS_OK || status == STATUS_BUSY);
    giver->outlines_given += status == STATUS_OK;
    bench_turn(giver);
    return status;
}

struct store_outlines pull_outlines(struct bench *giver)
{
    return (struct store_outlines){
        .context = giver, .get = get_outline, .pages = store_pinned_pages(giver->store)};
}

enum status pull_begin(struct bench *taker, struct bench *giver, uint32_t moment)
{
    const struct store_outlines outlines = pull_outlines(giver);
    const struct checkpoint *pinned = store_pinned(giver->store);
    giver->outlines_given = giver->pages_given = 0;
    return moment == 0 ? store_install_begin(taker->store, pinned, &outlines)
                       : store_moment_install(taker->store, moment, pinned, &outlines);
}

enum status pull_page(struct bench *taker, struct bench *giver)
{
    uint32_t cursor = 0, page;
    if (store_install_missing(taker->store, &cursor, &page, 1) == 0) {
        return STATUS_EMPTY;
    }
    struct sealed_page sealed;
    if (!store_pinned_lost_page(giver->store, page, &sealed)) {
        assert_int_equal(bench_pinned_page(giver, page, &sealed), STATUS_OK);
    }
    const enum status status = store_install_page(taker->store, &sealed);
    giver->pages_given += status == STATUS_OK;
    return status;
}

enum status pull_run(struct bench *taker, struct bench *giver, uint32_t pages_max)
{
    for (unsigned turn = 0; turn < BENCH_TURNS_MAX; turn++) {
        const enum status status = store_install_step(taker->store);
        uint32_t cursor = 0, page;
        if (status != STATUS_OK) {
            return status;
        }
        if (bench_disk_dead(taker)) {
            return STATUS_TIMED_OUT;
        }
        if (giver->pages_given < pages_max) {
            (void)pull_page(taker, giver);
        } else if (store_install_missing(taker->store, &cursor, &page, 1) == 1) {
            return STATUS_OK;
        }
        bench_turn(taker);
    }
    fail_msg("the install does not end");
    return STATUS_TIMED_OUT;
}

uint32_t pull_image(struct bench *taker, struct bench *giver, uint32_t moment, uint32_t pages_max)
{
    bench_settle(taker);
    assert_int_equal(pull_begin(taker, giver, moment), STATUS_OK);
    enum status status = pull_run(taker, giver, pages_max);
    if (status == STATUS_OK) {
        assert_true(store_install_cut_short(taker->store));
        status = pull_run(taker, giver, pages_max);
    }
    assert_int_equal(status, STATUS_EMPTY);
    (void)survey_check(bench_survey(taker));
    return giver->pages_given;
}
