/* DNS messages (RFC 1035): parses a container's queries, and answers those about services. It does
 * no I/O, and trusts no message. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_NETWORK_DNS_H
#define OBJECTS_PROGRAMS_CONTAINER_NETWORK_DNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { DNS_HEADER_BYTES = 12, DNS_UDP_BYTES = 512, DNS_NAME_BYTES = 255 };
enum dns_code { DNS_OK, DNS_FORMERR, DNS_SERVFAIL, DNS_NXDOMAIN, DNS_NOTIMP, DNS_REFUSED };

struct dns_query {
    const uint8_t *message; /* borrowed */
    size_t bytes;           /* of its header, and its question if that is valid */
    enum dns_code error;
    uint16_t type, class;
    char name[DNS_NAME_BYTES]; /* without the final dot; `?` replaces a dot or NUL in a label */
};

/* The first name of a host is the one for reverse lookups. */
struct dns_name {
    const char *name;
    uint8_t host; /* on the bridge */
};

struct dns_zone {
    struct dns_name *names;
    size_t count;
};

/* False: it is no query, and gets no reply. */
bool dns_parse(const uint8_t *message, size_t bytes, struct dns_query *query);

/* These write a reply of at most `room` bytes, which is at least DNS_UDP_BYTES, and return its
 * size. 0: the question is for another server. */
size_t dns_answer(const struct dns_query *query, const struct dns_zone *zone, uint8_t *reply,
                  size_t room);
size_t dns_empty_reply(const struct dns_query *query, enum dns_code code, uint8_t *reply);

bool dns_is_reply_to(const struct dns_query *query, const uint8_t *message, size_t bytes);
/* Of such a reply: whether another server may do better. */
bool dns_is_failure(const uint8_t *reply);

#endif
