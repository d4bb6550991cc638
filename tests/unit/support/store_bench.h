/* A node's page store and image over a fake disk, for tests: everything but the disk is made anew at each boot.
 *
 * Pages are written as a world would, epochs closed at once, checkpoints stepped while the disk completes requests in a random order.
 * What a step of a test needs to succeed is asserted here. */
#ifndef EIDOLON_TESTS_STORE_BENCH_H
#define EIDOLON_TESTS_STORE_BENCH_H

#include <stdint.h>

#include "replicate/store/store_restore_points.h"
#include "replicate/world/image/image.h"
#include "tests/unit/support/store_fill.h"
#include "tests/unit/support/store_survey.h"

enum { PAGE = REPLICATE_PAGE_BYTES, PAGES = 300, NODE = 2, BENCH_TURNS_MAX = 200000 };
#define DISK (64ull << 20)
#define INCARNATION 0x1234567ull

struct bench {
    struct fake_machine fake;
    struct image *image;
    struct store *store;
    struct seal_keys keys;
    uint32_t pages, node_number, round_pages; /* of the next boot */
    bool synchronous, awaits_repairs;
    bool omits_checks;                    /* its records are those of release 0.1 */
    uint32_t failed_page;                 /* of bench_fill */
    uint32_t outlines_given, pages_given; /* store_pull.h */
    uint64_t epoch;
    uint8_t *delta_buffer;
    enum store_disk disk;
    char reason[REASON_BYTES_MAX];
};

/* Create store and image over the disk as it is, without opening it. */
void bench_make_store(struct bench *bench);
/* The same, and open: bench->disk, bench->reason. */
void bench_boot(struct bench *bench);
/* Power cut, then boot. */
void bench_reboot(struct bench *bench);
/* A blank disk, booted. */
struct bench *bench_create(uint64_t seed, uint32_t pages, uint64_t disk_bytes);
/* The same, adopted. */
struct bench *bench_adopted(uint64_t seed, uint32_t pages, uint64_t disk_bytes);
void bench_destroy(struct bench *bench);

/* A millisecond: a step of upkeep, and the disk completes some request. */
void bench_turn(struct bench *bench);
/* Turns until no upkeep is left and the disk is quiet. */
void bench_settle(struct bench *bench);
bool bench_disk_dead(const struct bench *bench);
/* `status = call`, with turns between, until it is not BUSY. */
#define BENCH_AWAIT(bench, status, call) \
    for (unsigned waits = 0; ((status) = (call)) == STATUS_BUSY; waits++) { \
        assert_true(waits < BENCH_TURNS_MAX); \
        bench_turn(bench); \
    }

struct survey bench_survey(const struct bench *bench);
/* Where the checkpoint has a page (level 0) or a node of its map; 0: absent. */
uint32_t bench_slot(const struct bench *bench, uint32_t level, uint32_t index);
/* Flip a bit in a slot, or flip it back. */
void bench_flip(struct bench *bench, uint32_t slot);
enum status bench_pinned_page(struct bench *bench, uint32_t page, struct sealed_page *out);

/* The value of a page stands at an offset of its own. */
void bench_write_page(struct bench *bench, uint32_t page, uint32_t value);
uint32_t bench_value_of(struct bench *bench, uint32_t page);
void bench_close_epoch(struct bench *bench);
/* `count` pages, `stride` apart, in as many closed epochs as they need. */
void bench_write_pages(struct bench *bench, uint32_t first, uint32_t count, uint32_t stride,
                       uint32_t value);
/* The content of a page that has `value`. */
void bench_content(uint32_t page, uint32_t value, uint8_t content[PAGE]);

/* What a checkpoint of the image now stands for. */
struct checkpoint bench_checkpoint_of(const struct bench *bench);
enum status bench_begin_checkpoint(struct bench *bench);
/* Step until it has ended; TIMED_OUT: the disk is dead. */
enum status bench_run_checkpoint(struct bench *bench);
/* Settle, begin, run, survey. */
void bench_make_checkpoint(struct bench *bench);
/* The image starts anew from the checkpoint; no page is read. */
void bench_restart_image(struct bench *bench);
/* fill_all. */
enum status bench_fill(struct bench *bench);
/* Fill, settle, survey, and find the image exactly what the checkpoint says. */
void bench_assert_filled(struct bench *bench);

#endif
