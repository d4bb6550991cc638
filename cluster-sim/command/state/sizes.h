/* How much memory and disk the nodes need for a world of a given size. */
#ifndef EIDOLON_COMMAND_STATE_SIZES_H
#define EIDOLON_COMMAND_STATE_SIZES_H

#include "cluster-sim/command/state/cluster.h"

/* Set the world's memory to `world_mib`. Nodes and disks grow to hold all of it, as releases up to
 * 0.6 need. USAGE: out of range; reported. */
MUST_CHECK enum outcome sizes_fit_world(struct cluster *cluster, unsigned world_mib);

/* The same for `--size`: the disks grow, and the nodes only to their minimum. The bound for programs
 * follows the size, unless it was chosen. */
MUST_CHECK enum outcome sizes_fit_size(struct cluster *cluster, unsigned size_mib);

/* `--world-memory` of a world that has a `--size`. USAGE: out of range; reported. */
MUST_CHECK enum outcome sizes_bound_programs(struct cluster *cluster, unsigned program_mib);

/* How much of the world's free memory files must leave to programs that have `programs_bytes`: the
 * rest of their bound, if that is at most half of the world (objects/linux/memory/frames.h). */
uint64_t sizes_promised_bytes(const struct cluster *cluster, uint64_t programs_bytes);

/* What is not for files or large objects: PYTHON_RESERVE_SHARE, up to PYTHON_RESERVE_BYTES_MAX. */
unsigned sizes_python_reserve_mib(const struct cluster *cluster);

/* The least memory of a node for this world and disk; never more than earlier releases asked for. */
unsigned sizes_memory_mib_least(const struct cluster *cluster);

/* A sentence about a cluster that has a `--size`. Returns `text`. */
enum { SIZES_TEXT_BYTES = 256 };
const char *sizes_describe(const struct cluster *cluster, char text[SIZES_TEXT_BYTES]);

/* USAGE: the sizes of the world, the nodes and the disks do not fit each other; reported. */
MUST_CHECK enum outcome sizes_check(const struct cluster *cluster);

/* The `--disk` to suggest when the disks are full. */
unsigned sizes_next_disk_mib(const struct cluster *cluster);

#endif
