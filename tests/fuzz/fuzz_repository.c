/* The decrypted tree of an incremental backup (cluster-sim/command/backup/repository/tree.h).
 * Input: for each node that is read, a byte of flags, then edits of three bytes each. */
/* NOLINTNEXTLINE(bugprone-suspicious-include): the command is in no library */
#include "cluster-sim/command/backup/repository/tree.c"

#include "tests/fuzz/support/fuzz.h"

enum { EDITS = 7, HAS_CHILD = 8, UNREADABLE = 128 };

static struct fuzz_input input;
static struct tree_item current;

bool packs_read(struct repository *repository, struct blob_address address, void *content,
                size_t bytes)
{
    const uint8_t flags = fuzz_byte(&input);
    struct tree_node node = {.level = current.level, .index = current.index};
    (void)repository;
    CHECK(address.run != 0);
    node.children[TREE_FANOUT - 1].run = flags & HAS_CHILD;
    for (unsigned at = 0; at < (flags & EDITS); at++) {
        uint16_t offset;
        fuzz_copy(&input, &offset, sizeof offset);
        ((uint8_t *)&node)[offset % sizeof node] = fuzz_byte(&input);
    }
    CHECK(bytes == sizeof node);
    memcpy(content, &node, bytes);
    return (flags & UNREADABLE) == 0;
}

bool packs_reject(struct repository *repository, struct blob_address address)
{
    (void)repository, (void)address;
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct tree_walk walk;
    input = (struct fuzz_input){data, bytes};
    tree_walk_begin(&walk, NULL, (struct blob_address){.run = 1});
    for (uint32_t least = 0; tree_walk_next(&walk, &current);) {
        CHECK(current.address.blob < PACK_BLOBS_MAX);
        if (current.level > 0) {
            tree_walk_enter(&walk, &current);
        } else {
            CHECK(current.index >= least);
            least = current.index + 1;
        }
    }
    return 0;
}
