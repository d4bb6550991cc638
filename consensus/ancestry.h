/* Which term has which committed entries, also of those that the log no longer holds.
 *
 * Raft assumes that no disk goes back in time. If enough of them do, two logs commit different
 * entries at one index, even in terms of the same number. Two ancestries show that. An ancestry
 * holds only facts and may have gaps, so a contradiction is a proof, and its absence is none.
 *
 * Pure functions, for consensus/standing.h and the group. The layout is on disk and on the wire. */
#ifndef EIDOLON_CONSENSUS_ANCESTRY_H
#define EIDOLON_CONSENSUS_ANCESTRY_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/limits.h"

/* The entries from `first` to `last` are of `term`. It may have others. */
struct ancestry_span {
    uint64_t term, first, last;
    uint64_t id; /* random, from the tag of the term's first command; 0: unknown */
};

struct ancestry {
    uint64_t count;
    struct ancestry_span spans[ANCESTRY_TERMS_MAX]; /* by term; the oldest makes room */
};

static_assert(sizeof(struct ancestry) == 8 + 64 * 32, "ancestry layout");

/* Check one that comes from a disk or a peer, before any other call. */
bool ancestry_is_valid(const struct ancestry *ancestry);

/* A message that ends with an ancestry leaves out its unused spans, which have this size. */
size_t ancestry_unused_bytes(const struct ancestry *ancestry);

/* The newest span; all zeros if there is none. */
struct ancestry_span ancestry_end(const struct ancestry *ancestry);

/* The entry at `index` is of `term`. It is ignored unless it can follow the end. O(1) in a term. */
void ancestry_extend(struct ancestry *ancestry, uint64_t index, uint64_t term);

/* Set the id of `term`, if that has a span. */
void ancestry_identify(struct ancestry *ancestry, uint64_t term, uint64_t id);

/* Forget all after `index`. */
void ancestry_truncate(struct ancestry *ancestry, uint64_t index);

/* Is it impossible that `span` and `ancestry`, or `a` and `b`, describe one log? */
bool ancestry_excludes(const struct ancestry *ancestry, const struct ancestry_span *span);
bool ancestry_diverges(const struct ancestry *a, const struct ancestry *b);

/* Do two whole logs differ before entries of one term? Raft would take them for equal there. */
bool ancestry_repeats_term(const struct ancestry *a, const struct ancestry *b);

#endif
