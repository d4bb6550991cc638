/* The world's frame rings, bridged to libslirp and to a neighbour at a Unix socket. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <slirp/libslirp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "include/abi/frame_filter.h"
#include "tests/world/world_run.h"

#define SILENCE_MAX_S 3600 /* of a client at a port for those that speak */
#define QUEUE_FRAMES_MAX 10000 /* as QEMU has it */
#define FORWARD_BACKLOG 128 /* clients that wait at a port of the host; libslirp says 1, which tests the host's patience */

static Slirp *slirp;
static unsigned slirp_polls; /* the first so many of run.polls */
static uint16_t forwarded[FORWARDS_MAX]; /* the host's ports */
static unsigned forward_count;
static int listener = -1, neighbour = -1; /* -1: none */
static uint8_t neighbour_mac[6];
static int has_heard_arp; /* libslirp sends what waited for that only when it is polled next */

/* Frames for which the ring has no room, as a machine has a queue in front of its network card. */
static struct abi_frame_slot queue[QUEUE_FRAMES_MAX];
static unsigned queue_first, queue_count;

static int ring_has_room(void)
{
    uint32_t pending = run.receive_info->produced - ring_state()->receive_consumed;
    if (pending > ABI_FRAME_SLOTS) {
        stop_world("the world broke the rules of its receive ring");
    }
    return pending < ABI_FRAME_SLOTS;
}

static void put_into_ring(const void *frame, size_t bytes)
{
    uint32_t produced = run.receive_info->produced;
    struct abi_frame_slot *slot = &run.receive_slots[produced % ABI_FRAME_SLOTS];
    /* A frame on Ethernet has 60 bytes at least. */
    memset(slot->frame, 0, 60);
    memcpy(slot->frame, frame, bytes);
    slot->bytes = (uint32_t)(bytes < 60 ? 60 : bytes);
    __atomic_store_n(&run.receive_info->produced, produced + 1, __ATOMIC_RELEASE);
    run.frames_in++;
}

static void empty_queue(void)
{
    for (; queue_count > 0 && ring_has_room(); queue_count--) {
        const struct abi_frame_slot *waits = &queue[queue_first];
        put_into_ring(waits->frame, waits->bytes);
        queue_first = (queue_first + 1) % QUEUE_FRAMES_MAX;
    }
}

static ssize_t frame_to_world(const void *frame, size_t bytes, void *opaque)
{
    (void)opaque;
    empty_queue();
    if (bytes > ABI_FRAME_BYTES_MAX || queue_count == QUEUE_FRAMES_MAX) {
        return (ssize_t)bytes; /* lost, as on a wire */
    }
    if (ring_has_room()) {
        put_into_ring(frame, bytes);
    } else {
        struct abi_frame_slot *waits = &queue[(queue_first + queue_count++) % QUEUE_FRAMES_MAX];
        memcpy(waits->frame, frame, bytes);
        waits->bytes = (uint32_t)bytes;
    }
    return (ssize_t)bytes;
}

static void neighbour_leaves(void)
{
    close(neighbour);
    neighbour = -1;
}

/* False: the frame is not for the neighbour alone. */
static int frame_to_neighbour(const struct abi_frame_slot *slot)
{
    int is_its_own = memcmp(slot->frame, neighbour_mac, sizeof neighbour_mac) == 0;
    if (neighbour < 0 || (!is_its_own && (slot->frame[0] & 1) == 0)) {
        return 0;
    }
    uint8_t message[4 + ABI_FRAME_BYTES_MAX];
    uint32_t header = htonl(slot->bytes);
    memcpy(message, &header, sizeof header);
    memcpy(message + 4, slot->frame, slot->bytes);
    /* One that does not read loses frames, as on a wire. */
    ssize_t sent = send(neighbour, message, 4 + slot->bytes, MSG_DONTWAIT);
    if (sent != 4 + (ssize_t)slot->bytes && !(sent < 0 && errno == EAGAIN)) {
        neighbour_leaves();
    }
    return is_its_own;
}

static void frame_from_neighbour(void)
{
    uint8_t frame[ABI_FRAME_BYTES_MAX];
    uint32_t header, bytes = 0;
    if (recv(neighbour, &header, sizeof header, MSG_WAITALL) == sizeof header) {
        bytes = ntohl(header);
    }
    if (bytes < 14 || bytes > sizeof frame || recv(neighbour, frame, bytes, MSG_WAITALL) != (ssize_t)bytes) {
        neighbour_leaves();
        return;
    }
    memcpy(neighbour_mac, frame + 6, sizeof neighbour_mac);
    frame_to_world(frame, bytes, NULL);
}

void bridge_frames_from_world(void)
{
    const struct abi_frame_slot *slots = (const struct abi_frame_slot *)ABI_TRANSMIT_ADDRESS;
    uint32_t used = ring_state()->transmit_produced - run.info->transmit_released;
    if (used > ABI_FRAME_SLOTS) {
        stop_world("the world broke the rules of its transmit ring");
    }
    if (run.holding) {
        return;
    }
    run.transmit_has_room |= used > ABI_FRAME_SLOTS - ABI_FRAME_SLOTS_LOW;
    while (run.transmit_taken != ring_state()->transmit_produced) {
        const struct abi_frame_slot *slot = &slots[run.transmit_taken++ % ABI_FRAME_SLOTS];
        if (slot->bytes < 14 || slot->bytes > ABI_FRAME_BYTES_MAX) {
            stop_world("the world broke the rules of its transmit ring");
        }
        if ((slot->frame[12] << 8 | slot->frame[13]) == FRAME_FILTER_TYPE) {
            continue; /* for a node; here all frames pass */
        }
        run.frames_out++;
        if (!frame_to_neighbour(slot)) {
            slirp_input(slirp, slot->frame, (int)slot->bytes);
            has_heard_arp |= slot->frame[12] == 0x08 && slot->frame[13] == 0x06;
        }
    }
    run.info->transmit_released = run.transmit_taken;
}

static void guest_error(const char *message, void *opaque)
{
    (void)opaque;
    fprintf(stderr, "world_run: slirp: %s\n", message);
}

static int64_t slirp_clock(void *opaque)
{
    (void)opaque;
    return (int64_t)monotonic_ns(CLOCK_MONOTONIC);
}

static void *timer_new(SlirpTimerCb callback, void *callback_opaque, void *opaque)
{
    (void)callback, (void)callback_opaque, (void)opaque;
    return &run;
}

static void timer_free(void *timer, void *opaque)
{
    (void)timer, (void)opaque;
}

static void timer_mod(void *timer, int64_t expire_ms, void *opaque)
{
    (void)timer, (void)expire_ms, (void)opaque;
}

static void fd_ignored(int fd, void *opaque)
{
    (void)fd, (void)opaque;
}

static void notified(void *opaque)
{
    (void)opaque;
}

static int add_poll(int fd, int events, void *opaque)
{
    (void)opaque;
    if (run.poll_count == POLLS_MAX - OWN_POLLS) {
        return -1;
    }
    short wanted = 0;
    if (events & SLIRP_POLL_IN) {
        wanted |= POLLIN;
    }
    if (events & SLIRP_POLL_OUT) {
        wanted |= POLLOUT;
    }
    if (events & SLIRP_POLL_PRI) {
        wanted |= POLLPRI;
    }
    run.polls[run.poll_count] = (struct pollfd){.fd = fd, .events = wanted};
    return (int)run.poll_count++;
}

static int get_events(int index, void *opaque)
{
    (void)opaque;
    short got = index < 0 ? 0 : run.polls[index].revents;
    return (got & POLLIN ? SLIRP_POLL_IN : 0) | (got & POLLOUT ? SLIRP_POLL_OUT : 0) | (got & POLLPRI ? SLIRP_POLL_PRI : 0)
           | (got & POLLERR ? SLIRP_POLL_ERR : 0) | (got & POLLHUP ? SLIRP_POLL_HUP : 0);
}

void bridge_add_polls(uint32_t *timeout_ms)
{
    slirp_pollfds_fill(slirp, timeout_ms, add_poll, NULL);
    slirp_polls = run.poll_count;
    /* A frame for which the ring has no room waits in the socket. */
    int has_room = ring_has_room();
    *timeout_ms = (queue_count > 0 && has_room) || has_heard_arp ? 0 : *timeout_ms;
    has_heard_arp = 0;
    run.polls[run.poll_count++] = (struct pollfd){.fd = neighbour >= 0 ? -1 : listener, .events = POLLIN};
    run.polls[run.poll_count++] = (struct pollfd){.fd = has_room ? neighbour : -1, .events = POLLIN};
}

void bridge_serve(int ready)
{
    empty_queue();
    slirp_pollfds_poll(slirp, ready < 0, get_events, NULL);
    if (ready <= 0) {
        return;
    }
    if (run.polls[slirp_polls].revents != 0) {
        neighbour = accept(listener, NULL, NULL);
    }
    if (run.polls[slirp_polls + 1].revents != 0) {
        frame_from_neighbour();
    }
}

void bridge_start(void)
{
    static const SlirpCb callbacks = {
        .send_packet = frame_to_world,
        .guest_error = guest_error,
        .clock_get_ns = slirp_clock,
        .timer_new = timer_new,
        .timer_free = timer_free,
        .timer_mod = timer_mod,
        .register_poll_fd = fd_ignored,
        .unregister_poll_fd = fd_ignored,
        .notify = notified,
    };
    SlirpConfig config = {.version = 1, .in_enabled = true, .in6_enabled = true, .vprefix_len = 64};
    inet_aton("10.0.2.0", &config.vnetwork);
    inet_aton("255.255.255.0", &config.vnetmask);
    inet_aton("10.0.2.2", &config.vhost);
    inet_aton("10.0.2.100", &config.vdhcp_start);
    inet_aton("10.0.2.3", &config.vnameserver);
    inet_pton(AF_INET6, "fd00:2::", &config.vprefix_addr6);
    inet_pton(AF_INET6, "fd00:2::2", &config.vhost6);
    inet_pton(AF_INET6, "fd00:2::3", &config.vnameserver6);
    slirp = slirp_new(&config, &callbacks, NULL);
    if (slirp == NULL) {
        fail("slirp");
    }
}

void bridge_forward(const char *ports)
{
    struct in_addr loopback, world;
    int host_port, world_port, seconds = SILENCE_MAX_S;
    inet_aton("127.0.0.1", &loopback);
    inet_aton("10.0.2.15", &world);
    if (sscanf(ports, "%d:%d", &host_port, &world_port) != 2
        || slirp_add_hostfwd(slirp, 0, loopback, host_port, world, world_port) != 0) {
        fail(ports);
    }
    /* libslirp does not say which port was free, but polls the newest socket first. */
    uint32_t timeout_ms = 0;
    run.poll_count = 0;
    slirp_pollfds_fill(slirp, &timeout_ms, add_poll, NULL);
    struct sockaddr_in bound;
    socklen_t bytes = sizeof bound;
    if (run.poll_count == 0 || getsockname(run.polls[0].fd, (struct sockaddr *)&bound, &bytes) != 0) {
        fail(ports);
    }
    listen(run.polls[0].fd, FORWARD_BACKLOG);
    if (strstr(ports, ":speaks") != NULL && setsockopt(run.polls[0].fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &seconds, sizeof seconds) != 0) {
        fail(ports);
    }
    forwarded[forward_count++] = ntohs(bound.sin_port);
}

void bridge_print_ports(void)
{
    for (unsigned i = 0; i < forward_count; i++) {
        printf("%s%u", i == 0 ? "" : " ", forwarded[i]);
    }
    putchar('\n');
}

void bridge_listen(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    listener = socket(AF_UNIX, SOCK_STREAM, 0);
    if (listener < 0 || bind(listener, (struct sockaddr *)&address, sizeof address) != 0 || listen(listener, 1) != 0) {
        fail(path);
    }
}
