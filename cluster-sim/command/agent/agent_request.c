/* Handles the owner's requests to a node's agent (include/agent/agent.h). */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/agent/agent.h"
#include "cluster-sim/command/agent/node_directory.h"
#include "cluster-sim/command/agent/status_socket.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/confinement.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/status/past.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/disk_cache.h"
#include "cluster-sim/command/state/follow_report.h"
#include "cluster-sim/command/state/host_space.h"
#include "include/agent/agent.h"
#include "include/agent/rules.h"
#include "include/release.h"

enum { ANSWER_BYTES = OWNER_ANSWER_BYTES_MAX + 1, REASON_BYTES = 320 };

static void answer(struct agent *agent, uint64_t ticket, const char *text)
{
    owner_server_answer(agent->listener.server, ticket, text);
}

/* As pread, on one of the node's files. A missing file is empty. */
static ssize_t read_file(const struct agent *agent, const char *name, void *buffer, size_t bytes,
                         uint64_t from, struct stat *about)
{
    char path[NODE_PATH_BYTES];
    const int descriptor = open(node_path(path, agent->node, name), O_RDONLY | O_CLOEXEC);
    about->st_size = 0;
    if (descriptor < 0) {
        return 0;
    }
    ssize_t got = pread(descriptor, buffer, bytes, (off_t)from);
    got = fstat(descriptor, about) == 0 ? got : -1;
    close(descriptor);
    return got;
}

/* `agent disk FROM BYTES` */
static void answer_disk_data(struct agent *agent, const struct owner_request *request,
                             const char *arguments)
{
    static uint8_t data[OWNER_DATA_BYTES_MAX];
    char first[24], second[24], more, text[REASON_BYTES];
    uint64_t from, bytes;
    struct stat about;
    if (!request->wants_data || sscanf(arguments, "%23s %23s%c", first, second, &more) != 2 ||
        !parse_number(first, 0, INT64_MAX, &from) ||
        !parse_number(second, 1, sizeof data, &bytes)) {
        answer(agent, request->ticket,
               "error INVALID FROM BYTES needs a binary request, for at most 64 KiB\n");
        return;
    }
    const ssize_t got = read_file(agent, "disk.img", data, bytes, from, &about);
    if (got < 0) {
        (void)snprintf(text, sizeof text, "error IO_ERROR %s\n", strerror(errno));
        answer(agent, request->ticket, text);
        return;
    }
    (void)snprintf(text, sizeof text, "disk bytes %zd of %llu\nok\n", got,
                   (unsigned long long)about.st_size);
    owner_server_answer_data(agent->listener.server, request->ticket, text, data, (size_t)got);
}

/* Bytes of a log from `from` on. */
static void answer_piece(struct agent *agent, uint64_t ticket, const char *file, const char *from)
{
    static uint8_t piece[AGENT_LOG_PIECE_BYTES];
    static char text[ANSWER_BYTES];
    struct stat about;
    uint64_t at;
    if (!parse_number(from, 0, INT64_MAX, &at)) {
        answer(agent, ticket, "error INVALID a place in a file is a whole number\n");
        return;
    }
    const ssize_t got = read_file(agent, file, piece, sizeof piece, at, &about);
    if (got < 0) {
        (void)snprintf(text, sizeof text, "error IO_ERROR %s\n", strerror(errno));
    } else {
        uint64_t next = at + (uint64_t)got;
        int length = snprintf(text, sizeof text, "log next %llu end %d\n", (unsigned long long)next,
                              next >= (uint64_t)about.st_size);
        if (got > 0) {
            length += snprintf(text + length, sizeof text - (size_t)length, "data ");
            sodium_bin2base64(text + length, sizeof text - (size_t)length - 8, piece, (size_t)got,
                              sodium_base64_VARIANT_ORIGINAL);
            strcat(text, "\n");
        }
        strcat(text, "ok\n");
    }
    answer(agent, ticket, text);
}

static const char *uncache(const struct agent *agent, const char *from)
{
    uint64_t at;
    if (!parse_number(from, 0, DISK_BYTES_MAX, &at)) {
        return "error INVALID a place in a file is a whole number\n";
    }
    return disk_cache_drop_piece(agent->node, at) == 0
               ? "ok\n"
               : "error IO_ERROR the host cannot open the disk\n";
}

static void answer_status(struct agent *agent, uint64_t ticket)
{
    char text[REASON_BYTES + FOLLOW_LINE_BYTES + 352], reason[REASON_BYTES] = "-";
    char backup[64] = "", gaps[48] = "", follow[FOLLOW_LINE_BYTES];
    const struct host_space space = host_space_measure(agent->node);
    uint64_t backup_ms = status_past_backup_ms(agent->node);
    pid_t pid = 0;
    bool runs = qemu_running(agent->node, &pid);
    if (agent->member.is_removed) {
        text_copy(reason, sizeof reason, MEMBER_REMOVED);
    } else if (!runs) {
        qemu_explain_absence(agent->node, reason, sizeof reason);
    }
    if (backup_ms != 0) {
        (void)snprintf(backup, sizeof backup, "backup last_ms %llu%s\n",
                       (unsigned long long)backup_ms,
                       status_past_has_only_files(agent->node) ? " files_only" : "");
    }
    if (runs && agent->link.state == MANAGEMENT_READY) {
        const struct confinement_gaps found = confinement_inspect(pid);
        (void)snprintf(gaps, sizeof gaps, "unconfined root %d no_seccomp %d\n", found.is_root,
                       found.lacks_seccomp);
    }
    (void)snprintf(text, sizeof text,
                   AGENT_RELEASE_PREFIX RELEASE_TEXT
                   "\nspace size %llu free %llu sparse %llu\n"
                   "%s%s%s%sqemu state %s pid %ld reason %s\nok\n",
                   (unsigned long long)space.size_bytes, (unsigned long long)space.free_bytes,
                   (unsigned long long)space.sparse_bytes, backup, follow_report_load(follow), gaps,
                   node_directory_waits() ? "bundle waits\n" : "",
                   runs            ? "running"
                   : agent->wanted ? "failed"
                                   : "stopped",
                   runs ? (long)pid : 0, reason);
    answer(agent, ticket, text);
}

/* With what waits there the cluster may have gone on: the disk of before must not meet it. */
static void answer_start(struct agent *agent, uint64_t ticket)
{
    if (node_directory_waits()) {
        answer(agent, ticket, "error BUSY another world waits there; `eidolon start` settles it\n");
        return;
    }
    if (agent->member.is_removed) {
        answer(agent, ticket, "error REFUSED " MEMBER_REMOVED "\n");
        return;
    }
    agent_want(agent);
    answer(agent, ticket, "ok\n");
}

void agent_answer_end(struct agent *agent, uint64_t ticket, int signal_number, const char *note)
{
    answer(agent, ticket,
           agent_end(agent, signal_number, note) == OUTCOME_OK
               ? "ok\n"
               : "error IO_ERROR its QEMU does not end, not even by SIGKILL\n");
}

static void answer_lose_disk(struct agent *agent, uint64_t ticket, bool keep)
{
    static const char note[] = "down, and its disk was made blank by `eidolon node lose-disk`";
    char path[NODE_PATH_BYTES];
    if (qemu_running(agent->node, NULL) || agent->wanted) {
        answer(agent, ticket, "error BUSY the node runs; a disk is lost only while it is down\n");
    } else if (create_blank_disk(&agent->cluster, agent->node, keep) != OUTCOME_OK ||
               file_write(node_path(path, agent->node, "note"), note, sizeof note - 1) != 0) {
        answer(agent, ticket,
               "error IO_ERROR the disk cannot be made blank; see the agent's log\n");
    } else {
        answer(agent, ticket, "ok\n");
    }
}

static const char *answer_keys(const struct agent *agent, const char *digest)
{
    char own[DISK_KEY_DIGEST_DIGITS + 1];
    if (disk_read_key_digest(agent->node, own) != 0) {
        return "error IO_ERROR the node's boot.conf cannot be read\n";
    }
    return strcmp(own, digest) == 0 ? "ok\n" : "error STALE the node has other keys\n";
}

static void pass_raw(struct agent *agent, uint64_t ticket, const char *text, uint64_t deadline_ms)
{
    uint8_t bytes[COMMAND_RAW_BYTES_MAX];
    size_t count = 0;
    if (sodium_base642bin(bytes, sizeof bytes, text, strlen(text), NULL, &count, NULL,
                          sodium_base64_VARIANT_ORIGINAL) != 0 ||
        management_submit_raw(&agent->link, bytes, count, deadline_ms, ticket) != STATUS_OK) {
        answer(agent, ticket, "error INVALID no base64, too long, or too much in progress\n");
    }
}

static void pass_line(struct agent *agent, uint64_t ticket, const char *line, uint64_t deadline_ms)
{
    enum status status = management_submit(&agent->link, line, deadline_ms, ticket);
    if (status == STATUS_FULL) {
        answer(agent, ticket, "error FULL the node has as many questions as it takes\n");
    } else if (status != STATUS_OK) {
        answer(agent, ticket, "error INVALID the line is too long for a node\n");
    }
}

static void load_keys(struct agent_monitor_keys *keys, struct agent_follow_key *follow)
{
    char text[sizeof keys->revoked + 1];
    size_t bytes = 0;
    *keys = (struct agent_monitor_keys){0};
    keys->has_key = file_read(NODE_DIRECTORY_MONITOR, text, sizeof text, NULL) == 0 &&
                    parse_hex(text, keys->key, sizeof keys->key);
    follow->has_key = file_read(NODE_DIRECTORY_FOLLOW, text, sizeof text, NULL) == 0 &&
                      parse_hex(text, follow->key, sizeof follow->key);
    if (file_read(NODE_DIRECTORY_REVOKED, text, sizeof text, &bytes) == 0) {
        keys->revoked_count = (uint32_t)(bytes / sizeof keys->key);
        memcpy(keys->revoked, text, bytes);
    }
}

/* The key is stored in the directory, so it survives a restart of the agent. */
static const char *take_key(struct agent *agent, const char *text, bool follows)
{
    uint8_t key[IDENTITY_PUBLIC_BYTES];
    bool none = strcmp(text, "none") == 0;
    if (!none && !parse_hex(text, key, sizeof key)) {
        return "error INVALID a key has 64 hexadecimal digits\n";
    }
    struct agent_monitor_keys keys;
    struct agent_follow_key follow;
    const uint8_t *next = none ? NULL : key;
    load_keys(&keys, &follow);
    if (!agent_key_replace(&keys, &follow, follows, next)) {
        return "error STALE that key was revoked\n";
    }
    const char *file = follows ? NODE_DIRECTORY_FOLLOW : NODE_DIRECTORY_MONITOR;
    if (file_write(NODE_DIRECTORY_REVOKED, keys.revoked, keys.revoked_count * sizeof key) != 0 ||
        file_write(file, text, strlen(text)) != 0) {
        return "error IO_ERROR the host cannot keep it; has its disk room?\n";
    }
    if (follows) {
        owner_server_set_follow_key(agent->listener.server, next);
    } else {
        owner_server_set_monitor(agent->listener.server, next);
    }
    return "ok\n";
}

static void read_monitor(struct agent *agent)
{
    struct agent_monitor_keys keys;
    struct agent_follow_key follow;
    load_keys(&keys, &follow);
    owner_server_set_monitor(agent->listener.server, keys.has_key ? keys.key : NULL);
    owner_server_set_follow_key(agent->listener.server, agent_follow_key_of(&follow));
}

static void answer_members(struct agent *agent, uint64_t ticket)
{
    char reply[MEMBER_LIST_BYTES];
    struct agent_monitor_keys keys;
    struct agent_follow_key follow;
    const struct node_module *module = &agent->member.module;
    load_keys(&keys, &follow);
    member_list(&module->parts.config, &module->roster, &keys, &follow, reply);
    answer(agent, ticket, reply);
}

static void answer_disk_keys(struct agent *agent, uint64_t ticket)
{
    struct agent_disk_keys keys;
    if (member_disk_keys(&agent->member.module.parts, &agent->member.module.roster, &keys)) {
        owner_server_answer_data(agent->listener.server, ticket, "ok\n", &keys, sizeof keys);
    } else {
        answer(agent, ticket, "error NOT_FOUND " MEMBER_NOT_LISTED "\n");
    }
    explicit_bzero(&keys, sizeof keys);
}

static const char *answer_lease(const char *text, bool takes)
{
    static uint64_t holder, until_ms;
    uint64_t node;
    if (!parse_number(text, 1, COMMAND_NODES_MAX, &node)) {
        return "error INVALID a lease is for a node's number\n";
    }
    if (node != holder && clock_ms() < until_ms) {
        return takes ? "error BUSY another node is being drained\n" : "ok\n";
    }
    holder = node;
    until_ms = takes ? clock_ms() + AGENT_LEASE_S * 1000 : 0;
    return "ok\n";
}

/* The reply is sent at once, or when the node has answered. */
static bool asked(void *context, const struct owner_request *request)
{
    struct agent *agent = context;
    const char *line = request->line;
    const uint64_t ticket = request->ticket, deadline_ms = clock_ms() + request->within_ms;
    if (strncmp(line, "agent ", 6) != 0) {
        pass_line(agent, ticket, line, deadline_ms);
        return true;
    }
    const char *what = line + 6;
    if (strcmp(what, "status") == 0) {
        answer_status(agent, ticket);
    } else if (strcmp(what, "start") == 0) {
        answer_start(agent, ticket);
    } else if (strcmp(what, "stop") == 0) {
        agent_answer_end(agent, ticket, SIGTERM, "stopped by `eidolon node stop`");
    } else if (strcmp(what, "leave") == 0 || strcmp(what, "drain") == 0) {
        agent_leave(agent, ticket);
        agent->leave.is_drain = what[0] == 'd';
    } else if (strcmp(what, "kill") == 0) {
        agent_answer_end(agent, ticket, SIGKILL, "killed by `eidolon node kill`");
    } else if (strcmp(what, "lose-disk") == 0 || strcmp(what, "lose-disk keep") == 0) {
        answer_lose_disk(agent, ticket, strchr(what, ' ') != NULL);
    } else if (strncmp(what, "has-keys ", 9) == 0) {
        answer(agent, ticket, answer_keys(agent, what + 9));
    } else if (strncmp(what, "events ", 7) == 0) {
        answer(agent, ticket, agent_list_events(agent, what + 7));
    } else if (strncmp(what, "monitor ", 8) == 0 || strncmp(what, "follow-key ", 11) == 0) {
        answer(agent, ticket, take_key(agent, strchr(what, ' ') + 1, what[0] == 'f'));
    } else if (strcmp(what, "disk-keys") == 0) {
        answer_disk_keys(agent, ticket);
    } else if (strcmp(what, "members") == 0) {
        answer_members(agent, ticket);
    } else if (strncmp(what, "lease ", 6) == 0 || strncmp(what, "release ", 8) == 0) {
        answer(agent, ticket, answer_lease(strchr(what, ' ') + 1, what[0] == 'l'));
    } else if (strcmp(what, "backup") == 0 || strcmp(what, "backup file") == 0) {
        status_past_note_backup(agent->node, strcmp(what, "backup") != 0);
        answer(agent, ticket, "ok\n");
    } else if (strncmp(what, "follow ", 7) == 0) {
        follow_report_store(what + 7, 0);
        answer(agent, ticket, "ok\n");
    } else if (strncmp(what, "log older ", 10) == 0) {
        answer_piece(agent, ticket, "node.log.1", what + 10);
    } else if (strncmp(what, "log ", 4) == 0) {
        answer_piece(agent, ticket, "node.log", what + 4);
    } else if (strncmp(what, "disk ", 5) == 0) {
        answer_disk_data(agent, request, what + 5);
    } else if (strncmp(what, "uncache ", 8) == 0) {
        answer(agent, ticket, uncache(agent, what + 8));
    } else if (strncmp(what, "kernel ", 7) == 0) {
        answer(agent, ticket, agent_take_kernel(agent, what + 7, request));
    } else if (strncmp(what, "bundle ", 7) == 0) {
        answer(agent, ticket, agent_take_bundle(agent, what + 7, request));
    } else if (strncmp(what, "raw ", 4) == 0) {
        pass_raw(agent, ticket, what + 4, deadline_ms);
    } else if (!agent_member_serve(agent, request)) {
        answer(agent, ticket, "error INVALID this release's agent does not know that request\n");
    }
    return true;
}

void agent_node_answered(void *context, unsigned node, uint64_t ticket, enum status status,
                         const char *text)
{
    struct agent *agent = context;
    (void)node;
    if (ticket == SITE_SOCKET_TICKET) {
        return;
    }
    if (ticket == AGENT_LEAVE_TICKET) {
        agent_leave_answered(agent, status, text);
    } else if (ticket == AGENT_ROSTER_TICKET) {
        agent_member_answered(agent, status, text);
    } else if (ticket == STATUS_SOCKET_TICKET) {
        status_socket_answer(status, text);
    } else if (status == STATUS_OK) {
        answer(agent, ticket, text);
    } else if (status == STATUS_TIMED_OUT) {
        answer(agent, ticket, "error TIMED_OUT the node does not answer\n");
    } else if (status == STATUS_FULL) {
        answer(agent, ticket, "error FULL the node's answer is too long\n");
    } else {
        answer(agent, ticket, "error CLOSED the node is down\n");
    }
}

/* --- The door --- */

enum outcome agent_listen(struct agent *agent)
{
    struct owner_server_config server = {.link = {.side = NODE_SIDE,
                                                  .machine = secrets_machine(),
                                                  .identity = &agent->member.identity,
                                                  .node = (uint8_t)agent->node},
                                         .admits_guests = true,
                                         .context = agent,
                                         .asked = asked};
    const uint16_t port = (uint16_t)cluster_agent_port(&agent->cluster, agent->node);
    memcpy(server.link.cluster_id, agent->cluster.id, sizeof agent->cluster.id);
    int error = secrets_prepare();
    error = error != 0 ? error : owner_listener_open(&agent->listener, &server, NULL, port, NULL);
    if (error == 0) {
        read_monitor(agent);
        error = agent_member_update(agent);
        if (error != 0) {
            return outcome_fail(OUTCOME_FAILED,
                                "cannot use %s/node%u/boot.conf: %s; install the node again from "
                                "its bundle, which keeps its disk",
                                agent->cluster.shown, agent->node,
                                error == EINVAL ? "it is damaged" : strerror(error));
        }
    }
    if (error == EADDRINUSE) {
        return outcome_fail(OUTCOME_FAILED,
                            "port %u of this host is taken, perhaps by the node of another "
                            "cluster; free it, or put another agent_port into DIR/cluster and "
                            "deploy to all hosts",
                            cluster_agent_port(&agent->cluster, agent->node));
    }
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot listen for the cluster's owner: %s",
                                     strerror(error));
}
