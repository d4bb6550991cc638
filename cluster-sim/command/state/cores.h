/* The number of cores of a cluster's nodes (docs/system.md). */
#ifndef EIDOLON_COMMAND_CORES_H
#define EIDOLON_COMMAND_CORES_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* *cores is 0 without `option`. USAGE: it is not 1 to ABI_CORES_MAX; reported. */
MUST_CHECK enum outcome cores_parse(const struct arguments *arguments,
                                    const struct command_option *option, unsigned *cores);

/* The processors that this process may use. */
unsigned cores_of_this_machine(void);
unsigned cores_of_all_nodes(const struct cluster *cluster);

/* Warn if nodes with several cores have more than their host: all nodes of a local cluster
 * together, or one node of a cluster on hosts. `host_cores` is 0 if unknown. */
void cores_warn_local(const struct cluster *cluster);
void cores_warn_host(const struct cluster *cluster, unsigned node, unsigned host_cores);

/* The value of QEMU's option -smp. It may be in `text`. */
enum { CORES_TOPOLOGY_BYTES = 48 };
const char *cores_topology(unsigned cores, char text[CORES_TOPOLOGY_BYTES]);

#endif
