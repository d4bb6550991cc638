/* A container's DNS server as a process, on loopback ports. The test is its clients, its two
 * upstream servers and its clock. */

#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/container/network/names.h"
#include "objects/programs/container/network/resolver.h"
#include "tests/unit/support/test.h"

#define QUERY(name, type) "id\1\0\0\1\0\0\0\0\0\0" name "\0\0" type "\0\1"
#define LOCAL QUERY("\2dB", "\1")
#define FAR QUERY("\3far", "\1")
#define SEND(to, text) assert_int_equal(send(to, text, sizeof(text) - 1, 0), sizeof(text) - 1)

enum { FLAGS = 2, CODE = 3, ANSWERS = 7, REPLY = 0x80, TRUNCATED = 2, MANY = 40 };

static _Atomic int64_t *clock_ms;
static pid_t server;
static int client, upstream[2];
static struct sockaddr_in tcp_address, sender;
static uint8_t message[UINT16_MAX];

int64_t monotonic_ms(void)
{
    return *clock_ms;
}

const struct dns_zone *names_visible(const struct list *networks)
{
    static struct dns_name names[2 + MANY] = {{"db", 2}, {"DB", 2}};
    static const struct dns_zone zone = {names, 2 + MANY};
    (void)networks;
    for (unsigned i = 2; i < zone.count; i++) {
        names[i] = (struct dns_name){"many", (uint8_t)i};
    }
    return &zone;
}

static int open_socket(int type, struct sockaddr_in *address)
{
    const struct timeval deadline = {.tv_sec = 120};
    const int made = socket(AF_INET, type, 0);
    *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    assert_int_equal(bind(made, (struct sockaddr *)address, sizeof *address), 0);
    assert_int_equal(getsockname(made, (struct sockaddr *)address, &(socklen_t){sizeof *address}),
                     0);
    assert_int_equal(setsockopt(made, SOL_SOCKET, SO_RCVTIMEO, &deadline, sizeof deadline), 0);
    return made;
}

static int connect_to(int type, const struct sockaddr_in *address)
{
    const int made = open_socket(type, &(struct sockaddr_in){0});
    assert_int_equal(connect(made, (const struct sockaddr *)address, sizeof *address), 0);
    return made;
}

static void start(int upstream_type)
{
    struct sockaddr_in address;
    struct resolver resolver = {.udp = open_socket(SOCK_DGRAM | SOCK_NONBLOCK, &address),
                                .tcp = open_socket(SOCK_STREAM | SOCK_NONBLOCK, &tcp_address),
                                .server_count = 2};
    clock_ms =
        mmap(NULL, sizeof *clock_ms, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    for (unsigned i = 0; i < 2; i++) {
        upstream[i] = open_socket(upstream_type, &resolver.servers[i]);
    }
    assert_int_equal(listen(resolver.tcp, 8), 0);
    server = fork();
    assert_true(server >= 0);
    if (server == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        resolver_run(&resolver);
    }
    client = connect_to(SOCK_DGRAM, &address);
}

static int stop(void **state)
{
    int status;
    (void)state;
    return server <= 0 || kill(server, SIGKILL) != 0 || waitpid(server, &status, 0) != server ||
           status != SIGKILL;
}

static size_t receive(int from)
{
    const ssize_t got = recvfrom(from, message, sizeof message, 0, (struct sockaddr *)&sender,
                                 &(socklen_t){sizeof sender});
    assert_true(got >= DNS_HEADER_BYTES);
    return (size_t)got;
}

static size_t receive_tcp(int from)
{
    uint16_t length;
    assert_int_equal(recv(from, &length, 2, MSG_WAITALL), 2);
    assert_int_equal(recv(from, message, ntohs(length), MSG_WAITALL), ntohs(length));
    return ntohs(length);
}

/* Returns the end of the reply. */
static const uint8_t *expect(enum dns_code code, unsigned answers)
{
    const size_t bytes = receive(client);
    assert_memory_equal(message, "id", 2);
    assert_int_equal(message[CODE] & 15, code);
    assert_int_equal(message[ANSWERS], answers);
    return message + bytes;
}

static void answer(int from, char id, enum dns_code code)
{
    message[0] = (uint8_t)id;
    message[FLAGS] |= REPLY;
    message[CODE] = (uint8_t)code;
    assert_true(
        sendto(from, message, sizeof FAR - 1, 0, (struct sockaddr *)&sender, sizeof sender) > 0);
}

/* The first query ends the server's round, and the second begins one at the new time. */
static void pass(int64_t ms)
{
    SEND(client, LOCAL);
    expect(DNS_OK, 1);
    *clock_ms += ms;
    SEND(client, "?");
}

TEST(test_dns_services_are_answered_locally, NULL, stop)
{
    start(SOCK_DGRAM);
    SEND(client, LOCAL);
    assert_memory_equal(expect(DNS_OK, 1) - 4, ((uint8_t[]){10, 77, 1, 2}), 4);
    SEND(client, QUERY("\2db", "\34"));
    expect(DNS_OK, 0);
    SEND(client, QUERY("\0012\0011\00277\00210\7IN-ADDR\4arpa", "\14"));
    assert_memory_equal(expect(DNS_OK, 1) - 4, "\2db", 4);
    SEND(client, QUERY("\003258\0011\00277\00210\7in-addr\4arpa", "\14"));
    expect(DNS_NXDOMAIN, 0);
    SEND(client, QUERY("\300\14", "\1"));
    expect(DNS_FORMERR, 0);
    SEND(client, QUERY("\4many", "\1"));
    expect(DNS_OK, 30);
    assert_true(message[FLAGS] & TRUNCATED);
}

TEST(test_dns_a_silent_server_delays_no_other_query, NULL, stop)
{
    start(SOCK_DGRAM);
    SEND(client, FAR);
    receive(upstream[0]);
    SEND(client, FAR);
    receive(upstream[0]);
    answer(upstream[0], 'x', DNS_OK);
    answer(upstream[0], 'i', DNS_REFUSED);
    receive(upstream[1]);
    answer(upstream[1], 'i', DNS_NXDOMAIN);
    expect(DNS_NXDOMAIN, 0);
    pass(DNS_NEXT_SERVER_MS);
    receive(upstream[1]);
    pass(DNS_WAIT_MS);
    expect(DNS_SERVFAIL, 0);
}

TEST(test_dns_too_many_forwards_leave_local_names_working, NULL, stop)
{
    start(SOCK_DGRAM);
    for (unsigned i = 0; i < DNS_FORWARDS_MAX; i++) {
        SEND(client, FAR);
        receive(upstream[0]);
    }
    SEND(client, FAR);
    expect(DNS_SERVFAIL, 0);
    SEND(client, LOCAL);
    expect(DNS_OK, 1);
}

TEST(test_dns_tcp_carries_pieces_and_long_replies, NULL, stop)
{
    start(SOCK_STREAM);
    assert_int_equal(listen(upstream[1], 1), 0); /* the first refuses */
    const int slow = connect_to(SOCK_STREAM, &tcp_address);
    const int fast = connect_to(SOCK_STREAM, &tcp_address);
    SEND(slow, "\0");
    SEND(fast, "\0\26" QUERY("\4many", "\1") "\0\25" FAR);
    receive_tcp(fast);
    assert_int_equal(message[ANSWERS], MANY);
    const int asked = accept(upstream[1], NULL, NULL);
    receive_tcp(asked);
    message[FLAGS] |= REPLY;
    SEND(asked, "\377\377");
    assert_int_equal(send(asked, message, sizeof message, 0), sizeof message);
    assert_int_equal(receive_tcp(fast), sizeof message);
    SEND(slow, "\24" LOCAL "\377\377");
    receive_tcp(slow);
    assert_int_equal(recv(slow, message, 1, 0), 0);
    pass(DNS_WAIT_MS);
    assert_int_equal(recv(fast, message, 1, 0), 0);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
