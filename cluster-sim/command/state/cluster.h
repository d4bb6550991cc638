/* A cluster's folder: what is in it, and how a command finds it.
 *
 *   DIR/cluster            what `create` was told, one `key value` a line
 *   DIR/roster             the newest committed roster that a command has seen (roster_file.h)
 *   DIR/lock               held by a command that starts or stops processes; it contains the path of DIR (origin.h)
 *   DIR/forwards           the forwards with a chosen local port, which outlive `stop`
 *   DIR/revoked-grants     of earlier releases; only read (history/objects/relay.h)
 *   DIR/restored upgrade-points        whether the previous release's code stays (resume/world_code.h)
 *   DIR/repositories       where its incremental backups went (backup/known_repositories.h)
 *   DIR/network            forwards and cuts, so that a new background process takes over those of a dead one
 *   DIR/switch.pid .log    the background process (background.h)
 *   DIR/control.sock       its control socket; DIR/port.sock: a way into the switch
 *   DIR/ssh/owner .pub known_hosts     keys for ssh (ssh_keys.h)
 *   DIR/ssh/monitor        a key that may only look; DIR/monitor: all that this folder has is one (monitor.h)
 *   DIR/nodeN/boot.conf disk.img         what the node is
 *   DIR/nodeN/first-disk               of a cluster on hosts: with what the disk of its node begins, until that was seen once (bundle.h)
 *   DIR/first-world                    the world with which all these begin, if there is one already (first_world.h)
 *   DIR/HOST.node                      of a cluster on hosts: all that a host needs to run its node
 *   DIR/nodeN/kernel.elf               the kernel that it runs, or ran last (kernel.h)
 *   DIR/system.tar .settings .rename   of a world of Linux programs: its first files, and what it is told with them (rootfs/)
 *   DIR/isolated                       exists: programs of the world reach nothing outside
 *   DIR/old-world renewal-*             further clusters, of a world that was or is being replaced (swap.h, compat/migration.h)
 *   DIR/moment-copy .lock              another one, while something is read from a moment (history/copy.h)
 *   DIR/kernel.before .next            what the nodes ran before the last upgrade; what they get while one is under way (upgrade.h)
 *   DIR/nodeN/machine      what a bare-metal node runs on (machine_kind.h)
 *   DIR/nodeN/qemu.pid qemu.log node.log note    its QEMU, what it said since its start, what the node said, who stopped it last; .log.1: before that
 *   DIR/nodeN/events .1                  what happened to it, for longer than its log is kept (event_file.h)
 *   DIR/nodeN/backup                     as old as the last backup that its machine heard of
 *   DIR/nodeN/net.sock mgmt.sock         its network card and its management port
 *
 * Every process of ours works inside DIR and names these files relative to it: Unix socket paths are limited to 108 bytes. */
#ifndef EIDOLON_COMMAND_CLUSTER_H
#define EIDOLON_COMMAND_CLUSTER_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/accel.h"
#include "cluster-sim/command/state/hosts.h"
#include "include/disk/roster.h"
#include "include/node_set.h"

enum { CLUSTER_ID_BYTES = 16, NODE_PATH_BYTES = 64 };

struct cluster {
    char shown[PATH_MAX];        /* the folder as the user wrote it, quoted for a shell if it must be: for messages */
    char directory[PATH_MAX];    /* the same, absolute; also the working directory */
    char caller[PATH_MAX];       /* where the command was called: relative paths of arguments start here */
    uint8_t id[CLUSTER_ID_BYTES];
    node_set members;            /* all nodes, including spares and those that are leaving */
    unsigned memory_mib;         /* of a node without a size of its own */
    unsigned world_memory_mib;   /* the world's size: files and programs */
    unsigned program_mib;        /* bounds the programs alone; 0: it was never given a --size */
    unsigned disk_mib;
    unsigned cores;              /* 0 also means one: use cluster_cores */
    unsigned accel;              /* enum accel */
    unsigned world_program;      /* enum boot_world_program: what its worlds are born of */
    unsigned cpu_level;          /* enum boot_cpu_level */
    unsigned protection_keys;    /* 1: its nodes' processors have them, for programs in its world */
    unsigned python_first;       /* 1, only in stored clusters: Python programs are in /programs */
    struct hosts hosts;          /* count 0: all nodes stand on this machine */
    /* From the roster (roster_file.h); all zeros without one. Arrays begin with node 1. */
    uint64_t generation;
    node_set spares, leaving;
    struct cluster_member {
        uint8_t mac[6];
        uint8_t lead;            /* enum roster_lead */
        unsigned memory_mib;     /* 0: the cluster's */
        unsigned agent_port;     /* likewise */
        unsigned cores;          /* an upper limit; 0: none */
    } member[COMMAND_NODES_MAX];
    int lock;                    /* descriptor, -1: not held */
    const char *kernel;          /* for nodes that this command starts; NULL: kernel.h says which */
};

/* `node` may be any number. */
static inline bool cluster_has(const struct cluster *cluster, unsigned node)
{
    return node_set_has(cluster->members, node);
}

static inline unsigned cluster_size(const struct cluster *cluster)
{
    return node_set_count(cluster->members);
}

static inline unsigned cluster_first_node(const struct cluster *cluster)
{
    return node_set_next(cluster->members, 0);
}

/* The nodes that are meant to vote. A spare may have taken the place of one. */
static inline node_set cluster_voters(const struct cluster *cluster)
{
    return cluster->members & ~cluster->spares & ~cluster->leaving;
}

static inline node_set cluster_with_lead(const struct cluster *cluster, enum roster_lead lead)
{
    node_set nodes = 0;
    FOR_EACH_NODE (node, cluster->members) {
        nodes |= cluster->member[node - 1].lead == lead ? node_set_of(node) : 0;
    }
    return nodes;
}

/* The nodes that never run the world. */
static inline node_set cluster_witnesses(const struct cluster *cluster)
{
    return cluster_with_lead(cluster, ROSTER_LEAD_NEVER);
}

/* How many voters are a majority. */
static inline unsigned cluster_quorum(const struct cluster *cluster)
{
    return node_set_count(cluster_voters(cluster)) / 2 + 1;
}

static inline unsigned cluster_node_memory_mib(const struct cluster *cluster, unsigned node)
{
    const unsigned own = cluster->member[node - 1].memory_mib;
    return own != 0 ? own : cluster->memory_mib;
}

static inline unsigned cluster_cores(const struct cluster *cluster)
{
    return cluster->cores != 0 ? cluster->cores : 1;
}

static inline unsigned cluster_node_cores(const struct cluster *cluster, unsigned node)
{
    const unsigned limit = cluster->member[node - 1].cores;
    return limit != 0 && limit < cluster_cores(cluster) ? limit : cluster_cores(cluster);
}

static inline unsigned cluster_agent_port(const struct cluster *cluster, unsigned node)
{
    const unsigned own = cluster->member[node - 1].agent_port;
    return own != 0 ? own : cluster->hosts.agent_port;
}

/* The world's address in a cluster on this machine (placement.h), and its ports. */
#define COMMAND_WORLD_ADDRESS "10.77.0.100"
enum { COMMAND_WORLD_TERMINAL_PORT = 7000, COMMAND_WORLD_SSH_PORT = 22, COMMAND_WORLD_DESKTOP_PORT = 7080 };
/* A request that reaches the terminal port late is answered after a line that ends with this byte.
 * What precedes it is a session's output. */
enum { COMMAND_LATE_MARK = 0x1e };

/* Read the cluster in `directory` and make it the working directory.
 * NOT_FOUND: there is none. FAILED: it is damaged, not readable, or a copy made of links (origin.h); said. */
MUST_CHECK enum outcome cluster_enter(struct cluster *cluster, const char *directory);

/* Take what the text of a file `cluster` says; the text is changed. False: it is not what cluster_write writes. */
MUST_CHECK bool cluster_parse(struct cluster *cluster, char *text);

/* Read the file `cluster` of `directory`, without entering it. False: it has no valid one. */
MUST_CHECK bool cluster_read(struct cluster *cluster, const char *directory);

/* Read the working directory's file `cluster` again. False: it is invalid; nothing changed. */
MUST_CHECK bool cluster_reload(struct cluster *cluster);

/* Does `directory` hold the keys of a node? */
bool cluster_is_directory(const char *directory);

/* Write the file `cluster` of `cluster` as `path`. Returns 0 or an errno value. */
MUST_CHECK int cluster_write(const struct cluster *cluster, const char *path);

/* Be the only command that starts or stops processes of this cluster, until the command ends or cluster_unlock.
 * TIMED_OUT: another one is at work; said.  FAILED: the folder has a node on its host, and no keys of the cluster; said. */
MUST_CHECK enum outcome cluster_lock(struct cluster *cluster);
void cluster_unlock(struct cluster *cluster);

/* The node on `host`, which may be USER@HOST. 0: there is none. */
unsigned cluster_find_host(const struct cluster *cluster, const char *host);

/* A node's number or host in `text`. USAGE: it is neither. NOT_FOUND: the cluster has no such node; said. */
MUST_CHECK enum outcome cluster_parse_node(const struct cluster *cluster, const char *text, unsigned *node);

/* `nodes` for a message: "1 to 3" or "2, 4, 5". Returns `text`. */
enum { NODE_LIST_BYTES = 24 };
const char *node_list(char text[NODE_LIST_BYTES], node_set nodes);

/* `nodeN/file` in `path`; returns `path`. */
const char *node_path(char path[NODE_PATH_BYTES], unsigned node, const char *file);

/* `path` as the caller meant it, absolute. False: too long. */
MUST_CHECK bool cluster_resolve(const struct cluster *cluster, const char *path, char resolved[PATH_MAX]);

#endif
