/* A container's DNS query. The input is also a name in the zone, and a server's reply. */
#include <stdlib.h>
#include <string.h>

#include "objects/programs/container/network/dns.h"
#include "tests/fuzz/support/fuzz.h"

enum { NAMES = 40, RECORD_HEADER_BYTES = 12 };

static void check_reply(const struct dns_query *query, const uint8_t *reply, size_t bytes)
{
    size_t at = query->bytes;
    CHECK(dns_is_reply_to(query, reply, bytes));
    CHECK(memcmp(reply + DNS_HEADER_BYTES, query->message + DNS_HEADER_BYTES,
                 at - DNS_HEADER_BYTES) == 0);
    for (unsigned record = 0; record < reply[7]; record++) {
        at += (size_t)RECORD_HEADER_BYTES + reply[at + RECORD_HEADER_BYTES - 1];
    }
    CHECK(at == bytes);
    CHECK(!dns_parse(reply, bytes, &(struct dns_query){0}));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct dns_query query;
    struct dns_name names[NAMES];
    uint8_t reply[DNS_UDP_BYTES];
    if (!dns_parse(data, bytes, &query)) {
        return 0;
    }
    CHECK(query.bytes <= bytes);
    CHECK(strlen(query.name) <= 253);
    char *rest = calloc(bytes + 1, 1);
    CHECK(rest != NULL);
    memcpy(rest, data + query.bytes, bytes - query.bytes);
    for (unsigned i = 0; i < NAMES; i++) {
        names[i] = (struct dns_name){i == 2 ? rest : query.name, (uint8_t)i};
    }
    const struct dns_zone zone = {names, data[0] % NAMES};
    const size_t size = dns_answer(&query, &zone, reply, sizeof reply);
    check_reply(&query, reply, size > 0 ? size : dns_empty_reply(&query, DNS_SERVFAIL, reply));
    (void)dns_is_reply_to(&query, data + query.bytes, bytes - query.bytes);
    free(rest);
    return 0;
}
