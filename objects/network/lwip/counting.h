/* Included before each source of the world's lwIP, which then counts in mib.h. */
#ifndef OBJECTS_NETWORK_LWIP_COUNTING_H
#define OBJECTS_NETWORK_LWIP_COUNTING_H

#include <lwip/stats.h>

#include "objects/network/mib.h"

#undef MIB2_STATS_INC
#define MIB2_STATS_INC(member) (mib_counters()->member++)
#define LWIP_HOOK_TCP_OUT_ADD_TCPOPTS(packet, head, pcb, options) \
    (mib_note_segment(pcb, head, (packet)->tot_len), (options))

#endif
