#include "drivers/net/ip_fragments.h"

#include <string.h>

#include "drivers/ethernet.h"

enum { UNIT = 8 /* in which a piece's place is counted */ };

static size_t header_bytes_of(const uint8_t *frame)
{
    return (size_t)(frame[IPV4_VERSION] & 15) * 4;
}

bool packet_may_be_cut(const uint8_t *frame, size_t bytes)
{
    if (ethernet_is_ipv6(frame, bytes)) {
        return ethernet_read16(frame + IPV6_CONTENT_BYTES) >= IPV6_PIECE_BYTES;
    }
    if (bytes < ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN ||
        ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_IPV4) {
        return false;
    }
    size_t header_bytes = header_bytes_of(frame);
    size_t packet_bytes = ethernet_read16(frame + IPV4_TOTAL_BYTES);
    return header_bytes >= IPV4_HEADER_BYTES_MIN && header_bytes <= packet_bytes &&
           packet_bytes <= bytes - ETHERNET_HEADER_BYTES &&
           (ethernet_read16(frame + IPV4_FRAGMENT) & IPV4_FRAGMENT_NEVER) == 0;
}

static void write_checksum(uint8_t *header, size_t bytes)
{
    uint32_t sum = 0;
    ethernet_write16(header + IPV4_CHECKSUM - ETHERNET_HEADER_BYTES, 0);
    for (size_t at = 0; at < bytes; at += 2) {
        sum += ethernet_read16(header + at);
    }
    sum = (sum & 0xffff) + (sum >> 16);
    sum = (sum & 0xffff) + (sum >> 16);
    ethernet_write16(header + IPV4_CHECKSUM - ETHERNET_HEADER_BYTES, (uint16_t)~sum);
}

size_t packet_next_piece(const uint8_t *frame, unsigned packet_bytes_max, size_t *done,
                         uint8_t *piece)
{
    size_t header_bytes = header_bytes_of(frame);
    size_t left = ethernet_read16(frame + IPV4_TOTAL_BYTES) - header_bytes - *done;
    if (left == 0) {
        return 0;
    }
    size_t most = (packet_bytes_max - header_bytes) / UNIT * UNIT;
    size_t content = left < most ? left : most;
    size_t start = ETHERNET_HEADER_BYTES + header_bytes;
    memcpy(piece, frame, start);
    memcpy(piece + start, frame + start + *done, content);
    unsigned place = ethernet_read16(frame + IPV4_FRAGMENT) + (unsigned)(*done / UNIT);
    place |= content < left ? IPV4_FRAGMENT_MORE : 0;
    ethernet_write16(piece + IPV4_FRAGMENT, (uint16_t)place);
    ethernet_write16(piece + IPV4_TOTAL_BYTES, (uint16_t)(header_bytes + content));
    write_checksum(piece + ETHERNET_HEADER_BYTES, header_bytes);
    *done += content;
    return start + content;
}

size_t packet_next_piece6(const uint8_t *frame, unsigned packet_bytes_max, uint32_t number,
                          size_t *done, uint8_t *piece)
{
    size_t had = frame[IPV6_PROTOCOL] == IPV6_PROTOCOL_PIECE ? IPV6_PIECE_BYTES : 0;
    size_t left = ethernet_read16(frame + IPV6_CONTENT_BYTES) - had - *done;
    if (left == 0) {
        return 0;
    }
    size_t most = (size_t)(packet_bytes_max - IPV6_HEADER_BYTES - IPV6_PIECE_BYTES) / UNIT * UNIT;
    size_t content = left < most ? left : most;
    uint8_t *header = piece + IPV6_CONTENT;
    memset(header, 0, IPV6_PIECE_BYTES);
    header[0] = frame[IPV6_PROTOCOL];
    memcpy(header + IPV6_PIECE_NUMBER, &number, sizeof number);
    memcpy(piece, frame, IPV6_CONTENT + had); /* a piece brings its own header */
    memcpy(header + IPV6_PIECE_BYTES, frame + IPV6_CONTENT + had + *done, content);
    unsigned place = ethernet_read16(header + IPV6_PIECE_PLACE) + (unsigned)*done;
    place |= content < left ? IPV6_PIECE_MORE : 0;
    ethernet_write16(header + IPV6_PIECE_PLACE, (uint16_t)place);
    piece[IPV6_PROTOCOL] = IPV6_PROTOCOL_PIECE;
    ethernet_write16(piece + IPV6_CONTENT_BYTES, (uint16_t)(IPV6_PIECE_BYTES + content));
    *done += content;
    return IPV6_CONTENT + IPV6_PIECE_BYTES + content;
}
