/* Whether a bundle may replace the files of a node that is installed on this host.
 *
 * `resize`, `upgrade` and `recover` change a node's sizes, kernel and keys through its agent, and
 * update the cluster's directory with it. So a bundle that differs in one of these comes from an
 * older copy of that directory, unless it proves that it is newer:
 *
 *   sizes  it has a larger world or disk, which only grow: a `resize` was interrupted
 *   keys   it has a new identity and a blank first disk: `recover` assumed that this host was lost
 *
 * The roster and the settings have counters, but that of the settings rises only when a `resize`
 * ends. */
#ifndef EIDOLON_COMMAND_STALE_BUNDLE_H
#define EIDOLON_COMMAND_STALE_BUNDLE_H

#include "cluster-sim/command/disks/bundle.h"

/* What `bundle` would take back, as words for a message; NULL: nothing. Works in the node's
 * directory, whose settings are `installed`. A file that is missing there may be replaced. */
const char *stale_bundle_difference(const struct cluster *installed, const struct bundle *bundle);

/* Would it undo a committed roster? Not even --force may. */
bool stale_bundle_has_older_roster(const struct bundle *bundle);

#endif
