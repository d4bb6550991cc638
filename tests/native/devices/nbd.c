#include "tests/native/devices/nbd.h"

#include <endian.h>
#include <sys/socket.h>

#include "tests/native/devices/port.h"
#include "tests/native/host.h"

#define NBD_OPTION_MAGIC 0x49484156454f5054ull

enum {
    NBD_GREETING_BYTES = 18,
    NBD_FLAG_C_FIXED_NEWSTYLE = 1,
    NBD_OPT_EXPORT_NAME = 1,
    NBD_REQUEST_MAGIC = 0x25609513,
    NBD_CMD_READ = 0,
    NBD_CMD_WRITE = 1,
};

/* `call` is SYS_sendto or SYS_recvfrom. */
static bool move_all(long call, long server, uint64_t address, size_t bytes)
{
    while (bytes > 0) {
        const long moved = host_call(call, server, (long)address, (long)bytes, MSG_NOSIGNAL, 0, 0);
        if (moved <= 0) {
            return false;
        }
        address += (uint64_t)moved;
        bytes -= (size_t)moved;
    }
    return true;
}

long nbd_connect(const char *path, uint64_t *bytes)
{
    const struct sockaddr_un address = port_address(path);
    const long server = host_require(HOST(socket, AF_UNIX, SOCK_STREAM), "create", "a socket");
    host_require(HOST(connect, server, &address, sizeof address), "connect to", path);
    char greeting[NBD_GREETING_BYTES];
    const struct __attribute__((packed)) {
        uint32_t flags;
        uint64_t magic;
        uint32_t option, bytes;
    } option = {htobe32(NBD_FLAG_C_FIXED_NEWSTYLE), htobe64(NBD_OPTION_MAGIC),
                htobe32(NBD_OPT_EXPORT_NAME), 0};
    struct __attribute__((packed)) {
        uint64_t bytes;
        uint16_t flags;
        uint8_t zeros[124];
    } disk = {0};
    if (!move_all(SYS_recvfrom, server, (uint64_t)greeting, sizeof greeting) ||
        !move_all(SYS_sendto, server, (uint64_t)&option, sizeof option) ||
        !move_all(SYS_recvfrom, server, (uint64_t)&disk, sizeof disk)) {
        host_fail("the NBD server at %s has closed the connection", path);
    }
    *bytes = be64toh(disk.bytes);
    return server;
}

bool nbd_transfer(long server, const struct disk_transfer *transfer)
{
    const bool is_write = transfer->command == DISK_WRITE;
    const struct __attribute__((packed)) {
        uint32_t magic;
        uint16_t flags, type;
        uint64_t cookie, offset;
        uint32_t bytes;
    } request = {.magic = htobe32(NBD_REQUEST_MAGIC),
                 .type = htobe16(is_write ? NBD_CMD_WRITE : NBD_CMD_READ),
                 .offset = htobe64(transfer->offset),
                 .bytes = htobe32((uint32_t)transfer->bytes)};
    struct {
        uint32_t magic, error;
        uint64_t cookie;
    } reply = {0};
    return move_all(SYS_sendto, server, (uint64_t)&request, sizeof request) &&
           move_all(SYS_sendto, server, transfer->address, is_write ? transfer->bytes : 0) &&
           move_all(SYS_recvfrom, server, (uint64_t)&reply, sizeof reply) && reply.error == 0 &&
           move_all(SYS_recvfrom, server, transfer->address, is_write ? 0 : transfer->bytes);
}
