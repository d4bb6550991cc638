#include "objects/network/resolver.h"

#include <stdbool.h>
#include <stddef.h>

#include <lwip/dns.h>
#include <lwip/prot/ip.h>
#include <lwip/prot/ip4.h>
#include <lwip/prot/udp.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/network/endpoint_lwip.h"

#define TICK_NS (DNS_TMR_INTERVAL * 1000000ull)
#define LABEL_BYTES_MAX 63
#define RESOLVER_PORT 53
#define RESULT_PLACE 3         /* in an answer; the lower half of that byte */
#define RESULT_SERVER_FAILED 2 /* RFC 1035, 4.1.1: the resolver itself got no answer, say */

enum lookup_state {
    LOOKUP_FREE,
    LOOKUP_OPEN,
    LOOKUP_ABANDONED,
    LOOKUP_FOUND,
    LOOKUP_UNKNOWN,
    LOOKUP_SILENT, /* nobody has said whether there is such a name */
};

struct lookup {
    enum lookup_state state;
    uint8_t address[4];
};

static struct lookup lookups[LOOKUPS_MAX];
static unsigned open_count;   /* open and abandoned ones: the answer is still to come */
static bool given_up;         /* what ends a lookup now is the clock, no answer */
static bool failed;           /* ... or an answer which says that the resolver has failed */
static uint64_t last_tick_ns; /* up to when the ages of answers have been counted */

static void on_answer(const char *name, const ip_addr_t *address, void *argument)
{
    (void)name;
    struct lookup *lookup = argument;
    open_count--;
    if (lookup->state == LOOKUP_ABANDONED) {
        lookup->state = LOOKUP_FREE;
        return;
    }
    lookup->state = given_up || failed ? LOOKUP_SILENT : LOOKUP_UNKNOWN;
    if (address != NULL) {
        lookup->state = LOOKUP_FOUND;
        memcpy(lookup->address, ip_2_ip4(address), sizeof lookup->address);
    }
    network_event(lookup);
}

GATE(002, on_answer);

/* lwIP would send a longer label as a question that nobody can read. */
static bool is_name(const char *name)
{
    size_t label_bytes = 0;
    for (; *name != '\0'; name++) {
        label_bytes = *name == '.' ? 0 : label_bytes + 1;
        if (label_bytes > LABEL_BYTES_MAX || (*name == '.' && name[1] == '.'))
            return false;
    }
    return true;
}

struct lookup *lookup_begin(const char *name)
{
    struct lookup *lookup = lookups;
    while (lookup < lookups + LOOKUPS_MAX && lookup->state != LOOKUP_FREE)
        lookup++;
    if (lookup == lookups + LOOKUPS_MAX)
        return NULL;
    if (open_count == 0) {
        /* Time stood still for the answers that are kept. */
        uint64_t ticks = (abi_clock() - last_tick_ns) / TICK_NS;
        last_tick_ns = abi_clock();
        for (uint64_t i = 0; i < ticks && i < DNS_MAX_TTL; i++)
            dns_tmr();
    }
    ip_addr_t address;
    err_t error = ERR_ARG;
    if (is_name(name))
        error = dns_gethostbyname(name, &address, gate_on_answer, lookup);
    lookup->state = error == ERR_OK           ? LOOKUP_FOUND
                    : error == ERR_INPROGRESS ? LOOKUP_OPEN
                                              : LOOKUP_UNKNOWN;
    if (error == ERR_OK)
        memcpy(lookup->address, ip_2_ip4(&address), sizeof lookup->address);
    if (error == ERR_INPROGRESS)
        open_count++;
    return lookup;
}

enum network_status lookup_result(const struct lookup *lookup, uint8_t address[4])
{
    if (lookup->state == LOOKUP_OPEN)
        return NETWORK_WAIT;
    if (lookup->state == LOOKUP_UNKNOWN)
        return NETWORK_UNREACHABLE;
    if (lookup->state == LOOKUP_SILENT)
        return NETWORK_TIMED_OUT;
    memcpy(address, lookup->address, sizeof lookup->address);
    return NETWORK_OK;
}

void lookup_end(struct lookup *lookup)
{
    lookup->state = lookup->state == LOOKUP_OPEN ? LOOKUP_ABANDONED : LOOKUP_FREE;
}

void resolver_set(const uint8_t address[4])
{
    struct endpoint resolver = {0};
    memcpy(resolver.address, address, sizeof resolver.address);
    ip_addr_t server = endpoint_address(&resolver);
    dns_setserver(0, &server);
}

void resolver_get(uint8_t address[4])
{
    memcpy(address, ip_2_ip4(dns_getserver(0)), 4);
}

void resolver_hear(const uint8_t *packet, size_t bytes)
{
    if (open_count == 0 || bytes < IP_HLEN)
        return;
    size_t data = (packet[0] & 15u) * 4u + UDP_HLEN;
    failed = packet[9] == IP_PROTO_UDP && data + RESULT_PLACE < bytes &&
             packet[data - UDP_HLEN] == 0 && packet[data - UDP_HLEN + 1] == RESOLVER_PORT &&
             (packet[data + RESULT_PLACE] & 15) == RESULT_SERVER_FAILED;
}

void resolver_poll(uint64_t now_ns)
{
    if (open_count == 0 || now_ns < last_tick_ns + TICK_NS)
        return;
    last_tick_ns = now_ns;
    given_up = true;
    dns_tmr();
    given_up = false;
}

uint64_t resolver_due_ns(void)
{
    return open_count == 0 ? ABI_NEVER : last_tick_ns + TICK_NS;
}
