#include "cluster-sim/command/install/transfer.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "include/check.h"

enum {
    BATCH_PIECES_MAX = 4096, /* up to 256 MiB, so that few reads come from the disk's cache */
    MARKER_BYTES = 512,      /* one sector, which is written atomically */
    TOKEN_OFFSET = 256,
    LINE_BYTES = 128,
};

struct piece {
    uint64_t offset;
    size_t bytes;
    uint8_t digest[INSTALLER_DIGEST_BYTES];
};

/* Writes that are not verified yet. After the first failure nothing more is sent. */
struct batch {
    struct owner_client *client;
    enum status status;
    unsigned count;
    struct piece pieces[BATCH_PIECES_MAX];
};

static void send_request(struct batch *batch, const char *line, const void *data, size_t bytes)
{
    if (batch->status == STATUS_OK) {
        batch->status = owner_client_send(batch->client, line, data, bytes, INSTALLER_REQUEST_MS);
    }
}

static const char *format_verify(const struct piece *piece, char line[LINE_BYTES])
{
    const int used = snprintf(line, LINE_BYTES, "installer verify %" PRIu64 " %zu ", piece->offset,
                              piece->bytes);
    format_hex(piece->digest, sizeof piece->digest, line + used);
    return line;
}

static void flush_and_verify(struct batch *batch)
{
    char line[LINE_BYTES];
    send_request(batch, "installer flush", NULL, 0);
    for (unsigned at = 0; at < batch->count; at++) {
        send_request(batch, format_verify(&batch->pieces[at], line), NULL, 0);
    }
    batch->count = 0;
    if (batch->status == STATUS_OK) {
        batch->status = owner_client_flush(batch->client);
    }
}

static bool overlaps(const struct batch *batch, uint64_t offset, size_t bytes)
{
    for (unsigned at = 0; at < batch->count; at++) {
        const struct piece *piece = &batch->pieces[at];
        if (offset < piece->offset + piece->bytes && piece->offset < offset + bytes) {
            return true;
        }
    }
    return false;
}

static void write_range(struct batch *batch, uint64_t offset, const uint8_t *data, size_t bytes)
{
    char line[LINE_BYTES];
    for (size_t step; bytes > 0; offset += step, data += step, bytes -= step) {
        step = bytes < OWNER_DATA_BYTES_MAX ? bytes : OWNER_DATA_BYTES_MAX;
        if (batch->count == BATCH_PIECES_MAX || overlaps(batch, offset, step)) {
            flush_and_verify(batch);
        }
        struct piece *piece = &batch->pieces[batch->count++];
        *piece = (struct piece){.offset = offset, .bytes = step};
        (void)crypto_generichash(piece->digest, sizeof piece->digest, data, step, NULL, 0);
        (void)snprintf(line, sizeof line, "installer write %" PRIu64, offset);
        send_request(batch, line, data, step);
    }
}

enum status transfer_open(struct owner_client *client, const struct disk_info *disk, bool may_erase)
{
    char line[LINE_BYTES];
    (void)snprintf(line, sizeof line, "installer %s %s", may_erase ? "erase" : "open",
                   disk->serial);
    return owner_client_ask(client, line, INSTALLER_REQUEST_MS, NULL);
}

enum status transfer_prepare(struct owner_client *client, struct installed_disk *image,
                             const uint8_t token[TRANSFER_TOKEN_BYTES],
                             struct transfer_commit *commit)
{
    struct batch batch = {.client = client};
    struct progress_meter meter =
        progress_begin("writing the disk", installed_disk_total_bytes(image));
    struct installed_extent extent;
    uint8_t marker[MACHINE_BLOCK_BYTES];
    while (batch.status == STATUS_OK && installed_disk_next(image, &extent)) {
        CHECK(extent.offset == 0 ? extent.bytes == sizeof marker : !extent.is_committal);
        if (extent.is_committal) {
            memcpy(commit->first_block, extent.data, extent.bytes);
        } else if (extent.offset == 0) {
            memcpy(marker, extent.data, sizeof marker);
            memcpy(marker + TOKEN_OFFSET, token, TRANSFER_TOKEN_BYTES);
            (void)crypto_generichash(commit->marker_digest, sizeof commit->marker_digest, marker,
                                     MARKER_BYTES, NULL, 0);
            write_range(&batch, 0, marker, sizeof marker);
        } else {
            write_range(&batch, extent.offset, extent.data, extent.bytes);
        }
        if (extent.needs_flush || extent.is_committal) {
            flush_and_verify(&batch);
        }
        progress_add(&meter, extent.bytes);
    }
    return batch.status;
}

enum status transfer_recognize(struct owner_client *client, const struct transfer_commit *commit)
{
    char line[LINE_BYTES];
    struct piece marker = {.bytes = MARKER_BYTES};
    memcpy(marker.digest, commit->marker_digest, sizeof marker.digest);
    return owner_client_ask(client, format_verify(&marker, line), INSTALLER_REQUEST_MS, NULL);
}

enum status transfer_finish(struct owner_client *client, const struct transfer_commit *commit)
{
    struct batch batch = {.client = client};
    write_range(&batch, 0, commit->first_block, sizeof commit->first_block);
    flush_and_verify(&batch);
    return batch.status;
}
