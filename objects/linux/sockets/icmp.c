/* What is special about ICMP sockets (icmp(7), raw(7), RFC 3542). */
#include <asm-generic/errno.h>
#include <string.h>

#include "objects/linux/memory/program_memory.h"
#include "objects/linux/sockets/udp.h"

enum { ICMP_ECHO = 8, ICMP6_ECHO_REQUEST = 128, ECHO_HEAD_BYTES = 8, CHECKSUM_OFFSET = 2 };

/* 0: the option is not its filter. */
static uint32_t filter_bytes(const struct socket *socket, int level, int option)
{
    bool six = socket->family == AF_INET6;
    if (option != ICMP_FILTER || level != (six ? IPPROTO_ICMPV6 : SOL_RAW))
        return 0;
    return six ? 32 : 4;
}

static bool is_checksum(const struct socket *socket, int level, int option)
{
    return socket->family == AF_INET6 && option == IPV6_CHECKSUM &&
           (level == SOL_RAW || level == IPPROTO_IPV6);
}

int64_t icmp_set(struct socket *socket, int level, int option, uint64_t user_at, uint32_t bytes)
{
    if (is_checksum(socket, level, option)) { /* it is always computed */
        int32_t offset = 0;
        if (bytes >= sizeof offset && !program_take(&offset, user_at, sizeof offset))
            return -EFAULT;
        return level == SOL_RAW && offset == CHECKSUM_OFFSET ? 0 : -EINVAL;
    }
    uint32_t most = filter_bytes(socket, level, option);
    if (most == 0)
        return -ENOPROTOOPT;
    struct udp_annex *annex = udp_annex(socket);
    if (annex == NULL)
        return -ENOMEM;
    dgram_set_filter(ip_of(socket)->dgram_socket, socket);
    return program_take(annex->blocked_types, user_at, bytes < most ? bytes : most) ? 0 : -EFAULT;
}

int64_t icmp_get(const struct socket *socket, int level, int option, uint32_t value[8])
{
    const struct udp_annex *annex = ip_of(socket)->annex;
    if (is_checksum(socket, level, option)) {
        value[0] = CHECKSUM_OFFSET;
        return sizeof *value;
    }
    uint32_t bytes = filter_bytes(socket, level, option);
    memset(value, 0, bytes);
    if (annex != NULL)
        memcpy(value, annex->blocked_types, bytes);
    return bytes == 0 ? -ENOPROTOOPT : (int64_t)bytes;
}

bool icmp_is_blocked(const struct socket *socket, const uint8_t *packet)
{
    const struct udp_annex *annex = ip_of(socket)->annex;
    unsigned type = packet[socket->family == AF_INET ? (packet[0] & 15) * 4 : 0];
    return annex != NULL && (annex->blocked_types[type / 32] >> type % 32 & 1) != 0;
}

bool icmp_may_send(const struct socket *socket, const uint8_t *message, size_t bytes)
{
    programs_stop_writing(message, bytes); /* until the message is copied */
    return socket->type == SOCK_RAW ||
           (bytes >= ECHO_HEAD_BYTES && message[1] == 0 &&
            message[0] == (socket->family == AF_INET ? ICMP_ECHO : ICMP6_ECHO_REQUEST));
}
