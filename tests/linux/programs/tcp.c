/* Connections of TCP within one machine: the usual way, its errors, bad addresses, ends. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

static void *volatile const bad = (void *)16; /* nothing stands there */

static void tell(const char *what, long result)
{
    printf("%s: %ld%s%s\n", what, result, result < 0 ? ", " : "",
           result < 0 ? strerror(errno) : "");
}

static struct sockaddr_in address_of(int number)
{
    struct sockaddr_in address;
    socklen_t bytes = sizeof address;
    tell("getsockname", getsockname(number, (struct sockaddr *)&address, &bytes));
    return address;
}

static int listener(int backlog)
{
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int number = socket(AF_INET, SOCK_STREAM, 0);
    tell("bind", bind(number, (struct sockaddr *)&any, sizeof any));
    tell("listen", listen(number, backlog));
    return number;
}

/* Two ends of a connection. */
static void join(int ends[2])
{
    int from = listener(1);
    struct sockaddr_in address = address_of(from);
    ends[0] = socket(AF_INET, SOCK_STREAM, 0);
    tell("connect", connect(ends[0], (struct sockaddr *)&address, sizeof address));
    ends[1] = accept(from, NULL, NULL);
    close(from);
}

static void wait_for(int number, short events)
{
    struct pollfd asked = {.fd = number, .events = events};
    printf("poll: %d", poll(&asked, 1, 10000));
    printf(", %x\n", (unsigned)asked.revents);
}

static void try_data(void)
{
    int ends[2], unread = 0;
    char text[64] = {0};
    join(ends);
    tell("send", send(ends[0], "hello world", 11, 0));
    wait_for(ends[1], POLLIN | POLLOUT);
    tell("FIONREAD", ioctl(ends[1], FIONREAD, &unread));
    tell("look", recv(ends[1], text, 5, MSG_PEEK));
    printf("%s, of %d\n", text, unread);
    struct iovec pieces[3] = {{text, 2}, {text + 10, 0}, {text + 20, 30}};
    tell("readv", readv(ends[1], pieces, 3));
    printf("%.2s %s\n", text, text + 20);
    char one[] = "one ", two[] = "two";
    struct iovec told[2] = {{one, 4}, {two, 3}};
    tell("writev", writev(ends[1], told, 2));
    memset(text, 0, sizeof text);
    tell("all", recv(ends[0], text, 7, MSG_WAITALL));
    printf("%s\n", text);
    tell("nothing there", recv(ends[0], text, 7, MSG_DONTWAIT));
    tell("throw away", send(ends[1], "lost", 4, 0));
    wait_for(ends[0], POLLIN);
    tell("thrown away", recv(ends[0], NULL, 10, MSG_TRUNC));
    tell("end", shutdown(ends[0], SHUT_WR));
    wait_for(ends[1], POLLIN | POLLRDHUP);
    tell("behind the end", recv(ends[1], text, 7, 0));
    tell("behind my end", send(ends[0], "x", 1, MSG_NOSIGNAL));
    close(ends[1]);
    wait_for(ends[0], POLLIN);
    tell("getpeername", getpeername(ends[0], (struct sockaddr *)text, &(socklen_t){sizeof text}));
    close(ends[0]);
}

static void try_bad_addresses(void)
{
    int ends[2];
    char text[8] = "12345678";
    join(ends);
    socklen_t bytes = sizeof text, negative = (socklen_t)-1;
    tell("connect", connect(ends[0], bad, sizeof(struct sockaddr_in)));
    tell("bind", bind(ends[0], bad, sizeof(struct sockaddr_in)));
    tell("bind, too long", bind(ends[0], (struct sockaddr *)text, 129));
    tell("getsockname", getsockname(ends[0], bad, &bytes));
    tell("getsockname", getsockname(ends[0], (struct sockaddr *)text, bad));
    tell("getsockname", getsockname(ends[0], (struct sockaddr *)text, &negative));
    tell("send", send(ends[0], bad, 4, 0));
    tell("sendmsg", sendmsg(ends[0], bad, 0));
    tell("send", send(ends[0], text, 8, 0));
    wait_for(ends[1], POLLIN);
    tell("recv", recv(ends[1], bad, 4, 0));
    tell("recvmsg", recvmsg(ends[1], bad, 0));
    struct iovec pieces[2] = {{text, 4}, {bad, 4}};
    tell("readv, half", readv(ends[1], pieces, 2));
    tell("the rest", recv(ends[1], text, 8, 0));
    struct msghdr message = {.msg_iov = bad, .msg_iovlen = 1};
    tell("sendmsg", sendmsg(ends[0], &message, 0));
    message.msg_iovlen = 1025;
    tell("sendmsg", sendmsg(ends[0], &message, 0));
    int one = 1;
    tell("setsockopt", setsockopt(ends[0], SOL_SOCKET, SO_KEEPALIVE, bad, sizeof one));
    tell("setsockopt", setsockopt(ends[0], SOL_SOCKET, SO_KEEPALIVE, &one, 3));
    tell("getsockopt", getsockopt(ends[0], SOL_SOCKET, SO_KEEPALIVE, bad, &(socklen_t){4}));
    tell("getsockopt", getsockopt(ends[0], SOL_SOCKET, SO_KEEPALIVE, &one, bad));
    tell("socketpair", socketpair(AF_UNIX, SOCK_STREAM, 0, bad));
    tell("FIONREAD", ioctl(ends[0], FIONREAD, bad));
    close(ends[0]);
    close(ends[1]);
}

static void try_errors(void)
{
    struct sockaddr_in address;
    int from = listener(1), file = open("/", O_RDONLY), number = socket(AF_INET, SOCK_STREAM, 0);
    address = address_of(from);
    tell("no number", connect(-1, (struct sockaddr *)&address, sizeof address));
    tell("no socket", connect(file, (struct sockaddr *)&address, sizeof address));
    tell("too short", connect(number, (struct sockaddr *)&address, 8));
    tell("in use", bind(number, (struct sockaddr *)&address, sizeof address));
    tell("not connected", send(number, "x", 1, MSG_NOSIGNAL));
    tell("not connected", recv(number, &address, 1, 0));
    tell("not connected", shutdown(number, SHUT_RD));
    tell("does not listen", accept(number, NULL, NULL));
    tell("nobody came", accept4(from, NULL, NULL, 12345));
    close(from);
    tell("refused", connect(number, (struct sockaddr *)&address, sizeof address));
    address.sin_family = AF_INET6;
    tell("another family", connect(number, (struct sockaddr *)&address, sizeof address));
    tell("no such kind", socket(AF_INET, 77, 0));
    tell("no such family", socket(77, SOCK_STREAM, 0));
    close(number);
}

/* Who closes with something unread resets. */
static void try_reset(void)
{
    int ends[2];
    char text[8];
    join(ends);
    tell("send", send(ends[0], "unread", 6, 0));
    wait_for(ends[1], POLLIN);
    close(ends[1]);
    wait_for(ends[0], POLLIN);
    tell("reset", recv(ends[0], text, sizeof text, 0));
    tell("then", recv(ends[0], text, sizeof text, 0));
    tell("then", send(ends[0], "x", 1, MSG_NOSIGNAL));
    close(ends[0]);
}

static void try_without_waiting(void)
{
    int from = listener(5), failure = -1;
    struct sockaddr_in address = address_of(from);
    int number = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    fcntl(from, F_SETFL, O_NONBLOCK);
    tell("nobody yet", accept(from, NULL, NULL));
    tell("begins", connect(number, (struct sockaddr *)&address, sizeof address));
    wait_for(number, POLLOUT);
    tell("how it ended", getsockopt(number, SOL_SOCKET, SO_ERROR, &failure, &(socklen_t){4}));
    printf("%d\n", failure);
    wait_for(from, POLLIN);
    int accepted = accept4(from, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    printf("%x %x\n", fcntl(accepted, F_GETFL) & O_NONBLOCK, fcntl(accepted, F_GETFD));
    static char much[1 << 20];
    long sent = 0, got = 0, piece;
    while ((piece = send(number, much, sizeof much, 0)) > 0)
        sent += piece;
    tell("full", piece);
    while (got < sent) {
        if ((piece = recv(accepted, much, sizeof much, 0)) > 0)
            got += piece;
        else
            poll(&(struct pollfd){.fd = accepted, .events = POLLIN}, 1, 10000);
    }
    printf("all came: %d\n", got == sent);
    close(number);
    close(accepted);
    close(from);
}

/* Who finds no room asks again, and hears then that nobody listens any more. */
static void try_without_room(void)
{
    char text[8];
    int from = listener(0);
    struct sockaddr_in address = address_of(from);
    int one = socket(AF_INET, SOCK_STREAM, 0), other = socket(AF_INET, SOCK_STREAM, 0);
    tell("connect", connect(one, (struct sockaddr *)&address, sizeof address));
    wait_for(from, POLLIN);
    fcntl(other, F_SETFL, O_NONBLOCK);
    tell("no room", connect(other, (struct sockaddr *)&address, sizeof address));
    close(from);
    wait_for(one, POLLIN);
    wait_for(other, POLLIN);
    tell("recv", recv(one, text, sizeof text, 0));
    tell("recv", recv(other, text, sizeof text, 0));
    close(one);
    close(other);
}

static void try_cork(void)
{
    int ends[2], on = 1, off = 0;
    char text[8];
    join(ends);
    tell("CORK", setsockopt(ends[0], IPPROTO_TCP, TCP_CORK, &on, sizeof on));
    tell("send", send(ends[0], "a", 1, 0));
    tell("it waits", recv(ends[1], text, sizeof text, MSG_DONTWAIT));
    tell("send", send(ends[0], "b", 1, 0));
    tell("CORK", setsockopt(ends[0], IPPROTO_TCP, TCP_CORK, &off, sizeof off));
    wait_for(ends[1], POLLIN);
    tell("both", recv(ends[1], text, sizeof text, 0));
    close(ends[0]);
    close(ends[1]);
}

static long fill(int number)
{
    static const char piece[1460]; /* whole segments shut a window to the last byte */
    long all = 0;
    for (long sent; (sent = send(number, piece, sizeof piece, MSG_DONTWAIT)) > 0;)
        all += sent;
    return all;
}

/* Who sends on and on to one that has closed is told so, though it has not read the answer. */
static void try_sending_to_closed(void)
{
    static char piece[4096];
    int ends[2], sent = 0;
    join(ends);
    (void)fill(ends[1]);
    close(ends[1]);
    while (sent < 10000 && send(ends[0], piece, sizeof piece, 0) > 0)
        sent++;
    printf("refused: %d\n", sent < 10000);
    close(ends[0]);
}

/* Both ends send until nothing more fits, and only then read. */
static void try_both_full(void)
{
    char piece[4096];
    int ends[2];
    long sent[2] = {0};
    join(ends);
    for (int round = 0; round < 3; round++) {
        sent[1] += fill(ends[0]);
        sent[0] += fill(ends[1]);
    }
    for (int i = 0; i < 2; i++) {
        for (long got; sent[i] > 0 && (got = recv(ends[i], piece, sizeof piece, 0)) > 0;)
            sent[i] -= got;
    }
    printf("missing: %ld, %ld\n", sent[0], sent[1]);
    close(ends[0]);
    close(ends[1]);
}

int main(void)
{
    signal(SIGPIPE, SIG_IGN);
    setvbuf(stdout, NULL, _IONBF, 0);
    try_data();
    try_bad_addresses();
    try_errors();
    try_reset();
    try_without_waiting();
    try_without_room();
    try_cork();
    try_both_full();
    try_sending_to_closed();
    return 0;
}
