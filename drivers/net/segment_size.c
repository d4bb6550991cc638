#include "drivers/net/segment_size.h"

#include "drivers/ethernet.h"

enum { OPTION_END = 0, OPTION_NOTHING = 1, OPTION_SEGMENT_SIZE = 2, OPTION_SEGMENT_SIZE_BYTES = 4 };

/* Change two bytes of a segment, and its checksum with them (RFC 1624). */
static void replace16(uint8_t *segment, size_t at, uint16_t value)
{
    uint16_t before = ethernet_read16(segment + at);
    uint16_t after = value;
    if (at % 2 != 0) { /* it stands across two words of the checksum */
        before = (uint16_t)(before << 8 | before >> 8);
        after = (uint16_t)(after << 8 | after >> 8);
    }
    uint32_t sum = (uint16_t)~ethernet_read16(segment + TCP_CHECKSUM);
    sum += (uint16_t)~before;
    sum += after;
    sum = (sum & 0xffff) + (sum >> 16);
    sum = (sum & 0xffff) + (sum >> 16);
    ethernet_write16(segment + TCP_CHECKSUM, (uint16_t)~sum);
    ethernet_write16(segment + at, value);
}

/* Where the frame has a header of TCP; 0: it has none. */
static size_t find_segment(const uint8_t *frame, size_t bytes)
{
    if (ethernet_is_ipv6(frame, bytes)) {
        return frame[IPV6_PROTOCOL] == IPV4_PROTOCOL_TCP ? IPV6_CONTENT : 0;
    }
    if (bytes < ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN ||
        ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_IPV4 ||
        frame[IPV4_PROTOCOL] != IPV4_PROTOCOL_TCP ||
        (ethernet_read16(frame + IPV4_FRAGMENT) & IPV4_FRAGMENT_START) != 0) {
        return 0;
    }
    size_t header_bytes = (size_t)(frame[IPV4_VERSION] & 15) * 4;
    return header_bytes < IPV4_HEADER_BYTES_MIN ? 0 : ETHERNET_HEADER_BYTES + header_bytes;
}

/* The TCP header of a frame that begins a connection, all of it inside; NULL: it is no such frame. */
static uint8_t *find_first_segment(uint8_t *frame, size_t bytes, size_t *header_bytes)
{
    size_t start = find_segment(frame, bytes);
    if (start == 0 || bytes < start + TCP_HEADER_BYTES_MIN ||
        (frame[start + TCP_FLAG_BITS] & TCP_FLAG_SYN) == 0) {
        return NULL;
    }
    *header_bytes = (size_t)(frame[start + TCP_HEADER_WORDS] >> 4) * 4;
    return *header_bytes <= bytes - start ? frame + start : NULL;
}

void segment_size_limit(uint8_t *frame, size_t bytes, unsigned packet_bytes_max)
{
    size_t header_bytes;
    uint8_t *segment = find_first_segment(frame, bytes, &header_bytes);
    if (segment == NULL) {
        return;
    }
    unsigned most = packet_bytes_max - TCP_HEADER_BYTES_MIN -
                    (ethernet_is_ipv6(frame, bytes) ? IPV6_HEADER_BYTES : IPV4_HEADER_BYTES_MIN);
    size_t at = TCP_HEADER_BYTES_MIN;
    while (at + 1 < header_bytes && segment[at] != OPTION_END) {
        if (segment[at] == OPTION_NOTHING) {
            at++;
            continue;
        }
        size_t option_bytes = segment[at + 1];
        if (option_bytes < 2 || option_bytes > header_bytes - at) {
            return;
        }
        if (segment[at] == OPTION_SEGMENT_SIZE && option_bytes == OPTION_SEGMENT_SIZE_BYTES &&
            ethernet_read16(segment + at + 2) > most) {
            replace16(segment, at + 2, (uint16_t)most);
        }
        at += option_bytes;
    }
}
