/* Distinguishes a copy of a cluster's directory from the original.
 *
 * DIR/lock holds the absolute path of DIR. A copy inherits that text, and counts as a copy while
 * the path still leads to another directory of the same cluster. Otherwise it was moved, or is the
 * only one left, and records its own path. A copy on another machine is not recognised.
 * All functions work in DIR. */
#ifndef EIDOLON_COMMAND_STATE_ORIGIN_H
#define EIDOLON_COMMAND_STATE_ORIGIN_H

#include "cluster-sim/command/state/cluster.h"

/* Is DIR a copy? `original` then is the other directory, quoted for a shell if it must be. */
MUST_CHECK bool origin_find(const struct cluster *cluster, char original[PATH_MAX]);

/* Never 0. It identifies a local cluster among its copies, which have the same ID but other worlds.
 * It is the birth time of DIR in ns, which a rename keeps and no tool copies, or else its inode
 * number. A snapshot gets a time in the far future, and a cluster on hosts always 1. */
uint64_t origin_instance(const struct cluster *cluster);

/* Record `directory` in DIR/lock, unless DIR is a copy or has no such file. A failure, as on a full
 * disk, only leaves later copies unrecognised. */
void origin_record(const struct cluster *cluster, const char *directory);

/* FAILED, reported: DIR is a copy that reaches the original's disks or background process through
 * hard or symbolic links, so any command in it would act on the original. */
MUST_CHECK enum outcome origin_refuse_links(const struct cluster *cluster);

#endif
