/* Which services have failed, for `status`. It reads files of the manager, and runs no program. */
#ifndef OBJECTS_WORLD_SERVICES_FAILURES_H
#define OBJECTS_WORLD_SERVICES_FAILURES_H

#include <stdbool.h>

struct text;

/* Add `f UNIT` for the first FAILURES_NAMED_MAX, then `F COUNT` for all. `F -`: the list is being
 * refreshed, so ask again. No line: unknown. */
void failures_report(struct text *text, bool of_systemd);

/* Put their number into a notice, for monitors that may not ask the world. */
void failures_notice(bool of_systemd);

#endif
