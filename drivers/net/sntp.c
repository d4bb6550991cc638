#include "drivers/net/sntp.h"

#include <string.h>

/* Places in a packet, and what stands there. */
enum {
    LEAP_VERSION_MODE = 0,
    STRATUM = 1,
    REFERENCE = 12, /* at stratum 0: the four-character kiss code */
    ORIGIN = 24,
    RECEIVED = 32,
    SENT = 40,
    VERSION = 4,
    MODE_CLIENT = 3,
    MODE_SERVER = 4,
    LEAP_UNKNOWN = 3,
    STRATUM_MAX = 15,
};

/* From 1900 to 1970. Seconds have 32 bits, which overflow in 2036: a small number is after that. */
static const uint64_t seconds_to_1970 = 2208988800u;

static uint64_t read_bytes(const uint8_t *at, unsigned bytes)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < bytes; i++) {
        value = value << 8 | at[i];
    }
    return value;
}

/* 0: it is before 1970, or no time at all. */
static uint64_t read_time_ns(const uint8_t *at)
{
    uint64_t seconds = read_bytes(at, 4), fraction = read_bytes(at + 4, 4);
    if (seconds < 0x80000000u) {
        seconds += seconds == 0 && fraction == 0 ? 0 : 0x100000000u;
    }
    if (seconds < seconds_to_1970) {
        return 0;
    }
    return (seconds - seconds_to_1970) * 1000000000u + (fraction * 1000000000u >> 32);
}

void sntp_question(uint8_t packet[SNTP_BYTES], uint64_t number)
{
    memset(packet, 0, SNTP_BYTES);
    packet[LEAP_VERSION_MODE] = VERSION << 3 | MODE_CLIENT;
    for (unsigned i = 0; i < 8; i++) {
        packet[SENT + i] = (uint8_t)(number >> (56 - 8 * i));
    }
}

/* 7.4. Other words are for servers among themselves, or say nothing that a client could do. */
static enum sntp_outcome read_refusal(const uint8_t *word)
{
    if (memcmp(word, "DENY", 4) == 0 || memcmp(word, "RSTR", 4) == 0) {
        return SNTP_DENIED;
    }
    return memcmp(word, "RATE", 4) == 0 ? SNTP_TOO_OFTEN : SNTP_NOTHING;
}

enum sntp_outcome sntp_answer(const uint8_t *packet, size_t bytes, uint64_t number,
                              struct sntp_times *out)
{
    if (bytes < SNTP_BYTES || (packet[LEAP_VERSION_MODE] & 7) != MODE_SERVER ||
        read_bytes(packet + ORIGIN, 8) != number) {
        return SNTP_NOTHING;
    }
    if (packet[STRATUM] == 0) {
        return read_refusal(packet + REFERENCE);
    }
    const struct sntp_times times = {read_time_ns(packet + RECEIVED), read_time_ns(packet + SENT)};
    if (packet[LEAP_VERSION_MODE] >> 6 == LEAP_UNKNOWN || packet[STRATUM] > STRATUM_MAX ||
        times.received_ns == 0 || times.sent_ns < times.received_ns) {
        return SNTP_NOTHING;
    }
    *out = times;
    return SNTP_TIMES;
}
