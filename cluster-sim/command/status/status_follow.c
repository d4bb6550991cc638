#include "cluster-sim/command/status/status_follow.h"

#include <stdio.h>
#include <stdlib.h>

#include "cluster-sim/command/base/amount.h"

bool status_follow_lag(const struct cluster_status *status, uint64_t *lag_ms)
{
    const struct follow_report *report = &status->follow;
    const bool is_level = status->host != 0 && strtoull(status->nodes[status->host].world_digest,
                                                        NULL, 16) == report->digest;
    *lag_ms = is_level ? 0 : report->age_ms + report->behind_ms;
    return report->state != FOLLOW_NONE && report->digest != 0;
}

void status_follow_derive(const struct cluster *cluster, struct cluster_status *status)
{
    const struct follow_report *report = &status->follow;
    char line[FOLLOW_LINE_BYTES], time[AMOUNT_BYTES];
    uint64_t lag_ms;
    /* An agent's report is kept, as its host may be lost together with the service. */
    if (!follow_report_take(&status->follow, follow_report_load(line), 0) && report->is_known) {
        follow_report_store(follow_report_text(report, line), report->age_ms);
    }
    if (report->state == FOLLOW_NONE) {
        return;
    }
    const unsigned node = status->leader != 0 ? status->leader : cluster_first_node(cluster);
    struct condition *conditions = status->nodes[node].conditions;
    const char *fault = report->state == FOLLOW_ENDED       ? "has ended"
                        : report->age_ms > report->limit_ms ? "is silent"
                        : report->state == FOLLOW_FULL      ? "has paused for lack of space"
                        : report->state != FOLLOW_RUNNING   ? "cannot write its repository"
                                                            : NULL;
    if (fault != NULL) {
        (void)snprintf(conditions[CONDITION_FOLLOW_STOPPED].text, CONDITION_TEXT_BYTES,
                       "`backup --follow` %s", fault);
    } else if (!status_follow_lag(status, &lag_ms)) {
        (void)snprintf(conditions[CONDITION_FOLLOW_BEHIND].text, CONDITION_TEXT_BYTES,
                       "the far copy has no confirmed state yet");
    } else if (lag_ms > report->limit_ms && status->host != 0) {
        (void)snprintf(conditions[CONDITION_FOLLOW_BEHIND].text, CONDITION_TEXT_BYTES,
                       "the far copy is %s behind", amount_of_time(lag_ms, time));
    }
}

void status_follow_print(const struct cluster_status *status)
{
    uint64_t lag_ms;
    if (status_follow_lag(status, &lag_ms)) {
        printf("far copy: %llu s behind\n", (unsigned long long)(lag_ms + 999) / 1000);
    }
}
