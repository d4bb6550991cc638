#include "cluster-sim/command/disks/lost_files.h"

#include <stdbool.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/disks/stored_tree.h"

enum { RANGES_MAX = 50 }; /* that are printed */

struct walk {
    struct stored_tree *tree;
    const struct page_view *pages;
    const uint64_t *lost;
    uint64_t *named; /* the lost pages that were met */
    uint32_t named_count;
};

static bool has_bit(const uint64_t *bits, uint64_t page)
{
    return (bits[page / 64] >> page % 64 & 1) != 0;
}

/* --- The tree --- */

static enum status read_page(void *context, uint32_t page, uint8_t *content)
{
    const struct walk *walk = context;
    return page_view_read(walk->pages, page, content);
}

static bool is_lost(void *context, uint32_t page)
{
    struct walk *walk = context;
    if (!has_bit(walk->lost, page)) {
        return false;
    }
    walk->named_count += !has_bit(walk->named, page);
    walk->named[page / 64] |= 1ull << page % 64;
    return true;
}

static void skip_page(void *context, uint64_t index, uint32_t page)
{
    (void)context, (void)index, (void)page;
}

static bool visit(void *context, const char *path, const struct stored_inode *inode)
{
    const struct walk *walk = context;
    const bool is_intact =
        (!S_ISREG(inode->mode) || stored_tree_pages(walk->tree, inode, skip_page, NULL)) &&
        !inode->is_damaged;
    if (!is_intact && stored_tree_status(walk->tree) == STATUS_OK) {
        progress("damaged %s: %s", S_ISDIR(inode->mode) ? "directory" : "file",
                 stored_path_shown(path));
    }
    return true;
}

/* --- The report --- */

/* Returns the number of lost pages. */
static uint32_t print_pages(const uint64_t *lost, uint32_t pages_max)
{
    uint32_t count = 0, ranges = 0;
    for (uint32_t first = 0, end; first < pages_max; first = end + 1) {
        for (end = first; end < pages_max && has_bit(lost, end);) {
            end++;
        }
        count += end - first;
        if (end == first || ++ranges > RANGES_MAX) {
            continue;
        }
        if (end == first + 1) {
            progress("page %u of the world is damaged on every disk", first);
        } else {
            progress("pages %u to %u of the world are damaged on every disk", first, end - 1);
        }
    }
    if (ranges > RANGES_MAX) {
        progress("so are %u more ranges of pages", ranges - RANGES_MAX);
    }
    return count;
}

void lost_files_print(const struct page_view *pages, const uint64_t *lost)
{
    const uint32_t count = print_pages(lost, pages->pages_max);
    struct walk walk = {.pages = pages, .lost = lost};
    const struct stored_memory memory = {&walk, pages->pages_max, read_page, is_lost};
    struct stored_inode root;
    walk.named = calloc(pages->pages_max / 64 + 1, sizeof *walk.named);
    walk.tree = walk.named == NULL ? NULL : stored_tree_open(&memory);
    if (walk.tree != NULL) {
        if (stored_tree_find(walk.tree, "/", false, &root) == STATUS_OK) { /* not MicroPython */
            stored_tree_walk(walk.tree, &root, false, visit, &walk);
        }
        stored_tree_close(walk.tree);
    }
    if (walk.named_count < count) {
        progress("lost pages in no known file: %u; they were free, or memory of programs, of a "
                 "tmpfs or of the system",
                 count - walk.named_count);
    }
    free(walk.named);
}
