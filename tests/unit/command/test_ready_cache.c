/* Worlds that are born once: what the cache gives back, what it refuses, how many it keeps. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/rootfs/boot/limits.h"
#include "cluster-sim/command/rootfs/boot/ready_cache.h"
#include "replicate/world/image/image.h"
#include "replicate/world/image/page_check.h"
#include "tests/unit/command/file_limit.h"
#include "tests/unit/support/test.h"

enum { PAGES = 3, KEYS = FIRST_BOOT_WORLDS_KEPT + 1 };

static char top[64];
static struct ready_cache cache;

static int set_up(void **state)
{
    (void)state;
    strcpy(top, "/tmp/eidolon-cache-XXXXXX");
    return mkdtemp(top) == NULL || chdir(top) != 0 || setenv("XDG_CACHE_HOME", top, 1) != 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (uint64_t key = 1; key <= KEYS && ready_cache_open(&cache, key); key++) {
        unlink(cache.path);
        ready_cache_close(&cache);
    }
    return rmdir("eidolon/worlds") != 0 || rmdir("eidolon") != 0 || rmdir(top) != 0;
}

/* It was used last `key` seconds after 1970. */
static void store(uint64_t key)
{
    struct ready_world world;
    assert_true(ready_world_new(&world, PAGES));
    struct ready_head *head = world.head;
    head->key = key;
    head->record.memory_bytes = 1 << 20;
    for (uint32_t i = 0; i < PAGES; i++) {
        world.numbers[i] = 10 * (uint64_t)i;
        memset(world.contents[i], 'a' + (int)i, DISK_BLOCK_BYTES);
        head->digest += image_hash_content(10 * i, world.contents[i]);
        head->record.checks += page_check(10 * i, world.contents[i]);
    }
    head->digest += world_record_hash(&head->record);
    assert_true(ready_cache_open(&cache, key) && ready_cache_lock(&cache));
    ready_cache_store(&cache, &world);
    const struct timespec times[2] = {{.tv_sec = (time_t)key}, {.tv_sec = (time_t)key}};
    assert_int_equal(utimensat(AT_FDCWD, cache.path, times, 0), 0);
    ready_cache_close(&cache);
    ready_world_free(&world);
}

static bool has(uint64_t key)
{
    struct ready_world world = {.head = NULL};
    assert_true(ready_cache_open(&cache, key));
    bool is_there = ready_cache_load(&cache, &world);
    assert_true(!is_there || (world.numbers[2] == 20 && world.contents[2][7] == 'c'));
    ready_world_free(&world);
    ready_cache_close(&cache);
    return is_there;
}

TEST(test_ready_cache_damaged_world_is_missing, set_up, tear_down)
{
    const off_t places[] = {0,
                            offsetof(struct ready_head, key),
                            offsetof(struct ready_head, digest),
                            offsetof(struct ready_head, page_count),
                            sizeof(struct ready_head) + 9,
                            3 * (off_t)DISK_BLOCK_BYTES};
    for (size_t i = 0; i < 2 * (sizeof places / sizeof *places); i++) {
        store(1);
        assert_true(has(1));
        int file = open("eidolon/worlds/0000000000000001", O_WRONLY);
        assert_true(i % 2 == 0 ? pwrite(file, "\xff\x7f", 2, places[i / 2]) == 2
                               : ftruncate(file, places[i / 2]) == 0);
        close(file);
        assert_false(has(1));
    }
}

TEST(test_ready_cache_keeps_those_that_were_used_last, set_up, tear_down)
{
    for (uint64_t key = 1; key < KEYS; key++) {
        store(key);
    }
    assert_true(has(1));
    store(KEYS);
    for (uint64_t key = 1; key <= KEYS; key++) {
        assert_int_equal(has(key), key != 2);
    }
}

TEST(test_ready_cache_that_others_may_write_to_is_not_used, set_up, tear_down)
{
    store(1);
    assert_int_equal(chmod("eidolon/worlds", 0770), 0);
    assert_false(ready_cache_open(&cache, 1));
    assert_int_equal(chmod("eidolon/worlds", 0700), 0);
}

static void store_one_more(void)
{
    struct ready_world world;
    if (ready_world_new(&world, PAGES) && ready_cache_open(&cache, KEYS)) {
        ready_cache_store(&cache, &world);
    }
}

TEST(test_ready_cache_store_that_fails_or_is_killed_evicts_nothing, set_up, tear_down)
{
    for (uint64_t key = 1; key < KEYS; key++) {
        store(key);
    }
    for (unsigned kills = 0; kills < 2; kills++) {
        assert_true(file_limit_run(DISK_BLOCK_BYTES, kills, store_one_more));
        for (uint64_t key = 1; key <= KEYS; key++) {
            assert_int_equal(has(key), key != KEYS);
        }
    }
    assert_int_equal(unlink("eidolon/worlds/0000000000000001"), 0); /* all have the same age */
    store(KEYS);
    assert_true(has(KEYS));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
