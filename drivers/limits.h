/* Every bound of the drivers, with its reason. */
#ifndef EIDOLON_DRIVERS_LIMITS_H
#define EIDOLON_DRIVERS_LIMITS_H

#include <assert.h>

#include "include/abi/abi.h"
#include "include/machine.h"

enum {
    /* Serial ports. A management answer is a few kilobytes and must fit whole, as the loop never waits for the line. */
    SERIAL_RECEIVE_BYTES = 4096,
    SERIAL_TRANSMIT_BYTES = 65536,
    SERIAL_FIFO_BYTES = 16,
    SERIAL_POLL_ROUNDS = 64,           /* 1 KiB each way in one poll */
    SERIAL_LOOK_NS = 20000000,         /* to read a register is dear under emulation; a loop that takes no interrupts looks so often all the same */
    /* TSC ticks without progress before serial_write gives up, as it also runs before there is a
     * clock: 10 ms at 5 GHz. A FIFO drains in 1.4 ms. */
    SERIAL_WAIT_TICKS = 50000000,

    /* ACPI tables: the largest is the firmware's code, some 300 KiB on large machines. */
    ACPI_TABLES_MAX = 64,
    ACPI_TABLE_BYTES_MAX = 1 << 20,
    POWER_LOOK_NS = 500000000,         /* a port's reading is dear under emulation, and nobody holds a button for less than they wait */
    POWER_MODE_NS_MAX = 1000000000,    /* firmware has been seen to take some 300 ms to hand power over */
    POWER_OFF_NS_MAX = 2000000000,

    DISPLAY_SIDE_MAX = 16384,          /* pixels; today's largest screens have half of that */
    DISPLAY_ROWS_MAX = 128,            /* lines of text; what is below them stays dark */

    IOMMUS_MAX = 64,                   /* a server has about ten for each socket */
    IOMMU_WAIT_MS = 1000,

    PCI_DEVICES_MAX = 64,
    PCI_INTERRUPTS_MAX = 3 * PCI_DEVICES_MAX,
    PCI_POLL_NS = 1000000,             /* a NIC's ring holds 3 ms of full frames */
    PCI_WINDOW_BYTES_MAX = 1 << 24,    /* of a device that is used: those of virtio have some KiB */
    PCI_MESSAGES_MAX = 32,             /* of one function: a bit each; our drivers use three at most */
    PCI_CAPABILITIES_MAX = (256 - 64) / 4, /* what a configuration space holds; a broken list may run in a circle */

    /* Block device: requests under way. machine.h promises at least 64. */
    BLOCK_REQUESTS_MAX = 128,
    NVME_RETRIES_MAX = 5,              /* of a failed command, as Linux's nvme_core.max_retries */
    DISK_COMMAND_TIMEOUT_S = 30,       /* as Linux's for NVMe and SCSI */
    BLOCK_SYNC_DEADLINE_MS = 10000,    /* of a read, a write or a flush that is waited for */
    /* Reads of a running node: log, checkpoint, image. A disk that is well answers within the
     * wait mostly, and nobody notices a node that is away for so long. Who wants what came has
     * asked again by then. */
    DISK_FETCHES_MAX = 3,
    DISK_FETCH_WAIT_US = 2000,
    DISK_FETCHED_MS = 100,
    /* Submitted reads; the other slots are kept for writes and flushes. */
    DISK_READS_MAX = 56,
    DISK_RAW_REQUESTS_MAX = 4, /* the built-in agent's: the slots that the node never needs */
    /* Where requests wait for the device, a read lets at most so many others pass. */
    DISK_READ_PASSED_MAX = 4,
    SCSI_RETRIES_MAX = 5,              /* of a failed command, as Linux's SD_MAX_RETRIES */
    SCSI_BUSY_DELAY_MS = 10,           /* before the first retry for a busy disk; it doubles */
    SCSI_BUSY_RETRIES_MAX = 8,         /* 2.55 s in all */
    SCSI_EVENTS_MAX = 32,              /* hot-plug events between two polls; more restart the node */
    DISKS_MAX = 32,                    /* of one kind, that are looked at to find the node's own */

    /* Network device: frames in each direction. 256 frames of 1514 bytes are 3 ms of a gigabit line: more than the longest
     * step of the event loop. */
    NET_FRAMES_MAX = 256,
    /* Packets between nodes: as large as the device says that its wire takes, up to the usual jumbo frame, as each frame costs the same whatever its length.
     * The world's frames are ordinary ones. */
    NET_MTU_MAX = 9000,
    NET_MTU_DEFAULT = 1500,
    WORLD_PLAIN_PORT = 7000,           /* objects/session/port.h */
    WORLD_DESKTOP_PORT = 7080,         /* objects/web/port_web.h */
    WORLD_SSH_PORT = 22,
    NET_MTU_MIN = 576,                 /* every IPv4 host takes these (RFC 791); below them a segment is hardly more than its headers */
    NET_FRAME_BYTES_MAX = NET_MTU_MAX + 18, /* with a VLAN tag */
    NET_FRAME_BYTES_MIN = 14,
    CARDS_MAX = 16,
    CARD_LINK_MS = 8000,               /* of each of several: two ends need 3 s for a gigabit, more for 2.5 */
    CARD_CHECK_MS = 100,               /* a lost link takes longer to come back */
    CARD_SEARCH_MS = 10000,            /* for each NIC's link, while none has one */
    CARD_PEERS_MS = 120000,            /* for a peer on a NIC with a link; spanning tree blocks a port for up to 50 s */
    NET_RESET_MS = 1000,               /* between resets: a card that is broken for good must not keep the node busy */
    /* Frames handled in one poll, so that a flood leaves time for everything else. */
    NET_POLL_FRAMES_MAX = 64,

    VIRTQUEUE_ENTRIES_MAX = 256,
    /* A device changes its registers by events outside (a disk is resized): not so often as it is read, by far. */
    VIRTIO_CONFIG_READS_MAX = 1000,

    /* Links. */
    LINK_PORT_BASE = 7401,             /* + lane */
    LINK_RETRY_MS_MIN = 100,           /* between attempts: base and random addition, so that pairs do not stay in step */
    LINK_RETRY_MS_SPREAD = 100,
    LINK_CONNECT_TIMEOUT_MS = 500,
    LINK_CANDIDATE_TIMEOUT_MS = 2000,  /* a connection that waits for the older one's end */
    LINK_HALF_OPEN_MS = 1000,          /* an accepted connection whose handshake does not end */
    /* Received packets that were not told yet. The loop tells all of them after each poll, which takes NET_POLL_FRAMES_MAX frames. */
    LINK_PACKETS_MAX = 128,
    LINK_CANDIDATE_BUFFERS_MAX = 16,   /* held by a connection that waits: the channel's first message is one or two, and wants an answer */
    /* A link's window (link_window.h). The widest carries 70 MB/s at a round trip of 30 ms. */
    LINK_WINDOW_BYTES_MAX = 2 << 20,
    LINK_WINDOW_BYTES_MIN = 64 << 10,  /* enough jumbo frames for a fast retransmission */
    LINK_BURST_BYTES = 256 << 10,      /* fits a NIC's ring; also the window of a short path */
    /* What may queue beyond the bytes that the path holds: the smaller of these. The time is above
     * the usual stalls of a node, and below the shortest election timeout. */
    LINK_BACKLOG_BYTES = 128 << 10,
    LINK_BACKLOG_MS = 40,
    LINK_SAMPLES_MAX = 16,             /* timed acknowledgements in one window */
    LINK_REMEASURE_MS = 5000,          /* a busy link then loses up to one round trip */
    /* For all links. With five nodes the log's window is 1.4 MiB: 48 MB/s at 30 ms. */
    LINK_SEND_MEMORY_BYTES = 6656 << 10,
    LINK_SEGMENT_BYTES = 1400,         /* a link may have one segment for so much of its memory */

    /* With --node-macs-only (node_macs.h). A peer may miss two announcements. */
    NODE_MAC_ANNOUNCE_MS = 1000,
    NODE_MAC_SILENCE_MS = 3500,

    /* The owner address. The first probes are faster than in RFC 5227, as the owner waits. */
    OWNER_PROBES = 3,
    OWNER_PROBE_MS = 200,
    OWNER_PROBE_CONFLICT_MS = 2000,
    OWNER_PROBE_CLAIMED_MS = 10000,
    OWNER_DHCP_MS = 10000,             /* three requests; then a link-local address */
    /* The owner port. */
    OWNER_CONNECTIONS_MAX = 16,
    OWNER_HALF_OPEN_MAX = 24,
    OWNER_HALF_OPEN_PER_SOURCE = 4,    /* counts only while all are in use */
    OWNER_WINDOW_BYTES = 65535,        /* each way: 65 MB/s at a round trip of 1 ms */
    OWNER_SEND_BUFFERS = 96,           /* for all connections: one window, a fifth of a NIC's ring */

    /* Between questions to a time server, and to one that has not answered. An hour of our clock is
     * wrong by seconds at worst, a minute by a few milliseconds. */
    TIME_SERVER_INTERVAL_MS = 64000,
    TIME_SERVER_RETRY_MS = 2000,
    TIME_SERVER_SLOW_MS = 250, /* a reply gives the time only to within its round trip */
    TIME_SERVER_INTERVAL_MS_MAX = 64000 << 11, /* where it wants to be asked more rarely: 36 hours,
                                                  as of RFC 5905 */

    /* Neighbours whose questions the world has seen. Of more than that some cost it an epoch now and
     * then. */
    WORLD_NEIGHBOURS_MAX = 64,
    /* Announcements of the world's address after a takeover: at 0, 50, 150 and 350 ms. Each one lost costs the next delay. */
    WORLD_ANNOUNCEMENTS = 4,
    /* Of IPv6, twice as many as a world has at once. Of more, the one that was silent longest is unknown until the world uses it. */
    WORLD_ADDRESSES_MAX = 8,
    /* Whose last advertisement is remembered. Of more than that each one costs the world an epoch. */
    WORLD_ROUTERS_MAX = 8,
    /* Advertisements with such a lifetime always reach the world, which asks for others 10 s before they end. */
    WORLD_LIFETIME_SHORT_S = 20,
};

/* The page store needs 64 KiB of RAM for each GiB of its disk, so a small world does not use all of
 * a large one (disk_content_used_bytes). */
#define DISK_USED_BYTES_PLAIN (64ull << 30)
#define DISK_USED_WORLDS 3

static_assert(BLOCK_REQUESTS_MAX - 1 - DISK_FETCHES_MAX - DISK_READS_MAX >=
                  64 + DISK_RAW_REQUESTS_MAX,
              "promised by machine.h");
static_assert(BLOCK_REQUESTS_MAX <= VIRTQUEUE_ENTRIES_MAX, "each request takes one ring entry");
static_assert(NET_FRAMES_MAX <= VIRTQUEUE_ENTRIES_MAX, "each frame takes one ring entry");
static_assert(LINK_PACKETS_MAX >= NET_POLL_FRAMES_MAX + LINK_WINDOW_BYTES_MAX / 60000,
              "one poll's packets of one link fit, with a window that waited behind a gap");
static_assert(LINK_SEND_MEMORY_BYTES >= (MACHINE_PEERS_MAX - 1) * MACHINE_LANES * LINK_BURST_BYTES,
              "each link has memory for a burst");
static_assert(NET_MTU_DEFAULT + 14 == ABI_FRAME_BYTES_MAX, "a world's frame fits an ordinary wire and the reverse");

#endif
