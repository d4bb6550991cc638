#include "drivers/net/tcp_reset.h"

#include <assert.h>
#include <string.h>

#include "drivers/ethernet.h"

enum {
    IPV4_TIME_TO_LIVE = 22,
    TCP_ACKNOWLEDGED = 8,
    ANSWER_IP_BYTES = IPV4_HEADER_BYTES_MIN + TCP_HEADER_BYTES_MIN,
};

static_assert(TCP_RESET_FRAME_BYTES == ETHERNET_HEADER_BYTES + ANSWER_IP_BYTES, "no options");

static const uint8_t *segment_of(const uint8_t *frame)
{
    return frame + ETHERNET_HEADER_BYTES + (size_t)(frame[IPV4_VERSION] & 15) * 4;
}

uint16_t tcp_reset_port_asked(const uint8_t *frame, size_t bytes)
{
    if (bytes < ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN ||
        ethernet_read16(frame + ETHERNET_TYPE) != ETHERNET_TYPE_IPV4 ||
        frame[IPV4_PROTOCOL] != IPV4_PROTOCOL_TCP || (frame[IPV4_VERSION] & 15) < 5 ||
        (ethernet_read16(frame + IPV4_FRAGMENT) & IPV4_FRAGMENT_START) != 0) {
        return 0;
    }
    const uint8_t *segment = segment_of(frame);
    if (bytes < (size_t)(segment - frame) + TCP_HEADER_BYTES_MIN) {
        return 0;
    }
    uint8_t flags = segment[TCP_FLAG_BITS] & (TCP_FLAG_SYN | TCP_FLAG_RST | TCP_FLAG_ACK);
    return flags == TCP_FLAG_SYN ? ethernet_read16(segment + TCP_DESTINATION_PORT) : 0;
}

/* The sum of RFC 1071 over an even number of bytes. */
static uint32_t add_words(uint32_t sum, const uint8_t *data, size_t bytes)
{
    for (size_t at = 0; at < bytes; at += 2) {
        sum += ethernet_read16(data + at);
    }
    return sum;
}

static void put_checksum(uint8_t *at, uint32_t sum)
{
    sum = (sum & 0xffff) + (sum >> 16);
    sum = (sum & 0xffff) + (sum >> 16);
    ethernet_write16(at, (uint16_t)~sum);
}

void tcp_reset_make(const uint8_t *frame, uint8_t answer[TCP_RESET_FRAME_BYTES])
{
    const uint8_t *asked = segment_of(frame);
    uint8_t *segment = answer + ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN;
    memset(answer, 0, TCP_RESET_FRAME_BYTES);
    memcpy(answer + ETHERNET_DESTINATION, frame + ETHERNET_SOURCE, ETHERNET_ADDRESS_BYTES);
    memcpy(answer + ETHERNET_SOURCE, frame + ETHERNET_DESTINATION, ETHERNET_ADDRESS_BYTES);
    ethernet_write16(answer + ETHERNET_TYPE, ETHERNET_TYPE_IPV4);

    answer[IPV4_VERSION] = 4 << 4 | IPV4_HEADER_BYTES_MIN / 4;
    ethernet_write16(answer + IPV4_TOTAL_BYTES, ANSWER_IP_BYTES);
    answer[IPV4_TIME_TO_LIVE] = 64;
    answer[IPV4_PROTOCOL] = IPV4_PROTOCOL_TCP;
    memcpy(answer + IPV4_SOURCE, frame + IPV4_DESTINATION, IPV4_ADDRESS_BYTES);
    memcpy(answer + IPV4_DESTINATION, frame + IPV4_SOURCE, IPV4_ADDRESS_BYTES);
    put_checksum(answer + IPV4_CHECKSUM,
                 add_words(0, answer + ETHERNET_HEADER_BYTES, IPV4_HEADER_BYTES_MIN));

    memcpy(segment + TCP_SOURCE_PORT, asked + TCP_DESTINATION_PORT, 2);
    memcpy(segment + TCP_DESTINATION_PORT, asked + TCP_SOURCE_PORT, 2);
    uint32_t acknowledged = ethernet_read32(asked + TCP_SEQUENCE) + 1;
    ethernet_write16(segment + TCP_ACKNOWLEDGED, (uint16_t)(acknowledged >> 16));
    ethernet_write16(segment + TCP_ACKNOWLEDGED + 2, (uint16_t)acknowledged);
    segment[TCP_HEADER_WORDS] = (TCP_HEADER_BYTES_MIN / 4) << 4;
    segment[TCP_FLAG_BITS] = TCP_FLAG_RST | TCP_FLAG_ACK;
    uint32_t sum = add_words(IPV4_PROTOCOL_TCP + TCP_HEADER_BYTES_MIN, answer + IPV4_SOURCE,
                             2 * IPV4_ADDRESS_BYTES);
    put_checksum(segment + TCP_CHECKSUM, add_words(sum, segment, TCP_HEADER_BYTES_MIN));
}
