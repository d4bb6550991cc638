#include "objects/network/resolver.h"

#include <stdbool.h>
#include <stddef.h>

#include <lwip/dns.h>
#include <lwip/prot/ip.h>
#include <lwip/prot/ip4.h>
#include <lwip/prot/udp.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/network/endpoint_lwip.h"

#define TICK_NS (DNS_TMR_INTERVAL * 1000000ull)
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

void resolver_set(const uint8_t address[4])
{
    struct endpoint resolver = {0};
    memcpy(resolver.address, address, sizeof resolver.address);
    ip_addr_t server = endpoint_address(&resolver);
    dns_setserver(0, &server);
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
