/* lwIP's configuration for the port forwards of the background process. */
#ifndef COMMAND_LWIP_LWIPOPTS_H
#define COMMAND_LWIP_LWIPOPTS_H

/* One context, no threads: the raw callback API from the event loop. Ticks are ours (stack.c):
 * they run only while a connection needs them. */
#define NO_SYS 1
#define SYS_LIGHTWEIGHT_PROT 0
#define LWIP_NETCONN 0
#define LWIP_SOCKET 0
#define LWIP_TIMERS 0

/* Every address on the cluster's private network is known: no ARP, no Ethernet in lwIP. */
#define LWIP_IPV4 1
#define LWIP_IPV6 0
#define LWIP_ARP 0
#define LWIP_ACD 0
#define LWIP_DHCP 0
#define LWIP_AUTOIP 0
#define LWIP_DNS 0
#define LWIP_IGMP 0
#define LWIP_ICMP 0
#define LWIP_RAW 0
#define LWIP_UDP 0
#define LWIP_TCP 1
#define IP_REASSEMBLY 0
#define IP_FRAG 1
#define MEMP_NUM_FRAG_PBUF 2 /* each fragment is copied into a frame at once */

/* Memory: connections and their segments come from fixed pools, which hold what
 * COMMAND_CONNECTIONS_MAX may have queued at once; bytes from the heap. */
#define MEM_LIBC_MALLOC 1
#define MEM_ALIGNMENT 16
#define MEMP_NUM_PBUF 16
#define MEMP_NUM_TCP_PCB 4096 /* COMMAND_CONNECTIONS_MAX, plus TIME_WAIT (oldest is reused) */
#define MEMP_NUM_TCP_PCB_LISTEN 1
#define MEMP_NUM_TCP_SEG 65535 /* lwIP counts them in 16 bits */
#define PBUF_POOL_SIZE 1       /* received data is on the heap, which fails lwIP's sanity check */
#define LWIP_DISABLE_TCP_SANITY_CHECKS 1

/* The widest windows of a world (objects/network/lwip/lwipopts.h). */
#define TCP_MSS 1460
#define LWIP_WND_SCALE 1
#define TCP_RCV_SCALE 3
#define TCP_WND (224 * TCP_MSS)
#define TCP_SND_BUF TCP_WND
#define TCP_SND_QUEUELEN 320
#define TCP_WND_UPDATE_THRESHOLD (16 * TCP_MSS)
#define TCP_SNDLOWAT \
    (16 * 1024) /* not used by the raw API; the default does not suit large buffers */
#define TCP_OVERSIZE TCP_MSS
#define TCP_QUEUE_OOSEQ 1
#define TCP_OOSEQ_MAX_PBUFS 256

/* Timers count in ticks of twice the interval. A SYN is retransmitted at this rate, without
 * backoff: the world may return at any time. */
#define TCP_TMR_INTERVAL 25
#define LWIP_TCP_RTO_TIME 100

/* A client's port is used again for another forward, or soon after for the same. */
#define SO_REUSE 1
#define LWIP_RANDOMIZE_INITIAL_LOCAL_PORTS 1
#define LWIP_HOOK_TCP_ISN(local_ip, local_port, remote_ip, remote_port) \
    stack_first_sequence(local_port, remote_port)

#define LWIP_NETIF_HOSTNAME 0
#define LWIP_NETIF_API 0
#define LWIP_STATS 0
#define LWIP_CHECKSUM_CTRL_PER_NETIF 0

#endif
