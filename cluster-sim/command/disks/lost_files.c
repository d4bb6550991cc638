#include "cluster-sim/command/disks/lost_files.h"

#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/base/outcome.h"
#include "include/abi_paging.h"

/* `root`, `struct node` and `struct entry` of objects/linux/files/tree.h. They are the same in all
 * state forms (objects/world/update/forms/layout). */
#define ROOT_ADDRESS 0x104032a0ull
enum { NODE_MODE = 0, NODE_PAGES_ROOT = 64, NODE_PAGES_LEVELS = 80, NODE_PARENT = 104 };
enum { NODE_FIRST = 144, NODE_BYTES = 296 };
enum { ENTRY_NEXT = 0, ENTRY_PREVIOUS = 8, ENTRY_NODE = 48, ENTRY_NAME = 69 };
enum { TABLE_SLOTS = 512, TABLE_LEVELS_MAX = 6 };

enum {
    CACHED_PAGES = 1024,
    RANGES_MAX = 50,      /* that are printed */
    STEPS_PER_PAGE = 256, /* of the world: more than a tree without cycles takes */
};

struct walk {
    _Alignas(64) uint8_t cache[CACHED_PAGES][ABI_PAGE_BYTES];
    const struct page_view *pages;
    const uint64_t *lost;
    uint64_t *named; /* the lost pages that were met */
    uint64_t steps_left;
    uint32_t named_count;
    uint32_t cached[CACHED_PAGES]; /* page + 1 */
    char path[PATH_MAX + NAME_MAX + 2];
};

static bool has_bit(const uint64_t *bits, uint64_t page)
{
    return (bits[page / 64] >> page % 64 & 1) != 0;
}

/* --- Memory --- */

static bool is_lost(struct walk *walk, uint64_t address)
{
    const uint64_t page = abi_place_of(address) / ABI_PAGE_BYTES;
    if (page >= walk->pages->pages_max || !has_bit(walk->lost, page)) {
        return false;
    }
    walk->named_count += !has_bit(walk->named, page);
    walk->named[page / 64] |= 1ull << page % 64;
    return true;
}

/* False: some of the bytes are lost, or cannot be read. */
static bool load(struct walk *walk, uint64_t address, void *buffer, size_t bytes)
{
    uint8_t *out = buffer;
    for (size_t part; bytes > 0; address += part, out += part, bytes -= part) {
        const uint64_t page = abi_place_of(address) / ABI_PAGE_BYTES, at = page % CACHED_PAGES;
        if (page >= walk->pages->pages_max || is_lost(walk, address) || walk->steps_left == 0) {
            return false;
        }
        walk->steps_left--;
        if (walk->cached[at] != page + 1) {
            walk->cached[at] = 0;
            if (page_view_read(walk->pages, (uint32_t)page, walk->cache[at]) != STATUS_OK) {
                return false;
            }
            walk->cached[at] = (uint32_t)page + 1;
        }
        part = ABI_PAGE_BYTES - address % ABI_PAGE_BYTES;
        part = part < bytes ? part : bytes;
        memcpy(out, walk->cache[at] + address % ABI_PAGE_BYTES, part);
    }
    return true;
}

static uint64_t field(const uint8_t *structure, size_t offset, size_t bytes)
{
    uint64_t value = 0;
    memcpy(&value, structure + offset, bytes);
    return value;
}

/* --- The tree --- */

/* It calls itself once a level. */
// NOLINTNEXTLINE(misc-no-recursion)
static bool is_content_intact(struct walk *walk, uint64_t frame, uint64_t levels)
{
    uint64_t table[TABLE_SLOTS];
    if (frame == 0 || levels == 0) {
        return !is_lost(walk, frame);
    }
    if (levels > TABLE_LEVELS_MAX || !load(walk, frame, table, sizeof table)) {
        return false;
    }
    bool is_intact = true;
    for (unsigned at = 0; at < TABLE_SLOTS; at++) {
        is_intact &= table[at] == 0 || is_content_intact(walk, table[at], levels - 1);
    }
    return is_intact;
}

/* Appends the entry's name to a path of `bytes`. Returns the new length; 0: it cannot be read. */
static size_t append_name(struct walk *walk, uint64_t entry, size_t bytes)
{
    walk->path[bytes++] = '/';
    for (unsigned at = 0; at <= NAME_MAX; at++) {
        uint8_t letter;
        if (!load(walk, entry + ENTRY_NAME + at, &letter, 1)) {
            return 0;
        }
        if (letter == 0) {
            return bytes;
        }
        walk->path[bytes++] = (char)(letter < ' ' || letter == 0x7f ? '?' : letter);
    }
    return 0;
}

/* The path has `bytes`. It calls itself once for each name in a path of up to PATH_MAX bytes. */
// NOLINTNEXTLINE(misc-no-recursion)
static void visit(struct walk *walk, uint64_t address, size_t bytes)
{
    uint8_t node[NODE_BYTES], entry[ENTRY_NAME];
    bool is_intact = load(walk, address, node, sizeof node);
    const uint64_t mode = is_intact ? field(node, NODE_MODE, 4) : 0;
    if (S_ISREG(mode)) {
        is_intact = is_content_intact(walk, field(node, NODE_PAGES_ROOT, 8),
                                      field(node, NODE_PAGES_LEVELS, 4));
    }
    uint64_t next = S_ISDIR(mode) && bytes < PATH_MAX ? field(node, NODE_FIRST, 8) : 0;
    for (uint64_t previous = 0; next != 0 && is_intact;) {
        is_intact =
            load(walk, next, entry, sizeof entry) && field(entry, ENTRY_PREVIOUS, 8) == previous;
        const size_t longer = is_intact ? append_name(walk, next, bytes) : 0;
        is_intact = longer != 0;
        if (is_intact) {
            visit(walk, field(entry, ENTRY_NODE, 8), longer);
            previous = next;
            next = field(entry, ENTRY_NEXT, 8);
        }
    }
    if (!is_intact && walk->steps_left > 0) {
        progress("damaged %s: %.*s%s", S_ISDIR(mode) ? "directory" : "file", (int)bytes, walk->path,
                 bytes == 0 ? "/" : "");
    }
}

/* A MicroPython world has none. */
static bool has_tree(struct walk *walk)
{
    uint8_t root[NODE_BYTES];
    return load(walk, ROOT_ADDRESS, root, sizeof root) &&
           field(root, NODE_PARENT, 8) == ROOT_ADDRESS;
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
    static struct walk walk;
    const uint32_t count = print_pages(lost, pages->pages_max);
    explicit_bzero(&walk, sizeof walk);
    walk.pages = pages;
    walk.lost = lost;
    walk.steps_left = (uint64_t)pages->pages_max * STEPS_PER_PAGE;
    walk.named = calloc(pages->pages_max / 64 + 1, sizeof *walk.named);
    if (walk.named != NULL && has_tree(&walk)) {
        visit(&walk, ROOT_ADDRESS, 0);
    }
    if (walk.named_count < count) {
        progress("lost pages in no known file: %u; they were free, or memory of programs, of a "
                 "tmpfs or of the system",
                 count - walk.named_count);
    }
    free(walk.named);
    explicit_bzero(&walk, sizeof walk);
}
