/* Uploads kernels and bundles to the agents, in chunks (include/agent/agent.h). */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/bundle.h"
#include "cluster-sim/command/network/background_call.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/agents/client.h"
#include "cluster-sim/command/state/files.h"

enum {
    CHUNK_MS = 15000, /* without progress; a stream can outrun the host's disk */
    UNPACK_MS = 20,   /* for each MiB of a bundle, which the host writes twice */
};

/* A file on its way to the host of `node`; what is asked of that host is the call of its place. */
struct sending {
    unsigned node;
    int file;
    struct owner_client *client; /* NULL unless chunks remain to be sent */
    uint64_t bytes;
    crypto_generichash_state checksum;
};
static struct background_call calls[COMMAND_NODES_MAX];

/* --- Asking --- */

static void ask(const struct sending *sendings, unsigned at, unsigned within_ms, const char *line)
{
    node_request_start(&calls[at], sendings[at].node, within_ms, "agent %s", line);
}

static enum outcome report(const struct sending *sending, const char *what, enum status status,
                           const char *reason)
{
    return status == STATUS_OK
               ? OUTCOME_OK
               : outcome_fail(status == STATUS_TIMED_OUT ? OUTCOME_TIMED_OUT : OUTCOME_FAILED,
                              "the host of node %u does not take the %s: %s", sending->node, what,
                              reason);
}

static enum outcome await(const struct sending *sendings, unsigned count, unsigned within_ms,
                          const char *what)
{
    background_calls_wait(calls, count, clock_ms() + within_ms + COMMAND_AGENT_MARGIN_MS);
    for (unsigned at = 0; at < count; at++) {
        TRY(report(&sendings[at], what, calls[at].status, calls[at].sentence));
    }
    return OUTCOME_OK;
}

/* --- Sending --- */

static enum outcome open_file(struct sending *sending, struct background_call *call, unsigned node,
                              const char *path)
{
    *sending = (struct sending){.node = node, .file = open(path, O_RDONLY | O_CLOEXEC)};
    call->descriptor = -1;
    call->status = STATUS_OK;
    (void)crypto_generichash_init(&sending->checksum, NULL, 0, BUNDLE_CHECKSUM_BYTES);
    return sending->file >= 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot read %s: %s", path, strerror(errno));
}

static enum outcome connect_agent(const struct cluster *cluster, struct sending *sending,
                                  const char *what)
{
    char reason[REASON_BYTES_MAX];
    sending->client = agent_client_new(cluster, sending->node, reason);
    if (sending->client == NULL) {
        return report(sending, what, STATUS_IO_ERROR, reason);
    }
    const enum status status = owner_client_connect(sending->client);
    return report(sending, what, status, owner_client_error(sending->client));
}

/* Send the file's next chunk. At its end, wait for all replies and disconnect. */
static enum outcome send_chunk(struct sending *sending, const char *what,
                               struct progress_meter *meter)
{
    static uint8_t chunk[OWNER_DATA_BYTES_MAX];
    char line[64];
    struct owner_client *client = sending->client;
    const ssize_t got = pread(sending->file, chunk, sizeof chunk, (off_t)sending->bytes);
    if (got < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read the %s of node %u: %s", what,
                            sending->node, strerror(errno));
    }
    if (got == 0) {
        const enum status status = owner_client_flush(client);
        TRY(report(sending, what, status, owner_client_error(client)));
        owner_client_free(client);
        sending->client = NULL;
        return OUTCOME_OK;
    }
    (void)snprintf(line, sizeof line, "agent %s %llu", what, (unsigned long long)sending->bytes);
    (void)crypto_generichash_update(&sending->checksum, chunk, (size_t)got);
    sending->bytes += (uint64_t)got;
    progress_add(meter, (uint64_t)got);
    const enum status status = owner_client_send(client, line, chunk, (size_t)got, CHUNK_MS);
    return report(sending, what, status, owner_client_error(client));
}

/* Stream each file over its own connection, to all hosts at once. Closes the files. */
static enum outcome send_all(const struct cluster *cluster, struct sending *sendings,
                             unsigned count, const char *what)
{
    enum outcome outcome = OUTCOME_OK;
    uint64_t total_bytes = 0;
    for (unsigned at = 0; at < count && outcome == OUTCOME_OK; at++) {
        const off_t bytes = lseek(sendings[at].file, 0, SEEK_END);
        total_bytes += bytes > 0 ? (uint64_t)bytes : 0;
        outcome = connect_agent(cluster, &sendings[at], what);
    }
    struct progress_meter meter = progress_begin("sending to the hosts", total_bytes);
    for (unsigned at = 0, left = count; left > 0 && outcome == OUTCOME_OK; at = (at + 1) % count) {
        if (sendings[at].client != NULL) {
            outcome = send_chunk(&sendings[at], what, &meter);
            left -= sendings[at].client == NULL;
        }
    }
    for (unsigned at = 0; at < count; at++) {
        owner_client_free(sendings[at].client);
        close(sendings[at].file);
    }
    return outcome;
}

enum outcome agents_give_kernel(const struct cluster *cluster, unsigned node, const char *path)
{
    struct sending sending;
    uint8_t checksum[BUNDLE_CHECKSUM_BYTES];
    char line[64] = "kernel done ";
    TRY(open_file(&sending, &calls[0], node, path));
    TRY(send_all(cluster, &sending, 1, "kernel"));
    (void)crypto_generichash_final(&sending.checksum, checksum, sizeof checksum);
    format_hex(checksum, sizeof checksum, line + strlen(line));
    ask(&sending, 0, COMMAND_AGENT_END_MS, line); /* a built-in agent reads it all back */
    return await(&sending, 1, COMMAND_AGENT_END_MS, "kernel");
}

enum outcome agents_give_bundles(const struct cluster *cluster, const char *directory,
                                 const bool absent[COMMAND_NODES_MAX + 1])
{
    struct sending sendings[COMMAND_NODES_MAX] = {{.node = 0}};
    char name[COMMAND_HOST_NAME_BYTES_MAX + 8], path[PATH_MAX];
    unsigned count = 0;
    uint64_t longest = 0;
    enum outcome outcome = OUTCOME_OK;
    FOR_EACH_NODE (node, cluster->members) {
        if (outcome != OUTCOME_OK) {
            break;
        }
        if (absent == NULL || !absent[node]) {
            (void)snprintf(path, sizeof path, "%s/%s", directory, bundle_name(cluster, node, name));
            outcome = open_file(&sendings[count], &calls[count], node, path);
            count += outcome == OUTCOME_OK;
        }
    }
    if (outcome != OUTCOME_OK) {
        while (count > 0) {
            close(sendings[--count].file);
        }
        return outcome;
    }
    outcome = send_all(cluster, sendings, count, "bundle");
    for (unsigned at = 0; at < count; at++) {
        longest = sendings[at].bytes > longest ? sendings[at].bytes : longest;
    }
    unsigned within_ms = COMMAND_AGENT_END_MS + UNPACK_MS * (unsigned)(longest >> 20);
    for (unsigned at = 0; at < count && outcome == OUTCOME_OK; at++) {
        ask(sendings, at, within_ms, "bundle done");
    }
    return outcome == OUTCOME_OK ? await(sendings, count, within_ms, "bundle") : outcome;
}
