/* objects/linux/files/tree.h: pages and names by the thousand, against what they should be. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "tests/unit/support/small_tree.h"
#include "tests/unit/support/test.h"

#define NAMES 2000u

static uint32_t seed;

static uint32_t any(uint32_t below)
{
    seed = seed * 1664525u + 1013904223u;
    return (seed >> 8) % below;
}

static int begin(void **state)
{
    (void)state;
    const char *reported = getenv("SEED");
    seed = reported == NULL ? 1 : (uint32_t)strtoul(reported, NULL, 10);
    small_tree_begin(SMALL_TREE_PAGES);
    return 0;
}

static int end(void **state)
{
    (void)state;
    small_tree_begin(0);
    return small_tree_used() == 0 ? 0 : -1;
}

/* Each page that was written has its number in it; others are holes. */
TEST(test_pages_stay_where_they_are_until_they_are_dropped, begin, end)
{
    static const uint64_t far[] = {0, 1, 511, 512, 513, 262143, 262144, 1ull << 30, 1ull << 50};
    struct pages pages = {0};
    uint64_t frames[9];
    for (unsigned i = 0; i < 9; i++) {
        frames[i] = pages_take(&pages, far[i]);
        assert_int_not_equal(frames[i], 0);
        *(uint64_t *)frames[i] = i;
    }
    assert_int_equal(pages.count, 9);
    uint64_t number = 0;
    for (unsigned i = 0; i < 9; i++, number++) {
        number = pages_next(&pages, number);
        assert_int_equal(number, far[i]);
        assert_int_equal(pages_find(&pages, number), frames[i]);
        assert_int_equal(pages_take(&pages, number), frames[i]);
        assert_int_equal(*(uint64_t *)frames[i], i);
    }
    assert_int_equal(pages_next(&pages, number), PAGES_NONE);
    pages_drop(&pages, 512, 262144);
    assert_int_equal(pages.count, 6);
    assert_int_equal(pages_find(&pages, 512), 0);
    assert_int_equal(pages_find(&pages, 511), frames[2]);
    assert_int_equal(pages_next(&pages, 512), 262144);
    pages_drop(&pages, 1, PAGES_NONE);
    assert_int_equal(pages.count, 1);
    pages_drop(&pages, 0, PAGES_NONE);
    assert_int_equal(small_tree_used(), 0);
}

TEST(test_file_without_memory_keeps_what_was_written, begin, end)
{
    static char data[20 * PAGE_BYTES];
    memset(data, 'x', sizeof data);
    small_tree_begin(10);
    struct inode *inode = tree_make("/file", 0100644, NULL, 0);
    size_t done = inode_write(inode, 100, data, sizeof data);
    assert_true(done > 0 && done < sizeof data);
    assert_int_equal(inode->size, 100 + done);
    assert_int_equal(inode_write(inode, inode->size, data, 1), 0);
    assert_int_equal(inode_read(inode, 0, data, sizeof data), 100 + done);
    assert_int_equal(data[99], 0);
    assert_int_equal(data[100], 'x');
}

/* Names come and go in any order, while the folder is listed. */
TEST(test_folder_finds_each_of_many_names, begin, end)
{
    static bool there[NAMES];
    uint64_t listed = 0;
    struct inode *root = tree_root();
    uint32_t count = 0;
    for (unsigned i = 0; i < 50000; i++) {
        char name[20];
        uint32_t number = any(NAMES);
        (void)snprintf(name, sizeof name, "name%u", number);
        const struct dentry *dentry = directory_lookup(root, name);
        assert_int_equal(dentry != NULL, there[number]);
        if (dentry == NULL)
            assert_non_null(directory_add(root, name, 0100644));
        else
            directory_remove(root, name);
        there[number] = !there[number];
        count += there[number] ? 1 : UINT32_MAX;
        assert_int_equal(root->entries, count);
        struct dentry *next = directory_after(root, listed);
        assert_true(next == NULL || next->number > listed);
        root->listed = next;
        listed = next == NULL ? 0 : next->number;
    }
}

TEST(test_folder_that_is_open_knows_where_it_was, begin, end)
{
    char path[40];
    struct inode *inner = tree_make("/a/b/c", 0040755, NULL, 0);
    inner->open_count++;
    directory_remove(tree_root(), "a");
    assert_null(directory_lookup(tree_root(), "a"));
    assert_int_equal(inner->nlink, 0);
    struct path_lookup lookup;
    assert_int_equal(tree_find(inner, "../../..", true, &lookup), 0);
    assert_ptr_equal(lookup.inode, tree_root());
    assert_int_equal(inode_path(inner, path, sizeof path), strlen("/a/b/c (deleted)"));
    inner->open_count--;
    inode_release(inner);
}

TEST(test_names_of_one_file_are_all_its_names, begin, end)
{
    char path[40];
    struct path_lookup lookup;
    struct inode *inode = tree_make("/one", 0100644, "x", 1);
    assert_int_equal(tree_find(tree_root(), "/two", false, &lookup), 0);
    assert_int_equal(tree_link(&lookup, inode), 0);
    assert_int_equal(inode_path(inode, path, sizeof path), 4);
    assert_string_equal(path, "/two");
    inode->open_count++;
    directory_remove(tree_root(), "two");
    assert_int_equal(inode_path(inode, path, sizeof path), 4);
    assert_string_equal(path, "/one");
    directory_remove(tree_root(), "one");
    assert_int_equal(inode_path(inode, path, sizeof path), 14);
    assert_string_equal(path, "/one (deleted)");
    inode->open_count--;
    inode_release(inode);
    assert_int_equal(small_tree_used(), 0);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
