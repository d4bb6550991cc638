/* Counters of IP, ICMP, TCP and UDP (MIB-II, RFC 1213), under lwIP's names.
 *
 * lwIP's own option for them would change the layout of its state, and has only 32 bits. So
 * lwip/counting.h leads its counting here. */
#ifndef OBJECTS_NETWORK_MIB_H
#define OBJECTS_NETWORK_MIB_H

#include <stdint.h>

struct tcp_hdr;
struct tcp_pcb;

struct mib2 {
    uint64_t ipinreceives, ipinhdrerrors, ipinaddrerrors, ipinunknownprotos, ipindiscards;
    uint64_t ipindelivers, ipoutrequests, ipoutdiscards, ipoutnoroutes;
    uint64_t ipreasmreqds, ipreasmoks, ipreasmfails, ipfragoks, ipfragfails, ip6reasmoks;
    uint64_t icmpinmsgs, icmpinerrors, icmpindestunreachs, icmpinechos, icmpinechoreps;
    uint64_t icmpintimeexcds, icmpinparmprobs, icmpinsrcquenchs, icmpinredirects;
    uint64_t icmpintimestamps, icmpintimestampreps, icmpinaddrmasks, icmpinaddrmaskreps;
    uint64_t icmpoutmsgs, icmpouterrors, icmpoutdestunreachs, icmpouttimeexcds, icmpoutechoreps;
    uint64_t tcpactiveopens, tcppassiveopens, tcpattemptfails, tcpestabresets;
    uint64_t tcpinsegs, tcpinerrs, tcpoutrsts;
    uint64_t tcpoutsegs, tcpretranssegs; /* without bare ACKs; only fast retransmissions */
    uint64_t udpindatagrams, udpnoports, udpinerrors, udpoutdatagrams;
};

struct mib {
    struct mib2 mib2;
    uint64_t segments_sent, segments_retransmitted; /* as the RFC means those two */
    uint64_t datagrams_without_room;
    uint64_t reserved[7];
};

struct mib *mib_counters(void);
/* Counts a sent segment; `bytes` includes the header. `pcb` may be NULL. */
void mib_note_segment(const struct tcp_pcb *pcb, const struct tcp_hdr *head, unsigned bytes);

/* How many connections are ESTABLISHED or in CLOSE-WAIT, and in TIME-WAIT. */
unsigned mib_established(void);
unsigned mib_time_wait(void);

#endif
