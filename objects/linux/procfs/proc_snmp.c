/* /proc/net: counters of protocols, and neighbours. */
#include <string.h>

#include "objects/linux/lib/text.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/sockets/interfaces.h"
#include "objects/linux/sockets/ip.h"
#include "objects/network/mib.h"

/* A line of names, and a line with a value for each. */
static void add_table(struct text *text, const char *protocol, const char *names,
                      const uint64_t *values, size_t bytes)
{
    text_add(text, "%s: %s\n%s:", protocol, names, protocol);
    for (size_t i = 0; i < bytes / sizeof *values; i++)
        text_add(text, " %ld", (long)values[i]);
    text_add(text, "\n");
}

/* Some readers go by position, so a column that nothing counts is 0 unless it is at the end. */
int64_t proc_fill_snmp(struct text *text, const struct inode *inode)
{
    enum { NOT_FORWARDING = 2, TTL = 64, ALGORITHM_OTHER = 1 };
    const struct mib *all = mib_counters();
    const struct mib2 *mib = &all->mib2;
    (void)inode;
    const uint64_t ip[] = {NOT_FORWARDING,
                           TTL,
                           mib->ipinreceives,
                           mib->ipinhdrerrors,
                           mib->ipinaddrerrors,
                           0,
                           mib->ipinunknownprotos,
                           mib->ipindiscards,
                           mib->ipindelivers,
                           mib->ipoutrequests,
                           mib->ipoutdiscards,
                           mib->ipoutnoroutes,
                           0,
                           mib->ipreasmreqds,
                           mib->ipreasmoks,
                           mib->ipreasmfails,
                           mib->ipfragoks,
                           mib->ipfragfails};
    add_table(text, "Ip",
              "Forwarding DefaultTTL InReceives InHdrErrors InAddrErrors ForwDatagrams "
              "InUnknownProtos InDiscards InDelivers OutRequests OutDiscards OutNoRoutes "
              "ReasmTimeout ReasmReqds ReasmOKs ReasmFails FragOKs FragFails",
              ip, sizeof ip);
    const uint64_t icmp[] = {
        mib->icmpinmsgs,         mib->icmpinerrors,        0,
        mib->icmpindestunreachs, mib->icmpintimeexcds,     mib->icmpinparmprobs,
        mib->icmpinsrcquenchs,   mib->icmpinredirects,     mib->icmpinechos,
        mib->icmpinechoreps,     mib->icmpintimestamps,    mib->icmpintimestampreps,
        mib->icmpinaddrmasks,    mib->icmpinaddrmaskreps,  mib->icmpoutmsgs,
        mib->icmpouterrors,      mib->icmpoutdestunreachs, mib->icmpouttimeexcds};
    add_table(text, "Icmp",
              "InMsgs InErrors InCsumErrors InDestUnreachs InTimeExcds InParmProbs InSrcQuenchs"
              " InRedirects InEchos InEchoReps InTimestamps InTimestampReps InAddrMasks "
              "InAddrMaskReps OutMsgs OutErrors OutDestUnreachs OutTimeExcds",
              icmp, sizeof icmp);
    const uint64_t tcp[] = {ALGORITHM_OTHER,
                            0,
                            0,
                            UINT64_MAX,
                            mib->tcpactiveopens,
                            mib->tcppassiveopens,
                            mib->tcpattemptfails,
                            mib->tcpestabresets,
                            mib_established(),
                            mib->tcpinsegs,
                            all->segments_sent,
                            all->segments_retransmitted,
                            mib->tcpinerrs,
                            mib->tcpoutrsts};
    add_table(text, "Tcp",
              "RtoAlgorithm RtoMin RtoMax MaxConn ActiveOpens PassiveOpens AttemptFails "
              "EstabResets CurrEstab InSegs OutSegs RetransSegs InErrs OutRsts",
              tcp, sizeof tcp);
    const uint64_t lost = all->datagrams_without_room;
    const uint64_t udp[] = {mib->udpindatagrams - lost, mib->udpnoports, mib->udpinerrors + lost,
                            mib->udpoutdatagrams, lost};
    add_table(text, "Udp", "InDatagrams NoPorts InErrors OutDatagrams RcvbufErrors", udp,
              sizeof udp);
    return 0;
}

/* Of Linux's further counters, those for mechanisms that a world does not have. */
int64_t proc_fill_netstat(struct text *text, const struct inode *inode)
{
    const uint64_t zeros[3] = {0};
    (void)inode;
    add_table(text, "TcpExt", "SyncookiesSent SyncookiesRecv SyncookiesFailed", zeros,
              sizeof zeros);
    add_table(text, "IpExt", "InNoRoutes", zeros, sizeof *zeros);
    return 0;
}

int64_t proc_fill_sockstat(struct text *text, const struct inode *inode)
{
    const int family = strchr(proc_file_of(inode)->name, '6') != NULL ? AF_INET6 : AF_INET;
    const unsigned netns = proc_netns(inode);
    unsigned used = 0, allocated = 0, tcp = 0, udp = 0, raw = 0;
    for (const struct socket *socket = sockets_next(NULL); socket != NULL;
         socket = sockets_next(socket)) {
        if (socket->netns != netns)
            continue;
        used++;
        allocated += socket->kind == KIND_TCP;
        if (socket->family != family)
            continue;
        tcp += socket->kind == KIND_TCP && kind_of(socket)->phase(socket) != TCP_CLOSE;
        udp += socket->type == SOCK_DGRAM && ip_has_port(socket);
        raw += socket->type == SOCK_RAW;
    }
    if (family == AF_INET6)
        text_add(text, "TCP6: inuse %u\nUDP6: inuse %u\nRAW6: inuse %u\n", tcp, udp, raw);
    else
        text_add(text,
                 "sockets: used %u\nTCP: inuse %u orphan 0 tw %u alloc %u mem 0\n"
                 "UDP: inuse %u mem 0\nRAW: inuse %u\n",
                 used, tcp, mib_time_wait(), allocated, udp, raw);
    return 0;
}

/* Packets processed. The other columns are about a backlog queue and other processors. */
int64_t proc_fill_softnet(struct text *text, const struct inode *inode)
{
    enum { COLUMNS = 13 };
    const struct network_counts *counts = network_counts();
    (void)inode;
    for (unsigned cpu = 0; cpu < proc_cpu_count(); cpu++) {
        text_add(text, "%08x",
                 cpu == 0 ? (uint32_t)(counts->came.packets + counts->within.packets) : 0);
        for (unsigned i = 2; i < COLUMNS; i++)
            text_add(text, " 00000000");
        text_add(text, " %08x\n", cpu);
    }
    return 0;
}

int64_t proc_fill_arp(struct text *text, const struct inode *inode)
{
    const unsigned netns = proc_netns(inode);
    text_add(text,
             "IP address       HW type     Flags       HW address            Mask     Device\n");
    for (unsigned slot = 0; slot < ROUTES_NEIGHBOURS_MAX; slot++) {
        struct neighbour entry;
        if (!routes_neighbour(netns, slot, &entry))
            continue;
        const uint8_t *ip = entry.address.address, *mac = entry.hardware;
        const struct interface interface = interface_of(netns, routes_link_of(&entry.address));
        const size_t line = text->bytes;
        if (entry.address.version != ENDPOINT_IP4)
            continue;
        text_add(text, "%u.%u.%u.%u", ip[0], ip[1], ip[2], ip[3]);
        text_fill(text, line, strlen("IP address       "));
        text_add(text, "0x1         0x2         %02x:%02x:%02x:%02x:%02x:%02x     *        %s\n",
                 mac[0], mac[1], mac[2], mac[3], mac[4], mac[5], interface.name);
    }
    return 0;
}
