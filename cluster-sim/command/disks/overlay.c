#include "cluster-sim/command/disks/overlay.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"

/* --- Blocks --- */

int overlay_open(struct overlay *overlay, const char *path, const struct store_source *below,
                 uint64_t own_bytes)
{
    *overlay =
        (struct overlay){.below = *below, .own_bytes = own_bytes, .disk_bytes = below->disk_bytes};
    overlay->written = calloc(below->disk_bytes / DISK_BLOCK_BYTES / 8 + 1, 1);
    overlay->file = open(path, O_RDWR | O_CLOEXEC);
    return overlay->file < 0 ? errno : overlay->written == NULL ? ENOMEM : 0;
}

static bool is_inside(const struct overlay *overlay, uint64_t offset, size_t bytes)
{
    return offset <= overlay->disk_bytes && bytes <= overlay->disk_bytes - offset;
}

bool overlay_write(struct overlay *overlay, uint64_t offset, const void *data, size_t bytes)
{
    if ((offset | bytes) % DISK_BLOCK_BYTES != 0 || !is_inside(overlay, offset, bytes) ||
        pwrite(overlay->file, data, bytes, (off_t)offset) != (ssize_t)bytes) {
        return false;
    }
    for (uint64_t block = offset / DISK_BLOCK_BYTES;
         block < (offset + bytes) / DISK_BLOCK_BYTES &&
         block < overlay->below.disk_bytes / DISK_BLOCK_BYTES;
         block++) {
        overlay->written[block / 8] |= (uint8_t)(1u << block % 8);
    }
    return true;
}

static bool read_bytes(const struct overlay *overlay, uint64_t offset, uint8_t *data, size_t bytes)
{
    bool good = is_inside(overlay, offset, bytes);
    for (size_t part; bytes > 0 && good; offset += part, data += part, bytes -= part) {
        const uint64_t block = offset / DISK_BLOCK_BYTES;
        part = DISK_BLOCK_BYTES - offset % DISK_BLOCK_BYTES;
        part = part < bytes ? part : bytes;
        good = offset < overlay->own_bytes || offset >= overlay->below.disk_bytes ||
                       (overlay->written[block / 8] >> block % 8 & 1) != 0
                   ? pread(overlay->file, data, part, (off_t)offset) == (ssize_t)part
                   : overlay->below.read(overlay->below.context, offset, data, part) == STATUS_OK;
    }
    return good;
}

void overlay_close(struct overlay *overlay)
{
    if (overlay->file >= 0) {
        close(overlay->file);
    }
    free(overlay->written);
}

/* --- NBD; all numbers are big-endian --- */

#define NBD_OPTION_REPLY_MAGIC 0x3e889045565a9ull
#define NBD_REP_ERR_UNSUP 0x80000001u
enum {
    NBD_REQUEST_MAGIC = 0x25609513,
    NBD_SIMPLE_REPLY_MAGIC = 0x67446698,
    NBD_OPT_EXPORT_NAME = 1,
    NBD_FLAG_HAS_FLAGS = 1,
    NBD_CMD_READ = 0,
    NBD_CMD_WRITE = 1,
    NBD_EIO = 5,
    NBD_PAYLOAD_BYTES_MAX = 32 << 20,
};

static bool receive(int client, void *data, size_t bytes)
{
    return bytes == 0 || recv(client, data, bytes, MSG_WAITALL) == (ssize_t)bytes;
}

/* Every option is declined until the client names an export. */
static bool negotiate(const struct overlay *overlay, int client, uint8_t *payload)
{
    static const char greeting[] = "NBDMAGICIHAVEOPT\0\1";
    struct {
        uint64_t magic;
        uint32_t option, bytes;
    } asked;
    uint32_t flags;
    bool good = file_write_all(client, greeting, sizeof greeting - 1) == 0 &&
                receive(client, &flags, sizeof flags);
    while (good && receive(client, &asked, sizeof asked) &&
           be32toh(asked.bytes) <= NBD_PAYLOAD_BYTES_MAX &&
           receive(client, payload, be32toh(asked.bytes))) {
        if (be32toh(asked.option) == NBD_OPT_EXPORT_NAME) {
            const struct __attribute__((packed)) {
                uint64_t bytes;
                uint16_t flags;
                uint8_t zeros[124];
            } disk = {htobe64(overlay->disk_bytes), htobe16(NBD_FLAG_HAS_FLAGS), {0}};
            return file_write_all(client, &disk, sizeof disk) == 0;
        }
        const struct __attribute__((packed)) {
            uint64_t magic;
            uint32_t option, type, bytes;
        } reply = {htobe64(NBD_OPTION_REPLY_MAGIC), asked.option, htobe32(NBD_REP_ERR_UNSUP), 0};
        good = file_write_all(client, &reply, sizeof reply) == 0;
    }
    return false;
}

static bool serve_request(struct overlay *overlay, int client, uint8_t *payload)
{
    struct __attribute__((packed)) {
        uint32_t magic;
        uint16_t flags, type;
        uint64_t cookie, offset;
        uint32_t bytes;
    } request;
    if (!receive(client, &request, sizeof request) || be32toh(request.magic) != NBD_REQUEST_MAGIC) {
        return false;
    }
    const unsigned type = be16toh(request.type), bytes = be32toh(request.bytes);
    if (type > NBD_CMD_WRITE || bytes > NBD_PAYLOAD_BYTES_MAX ||
        (type == NBD_CMD_WRITE && !receive(client, payload, bytes))) {
        return false;
    }
    const bool good = type == NBD_CMD_READ
                          ? read_bytes(overlay, be64toh(request.offset), payload, bytes)
                          : overlay_write(overlay, be64toh(request.offset), payload, bytes);
    const struct {
        uint32_t magic, error;
        uint64_t cookie;
    } reply = {htobe32(NBD_SIMPLE_REPLY_MAGIC), htobe32(good ? 0 : NBD_EIO), request.cookie};
    return file_write_all(client, &reply, sizeof reply) == 0 &&
           file_write_all(client, payload, good && type == NBD_CMD_READ ? bytes : 0) == 0;
}

void overlay_serve(struct overlay *overlay, int client)
{
    uint8_t *payload = malloc(NBD_PAYLOAD_BYTES_MAX);
    bool good = payload != NULL && negotiate(overlay, client, payload);
    while (good) {
        good = serve_request(overlay, client, payload);
    }
    free(payload);
}
