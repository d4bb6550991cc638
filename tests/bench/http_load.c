/* The load generator of object_peers.py: closed loops on kept connections, in one thread.
 *
 *   http_load CLIENTS SECONDS KEYS BEFORE_KEY AFTER_KEY PORT...
 *
 * A request is BEFORE_KEY, a random number below KEYS, and AFTER_KEY. With 0 seconds, each key is
 * used once. Each call prints a line: its key, the first number in the reply's body, and its start
 * and end in seconds. The number is 0 if the call has failed; that client then waits 10 ms, and
 * connects to the next port on the loopback address. */
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { CLIENTS_MAX = 256, MESSAGE_BYTES_MAX = 4096, RETRY_MS = 10, DEADLINE_S = 60 };

static struct client {
    long key, port_index;
    double asked_s, resumes_s;
    bool is_waiting;
    size_t received;
    char reply[MESSAGE_BYTES_MAX];
} clients[CLIENTS_MAX];

static struct pollfd sockets[CLIENTS_MAX];
static const char *before_key, *after_key;
static char **ports;
static long port_count, waiting;

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void finish(long index, long number)
{
    struct client *client = &clients[index];
    printf("%ld %ld %.6f %.6f\n", client->key, number, client->asked_s, now_s());
    client->is_waiting = false;
    waiting--;
    if (number > 0)
        return;
    if (client->received > 0)
        warnx("%s", client->reply);
    close(sockets[index].fd);
    sockets[index].fd = -1;
    client->port_index++;
    client->resumes_s = now_s() + RETRY_MS / 1e3;
}

static bool open_connection(long index)
{
    const char *port = ports[(index + clients[index].port_index) % port_count];
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)strtol(port, NULL, 10)),
                                        .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = sockets[index].fd = socket(AF_INET, SOCK_STREAM, 0);
    if (setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) != 0)
        err(1, "a socket");
    return connect(fd, (const void *)&address, sizeof address) == 0;
}

static void ask(long index, long key)
{
    struct client *client = &clients[index];
    char request[MESSAGE_BYTES_MAX];
    const int bytes = snprintf(request, sizeof request, "%s%ld%s", before_key, key, after_key);
    if (bytes >= MESSAGE_BYTES_MAX)
        errx(2, "the request is too long");
    client->key = key;
    client->received = 0;
    client->asked_s = now_s();
    client->is_waiting = true;
    waiting++;
    if ((sockets[index].fd < 0 && !open_connection(index)) ||
        send(sockets[index].fd, request, (size_t)bytes, MSG_NOSIGNAL) != bytes)
        finish(index, 0);
}

static void receive(long index)
{
    struct client *client = &clients[index];
    const ssize_t bytes = read(sockets[index].fd, client->reply + client->received,
                               sizeof client->reply - 1 - client->received);
    if (bytes <= 0) {
        finish(index, 0);
        return;
    }
    client->reply[client->received += (size_t)bytes] = 0;
    const char *blank = strstr(client->reply, "\r\n\r\n");
    if (blank == NULL)
        return;
    const char *body = blank + 4, *length = strcasestr(client->reply, "\ncontent-length:");
    if (length == NULL)
        errx(1, "a reply has no length: %s", client->reply);
    if (strlen(body) < strtoul(strchr(length, ':') + 1, NULL, 10))
        return;
    const bool is_ok = strncmp(client->reply, "HTTP/1.1 200", 12) == 0;
    finish(index, is_ok ? strtol(body + strcspn(body, "0123456789"), NULL, 10) : 0);
}

int main(int argc, char **argv)
{
    if (argc < 7)
        errx(2, "usage: see the top of http_load.c");
    const long count = strtol(argv[1], NULL, 10), keys = strtol(argv[3], NULL, 10);
    const double seconds = strtod(argv[2], NULL), ends_s = now_s() + seconds;
    if (count < 1 || count > CLIENTS_MAX || keys < 1)
        errx(2, "it takes 1 to %d clients, and at least one key", CLIENTS_MAX);
    before_key = argv[4];
    after_key = argv[5];
    ports = argv + 6;
    port_count = argc - 6;
    srandom((unsigned)getpid());
    for (long i = 0; i < count; i++)
        sockets[i] = (struct pollfd){.fd = -1, .events = POLLIN};
    for (long asked = 0;;) {
        const double time_s = now_s();
        bool goes_on = false;
        for (long i = 0; i < count; i++) {
            if (clients[i].is_waiting && sockets[i].revents != 0)
                receive(i);
            goes_on = seconds > 0 ? time_s < ends_s : asked < keys;
            if (clients[i].is_waiting && time_s > clients[i].asked_s + DEADLINE_S)
                errx(1, "no reply for %d s", DEADLINE_S);
            if (goes_on && !clients[i].is_waiting && time_s >= clients[i].resumes_s)
                ask(i, seconds > 0 ? random() % keys : asked++);
        }
        if (!goes_on && waiting == 0)
            return 0;
        if (poll(sockets, (nfds_t)count, RETRY_MS) < 0)
            err(1, "poll");
    }
}
