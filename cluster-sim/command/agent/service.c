#include "cluster-sim/command/agent/service.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/qemu.h"

enum { LOOK_MS = 200, COMMAND_BYTES = SERVICE_NAME_BYTES + 128 };

const char *service_name(const struct cluster *cluster, unsigned node,
                         char name[SERVICE_NAME_BYTES])
{
    char short_name[HOSTS_NODE_NAME_BYTES];
    (void)snprintf(name, SERVICE_NAME_BYTES, "eidolon-%s.service",
                   hosts_node_name(cluster->id, node, short_name));
    return name;
}

bool service_is_installed(const char *name)
{
    char path[sizeof SERVICE_UNITS + SERVICE_NAME_BYTES];
    (void)snprintf(path, sizeof path, SERVICE_UNITS "/%s", name);
    return access(path, F_OK) == 0;
}

bool service_manager_runs(void)
{
    return access("/run/systemd/system", F_OK) == 0;
}

static int run(const char *const arguments[])
{
    const int end = child_wait(child_start(arguments, &(struct child_setup){0}));
    return end < 0 ? 1 : end;
}

int service_control(const char *verb, const char *service)
{
    return run((const char *const[]){"systemctl", "--quiet", verb, service, NULL});
}

int service_kill_agent(const char *service)
{
    return run((const char *const[]){"systemctl", "kill", "--kill-who=main", "--signal=KILL",
                                     service, NULL});
}

/* --- What it does --- */

struct look {
    unsigned long process; /* the agent; 0: none runs */
    bool ended;            /* it is to be started again, or not any more */
};

static struct look look(const char *name)
{
    char command[COMMAND_BYTES], line[128];
    struct look found = {.process = 0};
    (void)snprintf(command, sizeof command,
                   "systemctl show --property=MainPID --property=SubState %s", name);
    FILE *answer = popen(command, "re");
    while (answer != NULL && fgets(line, sizeof line, answer) != NULL) {
        (void)sscanf(line, "MainPID=%lu", &found.process);
        found.ended = found.ended || strncmp(line, "SubState=auto-restart", 21) == 0 ||
                      strncmp(line, "SubState=failed", 15) == 0 ||
                      strncmp(line, "SubState=dead", 13) == 0;
    }
    if (answer != NULL) {
        (void)pclose(answer);
    }
    return found;
}

/* The last failure that its log has, without the command's name before it; else its last line. */
static void read_reason(const char *name, char reason[SERVICE_REASON_BYTES])
{
    static const char own[] = "eidolon: ";
    char command[COMMAND_BYTES], line[SERVICE_REASON_BYTES];
    bool found = false;
    text_copy(reason, SERVICE_REASON_BYTES, "its log has no reason");
    (void)snprintf(command, sizeof command,
                   "journalctl --sync >/dev/null 2>&1; journalctl --quiet --no-pager --output=cat "
                   "--lines=20 --unit=%s 2>&1",
                   name);
    FILE *log = popen(command, "re");
    while (log != NULL && fgets(line, sizeof line, log) != NULL) {
        line[strcspn(line, "\n")] = 0;
        bool ours = strncmp(line, own, sizeof own - 1) == 0;
        if (line[0] != 0 && (ours || !found)) {
            text_copy(reason, SERVICE_REASON_BYTES, ours ? line + sizeof own - 1 : line);
        }
        found = found || ours;
    }
    if (log != NULL) {
        (void)pclose(log);
    }
}

static enum outcome fail(unsigned node, const char *name, const char *what)
{
    char reason[SERVICE_REASON_BYTES];
    read_reason(name, reason);
    return outcome_fail(OUTCOME_DEGRADED, "node %u %s: %s; its full log: journalctl -u %s", node,
                        what, reason, name);
}

/* An agent that cannot listen for its owner ends before it starts the node. So one that is there at two
 * looks, with its node, is up; a node alone may be one that an older agent left. */
enum outcome service_await_node(const struct cluster *cluster, unsigned node)
{
    char name[SERVICE_NAME_BYTES], path[NODE_PATH_BYTES];
    unsigned long process = 0;
    uint64_t deadline_ms = clock_ms() + COMMAND_SERVICE_UP_MS;
    service_name(cluster, node, name);
    for (;;) {
        struct look now = look(name);
        bool other = process != 0 && now.process != process;
        if (now.ended || other) {
            return fail(node, name, "does not stay up");
        }
        if (process != 0 && qemu_running(node, NULL)) {
            return OUTCOME_OK;
        }
        if (process != 0 && access(node_path(path, node, "note"), F_OK) == 0) {
            progress("node %u stays down, as its owner stopped it; to start it: eidolon node start "
                     "DIR %u",
                     node, node);
            return OUTCOME_OK;
        }
        if (clock_ms() >= deadline_ms) {
            return fail(node, name, "has not come up yet");
        }
        process = now.process;
        sleep_ms(LOOK_MS);
    }
}
