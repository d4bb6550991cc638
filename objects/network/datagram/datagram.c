#include "objects/network/datagram/datagram.h"

#include <lwip/mem.h>
#include <lwip/memp.h>
#include <lwip/pbuf.h>
#include <lwip/udp.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/network/datagram/private.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/filter.h"
#include "objects/network/groups.h"
#include "objects/network/heads.h"
#include "objects/network/mib.h"
#include "objects/network/netns/udp_nat.h"
#include "objects/network/network.h"
#include "objects/network/pools.h"
#include "objects/network/ports.h"
#include "objects/network/subscription.h"
#include "objects/network/vlan_link.h"

struct datagram {
    struct datagram *next;
    struct pbuf *data;
    struct endpoint from;
    struct datagram_info facts;
};

struct kept_icmp_error {
    struct kept_icmp_error *next;
    struct icmp_error icmp_error;
    size_t bytes;
    uint8_t data[];
};

STATE_VARIABLE(struct udp_pcb *, icmp_ports);

static void on_datagram(void *argument, struct udp_pcb *port, struct pbuf *data,
                        const ip_addr_t *address, u16_t remote_port);
GATE(001, on_datagram);

struct dgram_socket *dgram_of(const struct udp_pcb *port)
{
    return port->recv == gate_on_datagram ? port->recv_arg : NULL;
}

unsigned dgram_netns(const struct dgram_socket *dgram)
{
    return netns_of_index(dgram->port->netif_idx);
}

const struct udp_pcb *dgram_icmp_ports(void)
{
    return STATE(icmp_ports);
}

static bool shares(const struct udp_pcb *one, const struct udp_pcb *other)
{
    return one->recv == gate_on_datagram && ip_get_option(one, SOF_SHARES) != 0 &&
           (one->flags & UDP_FLAGS_CONNECTED) == 0 && one->local_port == other->local_port &&
           one->netif_idx == other->netif_idx && ip_addr_eq(&one->local_ip, &other->local_ip);
}

static unsigned rank_of(const struct udp_pcb *port)
{
    return ((port->flags & UDP_FLAGS_CONNECTED) == 0 ? 0u : 8u) +
           (ip_addr_isany_val(port->local_ip) ? 0u : 4u) +
           (port->netif_idx == NETIF_NO_INDEX ? 0u : 2u) + !IP_IS_ANY_TYPE_VAL(port->local_ip);
}

/* Chooses the receiver of a datagram that lwIP matched to `found`. Among unconnected sockets Linux
 * prefers the most specific, then the newest, which is first in the list. */
static const struct udp_pcb *best_port(const struct udp_pcb *found)
{
    const struct udp_pcb *best = NULL;
    if ((found->flags & UDP_FLAGS_CONNECTED) != 0 ||
        ip_get_option(found, SOF_REUSEADDR | SOF_SHARES) == 0)
        return found;
    for (const struct udp_pcb *port = udp_pcbs; port != NULL; port = port->next) {
        if (port->local_port == found->local_port && dgram_of(port) != NULL &&
            (port->flags & UDP_FLAGS_CONNECTED) == 0 &&
            ports_overlap(&port->local_ip, ip_current_dest_addr()) &&
            (port->netif_idx == NETIF_NO_INDEX ||
             port->netif_idx == netif_get_index(ip_current_input_netif())) &&
            (best == NULL || rank_of(port) > rank_of(best)))
            best = port;
    }
    return best != NULL ? best : found;
}

/* Of those that share a port, each sender has one. */
static struct dgram_socket *choose(const struct udp_pcb *port, u16_t sender)
{
    if (!shares(port, port))
        return port->recv_arg;
    unsigned count = 0;
    for (const struct udp_pcb *other = udp_pcbs; other != NULL; other = other->next)
        count += shares(other, port);
    unsigned left = count > 1 ? sender % count : count;
    for (const struct udp_pcb *other = udp_pcbs; other != NULL; other = other->next) {
        if (shares(other, port) && left-- == 0)
            return other->recv_arg;
    }
    return port->recv_arg;
}

/* Of the packet that lwIP delivers now. */
static const uint8_t *current_head(void)
{
    if (ip4_current_header() != NULL)
        return (const uint8_t *)ip4_current_header();
    return (const uint8_t *)ip_next_header_ptr() - ip_current_header_tot_len();
}

static void on_datagram(void *argument, struct udp_pcb *port, struct pbuf *data,
                        const ip_addr_t *address, u16_t remote_port)
{
    (void)argument, (void)address;
    (void)pbuf_add_header_force(data, UDP_HLEN);
    dgram_enqueue(choose(best_port(port), remote_port), data, current_head(),
                  ip_current_netif() == netif_default       ? LINK_WIRE
                  : ip_current_netif() == vlan_link_netif() ? LINK_VLAN
                                                            : LINK_LOOP);
}

void dgram_deliver(unsigned netns, struct pbuf *data, const uint8_t *head)
{
    const bool six = head[0] >> 4 == 6;
    const struct udp_hdr *udp = data->payload;
    const struct endpoint from = endpoint_at(six, head + (six ? 8 : 12), lwip_ntohs(udp->src));
    const struct endpoint to = endpoint_at(six, head + (six ? 24 : 16), lwip_ntohs(udp->dest));
    const struct udp_pcb *best = NULL;
    for (const struct udp_pcb *port = udp_pcbs; port != NULL; port = port->next) {
        if (port->local_port == to.port && dgram_is_between(port, netns, &to, &from, 0) &&
            (best == NULL || rank_of(port) > rank_of(best)))
            best = port;
    }
    if (best == NULL)
        (void)pbuf_free(data);
    else
        dgram_enqueue(choose(best, from.port), data, head, routes_link_of(&to));
}

static bool may_hold(const struct dgram_socket *dgram, size_t bytes)
{
    return network_may_hold(ip_get_option(dgram->port, SOF_ORDINARY), bytes);
}

bool dgram_has_room(const struct dgram_socket *dgram, unsigned buffers)
{
    unsigned kept = ip_get_option(dgram->port, SOF_ORDINARY) ? NETWORK_BUFFERS_FOR_READERS : 0;
    const unsigned all = dgram->buffers + buffers;
    return dgram->count < DGRAM_QUEUED_MAX &&
           (all + kept <= network_buffers_left() ||
            (all <= NETWORK_READER_BUFFERS_MAX && may_hold(dgram, 0))) &&
           (dgram->bytes_max == 0 || dgram->bytes < dgram->bytes_max);
}

void dgram_enqueue(struct dgram_socket *dgram, struct pbuf *data, const uint8_t *head,
                   unsigned link)
{
    size_t kept = dgram_has_room(dgram, pbuf_clen(data)) ? data->tot_len : 0;
    if (pbuf_match_allocsrc(data, PBUF_TYPE_ALLOC_SRC_MASK_STD_HEAP) &&
        !may_hold(dgram, dgram->bytes + kept))
        kept = 0;
    if (kept == 0 && dgram->type == DGRAM_UDP)
        mib_counters()->datagrams_without_room++;
    if (kept > 0 && dgram->filter_owner != NULL)
        kept = filter_packet(dgram->filter_owner, data, 0, head, link);
    struct datagram *datagram = kept > 0 ? mem_malloc(sizeof *datagram) : NULL;
    if (datagram == NULL) {
        (void)pbuf_free(data);
        return;
    }
    bool six = head[0] >> 4 == 6, is_udp = dgram->type == DGRAM_UDP;
    *datagram = (struct datagram){
        .data = data,
        .from = endpoint_at(six, head + (six ? 8 : 12), is_udp ? heads_read16(data->payload) : 0),
        .facts = {.to = endpoint_at(six, head + (six ? 24 : 16), dgram->port->local_port),
                  .service = six ? (uint8_t)(head[0] << 4 | head[1] >> 4) : head[1],
                  .hops = head[six ? 7 : 8],
                  .link = (uint8_t)link,
                  .wall_ns = (uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0)}};
    size_t hidden = is_udp ? UDP_HLEN : 0;
    pbuf_realloc(data, (u16_t)LWIP_MAX(kept, hidden));
    (void)pbuf_remove_header(data, hidden);
    if (dgram->first == NULL)
        dgram->first = datagram;
    else
        dgram->last->next = datagram;
    dgram->last = datagram;
    dgram->count++;
    dgram->buffers += pbuf_clen(data);
    dgram->bytes += data->tot_len + MAILBOX_DATAGRAM_COSTS;
    network_event(dgram);
}

struct udp_pcb *dgram_new_port(void)
{
    bool some_left = pools_used(MEMP_UDP_PCB) + LOOKUPS_MAX < pools_limit(MEMP_UDP_PCB);
    return some_left && network_may_hold(false, 0) ? udp_new() : NULL;
}

struct dgram_socket *dgram_new(enum dgram_type type, unsigned netns)
{
    struct udp_pcb *port = dgram_new_port();
    if (port == NULL)
        return NULL;
    struct dgram_socket *dgram = mem_calloc(1, sizeof *dgram);
    if (dgram == NULL) {
        udp_remove(port);
        return NULL;
    }
    port->netif_idx = (u8_t)netns;
    dgram->port = port;
    dgram->type = (uint8_t)type;
    udp_recv(port, gate_on_datagram, dgram);
    if (type != DGRAM_UDP) {
        port->next = STATE(icmp_ports);
        STATE(icmp_ports) = port;
    }
    return dgram;
}

/* What it receives has changed. */
static void note_change(struct dgram_socket *dgram)
{
    if (dgram_netns(dgram) != NETNS_FIRST)
        return;
    dgram->port->netif_idx = ports_interface(dgram->link, &dgram->port->local_ip);
    subscription_note_change();
}

void dgram_set_flags(struct dgram_socket *dgram, unsigned flags)
{
    dgram->flags = (uint8_t)((dgram->flags & DGRAM_RANDOM_PORT) | flags);
    note_change(dgram);
}

void dgram_set_link(struct dgram_socket *dgram, unsigned link)
{
    dgram->link = (uint8_t)link;
    note_change(dgram);
}

void dgram_set_filter(struct dgram_socket *dgram, const void *owner)
{
    dgram->filter_owner = owner;
}

/* At most one in four is taken. */
static u16_t free_identifier(void)
{
    for (;;) {
        u16_t id = (u16_t)lwip_random();
        const struct udp_pcb *other = STATE(icmp_ports);
        while (other != NULL && other->local_port != id)
            other = other->next;
        if (id != 0 && other == NULL)
            return id;
    }
}

enum network_status dgram_bind(struct dgram_socket *dgram, const struct endpoint *local)
{
    ip_addr_t address = endpoint_address(local);
    if (dgram->type == DGRAM_UDP) {
        if (local->port != 0 && ports_udp_is_taken(dgram->port, &address, local->port))
            return NETWORK_IN_USE;
        err_t error = udp_bind(dgram->port, &address, 0); /* it might refuse the port */
        if (error != ERR_OK)
            return network_status_of(error);
    } else {
        dgram->port->local_port = free_identifier();
    }
    if (local->port != 0) {
        dgram->port->local_port = local->port;
        dgram->flags &= (uint8_t)~DGRAM_RANDOM_PORT;
    } else {
        dgram->flags |= DGRAM_RANDOM_PORT;
    }
    dgram_set_address(dgram, local);
    return NETWORK_OK;
}

void dgram_set_address(struct dgram_socket *dgram, const struct endpoint *local)
{
    dgram->port->local_ip = endpoint_address(local);
    note_change(dgram);
}

void dgram_share_port(struct dgram_socket *dgram, bool reuses, bool shares_port)
{
    dgram->port->so_options &= SOF_ORDINARY;
    dgram->port->so_options |= (reuses ? SOF_REUSEADDR : 0) | (shares_port ? SOF_SHARES : 0);
}

void dgram_set_ordinary(struct dgram_socket *dgram)
{
    ip_set_option(dgram->port, SOF_ORDINARY);
}

bool dgram_may_send(const struct dgram_socket *dgram)
{
    return may_hold(dgram, 0);
}

enum network_status dgram_connect(struct dgram_socket *dgram, const struct endpoint *remote)
{
    ip_addr_t address = endpoint_address(remote);
    if (dgram->type == DGRAM_UDP)
        return network_status_of(udp_connect(dgram->port, &address, remote->port));
    dgram->port->remote_ip = address;
    dgram->port->remote_port = remote->port;
    udp_set_flags(dgram->port, UDP_FLAGS_CONNECTED);
    return NETWORK_OK;
}

enum network_status dgram_peek(const struct dgram_socket *dgram, void *buffer, size_t bytes,
                               size_t *got, struct endpoint *from, struct datagram_info *facts)
{
    const struct datagram *datagram = dgram->first;
    if (datagram == NULL)
        return NETWORK_WAIT;
    (void)pbuf_copy_partial(datagram->data, buffer, bytes < UINT16_MAX ? (u16_t)bytes : UINT16_MAX,
                            0);
    *got = datagram->data->tot_len;
    *from = datagram->from;
    *facts = datagram->facts;
    return NETWORK_OK;
}

void dgram_disconnect(struct dgram_socket *dgram, bool unbind)
{
    const u8_t index = dgram->port->netif_idx;
    udp_disconnect(dgram->port); /* clears it */
    dgram->port->netif_idx = index;
    if (unbind) {
        udp_nat_forget(dgram);
        dgram->port->local_port = 0;
    }
    note_change(dgram);
}

void dgram_set_rcvbuf(struct dgram_socket *dgram, size_t bytes)
{
    dgram->bytes_max = (uint32_t)bytes;
}

size_t dgram_queued_bytes(const struct dgram_socket *dgram)
{
    return dgram->bytes;
}

void dgram_drop(struct dgram_socket *dgram)
{
    struct datagram *datagram = dgram->first;
    dgram->first = datagram->next;
    dgram->count--;
    dgram->buffers -= pbuf_clen(datagram->data);
    dgram->bytes -= datagram->data->tot_len + MAILBOX_DATAGRAM_COSTS;
    (void)pbuf_free(datagram->data);
    mem_free(datagram);
}

bool dgram_is_between(const struct udp_pcb *port, unsigned netns, const struct endpoint *local,
                      const struct endpoint *remote, unsigned link)
{
    const struct dgram_socket *dgram = dgram_of(port);
    unsigned type = dgram == NULL ? DGRAM_UDP : dgram->type;
    if (port->local_port == 0 || (type != DGRAM_RAW_ICMP && port->local_port != local->port) ||
        netns_of_index(port->netif_idx) != netns ||
        (dgram != NULL && dgram->link != 0 && link != 0 && dgram->link != link))
        return false;
    ip_addr_t here = endpoint_address(local), there = endpoint_address(remote);
    return ports_overlap(&port->local_ip, &here) &&
           ((port->flags & UDP_FLAGS_CONNECTED) == 0 || type == DGRAM_ECHO ||
            ((type != DGRAM_UDP || port->remote_port == remote->port) &&
             ip_addr_eq(&port->remote_ip, &there)));
}

bool dgram_has_no_receiver(const struct dgram_socket *dgram, const struct endpoint *from,
                           const struct endpoint *to)
{
    const unsigned netns = netns_of_target(dgram_netns(dgram), to);
    if (netns == NETNS_OUTSIDE || udp_nat_applies(dgram, to))
        return false;
    const struct udp_pcb *port = udp_pcbs;
    while (port != NULL && !dgram_is_between(port, netns, to, from, routes_link_of(to)))
        port = port->next;
    return port == NULL;
}

/* --- ICMP errors ------------------------------------------------------------------------------ */

static void drop_icmp_error(struct dgram_socket *dgram)
{
    struct kept_icmp_error *first = dgram->icmp_errors;
    dgram->icmp_errors = first->next;
    mem_free(first);
}

void dgram_set_error_flags(struct dgram_socket *dgram, unsigned error_flags)
{
    dgram->error_flags = (uint8_t)error_flags;
    while ((error_flags & (DGRAM_KEEPS_IP4 | DGRAM_KEEPS_IP6)) == 0 && dgram->icmp_errors != NULL)
        drop_icmp_error(dgram);
}

static bool keeps(const struct dgram_socket *dgram, const struct icmp_error *icmp_error)
{
    bool six = icmp_error->to.version == ENDPOINT_IP6;
    return (dgram->error_flags & (six ? DGRAM_KEEPS_IP6 : DGRAM_KEEPS_IP4)) != 0;
}

void dgram_keep_icmp_error(struct dgram_socket *dgram, const struct icmp_error *icmp_error,
                           const void *data, size_t bytes)
{
    unsigned count = 0;
    struct kept_icmp_error **last = &dgram->icmp_errors;
    for (; *last != NULL; last = &(*last)->next)
        count++;
    if (!keeps(dgram, icmp_error) || count == MAILBOX_COMPLAINTS_MAX ||
        !may_hold(dgram, (size_t)count * MAILBOX_DATAGRAM_COSTS + bytes) ||
        (*last = mem_malloc((mem_size_t)(sizeof **last + bytes))) == NULL)
        return;
    **last = (struct kept_icmp_error){.icmp_error = *icmp_error, .bytes = bytes};
    memcpy((*last)->data, data, bytes);
    network_event(dgram);
}

static void note_icmp_error(const struct udp_pcb *port, const struct icmp_error *icmp_error,
                            const void *data, size_t bytes)
{
    struct dgram_socket *dgram = port->recv_arg;
    if (dgram->error_flags == 0)
        return;
    bool is_certain =
        (port->flags & UDP_FLAGS_CONNECTED) != 0 && icmp_error->why == NETWORK_REFUSED;
    if (!keeps(dgram, icmp_error) && !is_certain)
        return;
    dgram->failure = icmp_error->why;
    dgram_keep_icmp_error(dgram, icmp_error, data, bytes);
    network_event(dgram);
}

void dgram_note_icmp_error(unsigned netns, const struct endpoint *from,
                           const struct icmp_error *icmp_error, const void *data, size_t bytes)
{
    const struct udp_pcb *port = udp_pcbs;
    while (port != NULL &&
           (dgram_of(port) == NULL || !dgram_is_between(port, netns, from, &icmp_error->to, 0)))
        port = port->next;
    if (port != NULL)
        note_icmp_error(port, icmp_error, data, bytes);
}

void dgram_note_error_for_icmp(const struct endpoint *from, const struct icmp_error *icmp_error,
                               const void *data, size_t bytes)
{
    for (const struct udp_pcb *port = STATE(icmp_ports); port != NULL; port = port->next) {
        if (dgram_is_between(port, NETNS_FIRST, from, &icmp_error->to, 0))
            note_icmp_error(port, icmp_error, data, bytes);
    }
}

enum network_status dgram_take_failure(struct dgram_socket *dgram)
{
    enum network_status failure = dgram->failure;
    if (failure != NETWORK_OK)
        dgram->failure = NETWORK_OK;
    return failure;
}

enum network_status dgram_take_icmp_error(struct dgram_socket *dgram, struct icmp_error *icmp_error,
                                          void *buffer, size_t bytes, size_t *got)
{
    const struct kept_icmp_error *first = dgram->icmp_errors;
    if (first == NULL)
        return NETWORK_WAIT;
    *icmp_error = first->icmp_error;
    *got = first->bytes;
    memcpy(buffer, first->data, first->bytes < bytes ? first->bytes : bytes);
    dgram->failure = first->next == NULL ? NETWORK_OK : first->next->icmp_error.why;
    drop_icmp_error(dgram);
    return NETWORK_OK;
}

/* --- What it is ------------------------------------------------------------------------------- */

void dgram_close(struct dgram_socket *dgram)
{
    network_event(dgram);
    groups_leave_all(dgram);
    udp_nat_forget(dgram);
    subscription_note_change();
    if (dgram->type != DGRAM_UDP) {
        struct udp_pcb **at = &STATE(icmp_ports);
        while (*at != dgram->port)
            at = &(*at)->next;
        *at = dgram->port->next;
    }
    udp_remove(dgram->port);
    while (dgram->first != NULL)
        dgram_drop(dgram);
    dgram_set_error_flags(dgram, 0);
    mem_free(dgram);
}

unsigned dgram_ready(const struct dgram_socket *dgram)
{
    return NETWORK_WRITABLE | (dgram->first != NULL ? NETWORK_READABLE : 0) |
           (dgram->failure != NETWORK_OK || dgram->icmp_errors != NULL ? NETWORK_FAILED : 0);
}

void dgram_local(const struct dgram_socket *dgram, struct endpoint *local)
{
    *local = endpoint_of(&dgram->port->local_ip, dgram->port->local_port);
}

bool dgram_remote(const struct dgram_socket *dgram, struct endpoint *remote)
{
    if ((dgram->port->flags & UDP_FLAGS_CONNECTED) == 0)
        return false;
    *remote = endpoint_of(&dgram->port->remote_ip, dgram->port->remote_port);
    return true;
}

void mailboxes_note_room(void)
{
    for (const struct udp_pcb *port = udp_pcbs; port != NULL; port = port->next) {
        if (port->recv == gate_on_datagram)
            network_event(port->recv_arg);
    }
    for (const struct udp_pcb *port = STATE(icmp_ports); port != NULL; port = port->next)
        network_event(port->recv_arg);
}

/* --- Earlier forms ---------------------------------------------------------------------------- */

struct dgram_socket_before_7 {
    struct udp_pcb *port;
    struct datagram *first, *last;
    unsigned count, buffers;
    size_t bytes, bytes_max;
    unsigned error_flags;
    enum network_status failure;
    struct kept_icmp_error *icmp_errors;
};

_Static_assert(sizeof(struct dgram_socket) == sizeof(struct dgram_socket_before_7),
               "it stays in place");

/* Three members became narrower, to make room for new ones. */
static void convert_dgram_sockets(struct state_memory *memory)
{
    (void)memory;
    for (const struct udp_pcb *port = udp_pcbs; port != NULL; port = port->next) {
        struct dgram_socket *dgram = dgram_of(port);
        struct dgram_socket_before_7 old;
        if (dgram == NULL)
            continue;
        memcpy(&old, dgram, sizeof old);
        dgram->bytes = (uint32_t)old.bytes;
        dgram->bytes_max = (uint32_t)old.bytes_max;
        dgram->filter_owner = NULL;
        dgram->error_flags = (uint8_t)old.error_flags;
        dgram->type = DGRAM_UDP;
        dgram->link = dgram->flags = 0;
    }
}

STATE_CONVERSION(7, dgram_socket, NULL, convert_dgram_sockets);
