#include "cluster-sim/command/network/admission.h"

#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/gateway.h"
#include "cluster-sim/command/network/holders.h"
#include "cluster-sim/command/network/peer.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/placement.h"
#include "drivers/ethernet.h"
#include "drivers/net/tcp_reset.h"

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
    pid_t holder;
    enum status status = holders_find(socket, kind, &holder);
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

/* --- Forwards, as DIR/network lists them --- */

struct listed_forward {
    bool is_terminal;
    uint16_t host_port;
};

/* Returns how many the file lists; none if it cannot be read. */
static unsigned read_forwards(const char *path, struct listed_forward listed[COMMAND_FORWARDS_MAX])
{
    char text[COMMAND_SMALL_FILE_BYTES_MAX];
    unsigned count = 0;
    char *rest = file_read(path, text, sizeof text, NULL) == 0 ? text : NULL;
    while (rest != NULL && count < COMMAND_FORWARDS_MAX) {
        char *line = strsep(&rest, "\n");
        const char *words[4];
        uint64_t target, port, host_port;
        for (unsigned at = 0; at < 4; at++) {
            words[at] = strsep(&line, " ");
        }
        if (words[3] != NULL && strcmp(words[0], "forward") == 0 &&
            parse_number(words[1], 0, COMMAND_NODES_MAX, &target) &&
            parse_number(words[2], 1, UINT16_MAX, &port) &&
            parse_number(words[3], 1, UINT16_MAX, &host_port)) {
            listed[count++] = (struct listed_forward){
                target == 0 && port == COMMAND_WORLD_TERMINAL_PORT, (uint16_t)host_port};
        }
    }
    return count;
}

enum admission admission_judge_port(uint16_t client_port)
{
    /* The background process repeats a SYN ten times a second while no node runs the world. */
    static _Thread_local uint32_t granted[COMMAND_SOCKETS_REMEMBERED];
    struct listed_forward listed[COMMAND_FORWARDS_MAX];
    const struct sockaddr_in client = sockets_loopback(client_port);
    enum admission admission = ADMISSION_GONE;
    unsigned count = read_forwards("network", listed);
    for (unsigned at = 0; at < count; at++) {
        const struct sockaddr_in terminal = sockets_loopback(listed[at].host_port);
        struct socket_facts peer, after;
        enum status status =
            listed[at].is_terminal ? sockets_find(&client, &terminal, &peer) : STATUS_NOT_FOUND;
        if (status == STATUS_NOT_FOUND) {
            continue;
        }
        if (status != STATUS_OK) {
            return ADMISSION_UNKNOWN;
        }
        uint32_t *remembered = &granted[peer.inode % COMMAND_SOCKETS_REMEMBERED];
        admission =
            *remembered == peer.inode ? ADMISSION_GRANTED : judge_holder(&peer, HOLDERS_OLD);
        if (admission == ADMISSION_GRANTED) {
            admission = confirm(&peer, sockets_find(&client, &terminal, &after), &after);
        }
        if (admission != ADMISSION_GRANTED) {
            return admission;
        }
        *remembered = peer.inode;
    }
    return admission;
}

/* --- Connections of a world --- */

/* `*holder`: the old background process that has this listener, or 0. A socket keeps its holder, so
 * a world that connects often costs one search. */
static bool find_old_holder(const struct socket_facts *listener, pid_t *holder)
{
    static _Thread_local struct {
        uint32_t inode;
        pid_t holder;
    } known[COMMAND_SOCKETS_REMEMBERED];
    size_t at = listener->inode % COMMAND_SOCKETS_REMEMBERED;
    if (known[at].inode != listener->inode) {
        pid_t found = 0;
        /* One that we may not look into is another user's, and refuses our sockets itself. */
        if (holders_find(listener, HOLDERS_OLD, &found) == STATUS_IO_ERROR) {
            return false;
        }
        known[at].inode = listener->inode;
        known[at].holder = found;
    }
    *holder = known[at].holder;
    return true;
}

/* Of an old process's ports only those are open that it lists as ordinary forwards. */
static bool may_connect(uint16_t port)
{
    struct socket_facts listener;
    struct listed_forward listed[COMMAND_FORWARDS_MAX];
    char path[64];
    pid_t holder;
    enum status status = sockets_find_listener(port, &listener);
    if (status != STATUS_OK || !find_old_holder(&listener, &holder)) {
        return status == STATUS_NOT_FOUND;
    }
    if (holder == 0) {
        return true;
    }
    (void)snprintf(path, sizeof path, "/proc/%ld/cwd/network", (long)holder);
    unsigned count = read_forwards(path, listed);
    for (unsigned at = 0; at < count; at++) {
        if (listed[at].host_port == port) {
            return !listed[at].is_terminal;
        }
    }
    return false;
}

/* Could libslirp or Linux turn the address into 127.0.0.1? */
static bool may_be_loopback(const uint8_t address[4])
{
    return address[0] == 0 || address[0] == 127 || address[0] == 255 ||
           memcmp(address, private_gateway_address, 3) == 0;
}

bool admission_lets_out(const uint8_t *frame, size_t bytes)
{
    static const uint8_t before_mapped[10] = {0};
    if (bytes < ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN || !gateway_takes(frame)) {
        return true;
    }
    uint16_t type = ethernet_read16(frame + ETHERNET_TYPE);
    if (type == ETHERNET_TYPE_IPV6) { /* no terminal listens on ::1 */
        return bytes < IPV6_CONTENT ||
               memcmp(frame + IPV6_DESTINATION, before_mapped, sizeof before_mapped) != 0;
    }
    if (type != ETHERNET_TYPE_IPV4 || frame[IPV4_PROTOCOL] != IPV4_PROTOCOL_TCP ||
        !may_be_loopback(frame + IPV4_DESTINATION)) {
        return true;
    }
    if ((ethernet_read16(frame + IPV4_FRAGMENT) & (IPV4_FRAGMENT_START | IPV4_FRAGMENT_MORE)) !=
        0) {
        return false; /* it could hide a SYN; TCP sends no fragments here */
    }
    uint16_t port = tcp_reset_port_asked(frame, bytes);
    return port == 0 || may_connect(port);
}
