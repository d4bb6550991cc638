/* Enforces the list of open ports (include/world/open_ports.h) on frames from the wire, the VLAN's
 * too. Traffic within the world never comes here. With a list, it promises:
 *
 * 1. A TCP connection is accepted only if a rule matches, or on a port by which the command gets
 *    in. Other segments pass, so established connections continue.
 * 2. A UDP datagram passes only if a rule matches, or it is a reply: its socket is connected to the
 *    sender, or the port has recently sent to it. A port's number alone opens nothing.
 * 3. Only UDP may come in fragments. lwIP would join those of different protocols, and so take the
 *    ports from a fragment that was not checked.
 * 4. All else passes. ipv6_admit and pieces_refuse drop extension headers and fragments of TCP. */
#ifndef OBJECTS_NETWORK_FIREWALL_H
#define OBJECTS_NETWORK_FIREWALL_H

#include "include/world/open_ports.h"

struct abi_frame_slot;
struct heads;

/* The list in effect. */
const struct open_ports *firewall_list(void);
/* Copies a valid list. */
void firewall_set_list(const struct open_ports *list);

/* For each frame that the world sends: remembers where replies may come from. */
void firewall_note_output(const struct abi_frame_slot *slot);

/* False: drop the received frame, whose headers are `heads`. */
bool firewall_admits(const struct abi_frame_slot *slot, const struct heads *heads);

#endif
