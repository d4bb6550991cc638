/* `eidolon restore`: its options, for a backup file and for a restore point. */
#ifndef EIDOLON_COMMAND_VERBS_RESTORE_COMMAND_H
#define EIDOLON_COMMAND_VERBS_RESTORE_COMMAND_H

#include "cluster-sim/command/base/arguments.h"

MUST_CHECK enum outcome restore_command(const struct arguments *arguments);

#endif
