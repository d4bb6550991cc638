/* A port forward's connection (cluster-sim/command/network/connection.h), between a socket pair and
 * a scripted world. */

#include <lwip/inet_chksum.h>
#include <lwip/netif.h>
#include <lwip/priv/tcp_priv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/network/connection.h"
#include "cluster-sim/command/network/peer.h"
#include "cluster-sim/command/network/stack.h"
#include "cluster-sim/command/state/placement.h"
#include "tests/unit/support/test.h"

enum { IP_AT = 14, TCP_AT = IP_AT + IP_HLEN, CLIENT_PORT = 40000, WORLD_PORT = 80, ROUNDS = 20 };

static struct connection connection;
static int client;
static uint32_t sent_end;       /* the sequence number after the last segment to the world */
static uint32_t world_sequence; /* of its next byte */
static uint32_t wire_first;     /* the sequence number of wire[0] */
static char wire[16];           /* the first bytes as they were last sent; `$` for a FIN */

bool peer_is_gone(int connected)
{
    (void)connected;
    return false;
}

static void note_frame(void *context, const uint8_t *frame, size_t bytes)
{
    (void)context;
    const struct tcp_hdr *head = (const struct tcp_hdr *)(frame + TCP_AT);
    const size_t data_bytes = bytes - TCP_AT - TCPH_HDRLEN_BYTES(head);
    const uint32_t at = lwip_ntohl(head->seqno) - wire_first;
    sent_end = lwip_ntohl(head->seqno) + (uint32_t)data_bytes;
    if (at + data_bytes + 1 < sizeof wire) {
        memcpy(wire + at, frame + bytes - data_bytes, data_bytes);
        if ((TCPH_FLAGS(head) & TCP_FIN) != 0) {
            wire[at + data_bytes] = '$';
        }
    }
}

/* The world sends `text`, acknowledges all before `sequence`, and offers a wide window. */
static void send_segment(uint32_t sequence, uint8_t flags, const char *text)
{
    const uint16_t text_bytes = (uint16_t)strlen(text);
    const uint16_t head_bytes = TCP_HLEN + 8, bytes = head_bytes + text_bytes;
    struct __attribute__((packed)) {
        uint8_t ethernet[IP_AT];
        struct ip_hdr ip;
        struct tcp_hdr tcp;
        uint8_t options[8];
        char text[TCP_MSS];
    } frame = {
        .ethernet[12] = 0x08,
        .ip = {._v_hl = 0x45, ._len = lwip_htons(IP_HLEN + bytes), ._proto = IP_PROTO_TCP},
        .tcp = {.src = lwip_htons(WORLD_PORT),
                .dest = lwip_htons(CLIENT_PORT),
                .seqno = lwip_htonl(world_sequence),
                .ackno = lwip_htonl(sequence),
                .wnd = UINT16_MAX},
        .options = {LWIP_TCP_OPT_MSS, 4, TCP_MSS >> 8, TCP_MSS & 255, LWIP_TCP_OPT_WS, 3, 3},
    };
    memcpy(frame.text, text, text_bytes);
    world_sequence += text_bytes + (flags == TCP_SYN ? 1u : 0u);
    struct pbuf segment = {.payload = &frame.tcp, .len = bytes, .tot_len = bytes};
    TCPH_HDRLEN_FLAGS_SET(&frame.tcp, head_bytes / 4, TCP_ACK | flags);
    memcpy(&frame.ip.src, private_world_address, 4);
    memcpy(&frame.ip.dest, private_gateway_address, 4);
    frame.ip._chksum = inet_chksum(&frame.ip, IP_HLEN);
    frame.tcp.chksum = inet_chksum_pseudo(&segment, IP_PROTO_TCP, bytes, &connection.far->remote_ip,
                                          &connection.far->local_ip);
    assert_true(stack_input((const uint8_t *)&frame, TCP_AT + (size_t)bytes));
}

static void acknowledge(uint32_t sequence, uint8_t flags)
{
    send_segment(sequence, flags, "");
}

static void serve(void)
{
    static struct poll_set set;
    set.count = 0;
    connection_fill(&connection, &set, 0);
    assert_true(poll(set.entries, (nfds_t)set.count, 0) >= 0);
    connection_serve(&connection, &set);
}

/* The client sends until the connection's queue is full. */
static void flood(void)
{
    static const uint8_t data[1 << 17];
    for (unsigned round = 0; round < ROUNDS; round++) {
        (void)send(client, data, sizeof data, MSG_NOSIGNAL);
        serve();
        assert_int_equal(connection.state, CONNECTION_OPEN);
    }
}

/* Returns the sequence number of the first byte. */
static uint32_t establish(const char *request)
{
    int pair[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
    client = pair[0];
    assert_true(
        connection_open(&connection, 0, pair[1], CLIENT_PORT, private_world_address, WORLD_PORT));
    const uint32_t first = sent_end + 1;
    assert_true(request == NULL || connection_request(&connection, request, "RFB "));
    world_sequence = 0;
    acknowledge(first, TCP_SYN);
    acknowledge(first, 0);
    return first;
}

static void reset(void)
{
    acknowledge(sent_end, TCP_RST);
    assert_int_equal(connection.state, CONNECTION_RESET);
    free(connection.waiting);
    close(connection.client);
    close(client);
}

static void world_says(const char *text)
{
    send_segment(sent_end, 0, text);
    serve();
}

static void assert_client_got(const char *expected)
{
    char got[64] = "";
    (void)recv(client, got, sizeof got - 1, 0);
    assert_string_equal(got, expected);
}

TEST(test_connection_probe_is_repeated_when_the_world_announces_itself)
{
    const uint32_t first = establish(NULL);
    connection_knock(&connection, false);
    assert_int_equal(sent_end, first);
    connection_probe(&connection);
    sent_end = first;
    connection_knock(&connection, false);
    assert_int_equal(sent_end, first - 1);
    reset();
}

TEST(test_connection_one_byte_is_repeated_to_each_new_leader)
{
    const uint32_t first = establish(NULL);
    assert_int_equal(send(client, "k", 1, MSG_NOSIGNAL), 1);
    serve();
    for (unsigned leader = 0; leader < 2; leader++) {
        sent_end = first;
        connection_knock(&connection, true);
        assert_int_equal(sent_end, first + 1);
    }
    acknowledge(first + 1, 0);
    sent_end = first;
    connection_knock(&connection, true);
    assert_int_equal(sent_end, first);
    reset();
}

static void client_says(const char *text)
{
    assert_int_equal(send(client, text, strlen(text), MSG_NOSIGNAL), strlen(text));
    serve();
}

/* As a world's full transmit ring does. */
static err_t refuse_packet(struct netif *netif, struct pbuf *packet, const ip4_addr_t *address)
{
    (void)netif, (void)packet, (void)address;
    return ERR_MEM;
}

/* Three duplicate ACKs; `output` gets the fast retransmit. */
static void ask_again(uint32_t sequence, netif_output_fn output)
{
    const netif_output_fn usual = netif_default->output;
    netif_default->output = output;
    for (unsigned duplicate = 0; duplicate < 3; duplicate++) {
        acknowledge(sequence, 0);
    }
    netif_default->output = usual;
}

/* Of the segments `a` to `d`. */
static void lose_first_segment(netif_output_fn output)
{
    wire_first = establish(NULL);
    memset(wire, 0, sizeof wire);
    for (char text[] = "a"; text[0] <= 'd'; text[0]++) {
        client_says(text);
    }
    assert_string_equal(wire, "abcd");
    wire[0] = '-';
    ask_again(wire_first, output);
}

TEST(test_connection_fast_retransmit_repeats_only_the_lost_segment)
{
    lose_first_segment(netif_default->output);
    assert_string_equal(wire, "abcd");
    assert_int_equal(sent_end, wire_first + 1);
    reset();
}

TEST(test_connection_data_after_a_refused_fast_retransmit_keeps_its_place)
{
    lose_first_segment(refuse_packet);
    client_says("XY");
    assert_string_equal(wire, "abcdXY");
    reset();
}

TEST(test_connection_fin_after_a_refused_fast_retransmit_keeps_its_place)
{
    lose_first_segment(refuse_packet);
    assert_int_equal(shutdown(client, SHUT_WR), 0);
    serve();
    assert_string_equal(wire, "abcd$");
    reset();
}

/* After a timeout the congestion window admits only the first segment. */
TEST(test_connection_failover_after_a_refused_fast_retransmit_repeats_it)
{
    const uint32_t first = establish(NULL);
    flood();
    ask_again(first, refuse_packet);
    connection_knock(&connection, true);
    for (int ticks = connection.far->rto; ticks >= 0; ticks--) {
        tcp_slowtmr();
    }
    assert_int_equal(sent_end, first + TCP_MSS);
    reset();
}

TEST(test_connection_client_gets_only_the_answer_however_it_is_split)
{
    const char *const answer = "RFB 003.008\n\x1e\nmore";
    const char *const prompts[] = {"", "\x1e\n", ">>> \x1e\n", "RFB\x1e\x1e\nno RFB \x1e\n"};
    for (size_t at = 0; at < sizeof prompts / sizeof *prompts; at++) {
        char all[64], head[64];
        const int bytes = snprintf(all, sizeof all, "%s%s", prompts[at], answer);
        for (int split = 0; split <= bytes; split++) {
            (void)snprintf(head, sizeof head, "%.*s", split, all);
            establish("screen vnc\n");
            world_says(head);
            world_says(all + split);
            assert_client_got(answer);
            reset();
        }
    }
}

TEST(test_connection_prompt_longer_than_the_window_is_discarded)
{
    char prompt[TCP_MSS] = "";
    memset(prompt, '.', sizeof prompt - 1);
    establish("screen vnc\n");
    while (world_sequence < 2 * TCP_WND) {
        world_says(prompt);
    }
    world_says("\x1e\nRFB 003.008\n");
    assert_client_got("RFB 003.008\n");
    reset();
}

TEST(test_connection_that_ends_before_its_answer_ends_for_the_client)
{
    char byte;
    establish("screen vnc\n");
    world_says(">>> \x1e");
    acknowledge(sent_end, TCP_FIN);
    serve();
    assert_int_equal(recv(client, &byte, 1, 0), 0);
    world_sequence++;
    reset();
}

/* A reader that resumes acknowledges the one byte of a window probe. */
TEST(test_connection_partly_acknowledged_segment_keeps_it_open)
{
    const uint32_t first = establish(NULL);
    flood();
    assert_int_equal(sent_end - first, TCP_SND_BUF);

    acknowledge(first + 1, 0);
    flood();
    acknowledge(sent_end, 0);
    flood();
    assert_int_equal(sent_end - first, 2 * TCP_SND_BUF);
    close(client);
}

int main(void)
{
    stack_init(note_frame, NULL);
    return tests_run(NULL, NULL);
}
