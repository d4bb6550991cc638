#include "objects/network/ipv6/link.h"

#include <string.h>

#include <lwip/ethip6.h>
#include <lwip/icmp6.h>
#include <lwip/inet_chksum.h>
#include <lwip/ip6.h>
#include <lwip/ip6_frag.h>
#include <lwip/memp.h>
#include <lwip/nd6.h>
#include <lwip/netif.h>
#include <lwip/priv/nd6_priv.h>
#include <lwip/prot/nd6.h>
#include <lwip/stats.h>

#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/network/ipv6.h"

#define TICK_NS (ND6_TMR_INTERVAL * 1000000ull)
#define ON_THE_LINK 255 /* hops, by which a receiver knows that no router was between */
#define ASKING_TICKS 4  /* between two questions for routers (RFC 4861, 10) */
#define ALL_NODES 1
#define ALL_ROUTERS 2

_Static_assert(ND6_TMR_INTERVAL == 1000 && IP6_REASS_TMR_INTERVAL == 1000, "ticks are seconds");

static struct {
    uint64_t counted_ns; /* up to when lwIP's counters have aged */
    uint64_t due_ns; /* of the next tick, if `ticks`; else when a counter ends: it wakes nobody */
    bool ticks;
    bool has_changed;  /* since the last plan */
    bool must_ask;     /* for routers; as soon as a frame is free */
    uint8_t announced; /* a bit for each address */
    uint8_t asking;    /* ticks for which routers are asked */
} ipv6_link;

static void note_change(void)
{
    if (!ipv6_link.has_changed)
        ipv6_link.has_changed = true;
}

/* --- What the world says by itself ------------------------------------------------------------ */

static err_t wire_output(struct netif *netif, struct pbuf *packet, const ip6_addr_t *address)
{
    note_change();
    return ethip6_output(netif, packet, address);
}

static err_t loop_output(struct netif *netif, struct pbuf *packet, const ip6_addr_t *address)
{
    (void)address;
    return netif_loop_output(netif, packet);
}

void ipv6_take_over(struct netif *netif, bool is_loop)
{
    netif->output_ip6 = is_loop ? loop_output : wire_output;
}

void ipv6_leave(struct netif *netif)
{
    netif->output_ip6 = NULL;
}

/* A message of neighbour discovery to a group of the link. Its last 6 bytes are made the hardware
 * address. False: no frame is free. */
static bool say(struct netif *interface, const ip6_addr_t *source, u32_t group, uint8_t *message,
                u16_t bytes)
{
    ip6_addr_t target;
    IP6_ADDR(&target, PP_HTONL(0xff020000u), 0, 0, lwip_htonl(group));
    struct pbuf *packet = pbuf_alloc(PBUF_IP, bytes, PBUF_RAM);
    if (packet == NULL)
        return false;
    memcpy(message + bytes - NETIF_MAX_HWADDR_LEN, interface->hwaddr, NETIF_MAX_HWADDR_LEN);
    memcpy(packet->payload, message, bytes);
    ((struct icmp6_hdr *)packet->payload)->chksum =
        ip6_chksum_pseudo(packet, IP6_NEXTH_ICMP6, bytes, source, &target);
    err_t error =
        ip6_output_if(packet, source, &target, ON_THE_LINK, 0, IP6_NEXTH_ICMP6, interface);
    (void)pbuf_free(packet);
    return error == ERR_OK;
}

/* RFC 4861, 7.2.6 and 4.1. */
static void say_what_is_due(struct netif *interface)
{
    for (unsigned i = 0; i < LWIP_IPV6_NUM_ADDRESSES; i++) {
        uint8_t message[32] = {
            ICMP6_TYPE_NA, [4] = ND6_FLAG_OVERRIDE, [24] = ND6_OPTION_TYPE_TARGET_LLADDR, 1};
        const ip6_addr_t *address = netif_ip6_addr(interface, i);
        if (!ip6_addr_isvalid(netif_ip6_addr_state(interface, i)))
            ipv6_link.announced &= (uint8_t) ~(1u << i);
        else if ((ipv6_link.announced & 1u << i) == 0) {
            memcpy(message + 8, address, sizeof *address);
            if (say(interface, address, ALL_NODES, message, sizeof message))
                ipv6_link.announced |= (uint8_t)(1u << i);
        }
    }
    uint8_t question[16] = {ICMP6_TYPE_RS, [8] = ND6_OPTION_TYPE_SOURCE_LLADDR, 1};
    if (ipv6_link.must_ask)
        ipv6_link.must_ask =
            !say(interface, netif_ip6_addr(interface, 0), ALL_ROUTERS, question, sizeof question);
}

static bool has_to_say(const struct netif *interface)
{
    for (unsigned i = 0; i < LWIP_IPV6_NUM_ADDRESSES; i++) {
        if (ip6_addr_isvalid(netif_ip6_addr_state(interface, i)) &&
            (ipv6_link.announced & 1u << i) == 0)
            return true;
    }
    return ipv6_link.must_ask;
}

/* --- Lifetimes -------------------------------------------------------------------------------- */

#define LIFETIMES_MAX (LWIP_ND6_NUM_ROUTERS + LWIP_ND6_NUM_PREFIXES + 2 * LWIP_IPV6_NUM_ADDRESSES)

/* Where those stand that run. Returns how many. */
static unsigned find_lifetimes(struct netif *interface, u32_t *found[LIFETIMES_MAX])
{
    unsigned count = 0;
    for (unsigned i = 0; i < LWIP_ND6_NUM_ROUTERS; i++)
        found[count++] = &default_router_list[i].invalidation_timer;
    for (unsigned i = 0; i < LWIP_ND6_NUM_PREFIXES; i++)
        found[count++] = &prefix_list[i].invalidation_timer;
    for (unsigned i = 0; i < LWIP_IPV6_NUM_ADDRESSES; i++) {
        found[count++] = &interface->ip6_addr_valid_life[i];
        found[count++] = &interface->ip6_addr_pref_life[i];
    }
    unsigned running = 0;
    for (unsigned i = 0; i < count; i++) {
        if (*found[i] != 0 && *found[i] != IP6_ADDR_LIFE_INFINITE)
            found[running++] = found[i];
    }
    return running;
}

static uint32_t aged(uint32_t seconds, uint64_t by_seconds)
{
    uint32_t least = seconds > IPV6_GRACE_S ? IPV6_GRACE_S : 1;
    return seconds > by_seconds + least ? seconds - (uint32_t)by_seconds : least;
}

uint32_t link_seconds_left(uint32_t seconds)
{
    bool runs = seconds != 0 && seconds != IP6_ADDR_LIFE_INFINITE;
    return runs ? aged(seconds, (abi_clock() - ipv6_link.counted_ns) / TICK_NS) : seconds;
}

static void begin_asking(void)
{
    ipv6_link.must_ask = true;
    ipv6_link.asking = IPV6_GRACE_S;
}

/* Count seconds in which no tick ran, but for `kept` of them. Nothing ends by this. */
static void skip_ticks(struct netif *interface, uint64_t now_ns, unsigned kept)
{
    uint64_t seconds = (now_ns - ipv6_link.counted_ns) / TICK_NS;
    if (seconds == 0)
        return;
    ipv6_link.counted_ns += seconds * TICK_NS;
    seconds -= kept;
    u32_t *lifetimes[LIFETIMES_MAX];
    for (unsigned i = find_lifetimes(interface, lifetimes); i-- > 0;) {
        bool was_long = *lifetimes[i] > IPV6_GRACE_S;
        *lifetimes[i] = aged(*lifetimes[i], seconds);
        if (was_long && *lifetimes[i] <= IPV6_GRACE_S + kept)
            begin_asking();
    }
    for (unsigned i = 0; i < LWIP_ND6_NUM_NEIGHBORS; i++) {
        u32_t *left_ms = &neighbor_cache[i].counter.reachable_time;
        if (neighbor_cache[i].state == ND6_REACHABLE)
            *left_ms -= (u32_t)LWIP_MIN(*left_ms, seconds * ND6_TMR_INTERVAL);
    }
}

/* --- Ticks ------------------------------------------------------------------------------------ */

/* lwIP would ask a silent router for ever, and at its old hardware address only. So all are asked for
 * it once; then what waits for it leaves, and it rests until more is sent there. */
static void spare_silent_routers(void)
{
    for (unsigned i = 0; i < LWIP_ND6_NUM_NEIGHBORS; i++) {
        struct nd6_neighbor_cache_entry *neighbour = &neighbor_cache[i];
        bool is_asked = neighbour->state == ND6_PROBE || neighbour->state == ND6_INCOMPLETE;
        if (!neighbour->isrouter || !is_asked ||
            neighbour->counter.probes_sent < LWIP_ND6_MAX_MULTICAST_SOLICIT)
            continue;
        neighbour->state = neighbour->state == ND6_PROBE ? ND6_INCOMPLETE : ND6_REACHABLE;
        neighbour->counter.probes_sent = 0; /* and so is the time for which it is reachable */
    }
}

void ipv6_run(struct netif *interface, uint64_t now_ns)
{
    if (now_ns >= ipv6_link.due_ns && now_ns >= ipv6_link.counted_ns + TICK_NS) {
        if (ipv6_link.asking > 0 && (IPV6_GRACE_S - --ipv6_link.asking) % ASKING_TICKS == 0)
            ipv6_link.must_ask = true;
        skip_ticks(interface, now_ns, 1);
        spare_silent_routers();
        nd6_tmr();
        ip6_reass_tmr();
        note_change();
    }
    if (ipv6_link.has_changed)
        say_what_is_due(interface);
}

static bool needs_ticks(void)
{
    for (unsigned i = 0; i < LWIP_ND6_NUM_NEIGHBORS; i++) {
        u8_t state = neighbor_cache[i].state;
        if (state == ND6_INCOMPLETE || state == ND6_DELAY || state == ND6_PROBE)
            return true;
    }
    return ipv6_link.asking > 0 || lwip_stats.memp[MEMP_IP6_REASSDATA]->used > 0;
}

/* Until the first counter ends, or its grace begins. */
static uint64_t seconds_of_rest(struct netif *interface)
{
    uint64_t least = UINT32_MAX;
    u32_t *lifetimes[LIFETIMES_MAX];
    for (unsigned i = find_lifetimes(interface, lifetimes); i-- > 0;) {
        u32_t seconds = *lifetimes[i] > IPV6_GRACE_S ? *lifetimes[i] - IPV6_GRACE_S : *lifetimes[i];
        least = LWIP_MIN(least, seconds);
    }
    for (unsigned i = 0; i < LWIP_ND6_NUM_NEIGHBORS; i++) {
        if (neighbor_cache[i].state == ND6_REACHABLE)
            least = LWIP_MIN(least, neighbor_cache[i].counter.reachable_time / ND6_TMR_INTERVAL);
    }
    return least;
}

uint64_t ipv6_plan(struct netif *interface, uint64_t now_ns)
{
    if (ipv6_link.has_changed) {
        if (!ipv6_link.ticks && needs_ticks()) {
            skip_ticks(interface, now_ns, 0);
            ipv6_link.counted_ns = now_ns;
        }
        ipv6_link.ticks = needs_ticks();
        ipv6_link.due_ns =
            ipv6_link.counted_ns + (ipv6_link.ticks ? 1 : seconds_of_rest(interface)) * TICK_NS;
        ipv6_link.has_changed = has_to_say(interface); /* a free frame wakes the world */
    }
    return ipv6_link.ticks ? ipv6_link.due_ns : ABI_NEVER;
}

/* --- News ------------------------------------------------------------------------------------- */

void link_note_news(struct netif *interface)
{
    if (!ipv6_link.ticks)
        skip_ticks(interface, abi_clock(), 0);
    note_change();
}

void link_note_advertisement(struct netif *interface)
{
    ipv6_link.asking = 0;
    ipv6_link.must_ask = false;
    nd6_tmr(); /* new addresses begin with it, and what has no lifetime left ends */
    say_what_is_due(interface);
}

void ipv6_resume(struct netif *interface)
{
    const u8_t *hardware = interface->hwaddr;
    const uint8_t bytes[16] = {0xfe,        0x80,        [8] = hardware[0] ^ 2u,
                               hardware[1], hardware[2], 0xff,
                               0xfe,        hardware[3], hardware[4],
                               hardware[5]};
    ip6_addr_t address;
    memcpy(&address, bytes, sizeof address);
    if (!ip6_addr_eq(&address, netif_ip6_addr(interface, 0))) {
        for (s8_t i = 0; i < LWIP_IPV6_NUM_ADDRESSES; i++) {
            netif_ip6_addr_set_state(interface, i, IP6_ADDR_INVALID);
            interface->ip6_addr_valid_life[i] = interface->ip6_addr_pref_life[i] = 0;
        }
        netif_ip6_addr_set(interface, 0, &address);
        netif_ip6_addr_set_state(interface, 0, IP6_ADDR_PREFERRED);
    }
    ipv6_link.announced = 0;
    ipv6_link.must_ask = true;
    link_note_news(interface);
    say_what_is_due(interface);
}

void ipv6_leave_others(struct netif *interface)
{
    link_note_news(interface);
    nd6_cleanup_netif(interface);
    for (unsigned tick = 0; tick <= IPV6_REASS_MAXAGE; tick++)
        ip6_reass_tmr();
    for (unsigned i = 0; i < LWIP_ND6_NUM_ROUTERS; i++)
        default_router_list[i].invalidation_timer = 0;
    for (unsigned i = 0; i < LWIP_ND6_NUM_PREFIXES; i++)
        prefix_list[i].invalidation_timer = 0;
    interface->mtu6 = interface->mtu;
    for (s8_t i = 1; i < LWIP_IPV6_NUM_ADDRESSES; i++) {
        if (!ip6_addr_isvalid(netif_ip6_addr_state(interface, i)))
            continue;
        interface->ip6_addr_valid_life[i] = IPV6_GRACE_S;
        interface->ip6_addr_pref_life[i] = 0;
        netif_ip6_addr_set_state(interface, i, IP6_ADDR_DEPRECATED);
        begin_asking();
    }
}

bool ipv6_is_own(struct netif *interface, const ip_addr_t *address)
{
    s8_t place = IP_IS_V6(address) ? netif_get_ip6_addr_match(interface, ip_2_ip6(address)) : -1;
    return place >= 0 && ip6_addr_isvalid(netif_ip6_addr_state(interface, place));
}
