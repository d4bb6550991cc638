#include "cluster-sim/command/network/gateway.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/icmp6.h>
#include <slirp/libslirp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/admission.h"
#include "cluster-sim/command/network/syn_watch.h"
#include "cluster-sim/command/state/placement.h"
#include "drivers/ethernet.h"
#include "drivers/net/tcp_reset.h"

static struct in_addr make_address(const uint8_t bytes[4])
{
    struct in_addr address;
    memcpy(&address, bytes, 4);
    return address;
}

/* --- What libslirp asks of us --- */

static ssize_t slirp_send_packet(const void *frame, size_t bytes, void *opaque)
{
    struct gateway *gateway = opaque;
    if (syn_watch_passes(frame, bytes, clock_ms())) {
        gateway->output(gateway->context, frame, bytes);
    }
    return (ssize_t)bytes;
}

static void slirp_guest_error(const char *message, void *opaque)
{
    (void)opaque;
    fprintf(stderr, "gateway: %s\n", message);
}

static int64_t slirp_clock_ns(void *opaque)
{
    (void)opaque;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

/* Timers serve IPv6 router advertisements only, which nobody needs unasked; one place is still given, and never fires. */
static void *slirp_timer_new(SlirpTimerId id, void *callback_opaque, void *opaque)
{
    (void)id;
    (void)callback_opaque;
    return opaque;
}

static void slirp_timer_free(void *timer, void *opaque)
{
    (void)timer;
    (void)opaque;
}

static void slirp_timer_mod(void *timer, int64_t expire_ms, void *opaque)
{
    (void)timer;
    (void)expire_ms;
    (void)opaque;
}

/* libslirp calls this for each TCP socket, before it connects. */
static void slirp_mark_descriptor(int descriptor, void *opaque)
{
    (void)opaque;
    if (!admission_mark(descriptor)) {
        fprintf(stderr, "gateway: a socket cannot be marked as a world's: %s\n", strerror(errno));
        abort(); /* libslirp takes no refusal here, and would connect it as the owner's */
    }
}

static void slirp_ignore_descriptor(int descriptor, void *opaque)
{
    (void)descriptor;
    (void)opaque;
}

static void slirp_notify(void *opaque)
{
    (void)opaque;
}

static const SlirpCb callbacks = {
    .send_packet = slirp_send_packet,
    .guest_error = slirp_guest_error,
    .clock_get_ns = slirp_clock_ns,
    .timer_new_opaque = slirp_timer_new,
    .timer_free = slirp_timer_free,
    .timer_mod = slirp_timer_mod,
    .register_poll_fd = slirp_mark_descriptor,
    .unregister_poll_fd = slirp_ignore_descriptor,
    .notify = slirp_notify,
};

bool gateway_init(struct gateway *gateway)
{
    static const uint8_t network[4] = {10, 77, 0, 0};
    static const uint8_t name_server[4] = {10, 77, 0, 3};
    gateway->is_isolated = access("isolated", F_OK) == 0; /* cluster.h */
    const SlirpConfig config = {
        .version = 4,
        .in_enabled = true,
        .vnetwork = make_address(network),
        .vnetmask = make_address(private_netmask),
        .vhost = make_address(private_gateway_address),
        .vnameserver = make_address(name_server),
        .in6_enabled = !gateway->is_isolated,
        .vprefix_addr6.s6_addr = {0xfd, 0x77},
        .vprefix_len = 64,
        .vhost6.s6_addr = {0xfd, 0x77, [15] = 2},
        .vnameserver6.s6_addr = {0xfd, 0x77, [15] = 3},
        .disable_dhcp = true,
    };
    gateway->slirp = slirp_new(&config, &callbacks, gateway);
    return gateway->slirp != NULL;
}

/* libslirp takes every frame for its own, also those that the switch sends to all ports as nobody has their address: it would answer in a
 * dead node's name. Its own addresses are 52:55 and the IPv4 address, and 52:56 and the end of one of IPv6. */
bool gateway_takes(const uint8_t *frame)
{
    return (frame[0] & 1) != 0 || (frame[0] == 0x52 && (frame[1] == 0x55 || frame[1] == 0x56));
}

/* libslirp answers these itself. Nodes are not cut off: they may have a time server. */
static bool passes_offline(const uint8_t *frame, size_t bytes)
{
    if (!ethernet_same(frame + ETHERNET_SOURCE, private_world_mac)) {
        return true;
    }
    if (ethernet_is_ipv6(frame, bytes)) {
        return bytes > IPV6_CONTENT && frame[IPV6_PROTOCOL] == IPV6_PROTOCOL_ICMP &&
               frame[IPV6_CONTENT] >= ND_ROUTER_SOLICIT && frame[IPV6_CONTENT] <= ND_NEIGHBOR_ADVERT;
    }
    return ethernet_is_arp(frame, bytes);
}

void gateway_input(struct gateway *gateway, const uint8_t *frame, size_t bytes, bool is_offline)
{
    if (!gateway_takes(frame)) {
        return;
    }
    const bool is_barred = (is_offline || gateway->is_isolated) && !passes_offline(frame, bytes);
    if (!is_barred && admission_lets_out(frame, bytes)) {
        syn_watch_note(frame, bytes, clock_ms());
        slirp_input(gateway->slirp, frame, (int)bytes);
    } else if (tcp_reset_port_asked(frame, bytes) != 0) {
        uint8_t reset[ETHERNET_FRAME_BYTES_MIN] = {0};
        tcp_reset_make(frame, reset);
        gateway->output(gateway->context, reset, sizeof reset);
    }
}

/* --- Polling: libslirp's flags and the system's --- */

static int slirp_add_poll(int descriptor, int events, void *opaque)
{
    struct gateway *gateway = opaque;
    int wanted = 0;
    wanted |= events & SLIRP_POLL_IN ? POLLIN : 0;
    wanted |= events & SLIRP_POLL_OUT ? POLLOUT : 0;
    wanted |= events & SLIRP_POLL_PRI ? POLLPRI : 0;
    return poll_set_add(gateway->set, descriptor, (short)wanted);
}

static int slirp_get_result(int index, void *opaque)
{
    const struct gateway *gateway = opaque;
    short came = poll_set_result(gateway->set, index);
    int events = 0;
    events |= came & POLLIN ? SLIRP_POLL_IN : 0;
    events |= came & POLLOUT ? SLIRP_POLL_OUT : 0;
    events |= came & POLLPRI ? SLIRP_POLL_PRI : 0;
    events |= came & POLLERR ? SLIRP_POLL_ERR : 0;
    events |= came & POLLHUP ? SLIRP_POLL_HUP : 0;
    return events;
}

void gateway_fill(struct gateway *gateway, struct poll_set *set)
{
    gateway->set = set;
    slirp_pollfds_fill(gateway->slirp, &set->timeout_ms, slirp_add_poll, gateway);
}

void gateway_serve(struct gateway *gateway, struct poll_set *set, bool poll_failed)
{
    gateway->set = set;
    slirp_pollfds_poll(gateway->slirp, poll_failed, slirp_get_result, gateway);
}
