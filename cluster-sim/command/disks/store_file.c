#include "cluster-sim/command/disks/store_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/disks/key_ring.h"
#include "cluster-sim/command/state/disk.h"
#include "include/abi/abi.h"
#include "include/check.h"
#include "replicate/store/store_rescue.h"

enum { SEND_BYTES = 2 << 20 };

struct reserved {
    struct reserved *next;
    void *memory;
};

/* A block that the nodes' code has repaired, of a disk that is only read. */
struct repaired {
    struct repaired *next;
    uint64_t offset;
    uint8_t content[DISK_BLOCK_BYTES];
};

struct store_file {
    struct machine machine;
    struct store_source source;
    int images[COMMAND_NODES_MAX]; /* descriptors of those that are written; the first is read */
    unsigned image_count;          /* 0: the source is only read */
    size_t unsent_bytes;           /* written to each since their disk was last set to work */
    int error;                     /* errno of the last write that failed */
    struct store_file *mirror;     /* whose disk is read instead; NULL: none */
    uint64_t failed_reads, read_bytes;
    bool fails_bad_sectors, has_bad_sector, is_cut_off, is_damaged;
    struct seal_keys keys;
    struct store *store;
    struct reserved *reserved;
    struct repaired *repaired;
    struct block_request *submitted;
};

/* --- The machine --- */

/* A constant clock: the store throttles itself for the sake of a world, and none runs here. */
static uint64_t now_ns(void *context)
{
    (void)context;
    return 0;
}

static void draw(void *context, void *buffer, size_t bytes)
{
    (void)context;
    if (secrets_draw_bytes(buffer, bytes) != 0) {
        abort(); /* the system gave some when the command began */
    }
}

/* Discard the store's log lines; the caller reports failures. */
static void log_nothing(void *context, enum log_level level, const char *line)
{
    (void)context;
    (void)level;
    (void)line;
}

static enum status read_source(struct store_file *file, uint64_t offset, void *buffer, size_t bytes)
{
    const enum status status = file->is_cut_off
                                   ? STATUS_CLOSED
                                   : file->source.read(file->source.context, offset, buffer, bytes);
    file->read_bytes += bytes;
    file->failed_reads += status != STATUS_OK;
    file->is_cut_off = status != STATUS_OK && status != STATUS_IO_ERROR;
    return status;
}

/* A block that fails twice becomes zeros, so it costs no more than one that does not verify. */
static enum status read_disk(struct store_file *file, uint64_t offset, void *buffer, size_t bytes)
{
    const enum status status = read_source(file, offset, buffer, bytes);
    if (status != STATUS_IO_ERROR || file->image_count > 0 || file->fails_bad_sectors) {
        return status == STATUS_OK ? STATUS_OK : STATUS_IO_ERROR;
    }
    for (size_t done = 0, part; done < bytes; done += part) {
        uint8_t *block = (uint8_t *)buffer + done;
        part = bytes - done < DISK_BLOCK_BYTES ? bytes - done : DISK_BLOCK_BYTES;
        if (read_source(file, offset + done, block, part) != STATUS_OK) {
            memset(block, 0, part);
            file->has_bad_sector = true;
        }
    }
    return file->is_cut_off ? STATUS_IO_ERROR : STATUS_OK;
}

static enum status read_blocks(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    struct store_file *file = context;
    file = file->mirror != NULL ? file->mirror : file;
    const enum status status = read_disk(file, offset, buffer, bytes);
    for (const struct repaired *block = file->repaired; block != NULL; block = block->next) {
        if (block->offset >= offset && block->offset + DISK_BLOCK_BYTES <= offset + bytes) {
            memcpy((uint8_t *)buffer + (block->offset - offset), block->content, DISK_BLOCK_BYTES);
        }
    }
    return status;
}

static enum status keep_repair(struct store_file *file, uint64_t offset, const void *content)
{
    struct repaired *block = file->machine.reserve(file, sizeof *block, _Alignof(struct repaired));
    if (block == NULL) {
        return STATUS_IO_ERROR;
    }
    block->next = file->repaired;
    block->offset = offset;
    memcpy(block->content, content, sizeof block->content);
    file->repaired = block;
    return STATUS_OK;
}

static enum status put(int image, uint64_t offset, const void *buffer, size_t bytes)
{
    const uint8_t *at = buffer;
    while (bytes > 0) {
        ssize_t done = pwrite(image, at, bytes, (off_t)offset);
        if (done < 0 && errno != EINTR) {
            return STATUS_IO_ERROR;
        }
        size_t moved = done > 0 ? (size_t)done : 0;
        at += moved;
        offset += moved;
        bytes -= moved;
    }
    return STATUS_OK;
}

/* Opening a store rewrites its superblock, but a disk opened for reading is never written.
 * Writeback overlaps with the encryption of later pages; fsync reports its errors. */
static enum status write_blocks(void *context, uint64_t offset, const void *buffer, size_t bytes)
{
    struct store_file *file = context;
    enum status status = STATUS_OK;
    if (file->image_count == 0 && bytes == DISK_BLOCK_BYTES) {
        return keep_repair(file, offset, buffer);
    }
    file->unsent_bytes += bytes;
    for (unsigned at = 0; at < file->image_count && status == STATUS_OK; at++) {
        status = put(file->images[at], offset, buffer, bytes);
        if (status != STATUS_OK) {
            file->error = errno;
        } else if (file->unsent_bytes >= SEND_BYTES) {
            (void)sync_file_range(file->images[at], 0, 0, SYNC_FILE_RANGE_WRITE);
        }
    }
    file->unsent_bytes %= SEND_BYTES;
    return status;
}

static enum status submit(void *context, struct block_request *request)
{
    struct store_file *file = context;
    struct block_request **last = &file->submitted;
    while (*last != NULL) {
        last = &(*last)->next;
    }
    request->next = NULL;
    *last = request;
    return STATUS_OK;
}

/* Flushes are nothing here: the image is new, and made durable as a whole before it has its name. */
void store_file_work(struct store_file *file)
{
    struct block_request *request;
    while ((request = file->submitted) != NULL) {
        file->submitted = request->next;
        enum status status = STATUS_OK;
        if (request->operation == BLOCK_WRITE) {
            status = write_blocks(file, request->offset, request->buffer, request->bytes);
        } else if (request->operation == BLOCK_READ) {
            status = read_blocks(file, request->offset, (void *)(uintptr_t)request->buffer,
                                 request->bytes);
        }
        request->done(request, status);
    }
}

/* Only what is used of it takes memory of this machine. */
static void *reserve(void *context, size_t bytes, size_t alignment)
{
    struct store_file *file = context;
    struct reserved *entry = malloc(sizeof *entry);
    void *memory = entry == NULL ? NULL : calloc(1, bytes + alignment);
    if (memory == NULL) {
        free(entry);
        return NULL;
    }
    *entry = (struct reserved){.next = file->reserved, .memory = memory};
    file->reserved = entry;
    uintptr_t place = ((uintptr_t)memory + alignment - 1) / alignment * alignment;
    return (uint8_t *)memory + (place - (uintptr_t)memory);
}

/* --- Opening --- */

static enum status create(struct store_file **out, const struct store_source *source,
                          const struct boot_config *boot)
{
    uint32_t pages_max = (uint32_t)(boot->world_memory_bytes / ABI_PAGE_BYTES);
    struct store_file *file = calloc(1, sizeof *file);
    if (file == NULL) {
        return STATUS_NO_MEMORY;
    }
    file->source = *source;
    file->machine = (struct machine){
        .context = file,
        .now_ns = now_ns,
        .entropy = draw,
        .log = log_nothing,
        .disk_bytes = source->disk_bytes,
        .block_read = read_blocks,
        .block_fetch = read_blocks,
        .block_write = write_blocks,
        .block_submit = submit,
        .reserve = reserve,
        .pages_max = pages_max,
    };
    seal_keys_derive(&file->keys, boot->sealing_key, boot->cluster_id);
    for (unsigned at = 1; source->ring != NULL && at < source->ring->count; at++) {
        seal_keys_rotate(&file->keys, source->ring->keys[at]);
    }
    struct store_config config = {
        .machine = &file->machine,
        .keys = &file->keys,
        .node_number = boot->node_number,
        .world_pages_max = pages_max,
        .synchronous = true,
    };
    memcpy(config.cluster_id, boot->cluster_id, sizeof config.cluster_id);
    enum status status = store_create(&file->store, &config);
    if (status != STATUS_OK) {
        store_file_free(file);
        return status;
    }
    *out = file;
    return STATUS_OK;
}

static enum status open_store(struct store_file *file, char reason[REASON_BYTES_MAX])
{
    enum store_disk disk = STORE_DISK_FAILED;
    enum status status = store_open(file->store, &disk, reason);
    seal_keys_allow_aegis(&file->keys, true);
    if (status != STATUS_OK || disk == STORE_DISK_OK) {
        return status;
    }
    if (disk == STORE_DISK_CORRUPT && file->image_count == 0 && store_rescue(file->store)) {
        file->is_damaged = true;
        return STATUS_OK;
    }
    if (disk == STORE_DISK_BLANK && file->has_bad_sector) {
        snprintf(reason, REASON_BYTES_MAX, "the first blocks of the disk cannot be read");
        return STATUS_IO_ERROR;
    }
    if (disk == STORE_DISK_BLANK) {
        snprintf(reason, REASON_BYTES_MAX, "its disk is blank");
        return STATUS_EMPTY;
    }
    return disk == STORE_DISK_FAILED ? STATUS_IO_ERROR : STATUS_CORRUPT;
}

enum status store_file_read(struct store_file **out, const struct store_source *source,
                            const struct boot_config *boot, char reason[REASON_BYTES_MAX])
{
    struct store_file *file;
    enum status status = create(&file, source, boot);
    if (status != STATUS_OK) {
        snprintf(reason, REASON_BYTES_MAX, "%s", status_sentence(status));
        return status;
    }
    status = open_store(file, reason);
    if (status != STATUS_OK) {
        store_file_free(file);
        return status;
    }
    store_pin(file->store);
    *out = file;
    return STATUS_OK;
}

static enum status read_image(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    const struct store_file *file = context;
    ssize_t got = pread(file->images[0], buffer, bytes, (off_t)offset);
    return got == (ssize_t)bytes ? STATUS_OK : STATUS_IO_ERROR;
}

enum status store_file_write(struct store_file **out, const char *path,
                             const struct boot_config *boot)
{
    struct stat about;
    int descriptor = open(path, O_RDWR | O_CLOEXEC);
    if (descriptor < 0 || fstat(descriptor, &about) != 0) {
        return STATUS_IO_ERROR;
    }
    const struct store_source source = {.read = read_image, .disk_bytes = (uint64_t)about.st_size};
    struct store_file *file;
    char reason[REASON_BYTES_MAX];
    enum status status = create(&file, &source, boot);
    if (status != STATUS_OK) {
        close(descriptor);
        return status;
    }
    file->images[file->image_count++] = descriptor;
    file->source.context = file;
    status = open_store(file, reason);
    if (status != STATUS_OK) {
        store_file_free(file);
        return status;
    }
    *out = file;
    return STATUS_OK;
}

enum status store_file_prepare(struct store_file *file)
{
    while (!store_idle(file->store)) {
        if (store_failed(file->store) || store_upkeep_deadline_ns(file->store) == UINT64_MAX) {
            return STATUS_IO_ERROR;
        }
        store_upkeep_step(file->store);
        store_file_work(file);
    }
    return STATUS_OK;
}

enum status store_file_pin_restore_point(struct store_file *file, uint32_t number)
{
    enum status status;
    while ((status = store_moment_load(file->store, file, number)) == STATUS_BUSY) {
        store_upkeep_step(file->store);
        store_file_work(file);
    }
    if (status == STATUS_OK) {
        store_moment_pin(file->store);
    }
    return status;
}

struct image_sums store_file_pinned_sums(const struct store_file *file)
{
    const struct checkpoint *pinned = store_pinned(file->store);
    if (pinned == NULL || pinned->epoch == 0) {
        return (struct image_sums){.pages = 0};
    }
    return (struct image_sums){.digest = pinned->digest - world_record_hash(&pinned->record),
                               .checks = pinned->record.checks,
                               .pages = store_pinned_pages(file->store)};
}

int store_file_add_image(struct store_file *file, const char *path)
{
    CHECK(file->image_count < COMMAND_NODES_MAX);
    int image = open(path, O_WRONLY | O_CLOEXEC);
    if (image < 0) {
        return errno;
    }
    file->images[file->image_count++] = image;
    return 0;
}

void store_file_use_mirror(struct store_file *file, struct store_file *mirror)
{
    file->mirror = mirror;
}

uint64_t store_file_failed_reads(const struct store_file *file)
{
    return file->failed_reads;
}

uint64_t store_file_read_bytes(const struct store_file *file)
{
    return file->read_bytes;
}

void store_file_fail_bad_sectors(struct store_file *file, bool fails)
{
    file->fails_bad_sectors = fails;
}

bool store_file_is_damaged(const struct store_file *file)
{
    return file->is_damaged;
}

bool store_file_is_cut_off(const struct store_file *file)
{
    return file->is_cut_off;
}

int store_file_error(const struct store_file *file)
{
    return file->error;
}

void store_file_head(const struct store_file *file, unsigned node, uint64_t incarnation,
                     uint8_t head[STORE_FILE_HEAD_BYTES])
{
    struct disk_superblock superblock = *store_superblock(file->store);
    superblock.node_number = node;
    superblock.incarnation = incarnation;
    seal_superblock(&file->keys, &superblock);
    memset(head, 0, STORE_FILE_HEAD_BYTES);
    memcpy(head, &superblock, sizeof superblock);
    memcpy(head + DISK_BLOCK_BYTES, &superblock, sizeof superblock);
}

struct disk_superblock store_file_newer_superblock(const uint8_t head[STORE_FILE_HEAD_BYTES])
{
    struct disk_superblock both[2];
    memcpy(&both[0], head, sizeof both[0]);
    memcpy(&both[1], head + DISK_BLOCK_BYTES, sizeof both[1]);
    return both[both[1].sequence > both[0].sequence];
}

int store_file_finish(const struct store_file *file, unsigned image, unsigned node,
                      uint64_t incarnation)
{
    uint8_t head[STORE_FILE_HEAD_BYTES];
    CHECK(image < file->image_count);
    store_file_head(file, node, incarnation, head);
    bool is_done = put(file->images[image], 0, head, sizeof head) == STATUS_OK &&
                   fsync(file->images[image]) == 0;
    return is_done ? 0 : errno;
}

const struct seal_keys *store_file_keys(const struct store_file *file)
{
    return &file->keys;
}

const struct machine *store_file_machine(const struct store_file *file)
{
    return &file->machine;
}

struct store *store_file_store(const struct store_file *file)
{
    return file->store;
}

void store_file_free(struct store_file *file)
{
    if (file == NULL) {
        return;
    }
    while (file->reserved != NULL) {
        struct reserved *entry = file->reserved;
        file->reserved = entry->next;
        free(entry->memory);
        free(entry);
    }
    for (unsigned at = 0; at < file->image_count; at++) {
        close(file->images[at]);
    }
    seal_keys_wipe(&file->keys);
    free(file);
}
