/* Connections at their edges: both ends full, one with itself, ports that are taken. */
#include <arpa/inet.h>
#include <sys/socket.h>

#include "said.h"

static struct sockaddr_in place;
static char data[16384];

static int bound(int type, int option)
{
    const int on = 1;
    socklen_t bytes = sizeof place;
    int number = socket(AF_INET, type, 0);
    (void)setsockopt(number, SOL_SOCKET, option, &on, sizeof on);
    if (SAY(bind(number, (struct sockaddr *)&place, sizeof place)) == 0)
        (void)getsockname(number, (struct sockaddr *)&place, &bytes);
    return number;
}

static void choose_any_port(void)
{
    place = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static size_t fill(int number)
{
    size_t sent = 0;
    for (ssize_t more; (more = send(number, data, sizeof data, MSG_DONTWAIT)) > 0;)
        sent += (size_t)more;
    return sent;
}

static size_t left_after_reading(int number, size_t bytes)
{
    for (ssize_t got; bytes > 0 && (got = recv(number, data, sizeof data, 0)) > 0;)
        bytes -= (size_t)got;
    return bytes;
}

int main(void)
{
    choose_any_port();
    int listener = bound(SOCK_STREAM, SO_REUSEADDR), one = socket(AF_INET, SOCK_STREAM, 0);
    SAY(listen(listener, 1));
    (void)bound(SOCK_STREAM, SO_REUSEADDR);
    SAY(connect(one, (struct sockaddr *)&place, sizeof place));
    int other = accept(listener, NULL, NULL);
    size_t there = fill(one), back = fill(other);
    SAY(left_after_reading(other, there));
    SAY(left_after_reading(one, back));

    choose_any_port();
    int alone = bound(SOCK_STREAM, SO_KEEPALIVE);
    SAY(connect(alone, (struct sockaddr *)&place, sizeof place));
    SAY(left_after_reading(alone, fill(alone)));

    choose_any_port();
    (void)bound(SOCK_DGRAM, SO_REUSEADDR);
    (void)bound(SOCK_DGRAM, SO_REUSEADDR);
    (void)bound(SOCK_DGRAM, SO_REUSEPORT);
    return 0;
}
