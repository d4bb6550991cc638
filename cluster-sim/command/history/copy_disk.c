#include "cluster-sim/command/history/copy_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/overlay.h"
#include "cluster-sim/command/state/disk.h"
#include "replicate/store/store_inspect.h"

static struct disk_superblock superblock_of(const struct world_source *source, uint64_t incarnation)
{
    const struct store *store = store_file_store(source->file);
    const struct disk_superblock *below = store_superblock(store);
    struct disk_superblock superblock = disk_superblock_first(
        below->disk_bytes, (uint64_t)below->world_pages_max * DISK_BLOCK_BYTES, 1, &incarnation, 1);
    struct store_holder holder;
    for (uint32_t at = 0; store_holder(store, at, &holder); at++) {
        if (holder.role == STORE_ROLE_PIN) {
            superblock.map_levels = holder.levels;
            superblock.map_root = holder.root;
        }
    }
    superblock.sequence = below->sequence;
    superblock.epoch = source->record.epoch;
    superblock.digest = source->digest;
    superblock.page_count = source->pages.sums.pages;
    superblock.world_record.slot = below->world_record.slot; /* which no map uses */
    return superblock;
}

/* The record's block names no bitmap, so the node builds one in the background. */
static int write_heads(struct overlay *overlay, const struct world_source *source,
                       uint64_t incarnation)
{
    const struct seal_keys *keys = store_file_keys(source->file);
    const struct seal_context context = seal_context_world_record(WORLD_NUMBER);
    struct disk_superblock superblock = superblock_of(source, incarnation);
    struct disk_block_reference *reference = &superblock.world_record;
    uint8_t record[DISK_BLOCK_BYTES] = {0}, head[STORE_FILE_HEAD_BYTES] = {0};
    const int error = secrets_draw_bytes(reference->nonce, sizeof reference->nonce);
    if (error != 0) {
        return error;
    }
    memcpy(record, &source->record, sizeof source->record);
    seal_body(keys, &context, reference->nonce, record, sizeof record, record, reference->tag);
    seal_superblock(keys, &superblock);
    memcpy(head, &superblock, sizeof superblock);
    memcpy(head + DISK_BLOCK_BYTES, &superblock, sizeof superblock);
    const uint64_t offset = store_slot_offset(store_file_store(source->file), reference->slot);
    errno = EIO;
    return overlay_write(overlay, offset, record, sizeof record) &&
                   overlay_write(overlay, 0, head, sizeof head)
               ? 0
               : errno;
}

static _Noreturn void serve(struct overlay *overlay, int listener)
{
    if (fcntl(listener, F_SETFL, 0) == 0) {
        for (int client; (client = accept(listener, NULL, NULL)) >= 0; close(client)) {
            overlay_serve(overlay, client);
        }
    }
    _exit(OUTCOME_FAILED);
}

static int start_server(struct overlay *overlay, pid_t *server)
{
    char path[NODE_PATH_BYTES];
    const int listener = unix_listen(node_path(path, 1, OVERLAY_SOCKET));
    if (listener < 0) {
        return -listener;
    }
    *server = child_fork(&(struct child_setup){.death_signal = SIGKILL});
    if (*server == 0) {
        serve(overlay, listener);
    }
    const int error = *server < 0 ? errno : 0;
    close(listener);
    return error;
}

int copy_disk_start(const struct world_source *source, uint64_t incarnation, uint64_t bytes_min,
                    pid_t *server)
{
    const struct machine *machine = store_file_machine(source->file);
    const struct store_source below = {.read = machine->block_read,
                                       .context = machine->context,
                                       .disk_bytes = machine->disk_bytes};
    char path[NODE_PATH_BYTES];
    struct overlay overlay;
    int error = overlay_open(&overlay, node_path(path, 1, "disk.img"), &below,
                             disk_store_offset(below.disk_bytes));
    overlay.disk_bytes = bytes_min > below.disk_bytes ? bytes_min : below.disk_bytes;
    error = error == 0 ? write_heads(&overlay, source, incarnation) : error;
    error = error == 0 ? start_server(&overlay, server) : error;
    overlay_close(&overlay);
    return error;
}
