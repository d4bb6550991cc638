/* `demo`: a node's death, a lost disk and a power failure, narrated and measured on a cluster of its
 * own. The work is done by a Python program, which uses nothing but this command. */
#ifndef EIDOLON_COMMAND_DEMO_H
#define EIDOLON_COMMAND_DEMO_H

#include "cluster-sim/command/base/outcome.h"

/* Become that program; returns only when that fails. */
MUST_CHECK enum outcome demo_run(void);

#endif
