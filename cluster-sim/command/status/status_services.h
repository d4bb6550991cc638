/* What `status` says of the system's boot and of failed services. Neither changes its exit status. */
#ifndef EIDOLON_COMMAND_STATUS_SERVICES_H
#define EIDOLON_COMMAND_STATUS_SERVICES_H

#include "cluster-sim/command/nodes/status/system_look.h"

/* Print as text; nothing if there is no fault. */
void status_print_services(const struct cluster *cluster, const struct system_look *look);

#endif
