#include "cluster-sim/command/nodes/agents/agents.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/first_disk.h"
#include "include/agent/agent.h"

static struct background_call calls[COMMAND_NODES_MAX];
static char releases[COMMAND_NODES_MAX + 1][STATUS_WORD_BYTES];

/* --- Are they up? --- */

/* `qemu state WORD pid N reason TEXT` */
static void take_state(struct node_status *node, const char *text)
{
    const char *line = strstr(text, "qemu state ");
    char state[STATUS_WORD_BYTES] = "";
    long pid = 0;
    int used = 0;
    if (line == NULL ||
        sscanf(line, "qemu state %31s pid %ld reason %n", state, &pid, &used) != 2 || used == 0) {
        text_copy(node->absence, sizeof node->absence,
                  "its agent sent a reply that this release cannot read");
        return;
    }
    node->stays_down = strcmp(state, "stopped") == 0;
    node->pid = strcmp(state, "running") == 0 ? (pid_t)pid : 0;
    (void)snprintf(node->absence, sizeof node->absence, "%.*s", (int)strcspn(line + used, "\n"),
                   line + used);
}

static void take_backup(struct cluster_status *status, const char *text)
{
    const char *line = strstr(text, "backup last_ms ");
    unsigned long long last_ms;
    if (line != NULL && sscanf(line, "backup last_ms %llu", &last_ms) == 1 &&
        last_ms > status->backup_ms) {
        status->backup_ms = last_ms;
    }
    status->may_have_repository |= line != NULL && strstr(line, " files_only\n") == NULL;
}

static void take_space(struct node_status *node, const char *text)
{
    const char *line = strstr(text, "\nspace ");
    unsigned long long size, left, sparse;
    if (line != NULL &&
        sscanf(line, " space size %llu free %llu sparse %llu", &size, &left, &sparse) == 3) {
        node->space = (struct host_space){size, left, sparse};
    }
}

static void take_confinement(struct node_status *node, const char *text)
{
    const char *line = strstr(text, "\nunconfined ");
    char root, no_seccomp;
    if (line != NULL &&
        sscanf(line, " unconfined root %c no_seccomp %c", &root, &no_seccomp) == 2) {
        node->unconfined = (struct confinement_gaps){root == '1', no_seccomp == '1'};
    }
}

/* A `-` matches no conversion, and leaves its field empty. */
static void take_kernel(struct node_kernel *kernel, const char *text)
{
    const char *line = strstr(text, "\n" KERNEL_STATUS_PREFIX);
    char state[STATUS_WORD_BYTES] = "";
    if (line != NULL) {
        (void)sscanf(line, " kernel hash %32[0-9a-z] state %31s next %32[0-9a-f]", kernel->hash,
                     state, kernel->next);
        (void)sscanf(line, " kernel hash %*s state %*s next %*s failed %32[0-9a-f]",
                     kernel->failed);
        kernel->is_trial = strcmp(state, "trial") == 0;
    }
    line = strstr(text, "\nwatchdog ");
    if (line != NULL) {
        (void)sscanf(line, " watchdog state %31[a-z] device %31[0-9a-z]", kernel->watchdog,
                     kernel->watchdog_device);
    }
}

static void take_bundle(const struct cluster *cluster, unsigned node, struct node_status *about,
                        const char *text)
{
    const char *line = strstr(text, "\nbundle copying ");
    unsigned long long left_mib;
    about->bundle_left_mib =
        line != NULL && sscanf(line, " bundle copying left_mib %llu", &left_mib) == 1 ? left_mib
                                                                                      : 0;
    about->bundle_waits = strstr(text, "\nbundle waits\n") != NULL;
    if (about->bundle_waits) {
        return;
    }
    if (node_is_bare_metal(about)) {
        about->awaits_first_disk = first_disk_is_awaited(cluster, node);
    } else {
        bundle_node_was_seen(cluster, node);
    }
}

static void note_silence(struct node_status *about, unsigned node, const char *why)
{
    about->host_silent = true;
    about->pid = 0;
    about->machine = machine_kind_recall(node);
    about->never_seen = !bundle_node_is_known(node);
    about->is_replaced = bundle_replaces_disk(node);
    text_copy(about->absence, sizeof about->absence, why);
}

void agents_collect(const struct cluster *cluster, struct cluster_status *status)
{
    const uint64_t asked_ms = clock_ms();
    node_request_all(calls, cluster->members, COMMAND_STATUS_DEADLINE_MS, "agent status");
    const uint64_t delay_ms = clock_ms() - asked_ms;
    FOR_EACH_NODE (node, cluster->members) {
        struct node_status *about = &status->nodes[node];
        const struct background_call *call = &calls[node - 1];
        about->host_silent = call->status != STATUS_OK;
        about->host_refuses = call->status == STATUS_REFUSED;
        about->kernel = (struct node_kernel){0};
        about->unconfined = (struct confinement_gaps){0};
        about->awaits_first_disk = false;
        releases[node][0] = 0;
        if (about->host_silent) {
            note_silence(about, node, call->sentence);
            continue;
        }
        (void)sscanf(call->text, AGENT_RELEASE_PREFIX "%31s", releases[node]);
        about->machine = machine_kind_parse(call->text);
        machine_kind_remember(node, about->machine);
        take_state(about, call->text);
        take_space(about, call->text);
        take_confinement(about, call->text);
        take_kernel(&about->kernel, call->text);
        take_backup(status, call->text);
        (void)follow_report_take(&status->follow, call->text, delay_ms);
        take_bundle(cluster, node, about, call->text);
    }
}

const char *agents_release(unsigned node)
{
    return releases[node];
}

enum outcome agents_send_monitor(const struct cluster *cluster, const struct monitor_kind *kind,
                                 const uint8_t public_key[IDENTITY_PUBLIC_BYTES])
{
    char digits[2 * IDENTITY_PUBLIC_BYTES + 1], line[sizeof digits + 24];
    enum outcome outcome = OUTCOME_OK;
    format_hex(public_key, IDENTITY_PUBLIC_BYTES, digits);
    (void)snprintf(line, sizeof line, "agent %s %s", kind->request, digits);
    node_request_all(calls, cluster->members, COMMAND_MANAGEMENT_DEADLINE_MS, line);
    FOR_EACH_NODE (node, cluster->members) {
        if (calls[node - 1].status == STATUS_STALE) {
            return outcome_fail(OUTCOME_FAILED,
                                "the directory %s is out of date: its %s was revoked from another "
                                "copy, and stays revoked; use that copy, or replace all such keys: "
                                "%s monitor-key %s%s --new",
                                cluster->shown, kind->name, command_name(), cluster->shown,
                                kind->option);
        }
        if (calls[node - 1].status != STATUS_OK) {
            outcome = outcome_fail(OUTCOME_DEGRADED,
                                   "the host of node %u has not heard of the key: %s; run this "
                                   "again when it answers: %s monitor-key %s%s",
                                   node, calls[node - 1].sentence, command_name(), cluster->shown,
                                   kind->option);
        }
    }
    return outcome;
}

enum outcome agents_revoke_follow_key(const struct cluster *cluster)
{
    node_request_all(calls, cluster->members, COMMAND_MANAGEMENT_DEADLINE_MS,
                     "agent follow-key none");
    FOR_EACH_NODE (node, cluster->members) {
        /* INVALID: its release has no such key. */
        if (calls[node - 1].status != STATUS_OK && calls[node - 1].status != STATUS_INVALID) {
            return outcome_fail(OUTCOME_FAILED, "node %u may still admit the follow key: %s", node,
                                calls[node - 1].sentence);
        }
    }
    (void)unlink(MONITOR_FOLLOW_KEPT_FILE);
    return OUTCOME_OK;
}

void agents_note_backup(const struct cluster *cluster, bool is_file)
{
    node_request_all(calls, cluster->members, COMMAND_STATUS_DEADLINE_MS,
                     is_file ? "agent backup file" : "agent backup");
}

void agents_unasked(const struct cluster *cluster, struct cluster_status *status)
{
    FOR_EACH_NODE (node, cluster->members) {
        note_silence(&status->nodes[node], node,
                     "its host was not asked, as the background process does not run here");
    }
}

/* --- Starting and ending --- */

enum outcome agents_send_to_node(const struct cluster *cluster, unsigned node, const char *verb)
{
    struct background_call *call = &calls[node - 1];
    (void)cluster;
    const enum status status = node_request(call, node, COMMAND_AGENT_END_MS, "agent %s", verb);
    return status == STATUS_OK
               ? OUTCOME_OK
               : outcome_fail(status == STATUS_TIMED_OUT ? OUTCOME_TIMED_OUT : OUTCOME_FAILED,
                              "%s of node %u failed: %s",
                              strcmp(verb, "leave") == 0 ? "stop" : verb, node, call->sentence);
}

unsigned agents_send_to_all(const struct cluster *cluster, const char *verb,
                            enum status replies[COMMAND_NODES_MAX + 1])
{
    char line[32];
    const bool stops = strcmp(verb, "stop") == 0;
    unsigned failures = 0;
    (void)snprintf(line, sizeof line, "agent %s", verb);
    node_request_all(calls, cluster->members, COMMAND_AGENT_END_MS, line);
    FOR_EACH_NODE (node, cluster->members) {
        replies[node] = calls[node - 1].status;
        /* One that was never seen has nothing to end. */
        if (replies[node] == STATUS_OK || (stops && !bundle_node_is_known(node))) {
            continue;
        }
        failures++;
        if (stops || replies[node] != STATUS_BUSY) {
            progress("%s of node %u failed: %s", verb, node, calls[node - 1].sentence);
        }
    }
    return failures;
}

/* --- Logs --- */

enum outcome agents_read_log(unsigned node, bool older, uint64_t from, struct log_piece *piece)
{
    struct background_call *call = &calls[node - 1];
    unsigned long long next = from;
    const enum status status = node_request(call, node, COMMAND_MANAGEMENT_DEADLINE_MS,
                                            "agent log %s%llu", older ? "older " : "", next);
    piece->bytes = 0;
    piece->next = from;
    piece->failure = call->sentence;
    if (older && (status == STATUS_INVALID || status == STATUS_IO_ERROR)) {
        return OUTCOME_OK; /* bare metal, or no such file */
    }
    if (status != STATUS_OK) {
        return status == STATUS_TIMED_OUT ? OUTCOME_TIMED_OUT : OUTCOME_FAILED;
    }
    const char *data = strstr(call->text, "\ndata ");
    if (sscanf(call->text, "log next %llu", &next) != 1 ||
        (data != NULL && sodium_base642bin((uint8_t *)piece->text, sizeof piece->text, data + 6,
                                           strcspn(data + 6, "\n"), NULL, &piece->bytes, NULL,
                                           sodium_base64_VARIANT_ORIGINAL) != 0) ||
        next < from + piece->bytes) {
        piece->failure = "its agent gave an answer that this release cannot read";
        return OUTCOME_FAILED;
    }
    piece->next = next;
    return OUTCOME_OK;
}
