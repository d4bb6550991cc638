/* The part of `eidolon upgrade` for bare-metal nodes. The new kernel is `cluster->kernel`.
 *
 * An installed node receives it while it runs, boots it on trial, and keeps it when this command
 * confirms. Only the hash that the node reports shows what runs, and the node's files in DIR follow
 * after the confirmation. A node that boots from its own ISO is never changed. */
#ifndef EIDOLON_COMMAND_UPGRADE_METAL_H
#define EIDOLON_COMMAND_UPGRADE_METAL_H

#include "cluster-sim/command/nodes/rolling.h"

/* Call before each rolling change, and before the functions below. */
void upgrade_metal_begin(const struct cluster *cluster);

/* Refuse a kernel that some node cannot take, and warn of missing watchdogs. `is_named`: by --to.
 * FAILED: reported. */
MUST_CHECK enum outcome upgrade_metal_check(const struct rolling *rolling, bool is_named);

/* Can all installed nodes run this other kernel? */
bool upgrade_metal_may_run(const struct rolling *rolling, const char *kernel);

/* The hooks of struct rolling. The first two are for bare-metal nodes only. */
bool upgrade_metal_is_changed(const struct rolling *rolling, unsigned node);
MUST_CHECK enum outcome upgrade_metal_prepare(const struct rolling *rolling, unsigned node);
MUST_CHECK enum outcome upgrade_metal_before_stop(const struct rolling *rolling, unsigned node);
MUST_CHECK enum outcome upgrade_metal_observe(struct rolling *rolling, bool is_healthy);

/* After success: clear the traces of earlier attempts. FAILED, TIMED_OUT: reported. */
MUST_CHECK enum outcome upgrade_metal_finish(const struct rolling *rolling);

#endif
