/* Starts and stops the node, and reports its state.
 *
 *   STOPPED           the boot                  -> RUNNING, FAILED
 *   RUNNING, FAILED   `stop`, `leave`, `kill`   -> STOPPED, also after a reboot
 *   STOPPED, FAILED   `start`                   -> the machine reboots */
#include <stdio.h>
#include <string.h>

#include "include/agent/agent.h"
#include "include/event.h"
#include "include/release.h"
#include "replicate/agent/bundle.h"
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"
#include "replicate/agent/watchdog_record.h"

bool builtin_agent_wants_node(const struct builtin_agent *agent)
{
    return agent->node != BUILTIN_NODE_FAILED && agent->settings.stopped[0] == '\0' &&
           !builtin_bundle_waits(agent) && !agent->roster.is_removed;
}

const char *builtin_agent_why_held(const struct builtin_agent *agent)
{
    return agent->roster.is_removed ? MEMBER_REMOVED : "the node waits for `eidolon start`";
}

void builtin_agent_node_started(struct builtin_agent *agent)
{
    agent->node = BUILTIN_NODE_RUNNING;
    agent->absence[0] = '\0';
}

void builtin_agent_node_failed(struct builtin_agent *agent, const char *reason)
{
    agent->node = BUILTIN_NODE_FAILED;
    (void)snprintf(agent->absence, sizeof agent->absence, "%s", reason);
    builtin_event(agent, LOG_ERROR, EVENT_STOP, "node %u is down: %s", builtin_node_number(agent),
                  reason);
}

void builtin_agent_retry(struct builtin_agent *agent)
{
    if (agent->node == BUILTIN_NODE_FAILED && agent->settings.stopped[0] == '\0' &&
        agent->queue.count == 0) {
        builtin_reboot(agent, "the fault may have passed");
    }
}

bool builtin_require_down(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->node == BUILTIN_NODE_RUNNING) {
        builtin_reply_error(agent, request, STATUS_BUSY, "the node is running; stop it first");
    }
    return agent->node != BUILTIN_NODE_RUNNING;
}

/* --- Status --- */

static const char *explain_state(const struct builtin_agent *agent)
{
    if (agent->reboot_why != NULL) {
        return "its machine is rebooting";
    }
    if (agent->roster.is_removed) {
        return MEMBER_REMOVED;
    }
    if (agent->absence[0] != '\0') {
        return agent->absence;
    }
    return agent->settings.stopped[0] != '\0' ? agent->settings.stopped : "-";
}

void builtin_serve_status(struct builtin_agent *agent, struct builtin_request *request)
{
    static const char *const states[] = {
        [BUILTIN_NODE_STOPPED] = "stopped",
        [BUILTIN_NODE_RUNNING] = "running",
        [BUILTIN_NODE_FAILED] = "failed",
    };
    builtin_add_line(agent, AGENT_RELEASE_PREFIX RELEASE_TEXT);
    builtin_add_line(agent, "machine kind %s",
                     disk_layout_is_installed(&agent->platform->layout) ? "installed" : "medium");
    builtin_slots_add_status(agent);
    builtin_watchdog_add_status(agent);
    if (agent->settings.backup_ms != 0) {
        builtin_add_line(
            agent, "backup last_ms %llu%s", (unsigned long long)agent->settings.backup_ms,
            agent->settings.files_only_ms == agent->settings.backup_ms ? " files_only" : "");
    }
    if (agent->follow[0] != '\0') {
        builtin_add_line(agent, "follow age_ms %llu %s",
                         (unsigned long long)(builtin_now_ns(agent) - agent->follow_ns) / 1000000,
                         agent->follow);
    }
    builtin_bundle_describe(agent);
    /* The command takes a pid of 0 for a node that is down. */
    builtin_add_line(agent, "qemu state %s pid %d reason %s", states[agent->node],
                     agent->node == BUILTIN_NODE_RUNNING, explain_state(agent));
    builtin_reply_ok(agent, request);
}

/* --- Starting --- */

static void start(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->node = BUILTIN_NODE_STOPPED;
    builtin_reboot(agent, "the owner has started the node");
    builtin_reply_ok(agent, request);
}

void builtin_serve_start(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->node == BUILTIN_NODE_RUNNING) {
        builtin_reply_ok(agent, request);
    } else if (builtin_bundle_waits(agent)) {
        builtin_reply_error(agent, request, STATUS_BUSY,
                            "a bundle is staged there; `eidolon start` installs or drops it");
    } else if (agent->roster.is_removed) {
        builtin_reply_error(agent, request, STATUS_REFUSED, MEMBER_REMOVED);
    } else if (agent->settings.stopped[0] == '\0') {
        start(agent, request);
    } else {
        memset(builtin_settings_edit(agent)->stopped, 0, sizeof agent->settings.stopped);
        builtin_settings_save(agent, request, start);
    }
}

/* --- Stopping --- */

/* The owner may switch the machine off next. */
static void reply_when_logged(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->absence[0] = '\0';
    if (builtin_agent_sync(agent)) {
        builtin_reply_ok(agent, request);
    } else {
        builtin_wait(agent, BUILTIN_POLL_MS, reply_when_logged);
    }
}

static void reply_unsaved(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_reply_error(agent, request, STATUS_IO_ERROR,
                        "the node has stopped, but its disk cannot record that, so it may start "
                        "when its machine reboots; replace the disk");
}

/* From here on, the request's arguments are the reason. */
static void save_stop(struct builtin_agent *agent, struct builtin_request *request)
{
    if (!agent->has_state) {
        /* A refusal would leave no way to erase an old store. The status shows the limit. */
        builtin_reply_ok(agent, request);
        return;
    }
    (void)snprintf(builtin_settings_edit(agent)->stopped, sizeof agent->settings.stopped, "%s",
                   request->arguments);
    request->on_error = reply_unsaved;
    builtin_settings_save(agent, request, reply_when_logged);
}

static void drain(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->platform->stop_node(agent->platform->context)) {
        save_stop(agent, request);
    } else {
        builtin_wait(agent, BUILTIN_POLL_MS, drain);
    }
}

static void stop(struct builtin_agent *agent, struct builtin_request *request, const char *reason)
{
    request->arguments = reason;
    if (agent->node == BUILTIN_NODE_RUNNING) {
        agent->node = BUILTIN_NODE_STOPPED;
        (void)snprintf(agent->absence, sizeof agent->absence, "%s, until its machine reboots",
                       reason);
        builtin_event(agent, LOG_INFO, EVENT_STOP, "node %u is ended: %s",
                      builtin_node_number(agent), agent->has_state ? reason : agent->absence);
        drain(agent, request);
    } else if (agent->settings.stopped[0] == '\0') {
        agent->node = BUILTIN_NODE_STOPPED; /* so a failed node is not tried again */
        save_stop(agent, request);
    } else {
        builtin_reply_ok(agent, request);
    }
}

void builtin_serve_stop(struct builtin_agent *agent, struct builtin_request *request)
{
    stop(agent, request, "stopped by `eidolon node stop`");
}

void builtin_serve_kill(struct builtin_agent *agent, struct builtin_request *request)
{
    stop(agent, request, "killed by `eidolon node kill`");
}

/* `position`: the deadline. `count`: 1 for a drain. */
static void await_switchover(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->node == BUILTIN_NODE_RUNNING && builtin_now_ns(agent) < request->position &&
        builtin_node_answers(agent, "leave", "left 0\n")) {
        builtin_wait(agent, BUILTIN_POLL_MS, await_switchover);
    } else if (request->count != 0) {
        stop(agent, request, AGENT_DRAINED);
    } else {
        builtin_serve_stop(agent, request);
    }
}

void builtin_serve_leave(struct builtin_agent *agent, struct builtin_request *request)
{
    request->position = builtin_now_ns(agent) + BUILTIN_LEAVE_MS * 1000000ull;
    await_switchover(agent, request);
}

void builtin_serve_drain(struct builtin_agent *agent, struct builtin_request *request)
{
    request->count = 1;
    builtin_serve_leave(agent, request);
}
