#include "cluster-sim/command/network/syn_watch.h"

#include "drivers/ethernet.h"

enum {
    TCP_ACKNOWLEDGED = 8,
    SLIRP_TIMEOUT_MS = 74000, /* a little less than TCPTV_KEEP_INIT: 150 ticks of 499 ms or more */
};

/* By the world's port: the number that acknowledges the SYN, and below it the low 32 bits of the
 * time of its first copy. 0: none. */
static _Atomic uint64_t attempts[UINT16_MAX + 1];

/* NULL: the frame has no TCP header. */
static const uint8_t *find_segment(const uint8_t *frame, size_t bytes)
{
    if (bytes < ETHERNET_HEADER_BYTES + IPV4_HEADER_BYTES_MIN) {
        return NULL;
    }
    uint16_t type = ethernet_read16(frame + ETHERNET_TYPE);
    size_t at = bytes;
    if (type == ETHERNET_TYPE_IPV4 && frame[IPV4_PROTOCOL] == IPV4_PROTOCOL_TCP) {
        at = ETHERNET_HEADER_BYTES + (size_t)(frame[IPV4_VERSION] & 15) * 4;
    } else if (type == ETHERNET_TYPE_IPV6 && frame[IPV6_PROTOCOL] == IPV4_PROTOCOL_TCP) {
        at = IPV6_CONTENT;
    }
    return at + TCP_HEADER_BYTES_MIN <= bytes ? frame + at : NULL;
}

void syn_watch_note(const uint8_t *frame, size_t bytes, uint64_t now_ms)
{
    const uint8_t *segment = find_segment(frame, bytes);
    if (segment == NULL ||
        (segment[TCP_FLAG_BITS] & (TCP_FLAG_SYN | TCP_FLAG_ACK)) != TCP_FLAG_SYN) {
        return;
    }
    _Atomic uint64_t *attempt = &attempts[ethernet_read16(segment + TCP_SOURCE_PORT)];
    uint32_t answer = ethernet_read32(segment + TCP_SEQUENCE) + 1;
    if (*attempt == 0 || *attempt >> 32 != answer) {
        *attempt = (uint64_t)answer << 32 | (uint32_t)now_ms;
    }
}

bool syn_watch_passes(const uint8_t *frame, size_t bytes, uint64_t now_ms)
{
    const uint8_t *segment = find_segment(frame, bytes);
    if (segment == NULL || (segment[TCP_FLAG_BITS] & (TCP_FLAG_SYN | TCP_FLAG_RST)) == 0) {
        return true;
    }
    _Atomic uint64_t *attempt = &attempts[ethernet_read16(segment + TCP_DESTINATION_PORT)];
    uint64_t noted = *attempt;
    if (noted == 0 || noted >> 32 != ethernet_read32(segment + TCP_ACKNOWLEDGED)) {
        return true;
    }
    *attempt = 0;
    return (segment[TCP_FLAG_BITS] & TCP_FLAG_RST) == 0 ||
           (uint32_t)now_ms - (uint32_t)noted < SLIRP_TIMEOUT_MS;
}
