#include "replicate/agent/watchdog_record.h"

#include <stdio.h>
#include <string.h>

#include "replicate/agent/request.h"

static bool is_known(const struct builtin_agent *agent)
{
    return strncmp(agent->settings.watchdog, agent->platform->watchdog,
                   sizeof agent->settings.watchdog) == 0;
}

static void save(struct builtin_agent *agent, struct builtin_request *request)
{
    struct builtin_settings *settings = builtin_settings_edit(agent);
    snprintf(settings->watchdog, sizeof settings->watchdog, "%s", agent->platform->watchdog);
    settings->watchdog_has_fired = agent->platform->watchdog_has_fired;
    builtin_settings_save(agent, request, builtin_reply_ok);
}

void builtin_watchdog_record(struct builtin_agent *agent)
{
    if (agent->platform->watchdog == NULL || !agent->has_state) {
        return;
    }
    const bool flag = agent->platform->watchdog_has_fired;
    if (is_known(agent) ? flag && !agent->settings.watchdog_has_fired : !flag) {
        (void)builtin_queue_internal(agent, save);
    }
}

void builtin_watchdog_add_status(struct builtin_agent *agent)
{
    if (agent->platform->watchdog == NULL) {
        builtin_add_line(agent, "watchdog state none device -");
        return;
    }
    const bool is_verified = is_known(agent) && agent->settings.watchdog_has_fired;
    builtin_add_line(agent, "watchdog state %s device %s", is_verified ? "verified" : "unverified",
                     agent->platform->watchdog);
}
