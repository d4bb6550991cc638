/* Included before each source file of the world's lwIP: redirects its statistics to mib.h, and
 * installs the segment hooks of stream.h. */
#ifndef OBJECTS_NETWORK_LWIP_COUNTING_H
#define OBJECTS_NETWORK_LWIP_COUNTING_H

#include <lwip/stats.h>

#include "objects/network/mib.h"
#include "objects/network/stream.h"

/* Running worlds have only 16 bits at the address of this variable of tcp_in.c. */
#define recv_acked recv_acked_bytes

#undef MIB2_STATS_INC
#define MIB2_STATS_INC(member) (mib_counters()->member++)
#define LWIP_HOOK_TCP_OUT_ADD_TCPOPTS(packet, head, pcb, options) \
    (mib_note_segment(pcb, head, (packet)->tot_len), stream_amend_segment(pcb, head), (options))
#define LWIP_HOOK_TCP_INPACKET_PCB(pcb, head, option_bytes, first_bytes, rest, packet) \
    (stream_inspect_segment(pcb, head, (packet)->tot_len), ERR_OK)

#endif
