/* Reads page stores straight from the simulated disks, by their format. It shares only the cipher
 * with the store, and takes no simulated time. */
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "include/check.h"
#include "replicate/node/node_internal.h"
#include "replicate/store/substitute.h"

enum { FANOUT_BITS = 6, OPENED_NODES = 4096, SECTORS = SIM_PAGE_BYTES / MACHINE_SECTOR_BYTES };

static_assert(1 << FANOUT_BITS == STORE_FANOUT, "a level is so many bits of a page number");

/* Map nodes that have verified, by level and slot. Only for speed. A write replaces whole sectors
 * of ciphertext, so a word of each shows it. Disks with flipped bits bypass this cache. */
static struct opened {
    struct identity_on_disk {
        struct disk_block_reference reference;
        uint64_t index, words[SECTORS];
    } identity;
    uint64_t children; /* a bit for each that has a slot */
    union store_node plain;
} opened_nodes[STORE_LEVELS_MAX][OPENED_NODES];

static const uint8_t *cipher_of(const struct sim_node *node, uint32_t slot)
{
    CHECK(slot <= node->disk.created.store_slots);
    return node->disk.bytes + store_slot_offset(node->node->store, slot);
}

/* Valid until the next call for that level. NULL: it does not verify. */
static const struct opened *open_node(const struct sim_node *node, uint32_t level, uint32_t index,
                                      struct disk_block_reference reference)
{
    const uint8_t *cipher = cipher_of(node, reference.slot);
    struct opened *opened =
        &opened_nodes[level - 1][(reference.slot * SIM_NODES_MAX + node->number) % OPENED_NODES];
    struct identity_on_disk identity = {.reference = reference, .index = index};
    for (size_t at = 0; at < SECTORS; at++) {
        memcpy(&identity.words[at], cipher + at * MACHINE_SECTOR_BYTES, sizeof(uint64_t));
    }
    if (!node->disk.harmed && memcmp(&opened->identity, &identity, sizeof identity) == 0) {
        return opened;
    }
    opened->identity.reference.slot = 0;
    if (substitute_open_node(&node->node->keys, level, index, &reference, cipher, &opened->plain) !=
        STATUS_OK) {
        return NULL;
    }
    opened->identity = identity;
    opened->children = 0;
    for (uint32_t i = 0; i < STORE_FANOUT; i++) {
        const union store_node *plain = &opened->plain;
        const uint32_t slot = level == 1 ? plain->pages[i].slot : plain->nodes[i].slot;
        opened->children |= (uint64_t)(slot != 0) << i;
    }
    return opened;
}

/* A map node that a damaged disk has lost reaches its peer as a placeholder, which is sealed for
 * level 0 (replicate/store/store_compare.c). From then on that peer's disk has damage too. */
static bool inherits_damage(const struct sim_node *node, uint32_t index,
                            const struct disk_block_reference *at)
{
    bool has_source = false;
    FOR_EACH_NODE (i, sim_members(node->sim)) {
        has_source |= node->sim->nodes[i].disk.harmed;
    }
    const struct seal_context nowhere = seal_context_map_node(WORLD_NUMBER, 0, index);
    return has_source &&
           seal_verify_body(&node->node->keys, &nowhere, at->nonce, cipher_of(node, at->slot),
                            SIM_PAGE_BYTES, at->tag) == STATUS_OK;
}

struct walk {
    struct sim_node *node;
    uint32_t cursor;
    sim_visit_fn *visit;
    void *user;
};

static bool enter(const struct walk *walk, struct sim_block block)
{
    const uint64_t end_page = ((uint64_t)block.index + 1) << FANOUT_BITS * block.level;
    return block.slot != 0 && end_page > walk->cursor && walk->visit(walk->user, &block);
}

/* NOLINTNEXTLINE(misc-no-recursion): at most STORE_LEVELS_MAX deep */
static bool walk_node(const struct walk *walk, uint32_t level, uint32_t index,
                      const struct disk_block_reference *at)
{
    if (!enter(walk, (struct sim_block){level, index, at->slot, at->nonce, at->tag})) {
        return true;
    }
    const struct opened *opened = open_node(walk->node, level, index, *at);
    if (opened == NULL) {
        walk->node->disk.harmed |= inherits_damage(walk->node, index, at);
        return false;
    }
    bool verifies = true;
    for (uint64_t left = opened->children; left != 0; left &= left - 1) {
        const uint32_t i = (uint32_t)__builtin_ctzll(left), child = index * STORE_FANOUT + i;
        const struct store_page_reference *page = &opened->plain.pages[i];
        if (level == 1) {
            (void)enter(walk, (struct sim_block){0, child, page->slot, page->nonce, page->tag});
        } else {
            verifies &= walk_node(walk, level - 1, child, &opened->plain.nodes[i]);
        }
    }
    return verifies;
}

bool sim_map_walk(struct sim_node *node, const struct store_holder *holder, sim_visit_fn *visit,
                  void *user)
{
    const struct walk walk = {node, holder->cursor, visit, user};
    CHECK(holder->levels <= STORE_LEVELS_MAX);
    return holder->levels == 0 || walk_node(&walk, holder->levels, 0, &holder->root);
}

struct verification {
    const struct sim_node *node;
    bool failed;
};

static bool verify_page(void *user, const struct sim_block *block)
{
    struct verification *verification = user;
    const struct sim_node *node = verification->node;
    const struct seal_context context = seal_context_page(WORLD_NUMBER, block->index);
    verification->failed |=
        block->level == 0 &&
        seal_verify_body(&node->node->keys, &context, block->nonce, cipher_of(node, block->slot),
                         SIM_PAGE_BYTES, block->tag) != STATUS_OK;
    return true;
}

bool sim_map_verify(struct sim_node *node, const struct store_holder *holder)
{
    struct verification verification = {.node = node};
    return sim_map_walk(node, holder, verify_page, &verification) && !verification.failed;
}

bool sim_map_find(struct sim_node *node, const struct store_holder *holder, uint32_t page,
                  struct store_page_reference *out)
{
    struct disk_block_reference at = holder->root;
    *out = (struct store_page_reference){0};
    if (page >> FANOUT_BITS * holder->levels != 0) {
        return true;
    }
    for (uint32_t level = holder->levels; level > 0 && at.slot != 0; level--) {
        const struct opened *opened = open_node(node, level, page >> FANOUT_BITS * level, at);
        const uint32_t child = (page >> FANOUT_BITS * (level - 1)) % STORE_FANOUT;
        if (opened == NULL) {
            return false;
        }
        if (level == 1) {
            *out = opened->plain.pages[child];
        } else {
            at = opened->plain.nodes[child];
        }
    }
    return true;
}

static bool find_slot(void *user, const struct sim_block *block)
{
    struct sim_block *wanted = user;
    if (block->level == wanted->level && block->index == wanted->index) {
        wanted->slot = block->slot;
    }
    return block->level > wanted->level &&
           block->index == wanted->index >> FANOUT_BITS * (block->level - wanted->level);
}

uint32_t sim_map_slot(struct sim_node *node, uint32_t level, uint32_t page)
{
    const struct store_holder map = sim_map_of(store_superblock(node->node->store));
    struct sim_block wanted = {.level = level, .index = page >> FANOUT_BITS * level};
    return sim_map_walk(node, &map, find_slot, &wanted) ? wanted.slot : 0;
}

struct store_holder sim_map_of(const struct disk_superblock *superblock)
{
    return (struct store_holder){.role = STORE_ROLE_CHECKPOINT,
                                 .levels = superblock->map_levels,
                                 .root = superblock->map_root};
}

static bool read_base(struct sim_node *node, uint32_t page, uint8_t content[SIM_PAGE_BYTES])
{
    struct store_holder base = {0}, holder;
    for (uint32_t at = 0; store_holder(node->node->store, at, &holder); at++) {
        base = holder.role == STORE_ROLE_BASE ? holder : base;
    }
    struct store_page_reference found;
    const struct seal_context context = seal_context_page(WORLD_NUMBER, page);
    memset(content, 0, SIM_PAGE_BYTES);
    return sim_map_find(node, &base, page, &found) &&
           (found.slot == 0 ||
            seal_open_body(&node->node->keys, &context, found.nonce, cipher_of(node, found.slot),
                           SIM_PAGE_BYTES, found.tag, content) == STATUS_OK);
}

bool sim_page_peek(struct sim_node *node, uint32_t page, void *data, size_t bytes)
{
    static const uint8_t zeros[SIM_PAGE_BYTES];
    const struct image *image = world_image(node->node->world);
    uint8_t stored[SIM_PAGE_BYTES];
    const uint8_t *content = stored;
    if (image_knows(image, page)) {
        content = image_captured(image, page);
    } else if (!read_base(node, page, stored)) {
        if (!node->damaged) {
            sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_DURABLE,
                     "DURABLE node %u has page %u neither in memory nor on its intact disk",
                     node->number, page);
        }
        return false;
    }
    memcpy(data, content != NULL ? content : zeros, bytes);
    return true;
}
