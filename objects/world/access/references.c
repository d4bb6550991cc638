#include "objects/world/access/references.h"

#include <stdatomic.h>

#include "objects/core/state.h"

struct undone_revocations {
    uint64_t known;       /* the ring's count, as far as this world has seen it */
    uint32_t mark;        /* counts the rewinds that have undone any */
    uint32_t oldest_mark; /* a server with an earlier one would miss some */
    uint64_t count;
    uint64_t hashes[REVOKED_MAX];
};

STATE_VARIABLE(struct undone_revocations, undone_revocations);

static bool includes(const uint64_t *hashes, uint64_t count, uint64_t hash)
{
    for (uint64_t at = 0; at < count && at < REVOKED_MAX; at++) {
        if (hashes[at] == hash)
            return true;
    }
    return false;
}

void references_add(struct revoked_ring *ring, uint64_t hash)
{
    if (ring->hashes[(ring->count - 1) % REVOKED_MAX] == hash)
        return;                        /* from both the server and its caller */
    const uint64_t at = ring->count++; /* first: the entry that it replaces must count as lost */
    atomic_signal_fence(memory_order_seq_cst);
    ring->hashes[at % REVOKED_MAX] = hash;
    STATE(undone_revocations).known = at + 1;
}

bool references_adopt(const struct revoked_ring *ring)
{
    struct undone_revocations *undone = &STATE(undone_revocations);
    const uint64_t since = ring->count - undone->known;
    undone->known = ring->count;
    if (since == 0)
        return true;
    undone->mark++;
    if (since > REVOKED_MAX) {
        undone->oldest_mark = undone->mark;
        undone->count = 0;
        return false;
    }
    if (undone->count + since > REVOKED_MAX) {
        undone->oldest_mark = undone->mark - 1;
        undone->count = 0;
    }
    for (uint64_t at = ring->count - since; at != ring->count; at++)
        undone->hashes[undone->count++] = ring->hashes[at % REVOKED_MAX];
    return true;
}

uint32_t references_mark(void)
{
    return STATE(undone_revocations).mark;
}

bool references_must_end(const struct revoked_ring *ring, uint64_t hash, uint32_t mark)
{
    const struct undone_revocations *undone = &STATE(undone_revocations);
    return mark < undone->oldest_mark || includes(undone->hashes, undone->count, hash) ||
           includes(ring->hashes, ring->count, hash);
}
