/* A graceful stop first moves the world away (`leave`, include/agent/management.h), so that clients
 * wait for a switchover instead of a failover. The request is repeated until the node has left, for
 * at most COMMAND_LEAVE_MS. A kernel that does not support it is stopped at once. */
#include <signal.h>
#include <string.h>

#include "cluster-sim/command/agent/agent.h"
#include "cluster-sim/command/base/file.h"
#include "include/agent/agent.h"

void agent_leave(struct agent *agent, uint64_t ticket)
{
    uint64_t now_ms = clock_ms();
    if (agent->leave.state == AGENT_STAYS) {
        agent->leave = (struct agent_leave){
            .state = agent->process >= 0 ? AGENT_LEAVES : AGENT_LEFT,
            .ask_ms = now_ms,
            .until_ms = now_ms + COMMAND_LEAVE_MS,
        };
    }
    agent->leave.ticket = ticket != 0 ? ticket : agent->leave.ticket;
}

void agent_leave_answered(struct agent *agent, enum status status, const char *text)
{
    agent->leave.asked = false;
    agent->leave.ask_ms = clock_ms() + COMMAND_LEAVE_ASK_MS;
    if (status != STATUS_OK || strncmp(text, "left 0\n", 7) != 0) {
        agent->leave.state = AGENT_LEFT;
    }
}

void agent_leave_tend(struct agent *agent, struct poll_set *set, uint64_t now_ms)
{
    struct agent_leave *leave = &agent->leave;
    if (leave->state == AGENT_LEAVES && !leave->asked && now_ms >= leave->ask_ms) {
        leave->asked = management_submit(&agent->link, "leave", now_ms + COMMAND_STATUS_DEADLINE_MS,
                                         AGENT_LEAVE_TICKET) == STATUS_OK;
        leave->ask_ms = now_ms + COMMAND_LEAVE_ASK_MS;
    }
    if (leave->state == AGENT_LEAVES && (now_ms >= leave->until_ms || agent->process < 0)) {
        leave->state = AGENT_LEFT;
    }
    if (leave->state == AGENT_LEAVES) {
        poll_set_wake_at(set, now_ms, leave->asked ? leave->until_ms : leave->ask_ms);
    } else if (leave->state == AGENT_LEFT && leave->ticket != 0) {
        uint64_t ticket = leave->ticket;
        const char *note = leave->is_drain ? AGENT_DRAINED : "stopped by `eidolon node stop`";
        *leave = (struct agent_leave){.state = AGENT_STAYS};
        agent_answer_end(agent, ticket, SIGTERM, note);
    }
}
