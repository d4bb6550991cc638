#include "cluster-sim/command/state/cores.h"

#include <stdio.h>

#include "include/abi_cores.h"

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
