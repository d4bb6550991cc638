/* Packets of which several mailboxes get a copy: broadcast, multicast and ICMP.
 *
 * lwIP would give a broadcast to one socket only, and knows no groups. So whole datagrams are taken
 * before lwIP sees them, and reassembled ones of IPv4 through its raw interface. */
#ifndef OBJECTS_NETWORK_FANOUT_H
#define OBJECTS_NETWORK_FANOUT_H

#include <stdbool.h>

struct pbuf;

/* Registers with lwIP, unless that is done. */
void fanout_start(void);

/* `packet` is borrowed, begins with its IP header and is not verified yet. True: it is a whole UDP
 * datagram to a group or a broadcast address, and has been dealt with. */
bool fanout_datagram(struct pbuf *packet, unsigned link);

#endif
