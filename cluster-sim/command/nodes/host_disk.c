#include "cluster-sim/command/nodes/host_disk.h"

#include <assert.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/background_call.h"
#include "include/agent.h"

/* So many pieces are asked for at once: an agent takes no more, and a long way costs its time once for
 * all of them. What is read next mostly stands right behind. */
enum { PIECES = 8, WINDOW_BYTES = PIECES * AGENT_DISK_PIECE_BYTES };
static_assert(PIECES <= (int)CONTROL_CALLS_MAX, "they are waited for together");

struct host_disk {
    unsigned node;
    int directory; /* the cluster's: its user may work in another one by now */
    uint64_t disk_bytes;
    uint64_t from;              /* of the window; UINT64_MAX: nothing was read */
    size_t piece_bytes[PIECES]; /* that could be read */
    uint8_t window[WINDOW_BYTES];
    struct background_call calls[PIECES];
};

/* `disk bytes N of N`, then `data BASE64`. False: it is not that. A piece ends early at a bad
 * sector. */
static bool take_piece(struct host_disk *disk, unsigned at)
{
    const char *text = disk->calls[at].text, *data = strstr(text, "\ndata ");
    uint8_t *place = disk->window + (size_t)at * AGENT_DISK_PIECE_BYTES;
    unsigned long long bytes, all;
    size_t got = 0;
    if (sscanf(text, "disk bytes %llu of %llu", &bytes, &all) != 2 ||
        (data != NULL &&
         sodium_base642bin(place, AGENT_DISK_PIECE_BYTES, data + 6, strcspn(data + 6, "\n"), NULL,
                           &got, NULL, sodium_base64_VARIANT_ORIGINAL) != 0)) {
        return false;
    }
    disk->disk_bytes = all;
    disk->piece_bytes[at] = got;
    return got == bytes;
}

/* CLOSED: the agent does not answer. */
static enum status read_window(struct host_disk *disk, uint64_t from)
{
    const int before = folder_visit(disk->directory);
    if (before < 0) {
        return STATUS_CLOSED;
    }
    disk->from = from;
    for (unsigned at = 0; at < PIECES; at++) {
        char request[96];
        snprintf(request, sizeof request, "manage %u %d agent disk %llu", disk->node,
                 COMMAND_MANAGEMENT_DEADLINE_MS,
                 (unsigned long long)from + at * AGENT_DISK_PIECE_BYTES);
        background_call_start(&disk->calls[at], request);
    }
    background_calls_wait(disk->calls, PIECES,
                          clock_ms() + COMMAND_MANAGEMENT_DEADLINE_MS + COMMAND_AGENT_MARGIN_MS);
    const bool is_back = folder_return(before);
    for (unsigned at = 0; at < PIECES; at++) {
        const enum status status = disk->calls[at].status;
        disk->piece_bytes[at] = 0;
        if (!is_back || (status == STATUS_OK ? !take_piece(disk, at) : status != STATUS_IO_ERROR)) {
            disk->from = UINT64_MAX;
            return STATUS_CLOSED;
        }
    }
    return STATUS_OK;
}

/* How many bytes from `offset` on one piece of the window has. */
static size_t bytes_at(const struct host_disk *disk, uint64_t offset)
{
    if (offset < disk->from || offset - disk->from >= WINDOW_BYTES) {
        return 0;
    }
    const size_t at = (size_t)(offset - disk->from), skipped = at % AGENT_DISK_PIECE_BYTES;
    const size_t bytes = disk->piece_bytes[at / AGENT_DISK_PIECE_BYTES];
    return bytes > skipped ? bytes - skipped : 0;
}

enum status host_disk_read(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    struct host_disk *disk = context;
    uint8_t *out = buffer;
    while (bytes > 0) {
        if (bytes_at(disk, offset) == 0 && read_window(disk, offset) != STATUS_OK) {
            return STATUS_CLOSED;
        }
        size_t part = bytes_at(disk, offset);
        if (part == 0) {
            return STATUS_IO_ERROR;
        }
        part = part < bytes ? part : bytes;
        memcpy(out, disk->window + (offset - disk->from), part);
        out += part;
        offset += part;
        bytes -= part;
    }
    return STATUS_OK;
}

enum status host_disk_open(struct host_disk **out, unsigned node, uint64_t *disk_bytes,
                           char reason[REASON_BYTES_MAX])
{
    struct host_disk *disk = calloc(1, sizeof *disk);
    if (disk == NULL) {
        snprintf(reason, REASON_BYTES_MAX, "%s", status_sentence(STATUS_NO_MEMORY));
        return STATUS_NO_MEMORY;
    }
    disk->node = node;
    disk->directory = open(".", O_PATH | O_CLOEXEC);
    if (read_window(disk, 0) != STATUS_OK) {
        text_copy(reason, REASON_BYTES_MAX,
                  disk->calls[0].status == STATUS_OK
                      ? "its agent gave an answer that this release cannot read"
                      : disk->calls[0].sentence);
        host_disk_free(disk);
        return STATUS_IO_ERROR;
    }
    *disk_bytes = disk->disk_bytes;
    *out = disk;
    return STATUS_OK;
}

void host_disk_free(struct host_disk *disk)
{
    if (disk != NULL) {
        sodium_memzero(disk->window, sizeof disk->window);
        close(disk->directory);
        free(disk);
    }
}
