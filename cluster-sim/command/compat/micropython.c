#include "cluster-sim/command/compat/micropython.h"

#include "include/boot_config.h"

enum outcome micropython_refuse(const struct cluster *cluster, const char *what)
{
    if (cluster->world_program == BOOT_WORLD_LINUX) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "%s failed: the world of %s has MicroPython and runs no Linux programs; "
                        "attach, exec, run, ssh, put, get, session, backup, rewind and the "
                        "commands for nodes still work; " MICROPYTHON_ADVICE,
                        what, cluster->shown);
}
