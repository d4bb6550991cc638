#include "cluster-sim/command/network/admission.h"

#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>

#include "cluster-sim/command/network/holders.h"
#include "cluster-sim/command/network/peer.h"
#include "drivers/ethernet.h"

enum {
    /* No system's default. Loopback does not decrement it, and a world cannot choose it. Every
     * release must mark and check with this value. */
    GATEWAY_TTL = 77,
    SAVED_SYN_BYTES_MAX = 120, /* the headers of IPv4 and TCP with all options */
};

/* --- The mark --- */

bool admission_mark(int descriptor)
{
    const int ttl = GATEWAY_TTL;
    /* An IPv6 socket takes the option too, for mapped addresses. */
    return setsockopt(descriptor, IPPROTO_IP, IP_TTL, &ttl, sizeof ttl) == 0;
}

void admission_prepare(int listener)
{
    const int on = 1;
    /* If that fails no SYN is saved, and admission_judge searches all background processes. */
    (void)setsockopt(listener, IPPROTO_TCP, TCP_SAVE_SYN, &on, sizeof on);
}

/* 0: the SYN was not saved, as when the kernel answered it with a SYN cookie. */
static unsigned ttl_of_syn(int client)
{
    uint8_t syn[SAVED_SYN_BYTES_MAX];
    socklen_t bytes = sizeof syn;
    bool saved = getsockopt(client, IPPROTO_TCP, TCP_SAVED_SYN, syn, &bytes) == 0 &&
                 bytes >= sizeof(struct iphdr);
    return saved ? syn[offsetof(struct iphdr, ttl)] : 0;
}

/* --- Clients of a terminal --- */

static enum admission judge_holder(const struct socket_facts *socket, enum holders_kind kind)
{
    enum status status = holders_find(socket, kind);
    return status == STATUS_NOT_FOUND     ? ADMISSION_GRANTED
           : status == STATUS_OK          ? ADMISSION_WORLD
           : status == STATUS_UNSUPPORTED ? ADMISSION_HIDDEN
                                          : ADMISSION_UNKNOWN;
}

/* A gateway that closed its socket during the search no longer showed it, so the socket must still
 * be open afterwards: `status` and `after` are those of a second look-up. */
static enum admission confirm(const struct socket_facts *before, enum status status,
                              const struct socket_facts *after)
{
    return status == STATUS_IO_ERROR                              ? ADMISSION_UNKNOWN
           : status == STATUS_OK && after->inode == before->inode ? ADMISSION_GRANTED
                                                                  : ADMISSION_GONE;
}

enum admission admission_judge(int client, uid_t owner, uid_t *user)
{
    struct socket_facts peer, after;
    unsigned ttl = ttl_of_syn(client);
    if (ttl == GATEWAY_TTL) {
        return ADMISSION_WORLD;
    }
    enum status status = peer_find(client, &peer);
    if (status != STATUS_OK) {
        return status == STATUS_NOT_FOUND ? ADMISSION_GONE : ADMISSION_UNKNOWN;
    }
    if (peer.user != owner && peer.user != 0) {
        *user = peer.user;
        return ADMISSION_OTHER_USER;
    }
    enum admission admission = judge_holder(&peer, ttl == 0 ? HOLDERS_ALL : HOLDERS_OLD);
    return admission == ADMISSION_GRANTED ? confirm(&peer, peer_find(client, &after), &after)
                                          : admission;
}

/* --- Connections of a world --- */

bool admission_lets_out(const uint8_t *frame, size_t bytes)
{
    static const uint8_t before_mapped[10] = {0};
    return bytes < IPV6_CONTENT || ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_IPV6 ||
           memcmp(frame + IPV6_DESTINATION, before_mapped, sizeof before_mapped) != 0;
}
