/* A node's disk leaves the host's page cache (cluster-sim/command/state/disk_cache.h). */
#include <fcntl.h>
#include <linux/magic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/disk_cache.h"
#include "tests/unit/support/test.h"

enum { BLOCK_BYTES = 4096, LOOKS_MAX = 60000, LOOK_US = 1000 };

static int image;

const char *node_path(char path[NODE_PATH_BYTES], unsigned node, const char *name)
{
    (void)node, (void)name;
    (void)snprintf(path, NODE_PATH_BYTES, "/proc/self/fd/%d", image);
    return path;
}

static int set_up(void **state)
{
    char path[] = "/var/tmp/eidolon-disk-XXXXXX";
    (void)state;
    image = mkstemp(path);
    return image < 0 ? -1 : unlink(path);
}

static int tear_down(void **state)
{
    (void)state;
    return close(image);
}

static bool is_cached(off_t offset)
{
    unsigned char resident = 0;
    void *block = mmap(NULL, BLOCK_BYTES, PROT_READ, MAP_SHARED, image, offset);
    assert_int_equal(mincore(block, BLOCK_BYTES, &resident), 0);
    assert_int_equal(munmap(block, BLOCK_BYTES), 0);
    return (resident & 1) != 0;
}

/* A tmpfs has no device below its cache. */
static void write_block(off_t offset)
{
    static const char block[BLOCK_BYTES] = "dirty";
    struct statfs about;
    assert_int_equal(fstatfs(image, &about), 0);
    if (about.f_type == TMPFS_MAGIC) {
        skip();
    }
    assert_int_equal(pwrite(image, block, sizeof block, offset), sizeof block);
    assert_true(is_cached(offset));
}

TEST(test_disk_cache_piece_is_dropped_even_if_dirty, set_up, tear_down)
{
    write_block(DISK_CACHE_PIECE_BYTES);
    assert_int_equal(disk_cache_drop_piece(1, DISK_CACHE_PIECE_BYTES), 0);
    assert_false(is_cached(DISK_CACHE_PIECE_BYTES));
}

TEST(test_disk_cache_whole_disk_is_dropped_when_due, set_up, tear_down)
{
    uint64_t due_ms = 0;
    write_block(2 * DISK_CACHE_PIECE_BYTES);
    disk_cache_tend(node_set_of(1), 5, &due_ms);
    assert_int_equal(due_ms, 5 + DISK_CACHE_AGE_MS_MAX);
    disk_cache_tend(node_set_of(1), due_ms, &due_ms);
    for (unsigned look = 0; is_cached(2 * DISK_CACHE_PIECE_BYTES); look++) {
        assert_true(look < LOOKS_MAX);
        usleep(LOOK_US);
    }
    assert_int_equal(due_ms, 5 + 2 * DISK_CACHE_AGE_MS_MAX);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
