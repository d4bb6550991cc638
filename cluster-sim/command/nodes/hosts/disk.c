/* The disk is read in aligned chunks, which a ring caches. Read-ahead grows with the length of a
 * sequential run, until the connection's pipeline is full. */
#include "cluster-sim/command/nodes/hosts/disk.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/network/owner_client.h"

enum { CHUNKS = 4 * OWNER_REQUESTS_MAX, CHUNK_BYTES = OWNER_DATA_BYTES_MAX, BLOCK_BYTES = 4096 };
enum {
    RUNS = 4, /* that are followed at once: pages, and the levels of the map */
    LONG_RUN_BYTES = OWNER_REQUESTS_MAX * OWNER_DATA_BYTES_MAX, /* the most that is read in vain */
};

struct chunk {
    uint64_t from;
    size_t wanted_bytes;
    size_t bytes; /* fewer than wanted at a bad sector or the disk's end */
    bool arrived;
    uint8_t data[OWNER_DATA_BYTES_MAX];
};

struct host_disk {
    struct owner_client *client;
    bool malformed;               /* a reply could not be parsed */
    uint64_t disk_bytes;          /* 0: not known yet */
    uint64_t requested, received; /* counts of chunks, which index the ring */
    uint64_t read_bytes;
    bool is_scattered;
    struct run {
        uint64_t from, end;
    } runs[RUNS]; /* the most recent first */
    struct chunk chunks[CHUNKS];
};

/* --- Requests. False or NULL: the agent gave no usable reply. --- */

static bool reconnect(struct host_disk *disk)
{
    disk->requested = disk->received = 0;
    return owner_client_connect(disk->client) == STATUS_OK;
}

static bool parse_chunk(struct host_disk *disk, struct chunk *chunk,
                        const struct owner_reply *reply)
{
    unsigned long long bytes, disk_bytes;
    if (sscanf(reply->text, "disk bytes %llu of %llu", &bytes, &disk_bytes) != 2 ||
        bytes != reply->data_bytes) {
        disk->malformed = true;
        return false;
    }
    memcpy(chunk->data, reply->data, reply->data_bytes);
    chunk->bytes = reply->data_bytes;
    disk->disk_bytes = disk_bytes;
    return true;
}

static bool receive(struct host_disk *disk)
{
    struct chunk *chunk = &disk->chunks[disk->received++ % CHUNKS];
    struct owner_reply reply;
    const enum status status = owner_client_receive(disk->client, &reply);
    chunk->arrived = true;
    return status == STATUS_OK ? parse_chunk(disk, chunk, &reply) : status == STATUS_IO_ERROR;
}

static const struct chunk *request(struct host_disk *disk, uint64_t from, size_t bytes)
{
    char line[64];
    (void)snprintf(line, sizeof line, "agent disk %llu %zu", (unsigned long long)from, bytes);
    if ((disk->requested - disk->received == OWNER_REQUESTS_MAX && !receive(disk)) ||
        owner_client_request(disk->client, line, COMMAND_MANAGEMENT_DEADLINE_MS) != STATUS_OK) {
        return NULL;
    }
    struct chunk *chunk = &disk->chunks[disk->requested++ % CHUNKS];
    disk->read_bytes += bytes;
    chunk->from = from;
    chunk->wanted_bytes = bytes;
    chunk->bytes = 0;
    chunk->arrived = false;
    return chunk;
}

static const struct chunk *await(struct host_disk *disk, const struct chunk *chunk)
{
    while (chunk != NULL && !chunk->arrived) {
        if (!receive(disk)) {
            return NULL;
        }
    }
    return chunk;
}

/* --- The cache --- */

static const struct chunk *find(const struct host_disk *disk, uint64_t index)
{
    for (unsigned at = 0; at < CHUNKS && at < disk->requested; at++) {
        const struct chunk *chunk = &disk->chunks[at];
        if (chunk->from == index * CHUNK_BYTES && chunk->wanted_bytes == CHUNK_BYTES) {
            return chunk;
        }
    }
    return NULL;
}

static const struct chunk *find_or_request(struct host_disk *disk, uint64_t index)
{
    const struct chunk *chunk = find(disk, index);
    return chunk != NULL ? chunk : request(disk, index * CHUNK_BYTES, CHUNK_BYTES);
}

static bool read_ahead(struct host_disk *disk, uint64_t index)
{
    unsigned depth = 1;
    while (depth < OWNER_REQUESTS_MAX && depth <= index && find(disk, index - depth) != NULL) {
        depth++;
    }
    for (uint64_t at = index; at < index + depth && at * CHUNK_BYTES < disk->disk_bytes; at++) {
        if (find_or_request(disk, at) == NULL) {
            return false;
        }
    }
    return true;
}

/* Returns the length of the sequential run that this read continues. A map's nodes lie between its
 * pages, so a run may skip a block. */
static uint64_t extend_run(struct host_disk *disk, uint64_t offset, size_t bytes)
{
    unsigned at = 0;
    while (at < RUNS && offset - disk->runs[at].end > BLOCK_BYTES) {
        at++;
    }
    const uint64_t from = at < RUNS ? disk->runs[at].from : offset;
    memmove(disk->runs + 1, disk->runs, (at < RUNS ? at : RUNS - 1) * sizeof *disk->runs);
    disk->runs[0] = (struct run){from, offset + bytes};
    return offset - from;
}

/* `exact_bytes`: request no more blocks than these need; 0: whole chunks. */
static const struct chunk *fetch(struct host_disk *disk, uint64_t offset, size_t exact_bytes)
{
    const uint64_t index = offset / CHUNK_BYTES;
    const struct chunk *chunk = find(disk, index);
    if (exact_bytes == 0) {
        chunk = read_ahead(disk, index) ? find_or_request(disk, index) : NULL;
    } else if (chunk == NULL) {
        const size_t bytes = (exact_bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
        chunk =
            request(disk, offset - offset % BLOCK_BYTES, bytes < CHUNK_BYTES ? bytes : CHUNK_BYTES);
    }
    chunk = await(disk, chunk);
    if (chunk != NULL && offset - chunk->from >= chunk->bytes) {
        /* The bad sector may be in another block of the chunk. */
        chunk = await(disk, request(disk, offset - offset % BLOCK_BYTES, BLOCK_BYTES));
    }
    return chunk;
}

/* The agent closes an idle connection, and may have restarted since the last read. */
static const struct chunk *fetch_or_reconnect(struct host_disk *disk, uint64_t offset,
                                              size_t exact_bytes)
{
    const struct chunk *chunk = NULL;
    if (owner_client_is_connected(disk->client)) {
        chunk = fetch(disk, offset, exact_bytes);
        if (chunk != NULL || owner_client_failure(disk->client) != STATUS_CLOSED) {
            return chunk;
        }
    }
    return reconnect(disk) ? fetch(disk, offset, exact_bytes) : NULL;
}

enum status host_disk_read(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    struct host_disk *disk = context;
    const bool is_exact = disk->is_scattered && extend_run(disk, offset, bytes) < LONG_RUN_BYTES;
    uint8_t *out = buffer;
    while (bytes > 0) {
        const struct chunk *chunk = fetch_or_reconnect(disk, offset, is_exact ? bytes : 0);
        if (chunk == NULL) {
            return STATUS_CLOSED;
        }
        const size_t skipped = (size_t)(offset - chunk->from);
        if (skipped >= chunk->bytes) {
            return STATUS_IO_ERROR;
        }
        const size_t part = chunk->bytes - skipped < bytes ? chunk->bytes - skipped : bytes;
        memcpy(out, chunk->data + skipped, part);
        out += part;
        offset += part;
        bytes -= part;
    }
    return STATUS_OK;
}

enum status host_disk_open(struct host_disk **out, struct owner_client *client,
                           uint64_t *disk_bytes, char reason[REASON_BYTES_MAX])
{
    struct host_disk *disk = calloc(1, sizeof *disk);
    if (disk == NULL) {
        owner_client_free(client);
        snprintf(reason, REASON_BYTES_MAX, "%s", status_sentence(STATUS_NO_MEMORY));
        return STATUS_NO_MEMORY;
    }
    disk->client = client;
    /* Only a successful read reports the size, and the first blocks may be bad. */
    for (uint64_t at = 0; at <= OWNER_DATA_BYTES_MAX && disk->disk_bytes == 0; at += BLOCK_BYTES) {
        if (fetch_or_reconnect(disk, at, 0) == NULL) {
            text_copy(reason, REASON_BYTES_MAX,
                      disk->malformed ? "its agent gave an answer that this release cannot read"
                                      : owner_client_error(client));
            host_disk_free(disk);
            return STATUS_IO_ERROR;
        }
    }
    *disk_bytes = disk->disk_bytes;
    *out = disk;
    return STATUS_OK;
}

void host_disk_expect_scattered(struct host_disk *disk)
{
    disk->is_scattered = true;
}

void host_disk_forget(struct host_disk *disk)
{
    for (unsigned at = 0; at < CHUNKS; at++) {
        disk->chunks[at].wanted_bytes = 0;
    }
}

uint64_t host_disk_read_bytes(const struct host_disk *disk)
{
    return disk->read_bytes;
}

void host_disk_free(struct host_disk *disk)
{
    if (disk != NULL) {
        owner_client_free(disk->client);
        sodium_memzero(disk, sizeof *disk);
        free(disk);
    }
}
