#include "cluster-sim/command/nodes/status/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/process.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/network/management.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/first_disk.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/node_settings.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/status/judge.h"
#include "cluster-sim/command/nodes/status/leaders.h"
#include "cluster-sim/command/nodes/status/world.h"
#include "cluster-sim/command/state/placement.h"
#include "include/management.h"
#include "include/release.h"

/* --- Parsing --- */

/* The word after ` key ` in `line`, before any reason; empty if absent. */
static void get_word(const char *line, const char *key, char word[STATUS_WORD_BYTES])
{
    word[0] = 0;
    const char *end = strstr(line, " reason ");
    size_t key_bytes = strlen(key);
    for (const char *at = strchr(line, ' '); at != NULL && (end == NULL || at < end); at = strchr(at + 1, ' ')) {
        if (strncmp(at + 1, key, key_bytes) == 0 && at[1 + key_bytes] == ' ') {
            const char *value = at + 1 + key_bytes + 1;
            snprintf(word, STATUS_WORD_BYTES, "%.*s", (int)strcspn(value, " "), value);
            return;
        }
    }
}

static uint64_t get_number(const char *line, const char *key)
{
    char word[STATUS_WORD_BYTES];
    uint64_t number = 0;
    get_word(line, key, word);
    return parse_number(word, 0, INT64_MAX, &number) ? number : 0;
}

static void get_reason(const char *line, char reason[STATUS_REASON_BYTES])
{
    const char *at = strstr(line, " reason ");
    text_copy(reason, STATUS_REASON_BYTES, at == NULL ? "" : at + strlen(" reason "));
}

static void parse_world(struct node_status *node, const char *line)
{
    const char *name = line + strlen("world ");
    snprintf(node->world_name, sizeof node->world_name, "%.*s", (int)strcspn(name, " "), name);
    get_word(line, "state", node->world_state);
    node->world_host = get_number(line, "host") == 1;
    node->world_epoch = get_number(line, "epoch");
    node->world_committed = get_number(line, "committed");
    node->world_resumed = get_number(line, "resumed");
    get_word(line, "digest", node->world_digest);
    get_reason(line, node->world_reason);
}

static void parse_peer(struct node_status *node, const char *line)
{
    unsigned number;
    if (sscanf(line, "peer %u", &number) == 1 && number >= 1 && number <= COMMAND_NODES_MAX) {
        node->peers[number].known = true;
        node->peers[number].link = get_number(line, "link") == 1;
        const uint64_t heard_ms = get_number(line, "heard_ms");
        node->peers[number].silent_ms = heard_ms == UINT32_MAX ? node->uptime_ms : heard_ms;
        char role[STATUS_WORD_BYTES], behind[STATUS_WORD_BYTES];
        get_word(line, "role", role);
        node->peers[number].is_voter = strcmp(role, "voter") == 0;
        node->peers[number].is_unmatched = get_number(line, "match_index") == 0;
        get_word(line, "behind_ms", behind);
        node->peers[number].behind_known =
            parse_number(behind, 0, INT64_MAX, &node->peers[number].behind_ms);
    }
}

static void parse_disk_health(struct node_status *node, const char *line)
{
    snprintf(node->disk_health, sizeof node->disk_health, "%.*s", (int)strcspn(line + 12, " "), line + 12);
    node->disk_takes_us = get_number(line, "takes_us");
    node->disk_others_us = get_number(line, "others_us");
}

static void parse_behind(struct node_status *node, const char *line)
{
    node->tells_behind = true;
    node->own_behind_ms = get_number(line, "ms");
    node->disk_behind_ms = get_number(line, "disk_ms");
    get_word(line, "start", node->start);
    node->start_done = get_number(line, "done");
    node->start_all = get_number(line, "of");
}

static void parse_health(struct world_health *health, const char *line)
{
    const char *names = strstr(line, " exhausted ");
    names = names == NULL ? "-" : names + strlen(" exhausted ");
    get_word(line, "isolation", health->isolation);
    health->stalled_ms = get_number(line, "stalled_ms");
    health->damaged_ms = get_number(line, "damaged_ms");
    snprintf(health->exhausted, sizeof health->exhausted, "%.*s",
             names[0] == '-' ? 0 : (int)strcspn(names, " "), names);
}

static void parse_notice(struct node_status *node, const char *line)
{
    if (node->notice_count < ABI_NOTICES_MAX) {
        struct world_notice *notice = &node->notices[node->notice_count++];
        const char *text = strstr(line, " reason ");
        notice->overdue = get_number(line, "overdue") == 1;
        text_copy(notice->text, sizeof notice->text, text == NULL ? "" : text + strlen(" reason "));
        if (strncmp(notice->text, "- objects ", 10) == 0) {
            node->health.objects_lost_ms = get_number(notice->text, "lost_ms");
            node->health.objects_point = get_number(notice->text, "point");
            node->health.objects_upgrading = get_number(notice->text, "upgrade") == 1;
        } else if (strncmp(notice->text, "- servers ", 10) == 0) {
            node->health.servers_lost_ms = get_number(notice->text, "lost_ms");
            node->health.servers_point = get_number(notice->text, "point");
        }
    }
}

static void parse_condition(struct node_status *node, const char *line)
{
    char name[STATUS_WORD_BYTES], reason[STATUS_REASON_BYTES];
    get_word(line, "kind", name);
    get_reason(line, reason);
    for (enum condition_kind kind = 0; kind < CONDITION_KINDS; kind++) {
        if (strcmp(name, condition_types[kind].name) == 0) {
            text_copy(node->conditions[kind].text, CONDITION_TEXT_BYTES, reason);
        }
    }
}

static void parse_line(struct node_status *node, const char *line)
{
    status_past_take(&node->past, line);
    status_store_take(&node->store, line);
    status_roster_take(&node->roster, line);
    if (strncmp(line, "release ", 8) == 0) {
        snprintf(node->release, sizeof node->release, "%.*s", (int)strcspn(line + 8, " "), line + 8);
    } else if (strncmp(line, "node ", 5) == 0) {
        get_word(line, "incarnation", node->incarnation);
        node->boot = get_number(line, "boot");
        node->uptime_ms = get_number(line, "uptime_ms");
    } else if (strncmp(line, "formats ", 8) == 0) {
        node->can_finalize = true;
        node->is_finalized = get_number(line, "finalized") == 1;
    } else if (strncmp(line, "throttled ", 10) == 0) {
        node->health.throttled_pid = get_number(line, "pid");
        get_word(line, "name", node->health.throttled);
    } else if (strncmp(line, "processor ", 10) == 0) {
        (void)sscanf(line, "processor lacks %*s has %lx", &node->cpu_features);
        get_word(line, "lacks", node->lacks);
        node->lacks[0] = node->lacks[0] == '-' ? 0 : node->lacks[0];
    } else if (strncmp(line, "features missing ", 17) == 0) {
        text_copy(node->missing_features, sizeof node->missing_features, line + 17);
    } else if (strncmp(line, "raft ", 5) == 0) {
        get_word(line, "role", node->role);
        node->term = get_number(line, "term");
        node->commit_index = get_number(line, "commit_index");
        node->applied_index = get_number(line, "applied_index");
        node->last_index = get_number(line, "last_index");
        node->leader = get_number(line, "leader");
        node->voter = get_number(line, "voter") == 1;
        node->majority = get_number(line, "majority") == 1;
    } else if (strncmp(line, "disk ", 5) == 0) {
        get_word(line, "state", node->disk_state);
        char reason[STATUS_REASON_BYTES];
        get_reason(line, reason);
        if (strstr(reason, MANAGEMENT_DISK_INTACT) != NULL) {
            text_copy(node->reason, sizeof node->reason, reason);
        } else if (strcmp(node->disk_state, "ok") != 0) {
            snprintf(node->reason, sizeof node->reason, "disk %s%s%.250s", node->disk_state, reason[0] != 0 ? ": " : "", reason);
        }
    } else if (strncmp(line, "disk_health ", 12) == 0) {
        parse_disk_health(node, line);
    } else if (strncmp(line, "behind ", 7) == 0) {
        parse_behind(node, line);
    } else if (strncmp(line, "time ", 5) == 0) {
        get_word(line, "source", node->time_source);
        get_word(line, "asks", node->time_server);
        get_word(line, "refusal", node->time_refusal);
    } else if (strncmp(line, "machine ", 8) == 0) {
        get_word(line, "accelerator", node->accelerator);
    } else if (strncmp(line, "timers ", 7) == 0) {
        node->election_timeout_ms = get_number(line, "election_ms");
        get_word(line, "cause", node->timers_cause);
    } else if (strncmp(line, "cores ", 6) == 0) {
        node->cores_configured = get_number(line, "configured");
        node->cores_online = get_number(line, "online");
    } else if (strncmp(line, "vlan ", 5) == 0) {
        get_word(line, "setting", node->vlan);
    } else if (strncmp(line, "network ", 8) == 0) {
        get_word(line, "reach", node->reach);
    } else if (strncmp(line, "peer ", 5) == 0) {
        parse_peer(node, line);
    } else if (strncmp(line, "world ", 6) == 0 && node->world_name[0] == 0) {
        parse_world(node, line);
    } else if (strncmp(line, "health ", 7) == 0) {
        parse_health(&node->health, line);
    } else if (strncmp(line, "condition ", 10) == 0) {
        parse_condition(node, line);
    } else if (strncmp(line, "notice ", 7) == 0) {
        parse_notice(node, line);
    } else if (strncmp(line, "move ", 5) == 0) {
        get_word(line, "state", node->move_state);
        node->move_stopped_us = get_number(line, "stopped_us");
        get_reason(line, node->move_reason);
    } else if (strncmp(line, "last_words ", 11) == 0) {
        text_copy(node->last_words, sizeof node->last_words, line + 11);
    }
}

/* The answer to a `status` command of one node. Fields that are absent stay as they are. */
void status_take_answer(struct node_status *node, const char *answer)
{
    node->answered = true;
    text_copy(node->release, sizeof node->release, RELEASE_TEXT_FIRST);
    for (const char *line = answer; *line != 0;) {
        char copy[1024];
        size_t bytes = strcspn(line, "\n");
        snprintf(copy, sizeof copy, "%.*s", (int)bytes, line);
        parse_line(node, copy);
        line += line[bytes] == '\n' ? bytes + 1 : bytes;
    }
}

/* --- Asking --- */

static struct background_call calls[COMMAND_NODES_MAX + 1];       /* [0]: info; [node]: its status */

static void parse_fault(const char *line, char *faults, size_t faults_bytes)
{
    unsigned from, to;
    char part[64] = "";
    if (sscanf(line, "isolated %u", &from) == 1) {
        snprintf(part, sizeof part, "node %u is isolated", from);
    } else if (sscanf(line, "cut %u %u", &from, &to) == 2) {
        char ends[2][16] = {"outside", "outside"};
        if (from != 0) {
            snprintf(ends[0], sizeof ends[0], "node %u", from);
        }
        if (to != 0) {
            snprintf(ends[1], sizeof ends[1], "node %u", to);
        }
        snprintf(part, sizeof part, "cut from %s to %s", ends[0], ends[1]);
    } else {
        return;
    }
    size_t used = strlen(faults);
    snprintf(faults + used, faults_bytes - used, "%s%s", used > 0 ? "; " : "", part);
}

static void parse_info(struct cluster_status *status, char *text)
{
    char *rest = text;
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        unsigned target, port, host_port;
        char address; /* only a forward that is not on 127.0.0.1 has one */
        if (sscanf(line, "forward %u %u %u %c", &target, &port, &host_port, &address) == 3 &&
            target == 0) {
            status->attach_port = port == COMMAND_WORLD_TERMINAL_PORT ? host_port : status->attach_port;
            status->ssh_port = port == COMMAND_WORLD_SSH_PORT ? host_port : status->ssh_port;
        }
        if (sscanf(line, "world_sender %u", &target) == 1 && target <= COMMAND_NODES_MAX) {
            status->world_sender = target;
        }
        parse_fault(line, status->faults, sizeof status->faults);
    }
}

static void ask_through_switch(const struct cluster *cluster, struct cluster_status *status)
{
    background_call_start(&calls[0], "info");
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        if (status->nodes[node].pid != 0) {
            node_request_start(&calls[node], node, COMMAND_STATUS_DEADLINE_MS, "status");
        } else {
            calls[node].descriptor = -1;
            calls[node].status = STATUS_CLOSED;
        }
    }
    background_calls_wait(calls, COMMAND_NODES_MAX + 1, clock_ms() + COMMAND_STATUS_DEADLINE_MS + 500);
    status->background_alive = calls[0].status == STATUS_OK;
    status->background_runs = process_alive("switch.pid", NULL);
    if (status->background_alive) {
        parse_info(status, calls[0].text);
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (calls[node].status == STATUS_OK) {
            status_take_answer(&status->nodes[node], calls[node].text);
        }
    }
}

/* The answer of a node that is asked directly. */
static void take_direct_answer(void *context, unsigned node, uint64_t ticket, enum status result, const char *answer)
{
    (void)ticket;
    struct cluster_status *status = context;
    if (result == STATUS_OK) {
        status_take_answer(&status->nodes[node], answer);
    }
}

/* Without the background process the ports are free for us. */
static void ask_directly(const struct cluster *cluster, struct cluster_status *status)
{
    static struct management_link links[COMMAND_NODES_MAX + 1];
    static struct poll_set set;
    uint64_t deadline_ms = clock_ms() + COMMAND_STATUS_DEADLINE_MS;
    FOR_EACH_NODE (node, cluster->members) {
        management_init(&links[node], node, take_direct_answer, status);
        if (status->nodes[node].pid != 0 && management_submit(&links[node], "status", deadline_ms, 0) != STATUS_OK) {
            continue;
        }
    }
    for (;;) {
        uint64_t now_ms = clock_ms();
        unsigned waiting = 0;
        set.count = 0;
        set.timeout_ms = 50;
        FOR_EACH_NODE (node, cluster->members) {
            if (links[node].request_count > 0) {
                waiting++;
                management_fill(&links[node], &set, now_ms);
            }
        }
        if (waiting == 0) {
            break;
        }
        if (poll(set.entries, (nfds_t)set.count, (int)set.timeout_ms) < 0) {
            set.count = 0;
        }
        FOR_EACH_NODE (node, cluster->members) {
            if (links[node].request_count > 0) {
                management_serve(&links[node], &set, clock_ms());
            }
        }
    }
    FOR_EACH_NODE (node, cluster->members) {
        management_close(&links[node]);
    }
}

/* Why a node has no QEMU, or does not answer. Of one on a host its agent said the first. */
static void explain_absences(const struct cluster *cluster, struct cluster_status *status)
{
    static const char silent[] = "its QEMU runs, but its management port does not answer";
    FOR_EACH_NODE (number, cluster->members) {
        struct node_status *node = &status->nodes[number];
        char path[NODE_PATH_BYTES], line[200];
        if (node->answered || (node->pid == 0 && node->absence[0] != 0)) {
            continue;
        }
        if (node->pid == 0) {
            qemu_explain_absence(number, node->absence, sizeof node->absence);
        } else if (node_is_bare_metal(node)) {
            text_copy(node->absence, sizeof node->absence, "it runs, but has not answered in time");
        } else if (placement_of(cluster)->has_agents) {
            text_copy(node->absence, sizeof node->absence, silent);
        } else {
            file_last_line(node_path(path, number, "node.log"), line, sizeof line);
            snprintf(node->absence, sizeof node->absence, "%s%s%s", silent,
                     line[0] != 0 ? "; last line of its log: " : "; its log is empty", line);
        }
    }
}

/* A node that seems to catch up may be one to which the leader gives nothing. */
static void find_older_joiner(const struct cluster *cluster, struct cluster_status *status)
{
    static struct background_call call;
    unsigned count = 0, older = 0, joining = 0;
    FOR_EACH_NODE (node, cluster->members) {
        joining += status->nodes[node].need == NEED_TIME && !status->nodes[node].voter;
    }
    if (joining == 0 || status->leader == 0 ||
        node_request(&call, status->leader, COMMAND_STATUS_DEADLINE_MS, "moments") != STATUS_OK) {
        return;
    }
    const char *named = strstr(call.text, " older ");
    if (sscanf(call.text, "moments count %u", &count) == 1 && count > 0 && named != NULL && sscanf(named, " older %u", &older) == 1 &&
        cluster_has(cluster, older) && status->nodes[older].need == NEED_TIME) {
        status->nodes[older].need = NEED_UPGRADE;
        text_copy(status->nodes[older].reason, sizeof status->nodes[older].reason, "it cannot join, as the world has moments and its release knows none");
    }
}

bool status_is_finalized(const struct cluster *cluster, const struct cluster_status *status)
{
    bool is_finalized = false;
    FOR_EACH_NODE (node, cluster->members) {
        is_finalized |= status->nodes[node].is_finalized;
    }
    return is_finalized;
}

/* An older node with a usable disk only seems to be cut off. */
static void find_excluded(const struct cluster *cluster, struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members) {
        struct node_status *about = &status->nodes[node];
        if (about->answered && strcmp(about->disk_state, "ok") == 0 && !about->can_finalize &&
            status_is_finalized(cluster, status)) {
            about->need = NEED_UPGRADE;
            text_copy(about->reason, sizeof about->reason,
                      "it cannot join, as the cluster is finalized and its release is before 0.12");
        }
    }
}

static void ask_all(const struct cluster *cluster, struct cluster_status *status)
{
    memset(status, 0, sizeof *status);
    node_ops(cluster)->survey(cluster, status);
    ask_through_switch(cluster, status);
    if (calls[0].status == STATUS_CLOSED && !placement_of(cluster)->has_agents) {
        ask_directly(cluster, status);
    }
}

void status_collect(const struct cluster *cluster, struct cluster_status *status)
{
    ask_all(cluster, status);
    /* An election is no loss of the quorum, unless it does not end. */
    const uint64_t deadline_ms = clock_ms() + COMMAND_STATUS_ELECTION_MS;
    while (status_is_electing(cluster, status) && clock_ms() < deadline_ms) {
        sleep_ms(COMMAND_STATUS_ELECTION_POLL_MS);
        ask_all(cluster, status);
    }
    /* The answers may be from before and after an election. Later ones are all from after it. */
    if (node_set_count(status_leader_claims(cluster, status)) > 1) {
        ask_all(cluster, status);
    }
    explain_absences(cluster, status);
    first_disk_withhold(cluster, status);
    status->blind = status_is_blind(cluster, status);
    if (status->blind) {
        status_world_knock(cluster, status);
    }
    status_judge(cluster, status);
    find_older_joiner(cluster, status);
    find_excluded(cluster, status);
}

enum outcome status_require_world(const struct cluster *cluster, const struct cluster_status *status, const char *what)
{
    if (status->undeployed) {
        return outcome_fail(OUTCOME_NO_QUORUM, "%s failed: no host of %s has its node yet; install them: %s deploy %s", what,
                            cluster->shown, command_name(), cluster->shown);
    }
    if (status->state == CLUSTER_STOPPED) {
        return outcome_fail(OUTCOME_NO_QUORUM, "%s failed: the cluster in %s is stopped; start it with: %s start %s", what, cluster->shown,
                            command_name(), cluster->shown);
    }
    if (!status->background_alive) {
        return outcome_fail(OUTCOME_FAILED, "%s failed: the background process of %s is not running; start it with: %s start %s", what,
                            cluster->shown, command_name(), cluster->shown);
    }
    if (status_is_blocked(status)) {
        return outcome_fail(OUTCOME_NO_QUORUM, "%s failed: %s; the ways out: %s status %s", what,
                            status->nodes[status->leader].conditions[CONDITION_WORLD_BLOCKED].text,
                            command_name(), cluster->shown);
    }
    if (status->state == CLUSTER_NO_QUORUM && status->blind) {
        return outcome_fail(OUTCOME_NO_QUORUM,
                            "%s failed: nobody knows how the world of %s is: %s; look at: %s status %s",
                            what, cluster->shown, status->world_reason, command_name(),
                            cluster->shown);
    }
    if (status->state == CLUSTER_NO_QUORUM) {
        return outcome_fail(
            OUTCOME_NO_QUORUM,
            "%s failed: no quorum in %s, so the world is paused; look at: %s status %s", what,
            cluster->shown, command_name(), cluster->shown);
    }
    if (status_lacks_address(status)) {
        return outcome_fail(OUTCOME_DEGRADED, "%s failed: %s; %s", what,
                            status->nodes[status->leader].conditions[CONDITION_ADDRESS_TAKEN].text,
                            condition_types[CONDITION_ADDRESS_TAKEN].advice);
    }
    if (status_lacks_features(cluster, status)) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "%s failed: the world is paused, and intact: it has seen processor "
                            "features that no running node has; node %u lacks %s; what to do: %s "
                            "status %s",
                            what, status->leader, status->nodes[status->leader].missing_features,
                            command_name(), cluster->shown);
    }
    if (strcmp(status->world_state, "stopped") == 0 && cluster->world_program == BOOT_WORLD_LINUX) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "%s failed: the world is stopped: %s; all that it holds is kept; to "
                            "boot it with its files: %s world reboot %s --cold; to delete it all: "
                            "%s world reset %s; other choices: %s status %s",
                            what, status->world_reason, command_name(), cluster->shown,
                            command_name(), cluster->shown,
                            command_name(), cluster->shown);
    }
    if (strcmp(status->world_state, "stopped") == 0) {
        return outcome_fail(
            OUTCOME_DEGRADED,
            "%s failed: the world is stopped: %s; all that it holds is kept until somebody runs "
            "`%s world reset %s`; what to do first: %s status %s",
            what, status->world_reason[0] != 0 ? status->world_reason : "no reason is known",
            command_name(), cluster->shown, command_name(), cluster->shown);
    }
    return OUTCOME_OK;
}

void status_ask_background(struct cluster_status *status)
{
    memset(status, 0, sizeof *status);
    status->background_alive =
        background_request(&calls[0], COMMAND_STATUS_DEADLINE_MS + 500, "info") == STATUS_OK;
    if (status->background_alive) {
        parse_info(status, calls[0].text);
    }
}

static bool world_address_answers(const struct cluster *cluster, struct cluster_status *status)
{
    if (background_process_need(cluster) != OUTCOME_OK) {
        return false;
    }
    status_ask_background(status);
    if (status->background_alive) {
        status_world_knock(cluster, status);
    }
    return status->world_answers;
}

static bool last_sender_runs_world(struct cluster_status *status)
{
    status_ask_background(status);
    const unsigned sender = status->world_sender;
    if (sender == 0 ||
        node_request(&calls[sender], sender, COMMAND_STATUS_DEADLINE_MS, "status") != STATUS_OK) {
        return false;
    }
    struct node_status *node = &status->nodes[sender];
    status_take_answer(node, calls[sender].text);
    return node->majority && node->world_host && strcmp(node->world_state, "stopped") != 0;
}

enum outcome status_reach_world(const struct cluster *cluster, struct cluster_status *status,
                                const char *what, uint64_t deadline_ms)
{
    bool reached = placement_of(cluster)->has_world_address ? world_address_answers(cluster, status)
                                                            : last_sender_runs_world(status);
    const enum outcome outcome = reached ? OUTCOME_OK : status_await_world(cluster, status, what, deadline_ms);
    if (!reached && outcome == OUTCOME_OK && placement_of(cluster)->has_world_address) {
        static struct cluster current; /* another directory may have changed the world's address */
        current = *cluster;
        node_settings_refresh(&current, status, false);
        status_ask_background(status);
    }
    return outcome;
}

enum outcome status_await_world(const struct cluster *cluster, struct cluster_status *status, const char *what, uint64_t deadline_ms)
{
    uint64_t wait_end_ms = clock_ms() + COMMAND_ELECTION_WAIT_MS;
    if (deadline_ms != 0 && deadline_ms < wait_end_ms) {
        wait_end_ms = deadline_ms;
    }
    for (;;) {
        status_collect(cluster, status);
        node_set running = 0;
        FOR_EACH_NODE (node, cluster->members) {
            running |= status->nodes[node].pid != 0 || status->nodes[node].host_silent ? node_set_of(node) : 0;
        }
        bool may_come = status->background_alive && !status_is_blocked(status) &&
                        node_set_is_majority(running, status_voters(cluster, status));
        if (status->host != 0 || status->world_answers || !may_come || clock_ms() >= wait_end_ms) {
            return status_require_world(cluster, status, what);
        }
        sleep_ms(50);
    }
}
