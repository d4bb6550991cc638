/* Delivers broadcast, multicast and ICMP packets to every matching datagram socket.
 *
 * lwIP would give a broadcast to one socket only, and knows no groups. So unfragmented datagrams
 * are intercepted before lwIP, and reassembled IPv4 ones through its raw API. */
#ifndef OBJECTS_NETWORK_FANOUT_H
#define OBJECTS_NETWORK_FANOUT_H

#include <stdbool.h>

struct pbuf;

/* Registers with lwIP. Idempotent. */
void fanout_start(void);

/* `packet` is borrowed, begins with its IP header and is not verified yet. True: it is a whole UDP
 * datagram to a group or a broadcast address, and has been dealt with. */
bool fanout_datagram(struct pbuf *packet, unsigned link);

#endif
