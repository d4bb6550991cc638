#include "replicate/installer/requests.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "include/release.h"
#include "replicate/agent/request.h"

enum { DISK_LINE_BYTES_MAX = 2 * DISK_NAME_BYTES + 192 };
static_assert(INSTALLER_DISKS_MAX * DISK_LINE_BYTES_MAX + 3 <= OWNER_ANSWER_BYTES_MAX, "one reply");

static const char ok[] = "ok\n";

struct call {
    const char *arguments;
    const struct owner_request *request;
    uint32_t connection;
};

static const char *fail(struct installer *installer, enum status status, const char *sentence)
{
    (void)snprintf(installer->reply, sizeof installer->reply, "error %s %s\n", status_name(status),
                   sentence);
    return installer->reply;
}

static const char *fail_at(struct installer *installer, enum status status, const char *what,
                           uint64_t offset)
{
    char sentence[REASON_BYTES_MAX];
    (void)snprintf(sentence, sizeof sentence, "%s at byte %lu", what, (unsigned long)offset);
    return fail(installer, status, sentence);
}

void installer_close_disk(struct installer *installer)
{
    installer->disk = NULL;
}

/* --- The machine --- */

static const char *describe_machine(struct installer *installer, struct call call)
{
    const struct installer_platform *platform = &installer->platform;
    (void)call;
    (void)snprintf(installer->reply, sizeof installer->reply,
                   "machine release %s memory %lu features %lx v3 %d lacks %s\nok\n", RELEASE_TEXT,
                   (unsigned long)platform->memory_bytes, (unsigned long)platform->cpu_features,
                   platform->has_cpu_v3, platform->cpu_lacks != NULL ? platform->cpu_lacks : "-");
    return installer->reply;
}

static unsigned scan_disks(struct installer *installer)
{
    installer_close_disk(installer);
    return installer->platform.list(installer->disks, INSTALLER_DISKS_MAX);
}

static const char *list_disks(struct installer *installer, struct call call)
{
    const unsigned count = scan_disks(installer);
    char *end = installer->reply;
    (void)call;
    for (const struct disk_info *disk = installer->disks; disk < installer->disks + count; disk++) {
        char cluster[2 * sizeof disk->cluster_id + 1];
        sodium_bin2hex(cluster, sizeof cluster, disk->cluster_id, sizeof disk->cluster_id);
        end += snprintf(end, DISK_LINE_BYTES_MAX,
                        "disk %s driver %s bytes %lu sector %u holds %s installed %d cluster %s "
                        "node %u failing %d model %s\n",
                        disk->serial, disk->driver, (unsigned long)disk->bytes, disk->sector_bytes,
                        installer_holds_words[disk->holds], disk->is_installed, cluster,
                        disk->node_number, disk->health == DISK_HEALTH_FAILING, disk->model);
    }
    memcpy(end, ok, sizeof ok);
    return installer->reply;
}

/* It scans again: a disk may have changed since the client saw the list. */
static const char *open_disk(struct installer *installer, struct call call, bool may_erase)
{
    const unsigned count = scan_disks(installer);
    const struct disk_info *disk = NULL;
    unsigned matches = 0;
    for (unsigned at = 0; at < count; at++) {
        if (strcmp(installer->disks[at].serial, call.arguments) == 0) {
            disk = &installer->disks[at];
            matches++;
        }
    }
    if (matches != 1) {
        return fail(installer, STATUS_NOT_FOUND, "that serial number names no single disk");
    }
    if (!may_erase && !installer_disk_is_free(disk)) {
        return fail(installer, STATUS_NOT_EMPTY, "the disk holds data, and is not to be erased");
    }
    if (installer->platform.open(disk) != STATUS_OK) {
        return fail(installer, STATUS_IO_ERROR, "the disk cannot be opened");
    }
    installer->disk = disk;
    installer->connection = call.connection;
    return ok;
}

static const char *open_free(struct installer *installer, struct call call)
{
    return open_disk(installer, call, false);
}

static const char *open_any(struct installer *installer, struct call call)
{
    return open_disk(installer, call, true);
}

static const char *reboot(struct installer *installer, struct call call)
{
    (void)call;
    installer->wants_reboot = true;
    return ok;
}

/* --- The open disk --- */

/* The length of the disk request that covers this range. 0: there is none. */
static size_t covering_bytes(const struct disk_info *disk, uint64_t offset, uint64_t bytes)
{
    if (offset % MACHINE_BLOCK_BYTES != 0 || bytes > OWNER_DATA_BYTES_MAX || offset > disk->bytes ||
        bytes > disk->bytes - offset) {
        return 0;
    }
    const uint64_t whole = (bytes + MACHINE_BLOCK_BYTES - 1) & ~(uint64_t)(MACHINE_BLOCK_BYTES - 1);
    return whole < disk->bytes - offset ? whole : disk->bytes - offset;
}

static const char *write_range(struct installer *installer, struct call call)
{
    const size_t bytes = call.request->data_bytes;
    uint64_t offset;
    if (!builtin_take_number(&call.arguments, INT64_MAX, &offset) || *call.arguments != '\0' ||
        bytes == 0 || covering_bytes(installer->disk, offset, bytes) != bytes) {
        return fail(installer, STATUS_INVALID, "a write needs whole blocks within the disk");
    }
    memcpy(installer->buffer, call.request->data, bytes);
    return installer->platform.write(offset, installer->buffer, bytes) == STATUS_OK
               ? ok
               : fail_at(installer, STATUS_IO_ERROR, "the disk cannot be written", offset);
}

static const char *flush(struct installer *installer, struct call call)
{
    (void)call;
    return installer->platform.flush() == STATUS_OK
               ? ok
               : fail(installer, STATUS_IO_ERROR, "the disk cannot flush its cache");
}

static const char *verify_range(struct installer *installer, struct call call)
{
    uint8_t expected[INSTALLER_DIGEST_BYTES], found[INSTALLER_DIGEST_BYTES];
    uint64_t offset, bytes;
    const bool is_parsed = builtin_take_number(&call.arguments, INT64_MAX, &offset) &&
                           builtin_take_number(&call.arguments, INT64_MAX, &bytes) &&
                           builtin_parse_hex(call.arguments, expected, sizeof expected);
    const size_t covering = is_parsed ? covering_bytes(installer->disk, offset, bytes) : 0;
    if (covering == 0) {
        return fail(installer, STATUS_INVALID, "verify needs a range within the disk and a digest");
    }
    /* The last write's data must not pass for that of a read which transferred nothing. */
    memset(installer->buffer, 0xa5, covering);
    if (installer->platform.read(offset, installer->buffer, covering) != STATUS_OK) {
        return fail_at(installer, STATUS_IO_ERROR, "the disk cannot be read", offset);
    }
    (void)crypto_generichash(found, sizeof found, installer->buffer, bytes, NULL, 0);
    return memcmp(found, expected, sizeof found) == 0
               ? ok
               : fail_at(installer, STATUS_CORRUPT, "the disk did not keep what was written",
                         offset);
}

/* --- Dispatch --- */

static const struct handler {
    const char *name; /* it ends with a space if arguments follow */
    const char *(*execute)(struct installer *installer, struct call call);
    bool needs_disk;
} handlers[] = {
    {"installer machine", describe_machine, false}, {"installer disks", list_disks, false},
    {"installer open ", open_free, false},          {"installer erase ", open_any, false},
    {"installer write ", write_range, true},        {"installer flush", flush, true},
    {"installer verify ", verify_range, true},      {"installer reboot", reboot, false},
};

static const struct handler *find_handler(const char *line)
{
    for (unsigned at = 0; at < sizeof handlers / sizeof handlers[0]; at++) {
        const size_t length = strlen(handlers[at].name);
        if (strncmp(line, handlers[at].name, length) == 0 &&
            (line[length - 1] == ' ' || line[length] == '\0')) {
            return &handlers[at];
        }
    }
    return NULL;
}

const char *installer_execute(struct installer *installer, const struct owner_request *request)
{
    const struct handler *handler = find_handler(request->line);
    if (handler == NULL) {
        return fail(installer, STATUS_INVALID, "this installer does not know that request");
    }
    if (installer->wants_reboot) {
        return fail(installer, STATUS_BUSY, "the machine is rebooting");
    }
    const struct call call = {request->line + strlen(handler->name), request,
                              (uint32_t)(request->ticket >> 32)};
    if (handler->needs_disk &&
        (installer->disk == NULL || installer->connection != call.connection)) {
        return fail(installer, STATUS_STALE, "the disk is not open; another command may use it");
    }
    const char *reply = handler->execute(installer, call);
    if (handler->needs_disk && reply != ok) {
        installer_close_disk(installer);
    }
    return reply;
}
