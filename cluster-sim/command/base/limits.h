/* Every bound of the host command and of the background process, with its reason. */
#ifndef EIDOLON_COMMAND_LIMITS_H
#define EIDOLON_COMMAND_LIMITS_H

#include <assert.h>

#include "include/abi/abi.h"
#include "include/disk/boot_config.h"
#include "include/disk/format.h"
#include "include/agent/management.h"
#include "include/q35.h"

enum {
    COMMAND_NODES_MAX = BOOT_CONFIG_NODES_MAX,

    /* Options of `create`. */
    COMMAND_WORLD_MEMORY_MIB_MIN = 32,      /* the least in which the world of objects is born */
    COMMAND_WORLD_MEMORY_MIB_MAX = ABI_WORLD_BYTES_MAX_UNPAGED >> 20, /* without --size */
    COMMAND_SIZE_MIB_MAX = ABI_WORLD_BYTES_MAX >> 20,
    COMMAND_PROGRAM_MIB_USUAL_MAX = 4096,   /* a leak reaches it within minutes */
    COMMAND_WORLD_MIB_BESIDE_SYSTEM = 176,  /* of a world of Linux programs: 104 for stacks of the personality's threads, which cost
                                             * nothing until they are used, its own memory, and some for programs */
    COMMAND_WORLD_MIB_FOR_PROGRAMS = 384,   /* the same, unless users say otherwise */
    COMMAND_WORLD_MIB_STEP = 256,           /* to which that is rounded up */
    /* A node needs memory for its kernel and buffers, for the bitmaps of its disk, and a cache. */
    COMMAND_NODE_MEMORY_MIB_KERNEL = 126,
    COMMAND_NODE_MEMORY_MAP_SHARE = 64,     /* of the world, for cached maps and lists, */
    COMMAND_NODE_MEMORY_MIB_MAPS_MAX = 24,  /* ... up to this */
    COMMAND_NODE_MEMORY_BITMAP_SHARE = 16384,
    COMMAND_NODE_CACHE_MIB_MIN = 32,
    COMMAND_NODE_MEMORY_MIB_SYSTEM = 512,   /* the default with --size, except for a small system */
    /* Up to release 0.6 it holds the whole world, and tables for all pages and blocks. */
    COMMAND_NODE_MEMORY_MIB_BESIDE_WORLD = 120,
    COMMAND_NODE_MEMORY_WORLD_SHARE = 16,
    COMMAND_NODE_MEMORY_DISK_SHARE = 4096,
    COMMAND_NODE_MEMORY_MIB_MAX = 16384,
    /* A world's frames are one piece of a node's memory (include/q35.h); of the lower one the kernel takes its image, its heap and page tables. */
    COMMAND_NODE_MEMORY_MIB_LOWER_TAKEN = 64,
    COMMAND_DISK_MIB_MAX = DISK_BYTES_MAX >> 20,

    /* A cluster whose nodes stand on machines of their own. */
    COMMAND_HOST_NAME_BYTES_MAX = 128,      /* [USER@]HOST */
    COMMAND_HOSTS_LINES_BYTES_MAX = 1024,   /* of DIR/cluster: five such names and 200 bytes */
    COMMAND_HOSTS_MTU_MIN = 576,            /* what IPv4 lets every machine expect of another */
    COMMAND_AGENT_PORT = 7010,
    COMMAND_FIRST_WORLD_MIB_MAX = COMMAND_SIZE_MIB_MAX / 16 * 17, /* that goes with a bundle: all pages, and a little for each */
    COMMAND_ACCEL_PROOF_MS = 10000,         /* to the kernel's first words under KVM, on a very busy machine */
    COMMAND_NODE_PAUSE_MS_MAX = 30000,      /* between starts of a node that ends at once; the first is 100 ms, each twice the last */

    /* Names and lines. */
    COMMAND_SESSION_NAME_BYTES_MAX = 32,
    COMMAND_CONTROL_LINE_BYTES_MAX = 12288, /* a request: a path, or COMMAND_RAW_BYTES_MAX bytes in hex */
    COMMAND_CONTROL_ANSWER_BYTES_MAX = 16384,
    COMMAND_RAW_BYTES_MAX = 4096,
    COMMAND_SMALL_FILE_BYTES_MAX = 65536,   /* configuration, pid files, the background process's state */
    COMMAND_ANSWER_BYTES_MAX = 1 << 20,     /* of the world, to a question of the command itself */
    COMMAND_SOURCE_BYTES_MAX = 256 << 10,   /* Python source given to `exec`: what the world takes */
    COMMAND_KERNEL_BYTES_MAX = 256 << 20,   /* a kernel that EIDOLON_KERNEL names may be another system's */
    COMMAND_EVENTS_BYTES = 256 << 10,       /* of a node, that outlive its log: two thousand, and as many in the generation before */
    COMMAND_EVENTS_MAX = 16384,             /* told at once: those of five nodes */
    COMMAND_LEAVE_MS = 10000,               /* a node that is stopped has so long to give the world away: a move takes a fraction of a second */
    COMMAND_LEAVE_ASK_MS = 20,              /* how often it is asked whether it has */
    /* `start` waits so long for nodes that still read their images when the world answers. */
    COMMAND_IMAGES_MS = 2000,
    COMMAND_IMAGES_ASK_MS = 30,
    COMMAND_LOG_BYTES_MAX = 32 << 20,       /* a longer node log is set aside (one generation) when the node starts */
    /* Free space below which optional work is refused. It holds a kernel and a bundle; it is no
     * reservation for the sparse disks. */
    COMMAND_FREE_BYTES_MIN = 32 << 20,

    /* The switch. A frame on the stream netdev is at most QEMU's own buffer; one on our Ethernet is a jumbo frame between nodes, an ordinary one to and
     * from the gateway. */
    COMMAND_STREAM_FRAME_BYTES_MAX = 69632,
    COMMAND_MTU = 9000,
    COMMAND_FRAME_BYTES_MAX = COMMAND_MTU + 14,
    COMMAND_GATEWAY_FRAME_BYTES_MAX = ABI_FRAME_BYTES_MAX,
    COMMAND_FRAME_BYTES_MIN = 14,
    COMMAND_TAPS_MAX = 8,                   /* clients of `port` at once */
    COMMAND_PORTS_MAX = 1 + COMMAND_NODES_MAX + COMMAND_TAPS_MAX,
    COMMAND_PORT_QUEUE_BYTES = 1 << 20,     /* frames that wait for a port; more are dropped and counted, as a wire would */
    COMMAND_ADDRESSES_MAX = 64,             /* learned MAC addresses; the least recently seen makes room */
    COMMAND_READ_BYTES = 1 << 18,           /* read from one port before the next one has its turn; holds any stream frame */
    COMMAND_CAPTURE_BYTES_MAX = 1 << 30,    /* a capture ends behind the frames that bring it here */
    COMMAND_CAPTURE_QUEUE_BYTES = 4 << 20,  /* frames that wait for the capture's disk; more are left out, and told of */

    /* The way in from 127.0.0.1. */
    COMMAND_FORWARDS_MAX = 129,             /* two of them the ways to the terminal and to ssh */
    COMMAND_PERSISTENT_FORWARDS_MAX = 64,   /* of them; `start` needs room for an image's ports */
    COMMAND_DATAGRAMS_A_ROUND = 8,          /* of one UDP forward; the largest fit a port's queue */
    COMMAND_CONNECTIONS_MAX = 2048,         /* at once; each buffers a TCP window each way */
    COMMAND_CONNECTIONS_FOR_TERMINAL = 32,  /* of them, so that a crowd at a program's port does not shut the owner out */
    COMMAND_OPENING_MAX = 32,               /* connections of one forward that are asked for at once; each asks ten times a second */
    COMMAND_CONNECTION_OPENING_MS = 75000,  /* a client is kept so long for a side that does not answer, as libslirp did */
    COMMAND_CONNECTION_RESET_MS = 10000,    /* a client has so long to take what came before the reset */
    COMMAND_CONNECTION_RESET_LOOK_MS = 20,  /* how often to see whether it has */
    COMMAND_REFUSAL_LOG_MS = 60000,         /* refused clients are told of no more often */

    /* The background process. */
    COMMAND_CLIENTS_MAX = 128,              /* control connections at once; more wait in line */
    COMMAND_REQUESTS_MAX = 32,              /* management requests that wait for one node */
    COMMAND_POLLS_MAX = 3600,               /* descriptors in one poll: all of ours, and what libslirp has open for the world */
    COMMAND_OPEN_FILES_MAX = 4096,          /* asked of the system, which gives 1024 to begin with */
    COMMAND_RECONNECT_MS = 50,              /* pause before the next attempt to reach a node's socket */
    COMMAND_CLIENT_IDLE_MS = 60000,         /* a control client that sends nothing for so long is closed */

    /* Between the owner's machine and the agents of a cluster on hosts. */
    COMMAND_OWNER_PROOF_MS = 5000,          /* both sides have proved who they are by then, or the connection ends */
    COMMAND_AGENT_IDLE_MS = 5000,           /* far below OWNER_SERVER_IDLE_MS, so that no connection is used that is about to end */
    COMMAND_AGENT_END_MS = 25000,           /* for an agent to end its node, by force if it must */
    COMMAND_AGENT_MARGIN_MS = 500,          /* the background process says in time that there was no answer in time */
    COMMAND_MONITOR_IDLE_MS = 450000,       /* the background process of who may only look ends when nobody asked for so long; no period of a monitor's */
    COMMAND_DIRECTORY_CHECK_MS = 5000,      /* how often to check whether DIR was deleted */
    COMMAND_LOOKUP_LOOK_MS = 20,            /* how often to see whether a host's name was found */

    /* The tunnel into the world of a cluster on hosts. */
    COMMAND_TUNNEL_CLIENTS_MAX = 32,        /* what the world opens for one ssh (SSH_CHANNELS_MAX); more wait in line */
    COMMAND_TUNNEL_FOR_TERMINAL = 8,        /* of them, so that a program's clients do not shut the owner out */
    COMMAND_TUNNEL_CONNECT_MS = 2000,       /* then the next attempt */
    COMMAND_TUNNEL_PAUSE_MS = 250,          /* before the next attempt */
    COMMAND_TUNNEL_LOGIN_MS = 20000,        /* ssh's own part, on a busy cluster */
    COMMAND_TUNNEL_REFRESH_MS = 5000,       /* between two runs of `status` after failed logins */
    COMMAND_TUNNEL_LOOK_MS = 1000,          /* how often to see whether what was sent is acknowledged */
    COMMAND_TUNNEL_SILENT_MS = 3000,        /* then the world is asked by a second connection; */
    COMMAND_TUNNEL_DEAD_MS = 6000,          /* if that was answered so long ago and the first is silent still, it is dead */
    COMMAND_TUNNEL_IDLE_MS = 60000,         /* an ssh that nobody uses gives its place in the world back */
    COMMAND_TUNNEL_END_MS = 20,             /* ssh's end is known so soon after that of its pipes */

    /* `status`. */
    COMMAND_FAULTS_BYTES = 2048,            /* all cuts of five nodes and the outside in words: 30 times 32 bytes, and who is isolated */

    COMMAND_BEHIND_MS_MAX = 3000,           /* a node that is further behind the world is not well: a takeover would wait as long */

    /* Deadlines, ms. They bound waits for something that normally takes a small part of it. */
    COMMAND_ENTRIES_BEHIND = 500,           /* of the log, not applied yet: only a node that reads its log has so many */
    COMMAND_STATUS_DEADLINE_MS = 1500,      /* for a node's answer: they share the host's processors */
    COMMAND_STATUS_ELECTION_MS = 3000,      /* for linked nodes to elect, also on a busy host */
    COMMAND_STATUS_ELECTION_POLL_MS = 20,
    COMMAND_WORLD_TELLS_S = 10,             /* for a world to tell of its nodes where no agent can: it may have to let ssh in first */
    COMMAND_ELECTION_WAIT_MS = 10000,       /* a command that needs the world waits so long for nodes that run to agree */
    COMMAND_RESET_DEADLINE_MS = 30000,
    COMMAND_CONTROL_DEADLINE_MS = 3000,
    COMMAND_MANAGEMENT_DEADLINE_MS = 5000,
    COMMAND_MANAGEMENT_RAW_DEADLINE_MS = 20000, /* kilobytes of lines, each answered, over a serial line of a busy emulator */
    COMMAND_SSH_ANSWER_MS = 15000,          /* for the world's first word: as long as an election and some */
    COMMAND_SPAWN_DEADLINE_MS = 10000,
    COMMAND_SERVICE_UP_MS = 30000,          /* for a host's service to have its node running: some times that */
    COMMAND_TERMINATE_DEADLINE_MS = 10000,
    COMMAND_LOCK_DEADLINE_MS = 30000,
    COMMAND_START_TIMEOUT_S = 60,           /* without progress of any node */
    COMMAND_PROGRESS_MS = 5000,             /* between two lines of progress */
    COMMAND_MOVE_DEADLINE_MS = 30000,
    COMMAND_RESIZE_MS = 30000, /* for the world to answer, and to take more memory: some takeovers */
    COMMAND_UPGRADE_NODE_MS = 120000,       /* for a node to boot and to have its whole image again: 2 GiB on a busy machine */
    COMMAND_BACKUP_CHECKPOINT_MS = 120000,  /* for a node to write one: gigabytes, at a fifth of its time */
    COMMAND_MOMENT_CHANGE_MS = 300000,      /* to keep one, or go back to it: a checkpoint and gigabytes to read, also after a takeover */
    COMMAND_MOMENT_LEADER_MS = 30000,       /* so long no node may lead meanwhile: a node that was killed can be started again */
    COMMAND_MOMENT_COUNT_MS = 2000,         /* for a node to count what they take; then they are listed without */
    COMMAND_MOMENT_ASK_MS = 20,             /* how often the host is asked whether it has */
    COMMAND_MOMENT_MISSING_MS = 10000,      /* one that is listed is on a disk by then, or was dropped meanwhile */
    COMMAND_REQUEST_MS_MAX = 6 * 3600000,   /* for a host to unpack the largest bundle */
    COMMAND_BACKUP_ASK_MS = 50,
    COMMAND_BACKUP_KEEP_MS = 15000,         /* well within the minute for which a node keeps it (NODE_KEEP_MS) */
};

static_assert(COMMAND_READ_BYTES > 4 + COMMAND_STREAM_FRAME_BYTES_MAX, "a whole stream frame fits the read buffer");
static_assert(COMMAND_PORT_QUEUE_BYTES > COMMAND_READ_BYTES, "one turn of one port fits an empty queue");
static_assert(COMMAND_HOSTS_LINES_BYTES_MAX >= COMMAND_NODES_MAX * (COMMAND_HOST_NAME_BYTES_MAX + 6) + 200, "the lines of all hosts fit");
static_assert(COMMAND_CONTROL_ANSWER_BYTES_MAX > MANAGEMENT_ANSWER_BYTES_MAX, "a node's answer fits ours");
static_assert(COMMAND_CONTROL_LINE_BYTES_MAX > 2 * COMMAND_RAW_BYTES_MAX + 64, "raw bytes in hex fit a request");

static_assert(COMMAND_WORLD_MEMORY_MIB_MAX + Q35_MEMORY_MIB_LOWER <= COMMAND_NODE_MEMORY_MIB_MAX, "a node can have any world in one piece");

#endif
