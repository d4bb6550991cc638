#include "objects/world/access/passes.h"

#include <linux/stat.h>
#include <string.h>

#include "include/world/object_links.h"
#include "objects/core/limits.h"
#include "objects/linux/files/tree.h"
#include "objects/ssh/authorized_line.h"
#include "objects/world/access/fingerprint.h"
#include "objects/world/run/text_file.h"
#include "objects/world/services/own_text.h"

#define PRESENT 1ull

/* Returns whether the pass stays. */
typedef bool pass_visitor(void *context, uint64_t hash);

/* --- The files -------------------------------------------------------------------------------- */

static bool move_down(struct inode *inode, uint64_t to, uint64_t from, uint64_t end)
{
    char piece[512];
    while (to != from && from < end) {
        const size_t bytes = end - from < sizeof piece ? end - from : sizeof piece;
        if (inode_write(inode, to, piece, inode_read(inode, from, piece, bytes)) != bytes)
            return false;
        to += bytes, from += bytes;
    }
    return true;
}

/* Only usable lines are passes. If the file cannot be written, it loses the later lines too. */
static uint32_t visit_keys(pass_visitor *visit, void *context)
{
    char line[AUTHORIZED_LINE_BYTES_MAX];
    uint8_t key[AUTHORIZED_LINE_BYTES_MAX];
    struct inode *inode = own_inode(WORLD_KEYS, true);
    struct text_file file = text_file_open(WORLD_KEYS);
    uint32_t removed = 0;
    uint64_t kept = 0;
    for (uint64_t from = 0; text_file_take_line(&file, line, sizeof line); from = file.at) {
        size_t bytes;
        const char *why;
        const enum status status =
            authorized_line_parse_options(line, strlen(line), key, &bytes, NULL, &why);
        if (status == STATUS_OK && !visit(context, fingerprint(key, bytes)))
            removed++;
        else if (move_down(inode, kept, from, file.at))
            kept += file.at - from;
        else
            break;
    }
    if (removed > 0) {
        (void)inode_resize(inode, kept);
        inode_touch(inode);
    }
    return removed;
}

static uint32_t visit_grants(pass_visitor *visit, void *context)
{
    struct inode *grants = own_inode(RELAY_STORE "/grants", true);
    struct inode *handles = own_inode(RELAY_STORE "/handles", true);
    uint32_t removed = 0;
    if (grants == NULL || !S_ISDIR(grants->mode))
        return 0;
    for (const struct dentry *dentry = grants->first, *next; dentry != NULL; dentry = next) {
        next = dentry->next;
        if (!S_ISREG(dentry->inode->mode) ||
            visit(context, fingerprint(dentry->name, strlen(dentry->name))))
            continue;
        if (handles != NULL && handles != grants && S_ISDIR(handles->mode))
            directory_remove(handles, dentry->name);
        directory_remove(grants, dentry->name);
        removed++;
    }
    return removed;
}

static uint32_t visit_all(enum pass_kind kind, pass_visitor *visit, void *context)
{
    return kind == PASS_KEY ? visit_keys(visit, context) : visit_grants(visit, context);
}

uint64_t passes_stamp(enum pass_kind kind)
{
    const struct inode *inode =
        own_inode(kind == PASS_KEY ? WORLD_KEYS : RELAY_STORE "/grants", true);
    if (inode == NULL)
        return 0;
    return inode->ctime_ns + (inode->ino << 40) + (inode->size << 20) + inode->entries;
}

/* --- The list --------------------------------------------------------------------------------- */

/* The index of the first entry that has `value` under `mask`; PASSES_MAX: none. */
static unsigned find(const struct pass_list *list, uint64_t mask, uint64_t value)
{
    unsigned at = 0;
    while (at < PASSES_MAX && (list->entries[at] & mask) != value)
        at++;
    return at;
}

static unsigned find_hash(const struct pass_list *list, uint64_t hash)
{
    return find(list, ~PRESENT, hash & ~PRESENT);
}

static bool mark_present(void *context, uint64_t hash)
{
    struct pass_list *list = context;
    const unsigned at = find_hash(list, hash);
    if (at < PASSES_MAX)
        list->entries[at] |= PRESENT;
    return true;
}

static bool add(void *context, uint64_t hash)
{
    struct pass_list *list = context;
    unsigned at = find_hash(list, hash);
    at = at < PASSES_MAX ? at : find(list, UINT64_MAX, 0);
    at = at < PASSES_MAX ? at : find(list, PRESENT, 0);
    if (at < PASSES_MAX)
        list->entries[at] = hash | PRESENT;
    list->sum += hash;
    return true;
}

void passes_forget_presence(struct pass_list *list)
{
    for (unsigned at = 0; at < PASSES_MAX; at++)
        list->entries[at] &= ~PRESENT;
}

bool passes_observe(enum pass_kind kind, struct pass_list *list)
{
    struct pass_list next = *list;
    passes_forget_presence(&next);
    (void)visit_all(kind, mark_present, &next);
    for (unsigned at = 0; at < PASSES_MAX; at++) {
        if ((list->entries[at] & ~next.entries[at] & PRESENT) != 0)
            next.entries[at] = 0;
    }
    next.sum = 0;
    (void)visit_all(kind, add, &next);
    const bool has_changed = next.sum != list->sum;
    *(volatile uint64_t *)&list->sum = next.sum;
    for (unsigned at = 0; at < PASSES_MAX; at++)
        ((volatile uint64_t *)list->entries)[at] = next.entries[at];
    return has_changed;
}

static bool add_up(void *sum, uint64_t hash)
{
    *(uint64_t *)sum += hash;
    return true;
}

static bool is_listed(void *context, uint64_t hash)
{
    return find_hash(*(const struct pass_list **)context, hash) < PASSES_MAX;
}

uint32_t passes_enforce(enum pass_kind kind, const struct pass_list *list)
{
    uint64_t sum = 0;
    (void)visit_all(kind, add_up, &sum);
    return sum == list->sum ? 0 : visit_all(kind, is_listed, &list);
}
