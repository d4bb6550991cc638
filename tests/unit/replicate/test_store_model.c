/* Two page stores under random operations, against a model of what each image holds.
 *
 * They have the smallest map cache, small rounds and slow disks. Any operation can end in a power cut
 * or a failed write. Reads, pins, upkeep and scrubbing go on meanwhile. A survey follows each one.
 *
 * EIDOLON_TEST_LIVES: how many seeds are tried. EIDOLON_TEST_LOG shows the operations. */
/* Set: slow. */
#include <stdlib.h>
#include <string.h>

#include "replicate/store/store_repair.h"
#include "tests/unit/support/store_past.h"
#include "tests/unit/support/store_pull.h"
#include "tests/unit/support/test.h"

enum { PLACES = 260, OPERATIONS = 120, EPOCHS = OPERATIONS + 2, LIVES = 4, GROWTHS = 4 };

/* The world grows by one level of the map each time; so many places are within it. */
static const uint32_t sizes[GROWTHS] = {64, 4096, 20000, 270000};
static const uint32_t places_within[GROWTHS] = {64, 200, 250, PLACES};

struct content {
    uint32_t values[PLACES];
};

struct side {
    struct bench *bench;
    struct content live; /* of its image */
    uint64_t base;       /* the epoch that its source has */
    uint64_t next_base;  /* the same once that is the checkpoint; 0: none */
    uint64_t begun;      /* the epoch that may become the checkpoint */
    uint32_t read_place; /* is asked for until it has come */
};

static struct side sides[2];
static struct content epochs[EPOCHS];
static struct moment_list list;
static uint64_t random_state, last_epoch;
static uint32_t growth, upkeep_chance, disk_chance;
static struct {
    unsigned cuts, failures, rewinds, parts, pulled, reads;
} seen;

static uint32_t below(uint32_t bound)
{
    return test_random_below(&random_state, bound);
}

/* Two full leaves, then more sparse ones than the cache holds. */
static uint32_t page_of(uint32_t place)
{
    return place < 128   ? place
           : place < 200 ? 128 + (place - 128) * 37
           : place < 250 ? 4096 + (place - 200) * 300
                         : 262140 + (place - 250);
}

static uint64_t new_epoch(struct side *side, const struct content *content)
{
    epochs[++last_epoch] = *content;
    return side->bench->epoch = side->begun = last_epoch;
}

/* --- Comparing with the model --- */

static enum status compare(struct page_source source, uint64_t epoch, uint32_t place)
{
    uint8_t content[PAGE], expected[PAGE];
    struct page_sums sums;
    const uint32_t value = epochs[epoch].values[place], page = page_of(place);
    const enum status status = source.read(source.context, page, below(4), content, &sums);
    if (status != STATUS_BUSY) {
        assert_int_equal(status, value == 0 ? STATUS_NOT_FOUND : STATUS_OK);
        bench_content(page, value, expected);
        assert_true(value == 0 || memcmp(content, expected, PAGE) == 0);
        seen.reads++;
    }
    return status;
}

static void compare_all(struct bench *bench, struct page_source source, uint64_t epoch)
{
    for (uint32_t place = 0; place < places_within[growth]; place++) {
        enum status status;
        BENCH_AWAIT(bench, status, compare(source, epoch, place));
    }
}

static void check(const struct side *side, bool opens_pages)
{
    struct store_damage damage;
    struct survey survey = bench_survey(side->bench);
    survey.opens_pages = opens_pages;
    (void)survey_check(survey);
    assert_null(store_broken(survey.store));
    assert_false(store_damage_next(survey.store, &damage));
}

/* --- What goes on beside an operation --- */

static void follow_base(struct side *side)
{
    if (side->next_base != 0 && store_checkpoint(side->bench->store)->epoch == side->next_base) {
        side->base = side->next_base;
        side->next_base = 0;
    }
}

static void meddle(struct side *side)
{
    struct store *store = side->bench->store;
    const uint32_t choice = below(300);
    if (choice < 2) {
        store_pin(store);
    } else if (choice < 4) {
        store_unpin(store);
    } else if (choice == 4 && list.count > 0 && below(4) == 0) {
        store_moment_forget(store, list.moments[below(list.count)].number);
    } else if (choice < 20) {
        const enum status status = store_scrub_step(store, 1);
        assert_true(status == STATUS_OK || status == STATUS_BUSY || status == STATUS_EMPTY);
    } else if (choice < 40 && store_pinned(store) != NULL) {
        (void)compare(store_pinned_source(store), store_pinned(store)->epoch, side->read_place);
    } else if (choice < 100 &&
               compare(store_source(store), side->base, side->read_place) != STATUS_BUSY) {
        side->read_place = below(places_within[growth]);
    }
}

static void turn(struct side *side)
{
    struct fake_machine *fake = &side->bench->fake;
    follow_base(side);
    meddle(side);
    if (below(upkeep_chance) == 0) {
        store_upkeep_step(side->bench->store);
    }
    if (below(disk_chance) == 0) {
        (void)fake_disk_complete(fake, true);
    }
    fake->now_ns += 1000000;
}

static void await_idle(struct side *side)
{
    for (unsigned turns = 0; !store_idle(side->bench->store); turns++) {
        assert_true(turns < BENCH_TURNS_MAX);
        turn(side);
    }
}

static void rebase(struct side *side)
{
    bench_restart_image(side->bench);
    side->base = store_checkpoint(side->bench->store)->epoch;
    side->next_base = 0;
    side->live = epochs[side->base];
}

static void cut_power(struct side *side)
{
    struct bench *bench = side->bench;
    const uint64_t durable = store_checkpoint(bench->store)->epoch;
    bench_reboot(bench);
    assert_int_equal(bench->disk, STORE_DISK_OK);
    rebase(side);
    assert_true(side->base == durable || side->base == side->begun);
    side->begun = side->base;
    await_idle(side);
    check(side, true);
}

static void write_some(struct side *side, uint32_t count)
{
    const uint32_t places = places_within[growth], first = below(places), kind = below(4);
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t place = kind == 0 ? below(places) : (first + i) % places;
        side->live.values[place] = kind == 1 ? 0 : below(5); /* values come back */
        bench_write_page(side->bench, page_of(place), side->live.values[place]);
    }
    bench_close_epoch(side->bench);
}

static void clear(struct side *side)
{
    image_clear(side->bench->image);
    side->live = epochs[0];
    side->base = side->next_base = 0;
}

/* Step a checkpoint, or an install from `giver`, to its end. False: it was not completed. */
static bool finish(struct side *side, struct bench *giver)
{
    struct bench *bench = side->bench;
    const uint32_t fate = below(10), when = below(below(2) == 0 ? 8 : 30);
    bool whole = true;
    if (fate < 2) {
        bench->fake.disk.dead_after = bench->fake.disk.completions + when;
    }
    fake_machine_fail_once(&bench->fake, below(4) == 0 ? FAKE_FLUSH : FAKE_WRITE,
                           fate == 2 ? when : 0);
    enum status status = STATUS_OK;
    for (unsigned turns = 0; status == STATUS_OK && !bench_disk_dead(bench); turns++) {
        assert_true(turns < BENCH_TURNS_MAX);
        turn(side);
        if (fate > 2 && below(100) == 0) {
            below(20) == 0 ? clear(side) : write_some(side, 5);
        }
        for (uint32_t left = below(8); giver != NULL && left > 0; left--) {
            (void)pull_page(bench, giver);
        }
        if (giver != NULL && fate % 3 == 0 && turns == 5 * when) {
            whole = !store_install_cut_short(bench->store);
        }
        status = (giver != NULL ? store_install_step : store_checkpoint_step)(bench->store);
    }
    fake_machine_fail_once(&bench->fake, FAKE_WRITE, 0);
    follow_base(side);
    side->next_base = 0;
    if (status != STATUS_EMPTY) {
        assert_int_equal(status, fate == 2 ? STATUS_IO_ERROR : STATUS_OK);
    }
    if (fate < 2 || store_failed(bench->store)) {
        cut_power(side);
    }
    seen.cuts += status == STATUS_OK;
    seen.failures += status == STATUS_IO_ERROR;
    seen.parts += !whole;
    return status == STATUS_EMPTY && whole;
}

/* --- Operations --- */

static struct side *other_than(const struct side *side)
{
    return &sides[side == &sides[0]];
}

static void checkpoint(struct side *side)
{
    write_some(side, below(below(3) == 0 ? PLACES : 10));
    side->next_base = new_epoch(side, &side->live);
    if (below(3) == 0) {
        (void)past_add(side->bench, &list);
    }
    store_tell_moments(side->bench->store, &list);
    assert_int_equal(bench_begin_checkpoint(side->bench), STATUS_OK);
    if (finish(side, NULL)) {
        assert_int_equal(store_checkpoint(side->bench->store)->epoch, last_epoch);
    }
}

static void drop(struct side *side)
{
    for (uint32_t left = below(8) == 0 ? list.count : 1; left > 0 && list.count > 0; left--) {
        moment_list_remove(&list, list.moments[below(list.count)].number);
    }
    checkpoint(side);
}

/* One that `side` holds and `lacking`, if given, only lists. It is loaded. NULL: none. */
static const struct moment *load_some(const struct side *side, const struct side *lacking)
{
    const struct moment_list *own = store_moments((lacking ? lacking : side)->bench->store);
    for (uint32_t i = 0, first = below(MOMENTS_MAX); i < own->count; i++) {
        const struct moment *moment = &own->moments[(first + i) % own->count];
        if (store_moment_held(side->bench->store, moment->number) &&
            (lacking == NULL || !store_moment_held(lacking->bench->store, moment->number))) {
            assert_int_equal(past_load(side->bench, moment->number), STATUS_OK);
            return moment;
        }
    }
    return NULL;
}

/* The image may go on from its old base for a while. */
static void replaced(struct side *side)
{
    assert_int_equal(store_checkpoint(side->bench->store)->epoch, side->begun);
    if (below(3) != 0) {
        rebase(side);
    }
}

static void go_back(struct side *side)
{
    const struct moment *moment = load_some(side, NULL);
    if (moment == NULL) {
        return;
    }
    struct store *store = side->bench->store;
    enum status status;
    BENCH_AWAIT(side->bench, status, store_moment_verify(store));
    assert_int_equal(status, STATUS_OK);
    const struct moment_rewind rewind = {.epoch = new_epoch(side, &epochs[moment->epoch]),
                                         .number = moment->number};
    const struct checkpoint place = bench_checkpoint_of(side->bench);
    store_tell_moments(store, &list);
    assert_int_equal(store_moment_go_back(store, &place, &rewind), STATUS_OK);
    if (finish(side, NULL)) {
        replaced(side);
        seen.rewinds++;
    }
}

static void install(struct side *side)
{
    struct bench *giver = other_than(side)->bench;
    store_pin(giver->store);
    if (store_pinned(giver->store)->epoch == 0) {
        return;
    }
    side->begun = store_pinned(giver->store)->epoch;
    store_tell_moments(side->bench->store, store_pinned_moments(giver->store));
    assert_int_equal(pull_begin(side->bench, giver, 0), STATUS_OK);
    if (finish(side, giver)) {
        replaced(side);
    }
}

static void pull_moment(struct side *side)
{
    struct bench *giver = other_than(side)->bench;
    const struct moment *moment = load_some(other_than(side), side);
    if (moment != NULL) {
        store_moment_pin(giver->store);
        assert_int_equal(pull_begin(side->bench, giver, moment->number), STATUS_OK);
        seen.pulled += finish(side, giver);
    }
}

static void import(struct side *side)
{
    struct bench *bench = side->bench;
    enum status status;
    bench->synchronous = true;
    cut_power(side);
    bench->synchronous = false;
    const struct content before = side->live;
    write_some(side, below(PLACES));
    for (uint32_t i = 0, first = below(PLACES); i < PLACES; i++) {
        const uint32_t place = (first + i) % PLACES;
        uint8_t content[PAGE];
        if (side->live.values[place] != before.values[place]) {
            bench_content(page_of(place), side->live.values[place], content);
            BENCH_AWAIT(bench, status, store_import_page(bench->store, page_of(place), content));
            assert_int_equal(status, STATUS_OK);
        }
    }
    if (below(4) != 0) {
        (void)new_epoch(side, &side->live);
        const struct checkpoint made = bench_checkpoint_of(bench);
        BENCH_AWAIT(bench, status, store_import_end(bench->store, &made));
        assert_int_equal(status, STATUS_OK);
        replaced(side);
        check(side, false);
    }
    cut_power(side);
}

static void read_all(struct side *side)
{
    struct bench *bench = side->bench;
    compare_all(bench, store_source(bench->store), side->base);
    const struct moment *moment = load_some(side, NULL);
    if (moment != NULL) {
        store_moment_pin(bench->store);
        compare_all(bench, store_pinned_source(bench->store), moment->epoch);
    }
}

/* The next boot needs a survey. */
static void lose_bitmap(struct side *side)
{
    const uint32_t slot = survey_head(side->bench->store, STORE_HEAD_LEDGER, below(3));
    if (slot != 0) {
        bench_flip(side->bench, slot);
        cut_power(side);
    }
}

/* The disk is given up, perhaps with a damaged node, and what is left of its map becomes the part. */
static void rejoin(struct side *side)
{
    struct bench *bench = side->bench;
    const uint32_t level = 1 + below(2);
    const uint32_t slot = bench_slot(bench, level, page_of(below(PLACES)) >> 6 * level);
    if (slot != 0) {
        bench_flip(bench, slot);
    }
    assert_int_equal(store_rejoin(bench->store, 1 + below(1000)), STATUS_OK);
    bench_reboot(bench);
    for (uint32_t turns = below(100); turns > 0; turns--) {
        bench_turn(bench);
    }
    cut_power(side);
    install(side);
}

static void operate(void)
{
    static const struct {
        void (*run)(struct side *side);
        const char *name;
        uint32_t percent;
    } operations[] = {{checkpoint, "checkpoint", 37},
                      {rejoin, "rejoin", 2},
                      {lose_bitmap, "lose bitmap", 3},
                      {drop, "drop", 9},
                      {go_back, "rewind", 10},
                      {install, "install", 15},
                      {pull_moment, "pull", 10},
                      {import, "import", 3},
                      {clear, "clear", 2},
                      {cut_power, "power cut", 3},
                      {rebase, "rebase", 2},
                      {read_all, "read", 4}};
    struct side *side = &sides[below(2)];
    unsigned at = 0;
    for (uint32_t left = below(100); left >= operations[at].percent; at++) {
        left -= operations[at].percent;
    }
    if (getenv("EIDOLON_TEST_LOG") != NULL) {
        print_message("store %d: %s\n", (int)(side - sides), operations[at].name);
    }
    await_idle(side);
    operations[at].run(side);
    for (uint32_t left = below(20); left > 0; left--) {
        turn(side);
    }
    await_idle(side);
    check(side, false);
}

/* Without pins and restore points an empty image takes no slot. */
static void assert_all_comes_back(struct side *side)
{
    read_all(side);
    check(side, true);
    clear(side);
    store_unpin(side->bench->store);
    moment_list_clear(&list);
    store_tell_moments(side->bench->store, &list);
    side->bench->epoch = last_epoch + 1; /* beyond any part */
    bench_make_checkpoint(side->bench);
    bench_settle(side->bench);
    assert_false(store_leaks(side->bench->store));
    assert_int_equal(store_owned_slots(side->bench->store), 0);
}

static void live(uint64_t seed)
{
    const uint32_t pages_max = sizes[GROWTHS - 1];
    random_state = seed;
    last_epoch = 0;
    growth = below(GROWTHS - 1);
    upkeep_chance = 1u << below(6);
    disk_chance = 1 + below(3);
    moment_list_clear(&list);
    for (unsigned i = 0; i < 2; i++) {
        struct bench *bench = bench_create(2 * seed + i, pages_max, 3ull << 30);
        bench->pages = sizes[growth];
        bench->round_pages = 128;
        bench->fake.machine.frames_max = 8192;
        bench_reboot(bench);
        assert_int_equal(store_adopt(bench->store, INCARNATION + i), STATUS_OK);
        sides[i] = (struct side){.bench = bench};
    }
    for (unsigned done = 0; done < OPERATIONS; done++) {
        operate();
        if (growth + 1 < GROWTHS && sides[0].base != 0 && sides[1].base != 0 && below(30) == 0) {
            sides[0].bench->pages = sides[1].bench->pages = sizes[++growth];
            cut_power(&sides[0]);
            cut_power(&sides[1]);
        }
    }
    for (unsigned i = 0; i < 2; i++) {
        assert_all_comes_back(&sides[i]);
        bench_destroy(sides[i].bench);
    }
}

TEST(test_store_under_random_operations_keeps_every_image)
{
    const char *wanted = getenv("EIDOLON_TEST_LIVES");
    const uint64_t lives = wanted != NULL ? strtoull(wanted, NULL, 0) : LIVES;
    const uint64_t first = test_seed(__func__, 1);
    for (uint64_t seed = first; seed < first + lives; seed++) {
        print_message("  seed %llu\n", (unsigned long long)seed);
        live(seed);
    }
    print_message("  %u cuts, %u failures, %u rewinds, %u parts, %u pulled, %u reads\n", seen.cuts,
                  seen.failures, seen.rewinds, seen.parts, seen.pulled, seen.reads);
    assert_true(lives < LIVES || (seen.cuts > 0 && seen.failures > 0 && seen.rewinds > 0 &&
                                  seen.parts > 0 && seen.pulled > 0));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
