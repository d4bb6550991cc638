/* Exit statuses in unit file notation (systemd.exec(5), "Process exit codes").
 * `status` comes from waitpid(2). */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_EXIT_STATUS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_EXIT_STATUS_H

#include "objects/programs/systemctl/unit.h"

/* Does the list `key`, such as SuccessExitStatus, have its exit code or its signal? */
bool exit_status_is_listed(const struct unit *unit, const char *key, int status);

/* Add EXIT_CODE= and EXIT_STATUS=. */
void exit_status_add_variables(int status, struct list *environment);

#endif
