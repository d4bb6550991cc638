/* What is sent as a system's archive. Input: the size of the pieces in which it comes, how many pages
 * there are, then the archive. Where the sum of a head should stand it may have SUM instead. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/world/tar/tar_reader.h"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/support/small_tree.h"

#define BLOCK_BYTES 512u
#define SUM_AT 148u

/* The fuzzer would never find it. */
static void set_sums(uint8_t *archive, size_t bytes)
{
    for (uint8_t *block = archive; bytes >= BLOCK_BYTES;
         block += BLOCK_BYTES, bytes -= BLOCK_BYTES) {
        unsigned sum = 0;
        if (memcmp(block + SUM_AT, "SUM", 3) != 0)
            continue;
        memset(block + SUM_AT, ' ', 8);
        for (unsigned i = 0; i < BLOCK_BYTES; i++)
            sum += block[i];
        char text[8];
        (void)snprintf(text, sizeof text, "%06o", sum);
        memcpy(block + SUM_AT, text, 7);
    }
}

/* Each name is found by its path and by its folder's list, and each file has as many names as it says. */
static void check_folder(struct inode *dir, unsigned depth)
{
    uint32_t entries = 0, directories = 0;
    for (struct dentry *dentry = dir->first; dentry != NULL; dentry = dentry->next) {
        CHECK(directory_lookup(dir, dentry->name) == dentry);
        CHECK(dentry->inode->nlink > 0);
        CHECK(strchr(dentry->name, '/') == NULL);
        CHECK(strcmp(dentry->name, "..") != 0);
        entries++;
        if (dentry->inode->first != NULL || dentry->inode->directories > 0) {
            CHECK(dentry->inode->parent == dir);
            if (depth < 10)
                check_folder(dentry->inode, depth + 1);
        }
        directories += (dentry->inode->mode & 0170000) == 0040000;
    }
    CHECK(entries == dir->entries);
    CHECK(directories == dir->directories);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    size_t extent = 1u + 4u * fuzz_byte(&input);
    small_tree_begin(fuzz_byte(&input));
    CHECK(small_tree_used() == 0);
    struct tar_reader *reader = tar_reader_new();
    uint8_t *archive = malloc(input.left + 1);
    CHECK(reader != NULL);
    CHECK(archive != NULL);
    size_t whole = input.left;
    fuzz_copy(&input, archive, whole);
    set_sums(archive, whole);
    bool continues = true;
    for (size_t at = 0, part; at < whole && continues; at += part) {
        part = whole - at < extent ? whole - at : extent;
        uint8_t *copy = malloc(part); /* with an exact end for the sanitizer */
        CHECK(copy != NULL);
        memcpy(copy, archive + at, part);
        continues = tar_reader_take(reader, copy, part);
        free(copy);
    }
    CHECK(!tar_reader_end(reader) || continues);
    char present[300];
    tar_reader_report(reader, present, sizeof present);
    CHECK(strchr(present, '\n') == NULL);
    tar_reader_free(reader);
    free(archive);
    check_folder(tree_root(), 0);
    small_tree_begin(0);
    CHECK(small_tree_used() == 0);
    return 0;
}
