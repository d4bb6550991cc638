/* Builds the RST of a closed port, without a TCP stack. */
#ifndef EIDOLON_DRIVERS_TCP_RESET_H
#define EIDOLON_DRIVERS_TCP_RESET_H

#include <stddef.h>
#include <stdint.h>

enum { TCP_RESET_FRAME_BYTES = 54 };

/* The destination port of a TCP SYN over IPv4; 0 for any other or malformed Ethernet frame. */
uint16_t tcp_reset_port_asked(const uint8_t *frame, size_t bytes);

/* Build the RST (RFC 9293, 3.10.7.1) for a SYN that tcp_reset_port_asked has accepted. */
void tcp_reset_make(const uint8_t *frame, uint8_t answer[TCP_RESET_FRAME_BYTES]);

#endif
