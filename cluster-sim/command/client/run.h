/* `run`: a program of this host in a session of its own.
 *
 * The folder that it is in comes along, hidden things and clusters excepted, and stays in the world
 * below `root/programs`; from a folder larger than RUN_BYTES_MAX only Python files and packages do.
 * When the program has ended, so has its session; one whose client has left goes on. */
#ifndef EIDOLON_COMMAND_RUN_H
#define EIDOLON_COMMAND_RUN_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

/* FAILED: the program raised, or ended with another status than 0. */
MUST_CHECK enum outcome run_program(struct cluster *cluster, const struct arguments *arguments);

#endif
