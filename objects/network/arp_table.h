/* The storage of lwIP's ARP cache. Only etharp.c includes this, in place of its own definition: a
 * static array cannot grow in a running world. */
#ifndef OBJECTS_NETWORK_ARP_TABLE_H
#define OBJECTS_NETWORK_ARP_TABLE_H

#include <string.h>

#include "objects/core/state.h"

static struct etharp_entry arp_table[10]; /* of releases before 0.13 */
STATE_VARIABLE(struct etharp_entry[ARP_TABLE_SIZE], arp_cache);

static void move_arp_table(struct state_memory *memory)
{
    (void)memory;
    memcpy(STATE(arp_cache), arp_table, sizeof arp_table);
    memset(arp_table, 0, sizeof arp_table);
}

STATE_CONVERSION(17, arp_cache, NULL, move_arp_table);

#define arp_table STATE(arp_cache)

#endif
