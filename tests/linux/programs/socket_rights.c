/* What one user's sockets may do beside another's. */
#include <grp.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "said.h"

#define NOBODY 65534

static int sharing_socket(int type, int reuses_address)
{
    const int on = 1;
    int number = socket(AF_INET, type, 0);
    if (setsockopt(number, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) != 0 ||
        setsockopt(number, SOL_SOCKET, SO_REUSEADDR, &reuses_address, sizeof on) != 0)
        exit(1);
    return number;
}

static void become(uid_t real, uid_t effective)
{
    if (setresuid(real, effective, 0) != 0)
        exit(1);
}

/* A more specific address would get the traffic. */
static void share_a_port(int type, int reuses_address)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t bytes = sizeof address;
    int own = sharing_socket(type, reuses_address);
    SAY(bind(own, (struct sockaddr *)&address, bytes));
    SAY(getsockname(own, (struct sockaddr *)&address, &bytes));
    become(0, NOBODY);
    int other = sharing_socket(type, reuses_address);
    become(0, 0);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (SAY(bind(other, (struct sockaddr *)&address, bytes)) == 0) {
        SAY(listen(own, 1));
        SAY(listen(other, 1));
    }
}

static void write_as_set_user_id_program(void)
{
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct ucred))];
    struct msghdr message = {.msg_control = control, .msg_controllen = sizeof control};
    struct ucred sender;
    const int on = 1;
    int ends[2];
    SAY(socketpair(AF_UNIX, SOCK_DGRAM, 0, ends));
    SAY(setsockopt(ends[0], SOL_SOCKET, SO_PASSCRED, &on, sizeof on));
    become(NOBODY, 0);
    SAY(write(ends[1], "x", 1));
    become(0, 0);
    if (SAY(recvmsg(ends[0], &message, 0)) < 0)
        return;
    memcpy(&sender, CMSG_DATA((struct cmsghdr *)(void *)control), sizeof sender);
    SAY(sender.uid);
}

static void print_peer_groups(int number, socklen_t bytes)
{
    gid_t groups[2] = {0};
    SAY(getsockopt(number, SOL_SOCKET, SO_PEERGROUPS, groups, &bytes));
    printf("%u bytes: %u %u\n", bytes, groups[0], groups[1]);
}

/* They are those at the time of listen and of connect. */
static void ask_for_peer_groups(void)
{
    struct sockaddr_storage name = {.ss_family = AF_UNIX};
    socklen_t bytes = sizeof name;
    int server = socket(AF_UNIX, SOCK_STREAM, 0), client = socket(AF_UNIX, SOCK_STREAM, 0);
    print_peer_groups(client, 8);
    if (bind(server, (struct sockaddr *)&name, sizeof name.ss_family) != 0 ||
        getsockname(server, (struct sockaddr *)&name, &bytes) != 0 ||
        setgroups(2, (gid_t[]){5, 6}) != 0 || listen(server, 1) != 0 ||
        setgroups(1, (gid_t[]){7}) != 0 || connect(client, (struct sockaddr *)&name, bytes) != 0 ||
        setgroups(0, NULL) != 0)
        exit(1);
    print_peer_groups(client, 4);
    print_peer_groups(client, 8);
    print_peer_groups(accept(server, NULL, NULL), 8);
}

/* As journald does. */
static void receive_with_time_and_sender(void)
{
    _Alignas(struct cmsghdr) char control[128];
    struct msghdr message = {.msg_control = control, .msg_controllen = sizeof control};
    const int on = 1;
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_DGRAM, 0, ends) != 0 ||
        setsockopt(ends[1], SOL_SOCKET, SO_PASSCRED, &on, sizeof on) != 0 ||
        setsockopt(ends[1], SOL_SOCKET, SO_TIMESTAMP, &on, sizeof on) != 0 ||
        write(ends[0], "x", 1) != 1 || recvmsg(ends[1], &message, 0) != 0)
        exit(1);
    for (struct cmsghdr *one = CMSG_FIRSTHDR(&message); one; one = CMSG_NXTHDR(&message, one))
        printf("control message %d of %zu bytes\n", one->cmsg_type, one->cmsg_len);
}

int main(void)
{
    SAY(close(socket(AF_NETLINK, SOCK_RAW, NETLINK_KOBJECT_UEVENT)));
    ask_for_peer_groups();
    receive_with_time_and_sender();
    share_a_port(SOCK_DGRAM, 0);
    share_a_port(SOCK_STREAM, 0);
    share_a_port(SOCK_STREAM, 1);
    write_as_set_user_id_program();
    return 0;
}
