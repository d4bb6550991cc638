/* What the removed command `world renew` may have left in a cluster's directory. */
#ifndef EIDOLON_COMMAND_COMPAT_MIGRATION_H
#define EIDOLON_COMMAND_COMPAT_MIGRATION_H

#include "include/status.h"

#define MIGRATION_KEPT "old-world"   /* the replaced world: a cluster, stopped and isolated */
#define MIGRATION_AWAY "newer-world" /* temporary name of the next MIGRATION_KEPT */

/* Complete its interrupted swap, whose journal names the directory `from` (state/swap.h). Until
 * then DIR has files of two worlds. Works in DIR. Returns 0 or an errno value. */
MUST_CHECK int migration_finish(const char *from);

#endif
