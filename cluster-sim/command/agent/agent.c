#include "cluster-sim/command/agent/agent.h"

#include <signal.h>
#include <string.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "cluster-sim/command/agent/node_directory.h"
#include "cluster-sim/command/agent/status_socket.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/host_watch.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/disk_cache.h"
#include "cluster-sim/command/state/placement.h"

enum {
    PAUSE_FIRST_MS = 100,
    LIVED_MS = 10000, /* a node that ran so long did not fail to start */
};

static volatile sig_atomic_t terminated;

static void on_terminate(int signal_number)
{
    (void)signal_number;
    terminated = 1;
}

/* --- The node's QEMU --- */

/* It runs: hear when it ends. */
static void watch(struct agent *agent)
{
    pid_t pid;
    agent->process = qemu_running(agent->node, &pid) ? pidfd_open(pid, 0) : -1;
    agent->started_ms = clock_ms();
}

void agent_want(struct agent *agent)
{
    agent->wanted = true;
    agent->pause_ms = PAUSE_FIRST_MS;
    agent->next_start_ms = 0;
}

/* Down, and to be started again after a pause: a short one if it had run well. */
static void start_later(struct agent *agent, uint64_t now_ms)
{
    bool lived = now_ms - agent->started_ms >= LIVED_MS;
    agent->pause_ms = lived ? PAUSE_FIRST_MS : 2 * agent->pause_ms;
    if (agent->pause_ms > COMMAND_NODE_PAUSE_MS_MAX) {
        agent->pause_ms = COMMAND_NODE_PAUSE_MS_MAX;
    }
    agent->next_start_ms = now_ms + agent->pause_ms;
}

static void start(struct agent *agent)
{
    agent->started_ms = clock_ms();
    unlink(NODE_DIRECTORY_CHANGED);
    /* One that is slow to open its sockets runs, too: a second one would find its disk taken. */
    if (host_wire_join(&agent->wire, &agent->cluster, agent->node) == OUTCOME_OK &&
        qemu_start_on_wire(&agent->cluster, agent->node, agent->wire.netdev, agent->wire.mtu) !=
            OUTCOME_FAILED) {
        watch(agent);
    }
    if (agent->process < 0) {
        start_later(agent, clock_ms());
        agent_say(EVENT_ERROR, "node %u is tried again in %u s", agent->node,
                  (agent->pause_ms + 999) / 1000);
        return;
    }
    uint8_t mac[6];
    cluster_node_mac(&agent->cluster, agent->node, mac);
    agent_say(EVENT_INFO,
              "node %u runs; its card is %02x:%02x:%02x:%02x:%02x:%02x, with packets of up to %u "
              "bytes",
              agent->node, mac[0], mac[1], mac[2], mac[3], mac[4], mac[5], agent->wire.mtu);
}

static void see_end(struct agent *agent)
{
    char reason[320];
    close(agent->process);
    agent->process = -1;
    qemu_explain_absence(agent->node, reason, sizeof reason);
    agent_report_events(agent);
    agent_say(EVENT_ERROR, "node %u is down: %s", agent->node, reason);
    event_note(agent->node, EVENT_ERROR, EVENT_STOP, "node %u is down: %s", agent->node, reason);
    start_later(agent, clock_ms());
}

enum outcome agent_end(struct agent *agent, int signal_number, const char *note)
{
    agent->wanted = false;
    enum outcome outcome = qemu_end(&agent->cluster, agent->node, signal_number, note);
    if (agent->process >= 0) {
        close(agent->process);
        agent->process = -1;
    }
    /* One that was down already has to stay so, too. */
    char path[NODE_PATH_BYTES];
    if (note != NULL && access(node_path(path, agent->node, "note"), F_OK) != 0 &&
        file_write(path, note, strlen(note)) != 0) {
        progress("cannot write %s/%s; the node will start with this host", agent->cluster.shown,
                 path);
    }
    return outcome;
}

/* --- Life --- */

static void announce(enum event_level level, const char *sentence)
{
    agent_say(level, "%s", sentence);
}

static void serve_round(struct agent *agent, struct poll_set *set)
{
    static uint64_t uncache_ms;
    static struct host_watch host = {.announce = announce};
    uint64_t now_ms = clock_ms();
    if (agent->wanted && agent->process < 0 && now_ms >= agent->next_start_ms) {
        start(agent);
        now_ms = clock_ms();
    }
    if (now_ms >= agent->next_look_ms) {
        host_wire_tend(&agent->wire);
        agent_report_events(agent);
        host_watch_tend(&host, &agent->link);
        agent_member_tend(agent);
        disk_cache_tend(node_set_of(agent->node), now_ms, &uncache_ms);
        agent->next_look_ms = now_ms + HOST_WATCH_MS;
    }
    set->count = 0;
    set->timeout_ms = UINT32_MAX;
    poll_set_wake_at(set, now_ms, agent->next_look_ms);
    if (agent->wanted && agent->process < 0) {
        poll_set_wake_at(set, now_ms, agent->next_start_ms);
    }
    agent_leave_tend(agent, set, now_ms);
    agent->process_poll_index = poll_set_add(set, agent->process, POLLIN);
    management_fill(&agent->link, set, now_ms);
    status_socket_fill(set);
    owner_listener_fill(&agent->listener, set, now_ms);
    if (poll(set->entries, (nfds_t)set->count, (int)set->timeout_ms) < 0) {
        return; /* a signal */
    }
    now_ms = clock_ms();
    if (poll_set_result(set, agent->process_poll_index) != 0) {
        see_end(agent);
    }
    management_serve(&agent->link, set, now_ms);
    status_socket_serve(&agent->link, set);
    owner_listener_serve(&agent->listener, set, now_ms);
}

void agent_handle_signals(void)
{
    struct sigaction action = {.sa_handler = on_terminate};
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
    action.sa_handler = SIG_IGN;
    sigaction(SIGPIPE, &action, NULL);
}

/* Asked to end: may we? Not before the node has given the world away. */
static bool may_end(struct agent *agent)
{
    if (agent->wanted && agent->process >= 0 && agent->leave.state == AGENT_STAYS) {
        agent_leave(agent, 0);
    }
    return agent->leave.state != AGENT_LEAVES;
}

enum outcome agent_run(struct agent *agent)
{
    static struct poll_set set;
    char path[NODE_PATH_BYTES];
    agent->process = -1;
    TRY(agent_listen(agent));
    management_init(&agent->link, agent->node, agent_node_answered, agent);
    status_socket_open();
    agent->reported_bytes = event_log_end(agent->node);
    agent_want(agent);
    watch(agent); /* one that a former agent left */
    if (agent->process >= 0) {
        progress("node %u runs already; this agent looks after it now", agent->node);
    }
    agent->wanted = agent->process >= 0 || access(node_path(path, agent->node, "note"), F_OK) != 0;
    if (agent->member.is_removed) {
        agent->wanted = false;
    } else if (!agent->wanted) {
        qemu_explain_absence(agent->node, path, sizeof path);
        progress("node %u stays down (%s) until `eidolon node start DIR %u`", agent->node, path,
                 agent->node);
    }
    while (!terminated || !may_end(agent)) {
        serve_round(agent, &set);
    }
    bool wanted = agent->wanted;
    enum outcome outcome = wanted ? agent_end(agent, SIGTERM, NULL) : OUTCOME_OK;
    agent_report_events(agent);
    owner_listener_close(&agent->listener);
    status_socket_close();
    host_wire_leave(&agent->wire);
    return outcome;
}
