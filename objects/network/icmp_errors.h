/* Handles ICMP Destination Unreachable and Time Exceeded (RFC 792, RFC 4443), which lwIP ignores.
 * Unreachable fails a TCP connect at once, so that the program can try another address; established
 * connections continue (RFC 5927). Datagram sockets record the error.
 *
 * Applies only to sockets that have enabled it. Called by network.c. */
#ifndef OBJECTS_NETWORK_ICMP_ERRORS_H
#define OBJECTS_NETWORK_ICMP_ERRORS_H

struct heads;

/* Call for each packet from the NIC. */
void complaints_hear(const struct heads *heads);

#endif
