/* What a disk holds, and the rules that decide between two disks.
 *
 * A node states its standing with each hello, and stores it with its vote. Terms and indexes cannot
 * order two disks: the old copy of a sole voter needs nobody to raise both. The configuration can.
 *
 * Pure functions, for the group. The layout is on disk and on the wire, little-endian. */
#ifndef EIDOLON_CONSENSUS_STANDING_H
#define EIDOLON_CONSENSUS_STANDING_H

#include "consensus/ancestry.h"

/* Why an incarnation must never vote again. Numbers are stored. */
enum standing_dismissal {
    DISMISSAL_NONE,
    DISMISSAL_STALE,
    DISMISSAL_REMOVED,
    DISMISSAL_SUPERSEDED,
    DISMISSAL_BAD_CHECKPOINT,
    DISMISSAL_REPEATED_TERM,
    DISMISSAL_END,
};

struct standing {
    uint64_t raft_id;
    uint8_t lineage[16];          /* of its roster */
    uint64_t generation;          /* likewise; it may come from a peer, and be ahead of the log */
    uint32_t is_wanted_alone;     /* 1: that roster has no other voter */
    uint32_t dismissal;           /* enum standing_dismissal */
    uint64_t configuration_index; /* the newest that is committed; 0: it has none */
    uint64_t sole_voter;          /* raft id; 0: that configuration has several voters */
    /* The same index, except on a sole voter: there it is where its time as such began. What it
     * has changed since needed nobody's consent, so it proves no age. */
    uint64_t age;
    struct ancestry ancestry; /* its commits */
};

/* A leader sends this before its entries. It has all commits, though it may not know which. */
struct standing_of_leader {
    uint64_t term, commit_index;
    struct ancestry ancestry; /* of its whole log */
};

static_assert(sizeof(struct standing) == 64 + sizeof(struct ancestry), "standing layout");
static_assert(sizeof(struct standing_of_leader) == 16 + sizeof(struct ancestry), "wire layout");

/* Check one that comes from a disk or a peer, before any other call. */
bool standing_is_valid(const struct standing *standing);

/* Take one from a statement, in which a later release may say more. False: it is malformed. */
bool standing_read(struct standing *out, const void *statement, size_t bytes);

/* Note a committed configuration. False: it is not newer than the known one. */
bool standing_configure(struct standing *standing, uint64_t index, uint64_t sole_voter);

/* Has `a` an older configuration than `b`? Then `b` believes no accusation of it. */
bool standing_is_older(const struct standing *a, const struct standing *b);

/* Is `copy` a former sole voter, whose cluster has gone on to the voters that `other` knows? */
bool standing_is_superseded(const struct standing *copy, const struct standing *other);

/* May `own` be erased, if `leader` has a working majority? */
bool standing_may_give_up(const struct standing *own, const struct standing *leader);

#endif
