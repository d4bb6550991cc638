/* Sockets of IPv6, as servers open them: they take clients of IPv4, too, unless they say otherwise. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void tell(const char *what, long result)
{
    printf("%s: %ld%s%s\n", what, result, result < 0 ? ", " : "",
           result < 0 ? strerror(errno) : "");
}

static void tell_address(const char *what, const struct sockaddr_in6 *address, socklen_t bytes)
{
    char text[INET6_ADDRSTRLEN];
    printf("%s: %s, %u bytes\n", what, inet_ntop(AF_INET6, &address->sin6_addr, text, sizeof text),
           bytes);
}

static int bound(int type, int only_ipv6, struct in6_addr where, uint16_t *port)
{
    struct sockaddr_in6 address = {.sin6_family = AF_INET6, .sin6_addr = where};
    socklen_t bytes = sizeof address;
    int number = socket(AF_INET6, type, 0);
    tell("V6ONLY", setsockopt(number, IPPROTO_IPV6, IPV6_V6ONLY, &only_ipv6, sizeof only_ipv6));
    tell("bind", bind(number, (struct sockaddr *)&address, bytes));
    tell("getsockname", getsockname(number, (struct sockaddr *)&address, &bytes));
    tell_address("it is", &address, bytes);
    *port = address.sin6_port;
    return number;
}

static int client(int type, int family, uint16_t port)
{
    struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = port};
    struct sockaddr_in6 six = {
        .sin6_family = AF_INET6, .sin6_port = port, .sin6_addr = in6addr_loopback};
    four.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int number = socket(family, type, 0);
    tell("connect", family == AF_INET ? connect(number, (struct sockaddr *)&four, sizeof four)
                                      : connect(number, (struct sockaddr *)&six, sizeof six));
    return number;
}

static void take(int from)
{
    struct sockaddr_in6 address;
    socklen_t bytes = sizeof address;
    int number = accept(from, (struct sockaddr *)&address, &bytes);
    tell_address("came from", &address, bytes);
    bytes = sizeof address;
    tell("getsockname", getsockname(number, (struct sockaddr *)&address, &bytes));
    tell_address("to", &address, bytes);
    close(number);
}

int main(void)
{
    uint16_t port;
    char text[8] = {0};
    struct sockaddr_in6 address;
    socklen_t bytes = sizeof address;
    int server = bound(SOCK_STREAM, 0, in6addr_any, &port);
    tell("listen", listen(server, 5));
    close(client(SOCK_STREAM, AF_INET, port));
    take(server);
    close(client(SOCK_STREAM, AF_INET6, port));
    take(server);
    close(server);
    server = bound(SOCK_STREAM, 1, in6addr_any, &port);
    tell("listen", listen(server, 5));
    close(client(SOCK_STREAM, AF_INET, port));
    close(client(SOCK_STREAM, AF_INET6, port));
    take(server);
    close(server);
    server = bound(SOCK_DGRAM, 0, in6addr_any, &port);
    int one = client(SOCK_DGRAM, AF_INET, port), other = client(SOCK_DGRAM, AF_INET6, port);
    tell("send", send(one, "four", 4, 0));
    tell("recvfrom", recvfrom(server, text, 7, 0, (struct sockaddr *)&address, &bytes));
    tell_address(text, &address, bytes);
    tell("answer", sendto(server, "yes", 3, 0, (struct sockaddr *)&address, bytes));
    tell("recv", recv(one, text, 7, 0));
    tell("send", send(other, "six", 3, 0));
    memset(text, 0, sizeof text);
    tell("recvfrom", recvfrom(server, text, 7, 0, (struct sockaddr *)&address, &bytes));
    tell_address(text, &address, bytes);
    return 0;
}
