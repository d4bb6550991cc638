/* Encodes SNTP requests and parses replies (RFC 5905, client mode). No I/O.
 *
 * The transmit timestamp is a random number. That hides our clock, and a reply that does not echo
 * it is ignored. */
#ifndef EIDOLON_DRIVERS_SNTP_H
#define EIDOLON_DRIVERS_SNTP_H

#include <stddef.h>
#include <stdint.h>

enum { SNTP_BYTES = 48, SNTP_PORT = 123 };

/* The server's receive and transmit timestamps, in ns since 1970 UTC. */
struct sntp_times {
    uint64_t received_ns, sent_ns;
};

void sntp_question(uint8_t packet[SNTP_BYTES], uint64_t number);

enum sntp_outcome {
    SNTP_NOTHING, /* a reply to another request, an unsynchronised server, or invalid times */
    SNTP_TIMES,
    /* Kiss-o'-Death packets (7.4): */
    SNTP_DENIED,    /* access denied: never query this server again */
    SNTP_TOO_OFTEN, /* rate exceeded: back off further each time */
};

/* `out` is untouched unless the outcome is SNTP_TIMES. */
enum sntp_outcome sntp_answer(const uint8_t *packet, size_t bytes, uint64_t number,
                              struct sntp_times *out);

#endif
