/* The tokens that servers of objects have revoked (include/world/withdrawals.h).
 *
 * A server may sleep for long after a rewind, while later revocations push entries out of the
 * record. So the ones that a rewind has undone are also kept apart, where only rewinds add any. */
#ifndef OBJECTS_WORLD_ACCESS_REFERENCES_H
#define OBJECTS_WORLD_ACCESS_REFERENCES_H

#include <stdbool.h>
#include <stdint.h>

enum { REVOKED_MAX = 1024 }; /* the record has four pages */

struct revoked_ring {
    uint64_t count; /* ever; the next one goes to count % REVOKED_MAX */
    uint64_t hashes[REVOKED_MAX];
};

void references_add(struct revoked_ring *ring, uint64_t hash);
/* The ring was carried here. False: it lacks some since this world's time, so all end. */
bool references_adopt(const struct revoked_ring *ring);
uint32_t references_mark(void);
bool references_must_end(const struct revoked_ring *ring, uint64_t hash, uint32_t mark);

#endif
