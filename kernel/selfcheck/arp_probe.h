/* Tests whether NIC and switch pass frames of a second MAC address, which the world needs.
 *
 * It sends ARP probes (RFC 5227) for the neighbours in lwIP's ARP table: the workstation or its
 * router. A probe has no sender address, so it changes nobody's ARP cache. */
#ifndef EIDOLON_KERNEL_SELFCHECK_ARP_PROBE_H
#define EIDOLON_KERNEL_SELFCHECK_ARP_PROBE_H

#include <stdbool.h>

/* True: a reply has arrived for that MAC address. It waits for up to three seconds, and drops all
 * other frames meanwhile. Not from within net_poll. */
bool selfcheck_probe_neighbours(bool from_second_mac);

#endif
