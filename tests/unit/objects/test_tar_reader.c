/* objects/world/tar/tar_reader.h: archives that are whole, cut off, damaged or too large. Those of
 * real tools are in tests/linux/test_archives.py. */
#include <stdio.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/world/tar/tar_reader.h"
#include "tests/unit/support/small_tree.h"
#include "tests/unit/support/test.h"

#define BLOCK_BYTES 512u

static uint8_t archive[1u << 20];
static size_t bytes;
static char present[300];

/* A member's head; its bytes are what stands in `data`, or zeros. */
static void add(const char *name, char kind, const char *link, const char *data, size_t size)
{
    uint8_t *head = archive + bytes;
    memset(head, 0, BLOCK_BYTES);
    strcpy((char *)head, name);
    strcpy((char *)head + 100, "0000644");
    (void)snprintf((char *)head + 124, 12, "%011zo", size);
    memset(head + 148, ' ', 8);
    head[156] = (uint8_t)kind;
    strcpy((char *)head + 157, link);
    unsigned sum = 0;
    for (unsigned i = 0; i < BLOCK_BYTES; i++)
        sum += head[i];
    (void)snprintf((char *)head + 148, 8, "%06o", sum);
    bytes += BLOCK_BYTES;
    if (data != NULL)
        memcpy(archive + bytes, data, size);
    bytes += (size + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
}

/* The linker puts these in place of the C library's (linux.mk). */
void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t count, size_t size);

static unsigned fails_after, tried; /* 0: none fails */

static bool fails(void)
{
    return fails_after > 0 && --fails_after == 0;
}

void *__wrap_malloc(size_t size)
{
    return fails() ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t count, size_t size)
{
    return fails() ? NULL : __real_calloc(count, size);
}

static bool take(size_t from, size_t extent)
{
    struct tar_reader *reader = tar_reader_new();
    if (reader == NULL) {
        strcpy(present, "no memory for a reader");
        return false;
    }
    bool continues = true;
    for (size_t at = from; at < bytes && continues; at += extent)
        continues =
            tar_reader_take(reader, archive + at, bytes - at < extent ? bytes - at : extent);
    bool done = tar_reader_end(reader);
    tar_reader_report(reader, present, sizeof present);
    tar_reader_free(reader);
    return done;
}

static struct inode *find(const char *path)
{
    struct path_lookup lookup;
    return tree_find(tree_root(), path, false, &lookup) == 0 ? lookup.inode : NULL;
}

static int begin(void **state)
{
    (void)state;
    small_tree_begin(SMALL_TREE_PAGES);
    memset(archive, 0, sizeof archive);
    bytes = 0;
    return 0;
}

static int end(void **state)
{
    (void)state;
    small_tree_begin(0);
    return small_tree_used() == 0 ? 0 : -1;
}

TEST(test_tar_in_pieces_of_any_size_makes_the_same, begin, end)
{
    static const size_t extents[] = {1, 7, 511, 512, 513, 100000};
    char text[6];
    add("folder/", '5', "", NULL, 0);
    add("folder/file", '0', "", "hello", 5);
    add("folder/link", '2', "file", NULL, 0);
    add("folder/name", '1', "folder/file", NULL, 0);
    bytes += 2 * BLOCK_BYTES;
    for (unsigned i = 0; i < sizeof extents / sizeof *extents; i++) {
        small_tree_begin(SMALL_TREE_PAGES);
        assert_true(take(0, extents[i]));
        assert_string_equal(present, "4 files");
        assert_int_equal(inode_read(find("/folder/file"), 0, text, sizeof text), 5);
        assert_memory_equal(text, "hello", 5);
        assert_ptr_equal(find("/folder/file"), find("/folder/name"));
        assert_string_equal(find("/folder/link")->target, "file");
    }
}

TEST(test_tar_cut_off_keeps_whole_members_only, begin, end)
{
    add("first", '0', "", NULL, 1000);
    add("second", '0', "", NULL, 1000);
    bytes -= 1;
    assert_false(take(0, 100));
    assert_non_null(strstr(present, "it ends too early"));
    assert_non_null(find("/first"));
    assert_null(find("/second"));
}

TEST(test_tar_without_an_end_mark_is_cut_off, begin, end)
{
    add("first", '0', "", NULL, 0);
    assert_false(take(0, 100));
    assert_non_null(strstr(present, "it ends too early"));
}

TEST(test_tar_damaged_head_is_told_with_its_place, begin, end)
{
    add("first", '0', "", NULL, 0);
    add("second", '0', "", NULL, 0);
    archive[BLOCK_BYTES] ^= 1;
    assert_false(take(0, 100));
    assert_non_null(strstr(present, "from byte 512"));
    assert_non_null(strstr(present, "damaged"));
}

TEST(test_tar_names_with_two_dots_are_left_out, begin, end)
{
    add("../out", '0', "", NULL, 10);
    add("a/../../out", '0', "", NULL, 10);
    add("in", '0', "", NULL, 10);
    bytes += BLOCK_BYTES;
    assert_true(take(0, 100));
    assert_string_equal(present, "1 files, 2 left out (see the log)");
    assert_int_equal(small_tree_lines(), 2);
    assert_null(find("/out"));
}

TEST(test_tar_size_that_lies_costs_no_memory, begin, end)
{
    add("huge", '0', "", NULL, 077777777777);
    bytes = 2 * BLOCK_BYTES;
    assert_false(take(0, 100));
    assert_int_equal(small_tree_used(), 0);
    assert_null(find("/huge"));
}

TEST(test_tar_without_memory_for_a_file_leaves_none_of_it, begin, end)
{
    small_tree_begin(10);
    add("small", '0', "", NULL, 4096);
    memset(archive + bytes, 'x', 100000);
    add("large", '0', "", NULL, 100000);
    bytes += BLOCK_BYTES;
    assert_false(take(0, 1000));
    assert_non_null(strstr(present, "there is no memory left"));
    assert_non_null(find("/small"));
    assert_null(find("/large"));
    assert_int_equal(small_tree_used(), 1);
}

TEST(test_tar_holes_of_a_file_cost_nothing, begin, end)
{
    static const char records[] = "22 GNU.sparse.major=1\n22 GNU.sparse.minor=0\n"
                                  "25 GNU.sparse.name=holes\n34 GNU.sparse.realsize=1000000000\n";
    char text[4] = {0};
    add("head", 'x', "", records, sizeof records - 1);
    add("GNUSparseFile.0/holes", '0', "", NULL, BLOCK_BYTES + 3);
    strcpy((char *)archive + bytes - 2 * BLOCK_BYTES, "1\n500000000\n3\n");
    strcpy((char *)archive + bytes - BLOCK_BYTES, "end");
    bytes += BLOCK_BYTES;
    assert_true(take(0, 100));
    struct inode *inode = find("/holes");
    assert_non_null(inode);
    assert_int_equal(inode->size, 1000000000);
    assert_int_equal(inode->pages.count, 1);
    assert_int_equal(inode_read(inode, 500000000, text, 3), 3);
    assert_string_equal(text, "end");
}

TEST(test_tar_attributes_come_with_their_file_only, begin, end)
{
    static const char records[] = "30 SCHILY.xattr.user.one=a\nb=\n";
    add("head", 'x', "", records, sizeof records - 1);
    add("first", '0', "", NULL, 0);
    add("second", '0', "", NULL, 0);
    bytes += BLOCK_BYTES;
    assert_true(take(0, 100));
    const struct attribute *attribute = find("/first")->xattrs;
    assert_non_null(attribute);
    assert_string_equal(attribute->name, "user.one");
    assert_int_equal(attribute->bytes, 4);
    assert_memory_equal(attribute->value, "a\nb=", 4);
    assert_null(find("/second")->xattrs);
}

/* For each n the n-th allocation fails: then no file is half there, and nothing is lost. */
TEST(test_tar_any_allocation_may_fail, begin, end)
{
    static const char records[] = "30 SCHILY.xattr.user.one=a\nb=\n";
    add("folder/", '5', "", NULL, 0);
    add("head", 'x', "", records, sizeof records - 1);
    add("folder/file", '0', "", "hello", 5);
    add("long", 'L', "", "folder/link", 11);
    add("cut", '2', "file", NULL, 0);
    add("folder/name", '1', "folder/file", NULL, 0);
    bytes += BLOCK_BYTES;
    bool done = false;
    for (fails_after = 1; !done; fails_after = tried + 1) {
        small_tree_begin(SMALL_TREE_PAGES);
        unsigned now = fails_after;
        done = take(0, 100);
        fails_after = 0;
        const struct inode *inode = find("/folder/file");
        assert_true(inode == NULL || inode->size == 5);
        assert_true(find("/folder/link") == NULL || find("/folder/link")->target != NULL);
        assert_true(done || strstr(present, "no memory") != NULL);
        small_tree_begin(0);
        assert_int_equal(small_tree_used(), 0);
        tried = now;
    }
    assert_true(tried > 10);
}

TEST(test_tar_pieces_behind_the_end_of_a_file_are_refused, begin, end)
{
    static const char records[] = "21 GNU.sparse.size=5\n22 GNU.sparse.map=4,3\n";
    add("head", 'x', "", records, sizeof records - 1);
    add("holes", '0', "", "abc", 3);
    bytes += BLOCK_BYTES;
    assert_false(take(0, 100));
    assert_non_null(strstr(present, "contradict"));
}

TEST(test_tar_that_is_packed_is_told_so, begin, end)
{
    strcpy((char *)archive, "\x1f\x8b\x08");
    bytes = BLOCK_BYTES;
    assert_false(take(0, 100));
    assert_string_equal(present, "the archive is packed by gzip: unpack it first (gzip -dc)");
}

int main(void)
{
    return tests_run(NULL, NULL);
}
