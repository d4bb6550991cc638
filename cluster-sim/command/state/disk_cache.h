/* Removes a node's disk image from the host's page cache, so that a scrub verifies the device.
 *
 * QEMU reads through that cache, which makes paging fast, but hides a block that has decayed below
 * it. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_STATE_DISK_CACHE_H
#define EIDOLON_COMMAND_STATE_DISK_CACHE_H

#include <stdint.h>

#include "include/node_set.h"
#include "include/status.h"

/* The background scrub sees each block as the device had it at most so long ago. */
#define DISK_CACHE_AGE_MS_MAX 3600000u
#define DISK_CACHE_PIECE_BYTES (1ull << 30) /* a fraction of a second, if all of it is cached */

/* One piece, from byte `from` on. Returns 0 or an errno value. */
MUST_CHECK int disk_cache_drop_piece(unsigned node, uint64_t from);

/* For an event loop: when it is due, a thread drops the disks of `nodes`.
 * *due_ms begins as 0, and is set to when to call again. */
void disk_cache_tend(node_set nodes, uint64_t now_ms, uint64_t *due_ms);

#endif
