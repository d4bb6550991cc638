/* A server and a closed-loop client that are fast enough for native_speed.py.
 *
 *   round_trips serve PORT
 *   round_trips echo|incr|incr-wait PORT CONNECTIONS SECONDS [REPLY_BYTES [PAUSE_US]]
 *
 * The client connects to the loopback address, checks each reply, and prints a line of JSON.
 * `incr` is for Redis; `incr-wait` also waits for one replica. */
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define MUST(call) checked((long)(call), #call)

enum { FDS_MAX = 4096, SAMPLES_MAX = 1 << 22, REPLY_BYTES_MAX = 1 << 20, DEADLINE_MS = 60000 };

/* Its reply begins with a copy of it. */
struct request {
    uint32_t reply_bytes;
    uint32_t number;
    uint32_t connection;
};

static struct connection {
    struct request request;
    uint32_t received; /* of the reply: bytes, or Redis's lines */
    double asked_s;
} connections[FDS_MAX];

static const char *redis_command; /* NULL: an echo */
static uint32_t buffer[REPLY_BYTES_MAX / sizeof(uint32_t)];
static int poller;

static long checked(long result, const char *call)
{
    if (result == -1)
        err(1, "%s", call);
    return result;
}

static double now_s(void)
{
    struct timespec now;
    MUST(clock_gettime(CLOCK_MONOTONIC, &now));
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static int watch(long fd)
{
    struct epoll_event event = {.events = EPOLLIN, .data.fd = (int)fd};
    if (fd >= FDS_MAX)
        errx(1, "too many connections");
    MUST(setsockopt((int)fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)));
    MUST(epoll_ctl(poller, EPOLL_CTL_ADD, (int)fd, &event));
    return (int)fd;
}

static void send_all(int fd, const void *data, size_t bytes)
{
    for (size_t sent = 0; sent < bytes;)
        sent += (size_t)MUST(write(fd, (const char *)data + sent, bytes - sent));
}

/* Each long reply has other bytes, so that none is replicated for free. */
static void answer(int fd)
{
    static uint32_t noise[REPLY_BYTES_MAX / sizeof(uint32_t) * 2];
    struct request request;
    if (recv(fd, &request, sizeof request, MSG_WAITALL) != sizeof request ||
        request.reply_bytes > REPLY_BYTES_MAX) {
        MUST(close(fd));
    } else if (request.reply_bytes <= sizeof request) {
        (void)send(fd, &request, sizeof request, MSG_NOSIGNAL);
    } else {
        for (size_t i = noise[1] == 0 ? 0 : SIZE_MAX; i < sizeof noise / sizeof *noise; i++)
            noise[i] = (uint32_t)random();
        struct iovec parts[] = {
            {&request, sizeof request},
            {noise + random() % (REPLY_BYTES_MAX / 4), request.reply_bytes - sizeof request}};
        (void)sendmsg(fd, &(struct msghdr){.msg_iov = parts, .msg_iovlen = 2}, MSG_NOSIGNAL);
    }
}

static _Noreturn void serve(uint16_t port)
{
    const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    const int listener = watch(MUST(socket(AF_INET, SOCK_STREAM, 0)));
    MUST(bind(listener, (const void *)&address, sizeof address));
    MUST(listen(listener, FDS_MAX));
    MUST(daemon(1, 0));
    for (;;) {
        struct epoll_event events[64];
        const long count = MUST(epoll_wait(poller, events, 64, -1));
        for (long i = 0; i < count; i++) {
            if (events[i].data.fd == listener)
                watch(MUST(accept(listener, NULL, NULL)));
            else
                answer(events[i].data.fd);
        }
    }
}

static void ask(int fd)
{
    struct connection *connection = &connections[fd];
    connection->request.number++;
    connection->received = 0;
    connection->asked_s = now_s();
    if (redis_command != NULL)
        send_all(fd, redis_command, strlen(redis_command));
    else
        send_all(fd, &connection->request, sizeof connection->request);
}

static uint32_t count_lines(const char *text, size_t bytes)
{
    uint32_t lines = 0;
    for (size_t i = 0; i < bytes; i++)
        lines += text[i] == '\n';
    return lines;
}

/* True: the reply is complete. */
static bool receive(int fd)
{
    struct connection *connection = &connections[fd];
    const size_t bytes = (size_t)MUST(read(fd, buffer, sizeof buffer));
    const size_t head = bytes < sizeof(struct request) ? bytes : sizeof(struct request);
    if (bytes == 0)
        errx(1, "the server has closed a connection");
    if (redis_command != NULL) {
        if (*(const char *)buffer != ':')
            errx(1, "Redis says %.*s", (int)bytes, (const char *)buffer);
        connection->received += count_lines((const char *)buffer, bytes);
        return connection->received == count_lines(redis_command, strlen(redis_command));
    }
    if (connection->received == 0 && memcmp(buffer, &connection->request, head) != 0)
        errx(1, "a reply is not that to its request");
    connection->received += (uint32_t)bytes;
    return connection->received >= connection->request.reply_bytes;
}

static int compare_times(const void *one, const void *other)
{
    return (*(const float *)one > *(const float *)other) -
           (*(const float *)one < *(const float *)other);
}

static void run_clients(long waiting, double seconds, useconds_t pause_us)
{
    static float times[SAMPLES_MAX + FDS_MAX];
    static struct epoll_event events[FDS_MAX];
    size_t done = 0;
    const double began_s = now_s();
    for (int fd = 0; fd < FDS_MAX; fd++) {
        if (connections[fd].request.connection != 0)
            ask(fd);
    }
    while (waiting > 0) {
        const long count = MUST(epoll_wait(poller, events, FDS_MAX, DEADLINE_MS));
        if (count == 0)
            errx(1, "no reply for %d ms", DEADLINE_MS);
        for (long i = 0; i < count; i++) {
            const int fd = events[i].data.fd;
            if (!receive(fd))
                continue;
            times[done++] = (float)(now_s() - connections[fd].asked_s);
            if (pause_us != 0)
                usleep((useconds_t)random() % (2 * pause_us));
            if (now_s() < began_s + seconds && done < SAMPLES_MAX)
                ask(fd);
            else
                waiting--;
        }
    }
    const double took_s = now_s() - began_s;
    qsort(times, done, sizeof *times, compare_times);
    printf("{\"count\": %zu, \"seconds\": %g, \"p50_s\": %g, \"p99_s\": %g}\n", done, took_s,
           times[done / 2], times[done * 99 / 100]);
}

static long number(int argc, char **argv, int index, long otherwise)
{
    return index < argc ? strtol(argv[index], NULL, 10) : otherwise;
}

int main(int argc, char **argv)
{
    MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){FDS_MAX, FDS_MAX}));
    poller = (int)MUST(epoll_create1(0));
    const uint16_t port = (uint16_t)number(argc, argv, 2, 0);
    if (argc == 3 && strcmp(argv[1], "serve") == 0)
        serve(port);
    if (argc < 5)
        errx(2, "usage: see the top of round_trips.c");
    if (strcmp(argv[1], "echo") != 0)
        redis_command = strcmp(argv[1], "incr") == 0 ? "INCR n\r\n" : "INCR n\r\nWAIT 1 0\r\n";
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const long count = number(argc, argv, 3, 0);
    for (long i = 0; i < count; i++) {
        const int fd = watch(MUST(socket(AF_INET, SOCK_STREAM, 0)));
        MUST(connect(fd, (const void *)&address, sizeof address));
        connections[fd].request =
            (struct request){.reply_bytes = (uint32_t)number(argc, argv, 5, sizeof(struct request)),
                             .connection = (uint32_t)fd};
        ask(fd); /* so it is accepted before the time begins */
        while (!receive(fd))
            continue;
    }
    run_clients(count, strtod(argv[4], NULL), (useconds_t)number(argc, argv, 6, 0));
    return 0;
}
