/* Abuse of memory, the Linux layer's heap and sockets (abuse.h). */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/un.h>

#include "abuse.h"

#define PAGE 4096ul
#define WRITABLE (PROT_READ | PROT_WRITE)

/* Each link takes 4 KiB of the heap, which has an eighth of the memory at birth. */
static void full_heap(void)
{
    static char target[4000];
    char name[32];
    long count = 0;
    int spare[2]; /* its buffer makes room for that of the standard output */
    memset(target, 'x', sizeof target - 1);
    REQUIRE(pipe(spare) == 0 && write(spare[1], target, sizeof target) > 0);
    do
        (void)snprintf(name, sizeof name, "%ld", count++);
    while (symlink(target, name) == 0);
    REQUIRE(errno == ENOMEM || errno == ENOSPC);
    REQUIRE(count * (long)sizeof target > 32l << 20);
    do
        (void)snprintf(name, sizeof name, "%ld", count++);
    while (mknod(name, S_IFREG | 0600, 0) == 0);
    REQUIRE(close(spare[0]) == 0 && close(spare[1]) == 0);
}

/* The mapping that is replaced has the last use of the file. */
static void remap_onto_itself(void)
{
    char *at = mmap(NULL, PAGE, WRITABLE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    REQUIRE(at != MAP_FAILED);
    *at = 7;
    if (mremap(at, 0, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, at) == at)
        REQUIRE(*at == 7);
}

static void many_mappings(void)
{
    const size_t count = 6000;
    char *at = mmap(NULL, count * PAGE, WRITABLE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    REQUIRE(at != MAP_FAILED);
    for (size_t i = 1; i < count; i += 2)
        REQUIRE(mprotect(at + i * PAGE, PAGE, PROT_READ) == 0);
    char *last = at + (count - 2) * PAGE;
    *last = 7;
    pid_t child = fork();
    if (child == 0)
        _exit(*last != 7);
    abuse_wait_for(child);
    REQUIRE(mmap(at, count * PAGE, WRITABLE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == at);
    REQUIRE(*last == 0);
    last[PAGE] = 1;
}

/* Each socket is sent through itself, and then closed. */
static void descriptors_in_flight(void)
{
    for (int ends[2]; socketpair(AF_UNIX, SOCK_DGRAM, 0, ends) == 0; close(ends[0])) {
        _Alignas(struct cmsghdr) char control[CMSG_SPACE(200 * sizeof(int))] = {0};
        struct msghdr message = {.msg_control = control, .msg_controllen = sizeof control};
        struct cmsghdr *head = CMSG_FIRSTHDR(&message);
        *head = (struct cmsghdr){sizeof control, SOL_SOCKET, SCM_RIGHTS};
        for (size_t i = 0; i < 200; i++)
            memcpy(CMSG_DATA(head) + i * sizeof(int), &ends[1], sizeof(int));
        if (sendmsg(ends[0], &message, 0) != 0)
            break;
    }
    REQUIRE(errno == ETOOMANYREFS);
}

static void many_udp_sockets(void)
{
    int count = 0;
    abuse_raise_limit(RLIMIT_NOFILE);
    while (socket(AF_INET, SOCK_DGRAM, 0) >= 0)
        count++;
    REQUIRE(errno == ENOBUFS && count > 2000 && count < 8192);
}

static void full_connections(void)
{
    static char piece[65536];
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t bytes = sizeof address;
    abuse_raise_limit(RLIMIT_NOFILE);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    REQUIRE(bind(listener, (struct sockaddr *)&address, bytes) == 0 && listen(listener, 4096) == 0);
    REQUIRE(getsockname(listener, (struct sockaddr *)&address, &bytes) == 0);
    for (int client; (client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)) >= 0;) {
        /* An attempt that timed out would make room for another. */
        REQUIRE(setsockopt(client, IPPROTO_TCP, TCP_SYNCNT, &(int){127}, sizeof(int)) == 0);
        (void)connect(client, (struct sockaddr *)&address, bytes);
        while (send(client, piece, sizeof piece, MSG_NOSIGNAL) > 0)
            continue;
    }
    REQUIRE(errno == ENOBUFS);
}

static void socket_without_permission(void)
{
    const struct sockaddr_un address = {AF_UNIX, "socket"};
    int server = socket(AF_UNIX, SOCK_DGRAM, 0), client = socket(AF_UNIX, SOCK_DGRAM, 0), one = 1;
    REQUIRE(bind(server, (const struct sockaddr *)&address, sizeof address) == 0);
    REQUIRE(chmod("socket", 0500) == 0);
    REQUIRE(connect(client, (const struct sockaddr *)&address, sizeof address) != 0);
    REQUIRE(errno == EACCES && chmod("socket", 0200) == 0);
    REQUIRE(connect(client, (const struct sockaddr *)&address, sizeof address) == 0);
    REQUIRE(setsockopt(client, SOL_SOCKET, SO_MARK, &one, sizeof one) != 0 && errno == EPERM);
}

static const struct abuse_case cases[] = {
    ABUSE_CASE(full_heap),
    ABUSE_CASE(remap_onto_itself),
    ABUSE_CASE(many_mappings),
    ABUSE_CASE(descriptors_in_flight),
    ABUSE_CASE(many_udp_sockets),
    ABUSE_CASE(full_connections),
    ABUSE_CASE(socket_without_permission),
};

ABUSE_MAIN(cases)
