#include "cluster-sim/command/agent/node_status.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/agent/service.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/nodes/status/world.h"
#include "cluster-sim/command/state/node_module.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/status/status_conditions.h"
#include "cluster-sim/command/status/status_print.h"
#include "replicate/agent/member.h"

#define TAKES_NO_PART " takes no part: "

enum { LOG_TAIL_BYTES = 1 << 18 };

/* --- What it does --- */

/* Lines of the node's log (replicate/, every release) that say what it does from then on. */
static const struct {
    const char *line, *does;
} turns[] = {
    {" info boot: node ", "it is a follower"},
    {" info this node leads in term ", "it leads, and takes up the world"},
    {" info this node hosts the world ", "it runs the world"},
    {" info this node no longer leads", "it is a follower"},
    {TAKES_NO_PART, "it" TAKES_NO_PART}, /* and why */
};

/* Uses the last matching line. Only the tail of the log is read. */
static void read_turn(unsigned node, char does[STATUS_REASON_BYTES])
{
    static char tail[LOG_TAIL_BYTES + 1];
    char path[NODE_PATH_BYTES];
    struct stat about;
    const char *last = NULL;
    int log = open(node_path(path, node, "node.log"), O_RDONLY | O_CLOEXEC);
    bool there = log >= 0 && fstat(log, &about) == 0;
    off_t from = there && about.st_size > LOG_TAIL_BYTES ? about.st_size - LOG_TAIL_BYTES : 0;
    ssize_t got = there ? pread(log, tail, LOG_TAIL_BYTES, from) : 0;
    if (log >= 0) {
        close(log);
    }
    tail[got > 0 ? got : 0] = 0;
    text_copy(does, STATUS_REASON_BYTES, "its log does not say what it does");
    for (unsigned at = 0; at < sizeof turns / sizeof turns[0]; at++) {
        size_t bytes = strlen(turns[at].line);
        for (const char *found = tail; (found = strstr(found, turns[at].line)) != NULL;) {
            found += bytes;
            if (found > last) {
                bool why = turns[at].does[strlen(turns[at].does) - 1] == ' ';
                last = found;
                (void)snprintf(does, STATUS_REASON_BYTES, "%s%.*s", turns[at].does,
                               why ? (int)strcspn(found, "\n") : 0, found);
            }
        }
    }
}

/* Is the directory locked (node_directory_hold)? Trying the lock could make an agent fail. */
static bool agent_runs(void)
{
    char line[256], inode[32];
    struct stat about;
    bool held = false;
    FILE *locks = stat("agent.lock", &about) == 0 ? fopen("/proc/locks", "re") : NULL;
    (void)snprintf(inode, sizeof inode, ":%lu ", (unsigned long)about.st_ino);
    while (locks != NULL && fgets(line, sizeof line, locks) != NULL) {
        held = held || (strstr(line, " FLOCK ") != NULL && strstr(line, inode) != NULL);
    }
    if (locks != NULL) {
        (void)fclose(locks);
    }
    return held;
}

/* --- Telling it --- */

static void print_node(const struct cluster *cluster, unsigned node,
                       const struct node_status *about)
{
    char name[SERVICE_NAME_BYTES];
    bool agent = agent_runs(), installed = service_is_installed(service_name(cluster, node, name));
    if (about->pid != 0) {
        printf("node %u of %u runs on this host, pid %ld; by its log %s\n", node,
               cluster_size(cluster), (long)about->pid, about->absence);
    } else {
        printf("node %u of %u is down on this host: %s\n", node, cluster_size(cluster),
               about->reason);
    }
    if (agent && about->pid == 0) {
        printf("  its agent runs; why the node does not: journalctl -u %s\n", name);
    } else if (!agent && installed) {
        printf("  its agent does not run; start it: systemctl start %s\n", name);
    } else if (!agent) {
        printf("  its agent does not run; start it: %s node install %s --bridge BRIDGE\n",
               command_name(), cluster->shown);
    }
}

bool node_status_is_removed(unsigned node)
{
    static const struct agent_seeds no_seeds;
    struct node_module module;
    const bool is_out = node_module_read(node, &module) == 0 &&
                        !member_follow(&module.parts.config, &module.roster, &no_seeds);
    explicit_bzero(&module, sizeof module);
    return is_out;
}

static void print_all(const struct cluster *cluster, unsigned node,
                      const struct cluster_status *status)
{
    uint8_t world[4];
    char address[INET_ADDRSTRLEN];
    cluster_world_address(cluster, world);
    (void)inet_ntop(AF_INET, world, address, sizeof address);
    if (node_status_is_removed(node)) {
        printf("node %u stays down: " MEMBER_REMOVED "; to delete its disk and keys: %s node "
               "uninstall %s --erase\n",
               node, command_name(), cluster->shown);
        return;
    }
    print_node(cluster, node, &status->nodes[node]);
    status_conditions_print(cluster, status);
    if (status->world_answers) {
        printf("the world answers at %s\n", address);
    } else {
        printf("the world: %s\n", status->world_reason);
    }
    printf("here: what happened to it: %s events %s   (its whole log: %s log %s %u)\n",
           command_name(), cluster->shown, command_name(), cluster->shown, node);
    printf("on the machine that made the cluster, with its directory: all nodes, and what to do: "
           "eidolon status DIR\n");
    if (status->nodes[node].pid == 0) {
        printf("to start this one: %s node start %s %u\n", command_name(), cluster->shown, node);
    }
}

enum outcome node_status_print(const struct cluster *cluster, unsigned node, bool json)
{
    static struct cluster_status status;
    struct node_status *about = &status.nodes[node];
    pid_t pid;
    memset(&status, 0, sizeof status);
    status.only = node;
    if (qemu_running(node, &pid)) {
        about->pid = pid;
        about->state = NODE_UP;
        about->unconfined = confinement_inspect(pid);
        read_turn(node, about->absence);
    } else if (node_status_is_removed(node)) {
        text_copy(about->reason, sizeof about->reason, MEMBER_REMOVED);
    } else {
        qemu_explain_absence(node, about->reason, sizeof about->reason);
    }
    status_world_knock(cluster, &status);
    text_copy(status.world_state, sizeof status.world_state,
              status.world_answers ? "running" : "none");
    const bool takes_part = about->pid != 0 && strstr(about->absence, TAKES_NO_PART) == NULL;
    status.state = !status.world_answers ? CLUSTER_NO_QUORUM
                   : takes_part          ? CLUSTER_OK
                                         : CLUSTER_DEGRADED;
    about->space = host_space_measure(node);
    status_conditions_judge(&status);
    if (json) {
        status_print_json(cluster, &status);
    } else {
        print_all(cluster, node, &status);
    }
    return status_outcome(&status);
}
