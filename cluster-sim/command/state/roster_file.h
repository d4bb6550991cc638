/* DIR/roster, the newest committed roster that a command has seen, and the files that derive from
 * it. nodes/roster/adopt.h changes them. Works in the cluster's directory; reports failures. */
#ifndef EIDOLON_COMMAND_STATE_ROSTER_FILE_H
#define EIDOLON_COMMAND_STATE_ROSTER_FILE_H

#include "cluster-sim/command/state/cluster.h"
#include "crypto/roster.h"

/* Read a roster, unchecked and silently. Returns 0 or an errno value. */
MUST_CHECK int roster_file_read(const char *path, struct roster *out);

/* The head of DIR's roster, or of generation 0. Needs no administrator's key. */
MUST_CHECK enum outcome roster_file_head(const struct cluster *cluster, struct roster_head *out);

/* DIR's roster, decrypted; generation 0 comes from DIR/cluster and the boot configurations. The
 * caller wipes *out. */
MUST_CHECK enum outcome roster_file_load(const struct cluster *cluster, struct roster_draft *out);

/* Check that `roster` is intact and of this cluster, but not its signer's authority, and decrypt it
 * with DIR/ssh/owner. Seeds that it lacks come from DIR, if that has them. The caller wipes *out. */
MUST_CHECK enum outcome roster_file_open(const struct cluster *cluster, const struct roster *roster,
                                         struct roster_draft *out);

/* Sign `draft`, as it is, with DIR/ssh/owner. */
MUST_CHECK enum outcome roster_file_sign(const struct cluster *cluster,
                                         const struct roster_draft *draft, struct roster *out);

/* Give *cluster the members of `draft`, in memory. FAILED: its settings are invalid, or do not name
 * a host for each node of a cluster on hosts; nothing changed. */
MUST_CHECK enum outcome roster_file_apply(struct cluster *cluster,
                                          const struct roster_draft *draft);

/* Write nodeN/boot.conf of each member, from its own or any other valid one.
 * `newcomers` get the cluster's sizes. Returns 0 or an errno value, silently. */
MUST_CHECK int roster_file_write_nodes(const struct cluster *cluster, const struct roster *roster,
                                       const struct roster_draft *draft, node_set newcomers);

struct cluster_secrets;

/* Make the roster that new disks begin with, without a commit. It follows *draft, but has the first
 * key and the nodes' keys of *secrets. Updates *cluster and *draft; secrets->roster becomes `out`. */
MUST_CHECK enum outcome roster_file_found(struct cluster *cluster, struct cluster_secrets *secrets,
                                          struct roster_draft *draft, struct roster *out);

#endif
