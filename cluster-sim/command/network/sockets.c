#include "cluster-sim/command/network/sockets.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* In this file a listener is a socket whose `other` is 0.0.0.0:0. */

static pthread_once_t probed = PTHREAD_ONCE_INIT;
static bool has_diag;

static struct sockaddr_in sockets_loopback(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

/* A socket that was closed has no inode, and the kernel shows it as root's. */
static enum status take(unsigned state, struct socket_facts found, struct socket_facts *facts)
{
    if (state == TCP_SYN_SENT || found.inode == 0) {
        return STATUS_NOT_FOUND;
    }
    *facts = found;
    return STATUS_OK;
}

/* --- sock_diag --- */

static enum status ask_diag(const struct sockaddr_in *own, const struct sockaddr_in *other,
                            struct socket_facts *facts)
{
    const struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 request;
    } question = {
        .header = {.nlmsg_len = sizeof question,
                   .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                   .nlmsg_flags = NLM_F_REQUEST},
        .request = {.sdiag_family = AF_INET,
                    .sdiag_protocol = IPPROTO_TCP,
                    .idiag_states = ~0u,
                    .id = {.idiag_sport = own->sin_port,
                           .idiag_dport = other->sin_port,
                           .idiag_src = {own->sin_addr.s_addr},
                           .idiag_dst = {other->sin_addr.s_addr},
                           .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}},
    };
    union {
        struct nlmsghdr header;
        char bytes[4096];
    } answer;
    int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (kernel < 0) {
        return STATUS_IO_ERROR;
    }
    ssize_t got = send(kernel, &question, sizeof question, 0) == sizeof question
                      ? recv(kernel, &answer, sizeof answer, MSG_DONTWAIT)
                      : -1;
    close(kernel);
    int error;
    if (got >= (ssize_t)NLMSG_LENGTH(sizeof error) && answer.header.nlmsg_type == NLMSG_ERROR) {
        memcpy(&error, NLMSG_DATA(&answer.header), sizeof error);
        return error == -ENOENT ? STATUS_NOT_FOUND : STATUS_IO_ERROR;
    }
    struct inet_diag_msg about;
    if (got < (ssize_t)NLMSG_LENGTH(sizeof about) ||
        answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
        return STATUS_IO_ERROR;
    }
    memcpy(&about, NLMSG_DATA(&answer.header), sizeof about);
    /* Where no socket has these addresses, the kernel shows whichever listens on the port. */
    if (about.id.idiag_sport != own->sin_port || about.id.idiag_dport != other->sin_port ||
        (other->sin_port == 0 && about.id.idiag_src[0] != own->sin_addr.s_addr)) {
        return STATUS_NOT_FOUND;
    }
    return take(about.idiag_state, (struct socket_facts){about.idiag_uid, about.idiag_inode},
                facts);
}

/* A kernel without the modules answers ENOENT, as for a socket that is gone. So ask for one that
 * exists. */
static void probe_diag(void)
{
    const struct sockaddr_in nobody = {.sin_family = AF_INET};
    struct sockaddr_in address = sockets_loopback(0);
    socklen_t bytes = sizeof address;
    struct socket_facts facts;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (listener >= 0) {
        has_diag = bind(listener, (const struct sockaddr *)&address, sizeof address) == 0 &&
                   listen(listener, 1) == 0 &&
                   getsockname(listener, (struct sockaddr *)&address, &bytes) == 0 &&
                   ask_diag(&address, &nobody, &facts) == STATUS_OK;
        close(listener);
    }
    if (!has_diag) {
        (void)fprintf(stderr, "sockets: sock_diag does not work (the modules inet_diag and "
                              "tcp_diag); reading /proc/net/tcp instead, which is slower\n");
    }
}

/* --- /proc/net --- */

/* The columns of proc_net_tcp.txt in Linux's documentation. */
enum { COLUMN_STATE = 3, COLUMN_USER = 7, COLUMN_INODE = 9, COLUMNS };

static enum status parse_line(char *line, struct socket_facts *facts)
{
    char *columns[COLUMNS], *rest = NULL;
    for (unsigned at = 0; at < COLUMNS; at++) {
        columns[at] = strtok_r(at == 0 ? line : NULL, " ", &rest);
        if (columns[at] == NULL) {
            return STATUS_IO_ERROR;
        }
    }
    const struct socket_facts found = {(uid_t)strtoul(columns[COLUMN_USER], NULL, 10),
                                       (uint32_t)strtoul(columns[COLUMN_INODE], NULL, 10)};
    return take((unsigned)strtoul(columns[COLUMN_STATE], NULL, 16), found, facts);
}

/* `prefix` stands before each IPv4 address in the file `path`. */
static enum status read_table(const char *path, const char *prefix, const struct sockaddr_in *own,
                              const struct sockaddr_in *other, struct socket_facts *facts)
{
    char wanted[96], line[256];
    (void)snprintf(wanted, sizeof wanted, ": %s%08X:%04X %s%08X:%04X ", prefix,
                   own->sin_addr.s_addr, ntohs(own->sin_port), prefix, other->sin_addr.s_addr,
                   ntohs(other->sin_port));
    FILE *table = fopen(path, "re");
    if (table == NULL) {
        return errno == ENOENT && prefix[0] != 0 ? STATUS_NOT_FOUND : STATUS_IO_ERROR; /* no IPv6 */
    }
    enum status status = STATUS_NOT_FOUND;
    while (status == STATUS_NOT_FOUND && fgets(line, sizeof line, table) != NULL) {
        if (strstr(line, wanted) != NULL) {
            status = parse_line(line, facts);
        }
    }
    status = ferror(table) ? STATUS_IO_ERROR : status;
    (void)fclose(table);
    return status;
}

/* A read can miss a socket while others come and go, so a miss is checked once more. */
static enum status ask_proc(const struct sockaddr_in *own, const struct sockaddr_in *other,
                            struct socket_facts *facts)
{
    enum status status = STATUS_NOT_FOUND;
    for (unsigned pass = 0; pass < 2 && status == STATUS_NOT_FOUND; pass++) {
        status = read_table("/proc/net/tcp", "", own, other, facts);
        if (status == STATUS_NOT_FOUND && other->sin_port != 0) {
            status = read_table("/proc/net/tcp6", "0000000000000000FFFF0000", own, other, facts);
        }
    }
    return status;
}

/* --- Either --- */

enum status sockets_find(const struct sockaddr_in *own, const struct sockaddr_in *other,
                         struct socket_facts *facts)
{
    (void)pthread_once(&probed, probe_diag);
    return has_diag ? ask_diag(own, other, facts) : ask_proc(own, other, facts);
}
