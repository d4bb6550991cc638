/* A model of the LAN around one copy of the kernel's network code: its NIC, its clock, and other
 * machines. Machine N has the address 192.168.1.N and the MAC address 02:00:00:00:00:N. */
#ifndef EIDOLON_TESTS_LAN_H
#define EIDOLON_TESTS_LAN_H

#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "include/disk/boot_owner.h"

enum { LAN_NODE = 101, LAN_PORT = 7010, LAN_MSS = 1460 };

struct lan {
    uint64_t now_ns;
    unsigned entropy_calls, warnings, links_up;
    size_t datagram_bytes; /* of all that were reported */
    /* What the node has sent in the last round. */
    unsigned sent_count;
    uint8_t sent[NET_FRAMES_MAX][ABI_FRAME_BYTES_MAX];
};

extern struct lan lan;
/* Node 2 of 3, at 10.77.0.2 and 192.168.1.LAN_NODE. */
extern struct boot_owner_module lan_module;
extern const uint8_t lan_nic_mac[6];

/* One end of a TCP connection, without retransmission. */
struct lan_client {
    uint8_t from[4], to[4];
    uint16_t from_port, to_port;
    uint32_t sequence, acknowledged;
    unsigned window; /* the node's */
    uint16_t unread; /* by so much its own window is smaller than 65,535 */
    bool was_reset;
    uint8_t machine; /* 0: that of `from` */
};

/* Boot lan_module. Once in a process. */
void lan_start_node(void);

/* One round of the event loop, a millisecond after the previous one. */
void lan_round(void);

/* These queue a frame for the next round. One that is returned may be edited until then. */
void lan_send_frame(const uint8_t *frame, size_t bytes);
uint8_t *lan_send_arp(unsigned machine, const uint8_t sender[4], const uint8_t target[4]);
void lan_send_tcp(struct lan_client *client, unsigned flags, const void *data, size_t bytes);

/* Take the client's segments of the last round. Returns the number of bytes put into `data`. */
size_t lan_receive_tcp(struct lan_client *client, uint8_t *data);

#endif
