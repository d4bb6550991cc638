#include "objects/programs/container/network/dns.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "include/world/container_network.h"
#include "objects/programs/container/limits.h"

#define REVERSE_ZONE ".1.77.10.in-addr.arpa"
static_assert(BRIDGE_NETWORK == 0x0a4d0100u, "REVERSE_ZONE");

enum { AT_FLAGS = 2, AT_QUESTIONS = 4, AT_ANSWERS = 6 };
enum { QR = 0x8000, OPCODE = 0x7800, AA = 0x400, TC = 0x200, RD = 0x100, RA = 0x80, RCODE = 0xf };
enum { TYPE_A = 1, TYPE_PTR = 12, TYPE_ANY = 255, CLASS_IN = 1 };
enum { LABEL_BYTES_MAX = 63, POINTER = 0xc000 };

struct draft {
    uint8_t *reply;
    size_t bytes, room;
};

static uint16_t read16(const uint8_t *at)
{
    return (uint16_t)(at[0] << 8 | at[1]);
}

static void write16(uint8_t *at, size_t value)
{
    at[0] = (uint8_t)(value >> 8);
    at[1] = (uint8_t)value;
}

/* The first name of a message cannot be compressed. */
static bool parse_question(const uint8_t *message, size_t bytes, struct dns_query *query)
{
    size_t at = DNS_HEADER_BYTES, length = 0;
    while (at < bytes && message[at] != 0) {
        const size_t end = at + 1 + message[at];
        if (message[at] > LABEL_BYTES_MAX || end > bytes ||
            end - DNS_HEADER_BYTES >= DNS_NAME_BYTES)
            return false;
        if (length > 0)
            query->name[length++] = '.';
        for (at++; at < end; at++)
            query->name[length++] =
                (char)(message[at] == 0 || message[at] == '.' ? '?' : message[at]);
    }
    if (at + 5 > bytes)
        return false;
    query->type = read16(message + at + 1);
    query->class = read16(message + at + 3);
    query->bytes = at + 5;
    return true;
}

bool dns_parse(const uint8_t *message, size_t bytes, struct dns_query *query)
{
    if (bytes < DNS_HEADER_BYTES || (read16(message + AT_FLAGS) & QR) != 0)
        return false;
    *query = (struct dns_query){.message = message, .bytes = DNS_HEADER_BYTES};
    if ((read16(message + AT_FLAGS) & OPCODE) != 0)
        query->error = DNS_NOTIMP;
    else if (read16(message + AT_QUESTIONS) != 1 || !parse_question(message, bytes, query))
        query->error = DNS_FORMERR;
    return true;
}

size_t dns_empty_reply(const struct dns_query *query, enum dns_code code, uint8_t *reply)
{
    memcpy(reply, query->message, query->bytes);
    write16(reply + AT_FLAGS, (read16(reply + AT_FLAGS) & (OPCODE | RD)) | QR | AA | RA | code);
    write16(reply + AT_QUESTIONS, query->bytes > DNS_HEADER_BYTES);
    memset(reply + AT_ANSWERS, 0, DNS_HEADER_BYTES - AT_ANSWERS);
    return query->bytes;
}

static void add_record(struct draft *draft, unsigned type, const uint8_t *data, size_t bytes)
{
    const uint16_t fields[] = {
        POINTER | DNS_HEADER_BYTES, (uint16_t)type, CLASS_IN, 0, DNS_TTL_S, (uint16_t)bytes};
    uint8_t *reply = draft->reply;
    if (draft->bytes + sizeof fields + bytes > draft->room) {
        write16(reply + AT_FLAGS, read16(reply + AT_FLAGS) | TC);
        return;
    }
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        write16(reply + draft->bytes + 2 * i, fields[i]);
    memcpy(reply + draft->bytes + sizeof fields, data, bytes);
    draft->bytes += sizeof fields + bytes;
    write16(reply + AT_ANSWERS, read16(reply + AT_ANSWERS) + 1u);
}

/* 0: DNS cannot express this name. */
static size_t encode_name(const char *name, uint8_t data[DNS_NAME_BYTES])
{
    size_t bytes = 0;
    while (*name != 0) {
        const size_t label = strcspn(name, ".");
        if (label == 0 || label > LABEL_BYTES_MAX || bytes + 1 + label >= DNS_NAME_BYTES)
            return 0;
        data[bytes] = (uint8_t)label;
        memcpy(data + bytes + 1, name, label);
        bytes += 1 + label;
        name += label + (name[label] == '.');
    }
    data[bytes] = 0;
    return bytes + 1;
}

static size_t answer_reverse(const struct dns_query *query, const struct dns_zone *zone,
                             struct draft *draft)
{
    uint8_t data[DNS_NAME_BYTES];
    const unsigned long host = strtoul(query->name, NULL, 10);
    size_t bytes = 0;
    for (size_t i = 0; i < zone->count && bytes == 0; i++)
        bytes = zone->names[i].host == host ? encode_name(zone->names[i].name, data) : 0;
    if (bytes == 0)
        return dns_empty_reply(query, DNS_NXDOMAIN, draft->reply);
    if (query->type == TYPE_PTR || query->type == TYPE_ANY)
        add_record(draft, TYPE_PTR, data, bytes);
    return draft->bytes;
}

size_t dns_answer(const struct dns_query *query, const struct dns_zone *zone, uint8_t *reply,
                  size_t room)
{
    struct draft draft = {reply, dns_empty_reply(query, query->error, reply), room};
    bool is_listed[UINT8_MAX + 1] = {false}, exists = false;
    if (query->error != DNS_OK)
        return draft.bytes;
    if (query->class != CLASS_IN)
        return 0;
    if (strcasecmp(query->name + strspn(query->name, "0123456789"), REVERSE_ZONE) == 0)
        return answer_reverse(query, zone, &draft);
    for (size_t i = 0; i < zone->count; i++) {
        const uint8_t host = zone->names[i].host;
        uint8_t address[4];
        if (is_listed[host] || strcasecmp(zone->names[i].name, query->name) != 0)
            continue;
        exists = is_listed[host] = true;
        write16(address, BRIDGE_NETWORK >> 16);
        write16(address + 2, BRIDGE_NETWORK | host);
        if (query->type == TYPE_A || query->type == TYPE_ANY)
            add_record(&draft, TYPE_A, address, sizeof address);
    }
    return exists ? draft.bytes : 0;
}

/* The client compares the question itself. */
bool dns_is_reply_to(const struct dns_query *query, const uint8_t *message, size_t bytes)
{
    return bytes >= DNS_HEADER_BYTES && read16(message) == read16(query->message) &&
           (read16(message + AT_FLAGS) & QR) != 0;
}

bool dns_is_failure(const uint8_t *reply)
{
    const unsigned code = read16(reply + AT_FLAGS) & RCODE;
    return code == DNS_SERVFAIL || code == DNS_REFUSED;
}
