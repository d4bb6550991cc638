/* The header of an entry of ours in the Raft log. It stands in the log record on disk and in AppendEntries on the wire, in clear, so its
 * layout changes only with their versions. */
#ifndef EIDOLON_CONSENSUS_GROUP_ENTRY_H
#define EIDOLON_CONSENSUS_GROUP_ENTRY_H

#include <assert.h>
#include <stdint.h>

enum group_entry_type {
    GROUP_ENTRY_EPOCH = 1,  /* one part of a sealed delta */
    GROUP_ENTRY_RESET = 2,  /* the image becomes empty at `epoch`; no body */
};

/* An epoch of this world is a roster (include/disk/roster.h) in one part; `epoch` is its generation. */
#define GROUP_ROSTER_WORLD (UINT32_MAX - 1)

/* 80 bytes, no padding. */
struct group_entry {
    uint32_t type;          /* enum group_entry_type */
    uint32_t world;         /* 1; MOMENT_LIST_WORLD: the body is the list of moments */
    uint64_t epoch;
    uint32_t part;          /* 0..parts-1 */
    uint32_t parts;
    uint32_t bytes;         /* of the sealed body, <= ENTRY_BODY_BYTES_MAX */
    uint32_t reserved;      /* 0 */
    uint8_t nonce[24];
    uint8_t tag[16];        /* a follower verifies the body (seal_verify_body) before it acknowledges it */
    uint64_t check;         /* hash64(epoch, body, bytes): names the content; wire and log have checks of their own */
};
static_assert(sizeof(struct group_entry) == 80, "group entry layout");

#endif
