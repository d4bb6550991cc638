/* Ethernet frames into the world's lwIP, below sockets of the Linux layer.
 *
 * Input: steps, each a byte for its kind (enum step) and what that function reads. Lengths and
 * checksums are computed, and a segment's numbers are relative to what the world has sent. */
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include "include/abi/abi.h"
#include "tests/fuzz/hosted/blocks.h"
#include "tests/fuzz/hosted/hosted.h"
#include "tests/fuzz/support/fuzz.h"

#define ETHERNET_BYTES 14
#define IP4_BYTES 20
#define IP6_BYTES 40
#define TCP_BYTES 20
#define UDP_BYTES 8
#define PEER_MAC 2, 0, 0, 0, 0, 2
#define PEER_PORT 4000 /* of the first flow */
#define STEPS_MAX 64

enum { ETHERTYPE_IP4 = 0x800, ETHERTYPE_ARP = 0x806, ETHERTYPE_IP6 = 0x86dd };
enum { FIN = 1, SYN = 2, RST = 4, ACK = 16 };
enum step { FRAME, PACKET, SEGMENT, DATAGRAM, FRAGMENT, COMPLAINT, CALL, TIME, EVENT, STEPS };

struct frame {
    uint8_t at[ABI_FRAME_BYTES_MAX];
    size_t bytes;
};

/* A connection with the peer's port PEER_PORT + its index. */
#define FLOWS 8
struct flow {
    bool is_six;
    uint16_t port;         /* the world's */
    uint32_t next, theirs; /* what the world has acknowledged, and how far it has sent */
};

static struct peer {
    struct flow flows[FLOWS];
    struct frame last_packet;                     /* of the world */
} peer = {.flows = {{.port = 80},                 /* accepted */
                    {.is_six = true, .port = 80}, /* accepted */
                    {.port = 902},                /* the world has connected */
                    {.port = 903},                /* ... and is connecting */
                    {.port = 80},
                    {.is_six = true, .port = 80},
                    {.port = 81}, /* its backlog is short */
                    {.is_six = true, .port = 82}}};

/* The world's descriptors: 0 and 1 listen, 2 and 3 are UDP's, 4 to 7 those of the first flows. */
static const char *const opening =
    "socket 10 04001 0; bind 0 [2:10 2:0x5000 z:24] #; listen 0 4;"
    "socket 2 04001 0; bind 1 [2:2 2:0x5100 z:12] #; listen 1 0; setsockopt 1 6 9 [4:1] 4;"
    "socket 10 04002 0; bind 2 [2:10 2:0x5000 z:24] #; setsockopt 2 41 25 [4:1] 4;"
    "setsockopt 2 41 49 [4:1] 4; setsockopt 2 0 11 [4:1] 4; setsockopt 2 0 8 [4:1] 4;"
    "socket 2 04002 0; bind 3 [2:2 2:0x5100 z:12] #; connect 3 [2:2 2:0xa00f 4:0x202000a 0] #";
static const char *const connecting =
    "accept4 0 0 0 04000; accept4 0 0 0 04000;"
    "socket 2 04001 0; bind 6 [2:2 2:0x8603 z:12] #; connect 6 [2:2 2:0xa20f 4:0x202000a 0] #;"
    "socket 2 04001 0; bind 7 [2:2 2:0x8703 z:12] #; connect 7 [2:2 2:0xa30f 4:0x202000a 0] #";
/* Each takes a descriptor and a size. */
static const char *const program_calls[] = {
    "read %u @ %u",
    "sendto %u @ %u 0x4000 0 0",
    "accept4 %u 0 0 04000 %u",
    "close %u %u",
    "shutdown %u 1 %u",
    "shutdown %u 0 %u",
    "recvmsg %u [@ 99 [@ %u] 1 @ 99 0] 0",
    "recvmsg %u [@ 99 [@ %u] 1 @ 99 0] 0x2000",
    "sendto %u @ %u 0x4000 [2:10 2:0xa00f 4:0 0x80fe 0x200000000000000 4:2] #",
    "sendto %u @ %u 0x4000 [2:10 2:0xa00f 4:0 0x120 0x700000000000000 4:0] #",
    "sendto %u @ %u 0x4000 [2:2 2:0xa00f 4:0x702000a 0] #",
    "setsockopt %u 1 9 [4:%u] 4",
    "setsockopt %u 6 4 [4:%u] 4",
    "setsockopt %u 1 13 [4:1 4:0] 8 %u",
    "getsockopt %u 6 11 @ [4:%u]",
    "poll [4:%u 4:0x2007] 1 0 %u; h=open \"/proc/net/ipv6_route\" 0 0; read $h @ 999; close $h",
};

static const uint8_t macs[] = {HOSTED_MAC, PEER_MAC};
/* The peer's, then the world's. */
static const uint8_t addresses4[] = {HOSTED_GATEWAY, HOSTED_ADDRESS};
static const uint8_t addresses6[32] = {
    0xfe, 0x80, [15] = 2, 0xfe, 0x80, [27] = 0xff, 0xfe, 0, 0, 0x99};

static uint32_t get(const uint8_t *at, size_t bytes)
{
    uint32_t value = 0;
    for (size_t i = 0; i < bytes; i++)
        value = value << 8 | at[i];
    return value;
}

static void set(uint8_t *at, size_t bytes, uint64_t value)
{
    for (; bytes-- > 0; value >>= 8)
        at[bytes] = (uint8_t)value;
}

/* --- Checksums -------------------------------------------------------------------------------- */

static uint32_t sum_of(const uint8_t *at, size_t bytes)
{
    uint32_t sum = 0;
    for (size_t i = 0; i < bytes; i++)
        sum += (uint32_t)at[i] << (i % 2 == 0 ? 8 : 0);
    return sum;
}

static void set_checksum(uint8_t *at, size_t bytes, size_t offset, uint32_t sum)
{
    if (offset + 2 > bytes)
        return;
    set(at + offset, 2, 0);
    for (sum += sum_of(at, bytes); sum > 0xffff;)
        sum = (sum & 0xffff) + (sum >> 16);
    set(at + offset, 2, ~sum);
}

static void repair_payload(uint8_t *at, size_t bytes, unsigned protocol, uint32_t addresses_sum)
{
    uint32_t sum = protocol == IPPROTO_ICMP ? 0 : addresses_sum + protocol + (uint32_t)bytes;
    if (protocol == IPPROTO_TCP)
        set_checksum(at, bytes, 16, sum);
    else if (protocol == IPPROTO_UDP)
        set_checksum(at, bytes, 6, sum);
    else if (protocol == IPPROTO_ICMP || protocol == IPPROTO_ICMPV6)
        set_checksum(at, bytes, 2, sum);
}

/* The lengths in the headers may be wrong, and stay so. */
static void repair(struct frame *frame)
{
    uint8_t *ip = frame->at + ETHERNET_BYTES;
    if (frame->bytes < ETHERNET_BYTES + IP4_BYTES)
        return;
    size_t bytes = frame->bytes - ETHERNET_BYTES, head = 4 * (ip[0] & 15u);
    if (get(ip - 2, 2) == ETHERTYPE_IP4 && head <= bytes) {
        size_t told = get(ip + 2, 2);
        set_checksum(ip, head, 10, 0);
        if (told >= head && told <= bytes && (get(ip + 6, 2) & 0x3fff) == 0)
            repair_payload(ip + head, told - head, ip[9], sum_of(ip + 12, 8));
    } else if (get(ip - 2, 2) == ETHERTYPE_IP6 && IP6_BYTES + get(ip + 4, 2) <= bytes) {
        size_t end = IP6_BYTES + get(ip + 4, 2);
        unsigned protocol = ip[6];
        for (head = IP6_BYTES;
             head + 8 <= end && (protocol == IPPROTO_HOPOPTS || protocol == IPPROTO_ROUTING ||
                                 protocol == IPPROTO_DSTOPTS);
             head += 8 + 8u * ip[head + 1])
            protocol = ip[head];
        if (head <= end)
            repair_payload(ip + head, end - head, protocol, sum_of(ip + 8, 32));
    }
}

/* --- The peer --------------------------------------------------------------------------------- */

static void hear(const uint8_t *frame, size_t bytes)
{
    const uint8_t *ip = frame + ETHERNET_BYTES;
    if (get(ip - 2, 2) == ETHERTYPE_ARP)
        return;
    memcpy(peer.last_packet.at, frame, peer.last_packet.bytes = bytes);
    bool is_six = get(ip - 2, 2) == ETHERTYPE_IP6;
    const uint8_t *tcp = ip + (is_six ? IP6_BYTES : IP4_BYTES);
    if (tcp + TCP_BYTES > frame + bytes || ip[is_six ? 6 : 9] != IPPROTO_TCP ||
        get(tcp + 2, 2) - PEER_PORT >= FLOWS)
        return;
    struct flow *flow = &peer.flows[get(tcp + 2, 2) - PEER_PORT];
    uint32_t data_bytes = (uint32_t)(frame + bytes - tcp) - 4u * (tcp[12] >> 4);
    flow->theirs = get(tcp + 4, 4) + data_bytes + ((tcp[13] & (SYN | FIN)) != 0);
    if ((tcp[13] & ACK) != 0)
        flow->next = get(tcp + 8, 4);
}

/* Returns the payload, which is zeros. */
static uint8_t *begin_packet(struct frame *frame, bool is_six, unsigned protocol, size_t bytes)
{
    size_t head = is_six ? IP6_BYTES : IP4_BYTES;
    uint8_t *ip = frame->at + ETHERNET_BYTES;
    *frame = (struct frame){.bytes = ETHERNET_BYTES + head + bytes};
    memcpy(frame->at, macs, sizeof macs);
    set(ip - 2, 2, is_six ? ETHERTYPE_IP6 : ETHERTYPE_IP4);
    if (is_six) {
        set(ip, 8, 0x6ull << 60 | bytes << 16 | protocol << 8 | 255);
        memcpy(ip + 8, addresses6, sizeof addresses6);
    } else {
        set(ip, 4, 0x45u << 24 | (head + bytes));
        set(ip + 8, 2, 64 << 8 | protocol);
        memcpy(ip + 12, addresses4, sizeof addresses4);
    }
    return ip + head;
}

static void send_frame(struct frame *frame)
{
    repair(frame);
    hosted_receive(frame->at, frame->bytes);
}

/* --- Steps ------------------------------------------------------------------------------------ */

/* From one byte: small ones exactly, or up to a whole frame. */
static size_t read_size(struct fuzz_input *input)
{
    size_t size = fuzz_byte(input);
    return size < 128 ? size : (size - 128) * 11;
}

/* From one byte: 0 for half of them, else near or far, in both directions. */
static uint32_t read_distance(struct fuzz_input *input)
{
    static const uint32_t units[] = {1, 100, 1397, 0x8000000};
    unsigned byte = fuzz_byte(input);
    return byte < 128 ? 0 : ((byte & 31) - 12) * units[byte >> 5 & 3];
}

/* Size, bytes. */
static void step_frame(struct fuzz_input *input)
{
    struct frame frame = {.bytes = read_size(input)};
    fuzz_copy(input, frame.at, frame.bytes);
    send_frame(&frame);
}

/* Version, protocol, size, payload. */
static void step_packet(struct fuzz_input *input)
{
    struct frame frame;
    bool is_six = fuzz_byte(input) % 2 != 0;
    unsigned protocol = fuzz_byte(input);
    size_t bytes = read_size(input);
    fuzz_copy(input, begin_packet(&frame, is_six, protocol, bytes), bytes);
    send_frame(&frame);
}

/* Flow, flags, distances of both numbers, window, size, words of options, options. */
static void step_segment(struct fuzz_input *input)
{
    struct frame frame;
    unsigned index = fuzz_byte(input) % FLOWS, flags = fuzz_byte(input);
    const struct flow *flow = &peer.flows[index];
    uint32_t sequence = flow->next + read_distance(input);
    uint32_t acknowledged = flow->theirs + read_distance(input);
    size_t window = fuzz_byte(input), bytes = read_size(input);
    size_t options = 4 * (fuzz_byte(input) % 11u);
    uint8_t *tcp = begin_packet(&frame, flow->is_six, IPPROTO_TCP, TCP_BYTES + options + bytes);
    set(tcp, 4, (PEER_PORT + index) << 16 | flow->port);
    set(tcp + 4, 4, sequence);
    set(tcp + 8, 4, acknowledged);
    set(tcp + 12, 4, (TCP_BYTES + options) / 4 << 28 | flags << 16 | window * window);
    set(tcp + 18, 2, window % 16); /* the urgent pointer */
    fuzz_copy(input, tcp + TCP_BYTES, options);
    send_frame(&frame);
}

/* Version and port, size. */
static void step_datagram(struct fuzz_input *input)
{
    struct frame frame;
    unsigned kind = fuzz_byte(input);
    size_t bytes = UDP_BYTES + read_size(input);
    set(begin_packet(&frame, kind % 2 != 0, IPPROTO_UDP, bytes), 6,
        (uint64_t)PEER_PORT << 32 | (80 + kind / 2 % 3) << 16 | bytes);
    send_frame(&frame);
}

/* Version, "more fragments" and identification; protocol, offset, size, the first eight bytes. */
static void step_fragment(struct fuzz_input *input)
{
    struct frame frame;
    unsigned kind = fuzz_byte(input), protocol = fuzz_byte(input), offset = fuzz_byte(input);
    unsigned is_six = kind & 1, has_more = kind >> 1 & 1, identification = kind >> 2;
    offset = offset < 240 ? offset : 0x1fff - (255 - offset) * 4;
    size_t bytes = read_size(input);
    uint8_t *payload =
        begin_packet(&frame, is_six, is_six ? IPPROTO_FRAGMENT : protocol, 8 * is_six + bytes);
    if (is_six)
        set(payload, 8, (uint64_t)(protocol << 24 | offset << 3 | has_more) << 32 | identification);
    else
        set(payload - IP4_BYTES + 4, 4, identification << 16 | has_more << 13 | offset);
    fuzz_copy(input, payload + 8 * is_six, 8);
    send_frame(&frame);
}

/* An ICMP error about the world's last packet: type, code, parameter, size of the quotation. */
static void step_complaint(struct fuzz_input *input)
{
    struct frame frame;
    const uint8_t *quoted = peer.last_packet.at + ETHERNET_BYTES;
    bool is_six = get(quoted - 2, 2) == ETHERTYPE_IP6;
    unsigned type = fuzz_byte(input) % 16, code = fuzz_byte(input) % 16;
    size_t parameter = read_size(input), bytes = read_size(input);
    uint8_t *icmp = begin_packet(&frame, is_six, is_six ? IPPROTO_ICMPV6 : IPPROTO_ICMP, 8 + bytes);
    set(icmp, 8, (uint64_t)(type << 8 | code) << 48 | parameter);
    memcpy(icmp + 8, quoted, bytes);
    send_frame(&frame);
}

static void run(const char *script)
{
    hosted_run(script, strlen(script));
}

/* Call, descriptor, size. */
static void step_call(struct fuzz_input *input)
{
    char script[200];
    const char *form =
        program_calls[fuzz_byte(input) % (sizeof program_calls / sizeof *program_calls)];
    unsigned number = fuzz_byte(input) % 10, root = fuzz_byte(input);
    (void)snprintf(script, sizeof script, form, number, root * root);
    run(script);
}

/* From 1 ms to two minutes. */
static void step_time(struct fuzz_input *input)
{
    hosted_pass_time(1000000ull << fuzz_byte(input) % 18);
}

static void step_event(struct fuzz_input *input)
{
    unsigned event = fuzz_byte(input);
    if (event < 32)
        hosted_take_over();
    else
        blocks_fail(event % 8, event / 32);
}

static void run_steps(const uint8_t *data, size_t bytes)
{
    static void (*const steps[STEPS])(struct fuzz_input *) = {
        [FRAME] = step_frame,       [PACKET] = step_packet,     [SEGMENT] = step_segment,
        [DATAGRAM] = step_datagram, [FRAGMENT] = step_fragment, [COMPLAINT] = step_complaint,
        [CALL] = step_call,         [TIME] = step_time,         [EVENT] = step_event};
    struct fuzz_input input = {data, bytes};
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0; i++) {
        unsigned kind = fuzz_byte(&input) % 16;
        steps[kind < STEPS ? kind : kind % 2 == 0 ? CALL : SEGMENT](&input);
    }
}

#define RUN_STEPS(...) run_steps((const uint8_t[]){__VA_ARGS__}, sizeof(uint8_t[]){__VA_ARGS__})
#define HANDSHAKE(flow, flags) SEGMENT, flow, flags, 0, 0, 255, 0, 1, 2, 4, 5, 180

static void prepare(void)
{
    hosted_boot(hear);
    run(opening);
    /* An ARP request and a neighbour solicitation: then the world knows the peer. */
    RUN_STEPS(FRAME, 42, HOSTED_MAC, PEER_MAC, 8, 6, 0, 1, 8, 0, 6, 4, 0, 1, PEER_MAC,
              HOSTED_GATEWAY, HOSTED_MAC, HOSTED_ADDRESS);
    RUN_STEPS(PACKET, 1, IPPROTO_ICMPV6, 32, 135, 0, 0, 0, 0, 0, 0, 0, 0xfe, 0x80, 0, 0, 0, 0, 0, 0,
              0, 0, 0, 0xff, 0xfe, 0, 0, 0x99, 1, 1, PEER_MAC);
    RUN_STEPS(PACKET, 1, IPPROTO_ICMPV6, 32, 136, 0, 0, 0, 0x60, 0, 0, 0, 0xfe, 0x80, 0, 0, 0, 0, 0,
              0, 0, 0, 0, 0, 0, 0, 0, 2, 2, 1, PEER_MAC);
    RUN_STEPS(HANDSHAKE(0, SYN), HANDSHAKE(0, ACK), HANDSHAKE(1, SYN), HANDSHAKE(1, ACK));
    run(connecting);
    RUN_STEPS(HANDSHAKE(2, SYN | ACK));
    /* The first three flows carry data, or the fuzzer would silently stay shallow. */
    const struct peer before = peer;
    run("write 4 @ 9; write 5 @ 9; write 6 @ 9");
    for (unsigned i = 0; i < 3; i++)
        CHECK(peer.flows[i].theirs == before.flows[i].theirs + 9);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static struct peer prepared;
    static bool is_ready;
    if (!is_ready) {
        prepare();
        prepared = peer;
        hosted_keep();
        is_ready = true;
    }
    peer = prepared;
    hosted_begin();
    run_steps(data, bytes);
    /* Timeouts are slow, so the peer mostly resets its connections. */
    for (uint8_t i = 0; i < FLOWS && bytes % 8 != 0; i++)
        RUN_STEPS(SEGMENT, i, RST | ACK);
    hosted_end();
    hosted_check_level();
    return 0;
}
