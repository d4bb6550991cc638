/* The system of a world of Linux programs, from the cluster's folder into the world. */
#ifndef EIDOLON_COMMAND_SYSTEM_H
#define EIDOLON_COMMAND_SYSTEM_H

#include "cluster-sim/command/nodes/system_look.h"
#include "cluster-sim/command/state/cluster.h"

/* Bring it if the world has none, with progress. It may be interrupted, and called again.
 * A cluster that was made without `--system` gets the command's own, if its folder has none.
 * FAILED: said, with what to do. */
MUST_CHECK enum outcome system_bring(const struct cluster *cluster);

/* Add the files of a tar, the descriptor of which may stand anywhere, to the world's system, in place of
 * those of the same name. `what`: the command, for messages. FAILED: said. */
MUST_CHECK enum outcome system_add(const struct cluster *cluster, const char *what, int tar);

/* As system_look, for a command that needs the answer: it waits as any does. FAILED: said. */
MUST_CHECK enum outcome system_ask(const struct cluster *cluster, const char *what,
                                   struct system_look *look);

/* Would ssh let `name`, one word, in as a user? For a world that has Python. FAILED: said. */
MUST_CHECK enum outcome system_has_user(const struct cluster *cluster, const char *what,
                                        const char *name, bool *has);

/* FAILED: the world has no Python, which `what` needs; said, with how it gets one. */
MUST_CHECK enum outcome system_need_python(const struct cluster *cluster, const char *what);

/* Ask the world for the code of its nodes' release, in place of the older one that it runs: programs go
 * on. Says how it ended; a world that keeps the older code goes on with it, and that is no failure.
 * One that has no Python gets it, if its memory allows. The owner of a world whose /dev/urandom was
 * broken is warned, once. */
MUST_CHECK enum outcome system_renew(const struct cluster *cluster);

#endif
