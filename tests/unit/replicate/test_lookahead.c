/* replicate/world/image/lookahead.h and its users, with jobs that run late, in any order, or
 * never. */
#include <stdlib.h>
#include <string.h>

#include "include/disk/hash64.h"
#include "replicate/world/image/lookahead.h"
#include "tests/unit/support/store_bench.h"
#include "tests/unit/support/test.h"
#include "tests/unit/support/world_sides.h"

/* -- other cores -- */

enum speed { ERRATIC, PROMPT, STUCK, ABSENT };

static struct {
    struct machine_job *job;
    enum machine_job_state state;
} places[MACHINE_JOBS_MAX];
static enum speed speed;
static uint64_t seed;

static void advance(unsigned at)
{
    if (places[at].job != NULL && places[at].state != MACHINE_JOB_DONE &&
        ++places[at].state == MACHINE_JOB_DONE) {
        places[at].job->run(places[at].job);
    }
}

static void finish_all(void)
{
    for (unsigned step = 0; step < 2 * MACHINE_JOBS_MAX; step++) {
        advance(step / 2);
    }
}

static void submit(void *context, struct machine_job *job)
{
    (void)context;
    job->place = MACHINE_JOBS_MAX;
    for (unsigned at = 0; at < MACHINE_JOBS_MAX; at++) {
        assert_ptr_not_equal(places[at].job, job);
        job->place = places[at].job == NULL ? at : job->place;
    }
    assert_true(job->place < MACHINE_JOBS_MAX);
    places[job->place].job = job;
    places[job->place].state = speed == STUCK ? MACHINE_JOB_RUNNING : MACHINE_JOB_NOT_BEGUN;
    if (speed == PROMPT) {
        finish_all();
    }
}

static enum machine_job_state reclaim(void *context, struct machine_job *job)
{
    (void)context;
    assert_ptr_equal(places[job->place].job, job);
    for (unsigned step = 0; speed == ERRATIC && step < 6; step++) {
        advance(test_random_below(&seed, MACHINE_JOBS_MAX));
    }
    if (places[job->place].state != MACHINE_JOB_RUNNING) {
        places[job->place].job = NULL;
    }
    return places[job->place].state;
}

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
__typeof__(fake_machine_init) __real_fake_machine_init, __wrap_fake_machine_init;

void __wrap_fake_machine_init(struct fake_machine *fake, uint64_t first, uint32_t pages_max,
                              uint64_t disk_bytes)
{
    __real_fake_machine_init(fake, first, pages_max, disk_bytes);
    fake->machine.job_submit = submit;
    fake->machine.job_reclaim = reclaim;
    fake->machine.frame_lend = NULL; /* it frees them, and late jobs may read them */
    memset(places, 0, sizeof places);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

/* -- a series -- */

enum { BATCHES = 40, BATCHES_MIN = 4 };

struct echo {
    struct machine_job job;
    uint32_t input, output;
};

static bool prepare_echo(void *series, struct machine_job *job, uint32_t batch)
{
    assert_ptr_not_equal(places[job->place].job, job);
    ((struct echo *)job)->input = *(uint32_t *)series * BATCHES + batch;
    return batch != 9;
}

static void run_echo(struct machine_job *job)
{
    ((struct echo *)job)->output = ((struct echo *)job)->input;
}

/* Series with gaps, abandoned anywhere. Returns how many results they had. */
static unsigned run_series(enum speed chosen, uint32_t batches, uint64_t *elsewhere)
{
    static const struct lookahead_kind kind = {sizeof(struct echo), BATCHES_MIN, prepare_echo,
                                               run_echo};
    struct fake_machine fake;
    struct lookahead *ahead;
    uint32_t series = 0, results = 0;
    speed = chosen;
    fake_machine_init(&fake, 1, 1, PAGE);
    assert_int_equal(lookahead_create(&fake.machine, &kind, &series, &ahead), STATUS_OK);
    for (; series < 2000; series++) {
        const uint32_t end = test_random_below(&seed, batches + 3), gap = series % 9 ? 3 : 20;
        lookahead_begin(ahead, batches);
        for (uint32_t batch = 0; batch < end; batch += test_random_below(&seed, gap)) {
            const struct echo *echo = lookahead_get(ahead, batch);
            assert_true(echo == NULL || echo->output == series * BATCHES + batch);
            results += echo != NULL;
        }
    }
    *elsewhere = lookahead_count(ahead);
    fake_machine_destroy(&fake);
    return results;
}

TEST(test_lookahead_result_is_of_its_batch_and_series)
{
    uint64_t elsewhere;
    assert_true(run_series(ERRATIC, BATCHES, &elsewhere) > 0);
    assert_true(elsewhere > 0);
}

TEST(test_lookahead_waits_for_no_core)
{
    uint64_t elsewhere;
    assert_int_equal(run_series(STUCK, BATCHES, &elsewhere), 0);
    assert_int_equal(run_series(ABSENT, BATCHES, &elsewhere), 0);
}

TEST(test_lookahead_short_series_stays_in_the_loop)
{
    uint64_t elsewhere;
    assert_int_equal(run_series(PROMPT, BATCHES_MIN - 1, &elsewhere), 0);
}

/* -- epochs. The follower verifies each delta's digest. -- */

/* Pages become zeros, change little or wholly, or stay as they are. */
static void scribble(struct side *side, uint32_t stride)
{
    for (uint32_t page = 0; page < PAGES; page += stride) {
        static const size_t sizes[] = {PAGE, PAGE, PAGE, 9, 0};
        uint8_t content[PAGE];
        memset(content, (int)test_random_below(&seed, 9), PAGE);
        (void)side_poke(side, side_heap(side) + (uint64_t)page * PAGE, content,
                        sizes[test_random_below(&seed, 5)]);
    }
}

static void begin_epoch(struct sides *sides)
{
    scribble(sides->side, 1);
    sides_pass(sides, 1000);
    world_tick(sides->side[0].world);
}

static void commit_all(struct sides *sides)
{
    struct side *leader = &sides->side[0], *follower = &sides->side[1];
    for (unsigned round = 0; round < 3; round++) {
        sides_pass(sides, 1000);
        side_settle(leader);
        sides_commit(sides, leader, follower, SIDES_LOG_MAX);
    }
    const uint64_t heap = side_heap(leader) - ABI_WORLD_BASE;
    for (uint64_t at = heap; at < heap + (uint64_t)PAGES * PAGE; at += PAGE) {
        uint8_t ours[PAGE], theirs[PAGE];
        assert_int_equal(image_read(world_image(leader->world), at, ours, PAGE), STATUS_OK);
        assert_int_equal(image_read(world_image(follower->world), at, theirs, PAGE), STATUS_OK);
        assert_true(memcmp(ours, theirs, PAGE) == 0);
    }
}

TEST(test_epochs_with_writes_during_capture_reach_the_follower, sides_set_up, sides_tear_down)
{
    struct sides *sides = *state;
    speed = ERRATIC;
    sides_born(sides);
    for (unsigned round = 0; round < 12; round++) {
        begin_epoch(sides);
        scribble(sides->side, 7);
        commit_all(sides);
    }
    assert_true(image_jobs_count(world_image(sides->side[0].world)) > 0);
    assert_true(world_jobs_count(sides->side[0].world) > 0);
    for (const struct sides_entry *at = sides->log; at < sides->log + sides->log_count; at++) {
        assert_int_equal(at->header.check, hash64(at->header.epoch, at->body, at->header.bytes));
        for (const struct sides_entry *other = sides->log; other < at; other++) {
            assert_true(memcmp(other->header.nonce, at->header.nonce, SEAL_NONCE_BYTES) != 0);
        }
    }
}

static void leak_frame(void *context, uint32_t page)
{
    static uint8_t *volatile kept[1 << 14]; /* readable, as on a machine */
    static size_t count;
    struct fake_machine *fake = context;
    kept[count++] = memset(fake->frames[page], 0xee, PAGE);
    (void)kept;
    fake->frames[page] = NULL;
    fake->rights[page] = PAGE_NONE;
    fake->frames_left++;
    fake->frames_used--;
}

TEST(test_jobs_from_before_a_step_down_are_ignored, sides_set_up, sides_tear_down)
{
    struct sides *sides = *state;
    struct world *world = sides->side[0].world;
    sides->side[0].fake.machine.page_remove = leak_frame;
    sides_born(sides);
    for (unsigned ticks = 0; ticks < 14; ticks++) {
        speed = STUCK;
        begin_epoch(sides);
        for (unsigned tick = 0; tick < ticks; tick++) {
            world_tick(world);
        }
        world_step_down(world);
        while (sides->log_count > sides->log_committed) {
            free(sides->log[--sides->log_count].body);
        }
        world_host(world);
        speed = ERRATIC;
        begin_epoch(sides);
        commit_all(sides);
        finish_all();
    }
}

TEST(test_parts_after_a_rotation_have_the_new_key, sides_set_up, sides_tear_down)
{
    struct sides *sides = *state;
    speed = PROMPT;
    sides_born(sides);
    begin_epoch(sides);
    for (unsigned ticks = 0; world_jobs_count(sides->side[0].world) == 0; ticks++) {
        assert_true(ticks < 100);
        world_tick(sides->side[0].world);
    }
    const uint32_t first = sides->log_count;
    seal_keys_rotate(&sides->keys, (const uint8_t[SEAL_KEY_BYTES]){7});
    commit_all(sides);
    assert_true(sides->log_count > first + 1);
    for (uint32_t at = first; at < sides->log_count; at++) {
        assert_int_equal(sides->log[at].header.nonce[SEAL_NONCE_BYTES - 1], 1);
    }
}

/* -- checkpoints -- */

static struct bench *begin_checkpoint(enum speed chosen)
{
    struct bench *bench = bench_adopted(seed, PAGES, DISK);
    speed = PROMPT;
    for (uint32_t page = 0; page < PAGES; page++) {
        bench_write_page(bench, page, page + 1);
    }
    bench_close_epoch(bench);
    speed = chosen;
    assert_int_equal(bench_begin_checkpoint(bench), STATUS_OK);
    assert_int_equal(store_checkpoint_step(bench->store), STATUS_OK);
    return bench;
}

TEST(test_checkpoint_by_jobs_has_the_content_of_its_beginning)
{
    for (enum speed chosen = ERRATIC; chosen <= ABSENT; chosen++) {
        struct bench *bench = begin_checkpoint(chosen);
        bench_write_pages(bench, 0, PAGES / 5, 5, 9999);
        assert_int_equal(bench_run_checkpoint(bench), STATUS_EMPTY);
        assert_true(chosen != PROMPT || store_jobs_count(bench->store) > 0);
        bench_reboot(bench);
        bench_assert_filled(bench);
        for (uint32_t page = 0; page < PAGES; page++) {
            assert_int_equal(bench_value_of(bench, page), page + 1);
        }
        bench_destroy(bench);
    }
}

TEST(test_checkpoint_by_jobs_finds_a_damaged_frame)
{
    struct bench *bench = begin_checkpoint(PROMPT);
    bench->fake.frames[250][7] ^= 1;
    assert_int_equal(bench_run_checkpoint(bench), STATUS_CORRUPT);
    bench->fake.frames[250][7] ^= 1;
    bench_destroy(bench);
}

int main(void)
{
    seed = test_seed("lookahead", 18);
    return tests_run(NULL, NULL);
}
