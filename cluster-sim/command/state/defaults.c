#include "cluster-sim/command/state/defaults.h"

static const struct defaults server = {.takes_first_restore_point = true,
                                       .ssh_config_user = "root"};
static const struct defaults python = {.has_prompt = true,
                                       .has_own_system = true,
                                       .runs_python = true,
                                       .gets_atomically = true,
                                       .has_passive_status = true};
/* It has no root file system and no files, so most choices do not arise. */
static const struct defaults micropython = {.has_prompt = true};

enum profile profile_of_option(const char *system)
{
    return system == NULL ? PROFILE_PYTHON : PROFILE_SERVER;
}

const struct defaults *defaults_of_profile(unsigned profile)
{
    return profile == PROFILE_PYTHON ? &python : &server;
}

const struct defaults *defaults_of(const struct cluster *cluster)
{
    return cluster->world_program == BOOT_WORLD_LINUX ? defaults_of_profile(cluster->profile)
                                                      : &micropython;
}

enum outcome defaults_require_linux(const struct cluster *cluster, const char *what)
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
