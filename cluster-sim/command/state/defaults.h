/* What commands do by default, depending on whether the cluster was created with `--system`.
 *
 * Without it a world has the small system, and commands behave as they did when such a world had
 * only Python. The command that makes the world chooses its profile; everything else only copies
 * it, or reads the defaults that follow from it. */
#ifndef EIDOLON_COMMAND_STATE_DEFAULTS_H
#define EIDOLON_COMMAND_STATE_DEFAULTS_H

#include <stdbool.h>

#include "cluster-sim/command/state/cluster.h"

/* Stored as `python_first` in DIR/cluster and in backups. */
enum profile { PROFILE_SERVER = 0, PROFILE_PYTHON = 1 };

struct defaults {
    /* The world certainly has a Python prompt, and `start` and `status` say how to attach to it. */
    bool has_prompt;
    /* The root file system is the command's own: DIR needs no copy, and `create` does not report
     * its sizes. */
    bool has_own_system;
    /* `run` takes a file for Python unless it names another language. */
    bool runs_python;
    /* `get --at --to` assembles a directory of files aside, so that it appears complete. */
    bool gets_atomically;
    /* `status` does not query the world for JSON or Prometheus: that would cost epochs, which
     * scripts that watch such a cluster do not expect. */
    bool has_passive_status;
    /* `start` takes the first restore point. */
    bool takes_first_restore_point;
    /* The user in `ssh --config`. NULL: the default session. */
    const char *ssh_config_user;
};

/* The profile for the option `--system`, which is NULL if it was not given. */
enum profile profile_of_option(const char *system);

/* The defaults for a Linux world with that enum profile. */
const struct defaults *defaults_of_profile(unsigned profile);

/* The defaults for any world, including a MicroPython world. */
const struct defaults *defaults_of(const struct cluster *cluster);

#define MICROPYTHON_ADVICE "to migrate it, run `world renew` of release 0.17.0; see CHANGELOG.md"

/* FAILED, reported: it is a MicroPython world, which the command `what` does not support. */
MUST_CHECK enum outcome defaults_require_linux(const struct cluster *cluster, const char *what);

#endif
