#include "cluster-sim/command/state/cores.h"

#include <sched.h>
#include <stdio.h>

#include "include/abi/cores.h"

enum outcome cores_parse(const struct arguments *arguments, const struct command_option *option,
                         unsigned *cores)
{
    const unsigned number = arguments_number(arguments, option, 0);
    if (arguments_has(arguments, option) && (number < 1 || number > ABI_CORES_MAX)) {
        return outcome_fail(OUTCOME_USAGE, "--cores takes 1 to %u, not %u", ABI_CORES_MAX, number);
    }
    *cores = number;
    return OUTCOME_OK;
}

unsigned cores_of_this_machine(void)
{
    cpu_set_t set;
    return sched_getaffinity(0, sizeof set, &set) == 0 ? (unsigned)CPU_COUNT(&set) : CPU_SETSIZE;
}

unsigned cores_of_all_nodes(const struct cluster *cluster)
{
    unsigned total = 0;
    FOR_EACH_NODE (node, cluster->members) {
        total += cluster_node_cores(cluster, node);
    }
    return total;
}

void cores_warn_local(const struct cluster *cluster)
{
    const unsigned total = cores_of_all_nodes(cluster);
    if (cluster->hosts.count == 0 && total > cluster_size(cluster) &&
        total > cores_of_this_machine()) {
        progress("warning: the nodes have %u cores in all, and this machine has %u; fewer --cores "
                 "may be faster",
                 total, cores_of_this_machine());
    }
}

void cores_warn_host(const struct cluster *cluster, unsigned node, unsigned host_cores)
{
    if (host_cores != 0 && cluster_node_cores(cluster, node) > host_cores) {
        progress("warning: node %u has %u cores, and its host has %u, which may slow it down; to "
                 "limit it: %s node set DIR %u --cores %u",
                 node, cluster_node_cores(cluster, node), host_cores, command_name(), node,
                 host_cores);
    }
}

const char *cores_topology(unsigned cores, char text[CORES_TOPOLOGY_BYTES])
{
    /* With maxcpus=1, QEMU before 8.1 omits the kernel's memory barriers, though devices run in
     * other threads. A device could then miss its wake-up. */
    if (cores == 1) {
        return "1,maxcpus=2";
    }
    (void)snprintf(text, CORES_TOPOLOGY_BYTES, "%u,sockets=1,cores=%u,threads=1", cores, cores);
    return text;
}
