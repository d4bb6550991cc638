/* The lag of `backup --follow` (state/follow_report.h). */
#ifndef EIDOLON_COMMAND_STATUS_FOLLOW_H
#define EIDOLON_COMMAND_STATUS_FOLLOW_H

#include "cluster-sim/command/nodes/status/status.h"

/* At least the age of the oldest commit that the copy lacks. False: unknown, or nobody follows. */
bool status_follow_lag(const struct cluster_status *status, uint64_t *lag_ms);

/* Add the working directory's report, and the conditions. Call it before status_conditions_judge. */
void status_follow_derive(const struct cluster *cluster, struct cluster_status *status);

void status_follow_print(const struct cluster_status *status);

#endif
