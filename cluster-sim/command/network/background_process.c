#include "cluster-sim/command/network/background_process.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/process.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/network/background.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/forward_rule.h"
#include "cluster-sim/command/state/placement.h"
#include "include/release.h"

static enum outcome wait_for_switch(const struct cluster *cluster)
{
    uint64_t deadline = clock_ms() + COMMAND_SPAWN_DEADLINE_MS;
    while (!background_alive()) {
        bool alive = process_alive("switch.pid", NULL);
        if (!alive || clock_ms() > deadline) {
            char line[256];
            file_last_line("switch.log", line, sizeof line);
            process_signal("switch.pid", SIGKILL);
            return outcome_fail(
                alive ? OUTCOME_TIMED_OUT : OUTCOME_FAILED,
                "the background process of %s %s%s%s%s %s/switch.log", cluster->shown,
                alive ? "does not answer" : "ended at once", line[0] != 0 ? ": " : "", line,
                line[0] != 0 ? "; its output is in" : " and left nothing in", cluster->shown);
        }
        sleep_ms(10);
    }
    return OUTCOME_OK;
}

static enum outcome end_by_signal(const struct cluster *cluster, int signal_number)
{
    return process_end("switch.pid", signal_number)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "the background process of %s does not end",
                              cluster->shown);
}

enum outcome background_process_start(const struct cluster *cluster)
{
    if (background_alive()) {
        return OUTCOME_OK;
    }
    pid_t pid;
    if (process_alive("switch.pid", &pid)) {
        progress("the background process (%ld) does not answer; it is replaced", (long)pid);
    }
    TRY(end_by_signal(cluster, SIGKILL));
    unlink("switch.log");
    char self[PATH_MAX];
    ssize_t length = readlink("/proc/self/exe", self, sizeof self - 1);
    if (length <= 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot find the path of this command: %s",
                            strerror(errno));
    }
    self[length] = 0;
    const char *const arguments[] = {self, "switch", cluster->directory, RELEASE_TEXT, NULL};
    int error = process_start(arguments, "switch.pid", "switch.log");
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot start the background process of %s: %s",
                            cluster->shown, strerror(error));
    }
    return wait_for_switch(cluster);
}

enum outcome background_process_need(const struct cluster *cluster)
{
    static struct cluster locked;
    if (cluster->lock >= 0 || background_alive()) {
        return cluster->lock >= 0 ? background_process_start(cluster) : OUTCOME_OK;
    }
    locked = *cluster;
    enum outcome outcome = cluster_lock(&locked);
    if (outcome == OUTCOME_OK) {
        outcome = background_process_start(&locked);
        cluster_unlock(&locked);
    }
    return outcome;
}

enum outcome background_process_restart(const struct cluster *cluster)
{
    TRY(end_by_signal(cluster, SIGTERM));
    return background_process_need(cluster);
}

enum outcome background_process_reload(const struct cluster *cluster)
{
    static struct background_call call;
    const enum status status = background_request(&call, COMMAND_CONTROL_DEADLINE_MS, "reload");
    return status == STATUS_OK || status == STATUS_CLOSED
               ? OUTCOME_OK
               : background_report(cluster, &call, "updating the background process", status);
}

enum outcome background_process_prepare(const struct cluster *cluster)
{
    return placement_of(cluster)->has_agents ? background_process_need(cluster) : OUTCOME_OK;
}

bool background_process_end(void)
{
    static struct background_call call;
    struct process process;
    bool found = process_find("switch.pid", &process);
    bool asked = background_request(&call, COMMAND_CONTROL_DEADLINE_MS, "quit") == STATUS_OK;
    bool exited = !found || (asked && process_wait(&process));
    /* Without its pid file, process_end no longer finds a process that is slow to exit. */
    bool ended = process_end("switch.pid", SIGTERM) && (exited || process_wait(&process));
    if (ended) {
        unlink("control.sock");
        unlink("port.sock");
    }
    return ended;
}

static bool keeps_port(const struct forward_rule *rule)
{
    return rule->target == FORWARD_TO_WORLD && !rule->is_udp && rule->listen[0] == 0 &&
           (rule->port == COMMAND_WORLD_TERMINAL_PORT || rule->port == COMMAND_WORLD_SSH_PORT ||
            rule->port == COMMAND_WORLD_DESKTOP_PORT || forward_rule_is_screen(rule));
}

void background_process_keep_ports(void)
{
    char text[COMMAND_SMALL_FILE_BYTES_MAX];
    char kept[COMMAND_SMALL_FILE_BYTES_MAX] = "";
    size_t bytes = 0;
    if (file_read("network", text, sizeof text, NULL) != 0) {
        return;
    }
    char *rest = text;
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        struct forward_rule rule;
        if (forward_rule_parse(line, &rule) && keeps_port(&rule) && bytes < sizeof kept / 2) {
            bytes += (size_t)snprintf(kept + bytes, sizeof kept - bytes, "%s\n", line);
        }
    }
    if (file_write("network", kept, bytes) != 0) {
        unlink("network");
    }
}

static enum outcome run_switch(const struct arguments *arguments)
{
    return background_run(arguments_word(arguments, 0));
}

/* RELEASE is only there to be seen by others (network/holders.h). */
const struct command cmd_switch = {
    .name = "switch",
    .form = "DIR [RELEASE]",
    .alone = run_switch,
};
