/* A block is sealed for its place, so another map can share it only at the same place. Each step
 * descends from the root to the cursor, and remembers what it has asked of the other maps. */
#include "replicate/store/store_private.h"

/* The children of the node at hand. Copied, since reading another node may evict it. */
struct family {
    uint32_t level, index;
    uint32_t slots[STORE_FANOUT], births[STORE_FANOUT];
};

static void copy_family(const struct store *store, const union store_node *node,
                        struct family *family)
{
    const bool is_leaf = family->level == 1;
    for (uint32_t at = 0; at < STORE_FANOUT; at++) {
        family->slots[at] = is_leaf ? node->pages[at].slot : node->nodes[at].slot;
        family->births[at] =
            writes_birth(store, is_leaf ? node->pages[at].nonce : node->nodes[at].nonce);
    }
}

/* Those of `children` that `other` could have: not younger than its root, nor released by it. */
static uint64_t candidates_of(const struct store *store, const struct family *family,
                              const struct tree *other, uint64_t children)
{
    const uint32_t birth = writes_birth(store, other->root.nonce);
    for (uint64_t left = children; left != 0; left &= left - 1) {
        const uint32_t at = map_first_child(left);
        const uint64_t end = (family->index * STORE_FANOUT + at + 1) * map_span(family->level - 1);
        if (family->births[at] > birth || end <= other->cursor) {
            children &= ~(1ull << at);
        }
    }
    return children;
}

/* Takes from *own what `other` has too. */
static enum status ask(struct store *store, const struct family *family, const struct tree *other,
                       uint64_t *own)
{
    uint64_t left = candidates_of(store, family, other, *own);
    const union store_node *node;
    if (left == 0) {
        return STATUS_OK;
    }
    enum status status = map_node(store, other, family->level, family->index, READ_NOW, &node);
    for (; status == STATUS_OK && left != 0; left &= left - 1) {
        const uint32_t at = map_first_child(left);
        const uint32_t slot = family->level == 1 ? node->pages[at].slot : node->nodes[at].slot;
        if (slot == family->slots[at]) {
            *own &= ~(1ull << at);
        }
    }
    return status;
}

static uint64_t unowned(const struct store *store, const struct family *family)
{
    uint64_t children = 0;
    for (uint32_t at = 0; at < STORE_FANOUT; at++) {
        children |= (uint64_t)!slots_is_owned(&store->slots, family->slots[at]) << at;
    }
    return children;
}

/* Completes `known` for the node `at`, and gives the node. *read: the map that was read last. */
static enum status look_at(struct store *store, const struct walk_scope *scope,
                           const struct visited_node *at, struct walk_level *known,
                           const struct tree **read, const union store_node **node)
{
    *read = scope->tree;
    enum status status = map_node(store, *read, at->level, at->index, READ_NOW, node);
    const bool is_new = known->slot != at->reference.slot;
    if (status != STATUS_OK || (!is_new && known->asked == scope->other_count)) {
        return status;
    }
    struct family family = {.level = at->level, .index = at->index};
    copy_family(store, *node, &family);
    if (is_new) {
        known->slot = at->reference.slot;
        known->asked = 0;
        known->own = map_children(*node, at->level);
        known->own &= scope->skips_owned ? unowned(store, &family) : UINT64_MAX;
    }
    for (; known->asked < scope->other_count; known->asked++) {
        *read = scope->others[known->asked];
        status = ask(store, &family, *read, &known->own);
        if (status == STATUS_BUSY || (status != STATUS_OK && !scope->skips_unreadable)) {
            return status;
        }
    }
    *read = scope->tree;
    return map_node(store, *read, at->level, at->index, READ_NOW, node);
}

static uint32_t end_of(const struct tree *tree, const struct visited_node *node)
{
    const uint32_t level = node->level < tree->levels ? node->level : tree->levels;
    return (uint32_t)((node->index + 1) * map_span(level));
}

/* A cursor cannot distinguish a node from its last child, so they are visited together. */
static void list_ending(const struct tree *tree, const struct visited_node *path, uint32_t level,
                        struct visit *visit)
{
    for (; level <= tree->levels && end_of(tree, &path[level - 1]) == visit->end; level++) {
        visit->nodes[visit->node_count++] = path[level - 1];
    }
}

enum status walk_next(struct store *store, struct walk *walk, const struct walk_scope *scope,
                      uint32_t cursor, struct visit *visit)
{
    const struct tree *tree = scope->tree;
    struct visited_node path[STORE_LEVELS_MAX + 1];
    if (tree->levels == 0 || cursor >= map_span(tree->levels)) {
        return STATUS_EMPTY;
    }
    if (walk->version != store->holders_version) {
        *walk = (struct walk){.version = store->holders_version};
    }
    visit->pages = visit->node_count = 0;
    path[tree->levels] = (struct visited_node){tree->root, tree->levels + 1, 0};
    for (uint32_t level = tree->levels + 1;; level--) {
        const struct visited_node *at = &path[level - 1];
        struct walk_level *known = &walk->levels[level - 1];
        const union store_node *node;
        visit->end = end_of(tree, at);
        visit->level = level;
        visit->slot = at->reference.slot;
        const enum status status = look_at(store, scope, at, known, &visit->damaged, &node);
        if (status == STATUS_BUSY && level == 1) {
            map_hint_leaves(store, visit->damaged, at->index / STORE_FANOUT,
                            walk->levels[1].own & map_children_from(cursor, 2) << 1);
        }
        if (status != STATUS_OK) {
            return status;
        }
        const uint64_t own = known->own & map_children_from(cursor, level);
        if (own == 0 || level == 1) {
            visit->leaf = node;
            visit->first_page = at->index * STORE_FANOUT;
            visit->pages = own;
            list_ending(tree, path, level, visit);
            return level > tree->levels ? STATUS_EMPTY : STATUS_OK;
        }
        const uint32_t child = map_first_child(own), index = at->index * STORE_FANOUT + child;
        const uint32_t first = (uint32_t)(index * map_span(level - 1));
        path[level - 2] = (struct visited_node){node->nodes[child], level - 1, index};
        cursor = first > cursor ? first : cursor;
    }
}

void walk_add_totals(const struct visit *visit, struct totals *totals)
{
    for (uint64_t left = visit->pages; left != 0; left &= left - 1) {
        totals->hashes += visit->leaf->pages[map_first_child(left)].hash;
        totals->pages++;
    }
    totals->nodes += visit->node_count;
}
