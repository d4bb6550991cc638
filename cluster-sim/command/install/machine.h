/* `eidolon deploy --code`: installs a node on a machine that runs the installer.
 *
 * A node's first disk must never become bootable twice (NO-AMNESIA), and an interruption must not
 * lose it. So the steps have this order:
 *
 *   step                                              if interrupted, the next run
 *   1. write and verify all but the first block       starts again
 *   2. save that block as DIR/nodeN/installing        starts again
 *   3. delete DIR/nodeN/first-disk, durably           finds the disk by its marker, and continues
 *   4. write the first block                          the same, or finds the disk installed
 *   5. reboot, wait, send the monitor's key           finds the node running, and continues
 *   6. delete DIR/nodeN/installing
 *
 * After step 3, any other disk gets a blank store. So does a node of a cluster that has run. */
#ifndef EIDOLON_COMMAND_INSTALL_MACHINE_H
#define EIDOLON_COMMAND_INSTALL_MACHINE_H

#include "cluster-sim/command/install/options.h"
#include "cluster-sim/command/nodes/status/status.h"

/* Could `node`, which need not be a member yet, be installed there with the address `host`?
 * Changes nothing. USAGE, FAILED: reported. */
MUST_CHECK enum outcome machine_check(const struct cluster *cluster,
                                      const struct cluster_status *status, unsigned node,
                                      const char *host, const struct install_options *options);

/* Called after all checks, before step 1. It may change the node's keys, and reports failures. */
typedef enum outcome machine_hook(struct cluster *cluster, struct cluster_status *status,
                                  unsigned node);

/* Returns when the node answers. `options` has a code; `before_write` may be NULL.
 * DEGRADED, TIMED_OUT: it is installed, but does not run or answer. All failures are reported. */
MUST_CHECK enum outcome machine_install(struct cluster *cluster, unsigned node,
                                        const struct install_options *options,
                                        machine_hook *before_write);

#endif
