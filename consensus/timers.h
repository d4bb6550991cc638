/* Adaptive Raft timers: the election timeout follows the measured delay of heartbeats.
 *
 * The default configuration suits a busy machine. While the log grows, the leader sends heartbeats
 * faster, and followers measure their delay. Capped at the configured value, the timeout is the
 * longer of:
 *   - the heartbeat interval + TIMERS_STALL_MS + twice the longest delay of the last seconds;
 *   - twice the sum of the interval and the longest delay of the last minute. Delays just after a
 *     start or an election are left out, because they do not recur. A silence that deposed a live
 *     leader counts double.
 * A node without measurements uses the configured timeout. If it has joined a running cluster, it
 * votes for another candidate after a shorter silence (timers_support_ms), since that one has
 * measured. So does a witness, whose own delays must not lengthen a failover.
 * The configured timeout also applies after a leadership transfer: the new leader is known to be
 * alive, and may stall while it warms up.
 * While the log is idle, the configured interval applies, so that nodes can sleep. Each node
 * detects that itself; followers do so first, to avoid false timeouts.
 * Timers that the user has set do not adapt (boot_config_adapts).
 *
 * Those values allow for an emulator or a shared host. If all nodes are *dedicated*
 * (include/machine.h), the interval and the stall are shorter, a transfer gets no patience, and the
 * timeout exceeds TIMERS_CAP_MS only for a delay that has occurred twice.
 *
 * Times come from a clock that pauses while this node is stalled (consensus/awake.h). Safety never
 * depends on a timer. */
#ifndef EIDOLON_CONSENSUS_TIMERS_H
#define EIDOLON_CONSENSUS_TIMERS_H

#include <stdbool.h>
#include <stdint.h>

#include "include/disk/boot_config.h"

enum {
    /* The heartbeat interval while the log grows, if the timers adapt. */
    TIMERS_HEARTBEAT_MS = 15,
    /* The log is idle after this long without an entry. */
    TIMERS_QUIET_MS_LEADER = 3000,
    TIMERS_QUIET_MS_FOLLOWER = 2000,
    /* The minimum of timers_support_ms: four heartbeats. An adapted election timeout is at least
     * TIMERS_HEARTBEAT_MS + TIMERS_STALL_MS. */
    TIMERS_ELECTION_MS_MIN = 60,
    /* A leader may stall so long without warning. Emulated nodes stall for 10 to 30 ms on a quiet
     * machine, and for twice that on a busy one. */
    TIMERS_STALL_MS = 60,
    /* Half-lives of the recent and of the lasting delay. */
    TIMERS_RECENT_MS = 1000,
    TIMERS_MEMORY_MS = 30000,
    /* How long a node measures before it uses the result, after a start of the whole cluster. */
    TIMERS_LEARN_MS = 3000,
    /* The same after joining a running cluster; also a new leader's warm-up time. */
    TIMERS_SETTLE_MS = 1000,
    /* The target of a transfer may first have to apply its log, and then runs cold code. */
    TIMERS_TRANSFER_MS = 5000,
    /* Replace TIMERS_HEARTBEAT_MS and TIMERS_STALL_MS on dedicated nodes. */
    TIMERS_DEDICATED_HEARTBEAT_MS = 10,
    TIMERS_DEDICATED_STALL_MS = 15,
    /* With the election, this stays below Linux's shortest retransmission timeout of 200 ms. */
    TIMERS_CAP_MS = 150,
};

/* The longest heartbeat delay. It decays from `at_ns` on. */
struct timers_peak {
    uint64_t delay_ns, at_ns;
};

struct timers {
    bool adapts;
    bool is_dedicated;                  /* all nodes are; it may change at any time */
    bool is_witness;                    /* this node is; likewise */
    bool cold_start;                    /* this node voted before it had heard any leader */
    uint32_t heartbeat_ms, election_ms; /* configured */
    uint64_t learn_until_ns;            /* 0: nothing was heard yet */
    uint64_t heard_ns;                  /* last contact with the leader; 0: none, or it changed */
    uint64_t worked_ns;                 /* time of the last log entry */
    uint64_t settled_ns;                /* the leader has warmed up */
    uint64_t patient_until_ns;          /* after a transfer */
    struct timers_peak recent, lasting;
    struct timers_peak repeated;        /* the longest lasting delay that has occurred twice */
    uint64_t silence_ns, silence_at_ns; /* the silence that deposed a leader; 0: none */
};

void timers_start(struct timers *timers, const struct boot_config *boot);
/* This node has voted for another. */
void timers_voted(struct timers *timers);
/* The leadership is being transferred to another node. */
void timers_transferred(struct timers *timers, uint64_t now_ns);
/* This node is far behind. If it has just joined, the delays so far were its own: start over. */
void timers_catching_up(struct timers *timers, uint64_t now_ns);
/* Record that a log entry was appended. */
void timers_worked(struct timers *timers, uint64_t now_ns);
/* Record a message from the leader. `another`: the term has changed since the last one. */
void timers_heard(struct timers *timers, uint64_t now_ns, bool another);
/* Record that the leader's silence made this node campaign or vote. */
void timers_silent(struct timers *timers, uint64_t now_ns);
/* Record a message from the deposed leader. */
void timers_former_leader_lives(struct timers *timers, uint64_t now_ns);

/* The current heartbeat interval. */
uint32_t timers_heartbeat_ms(const struct timers *timers, uint64_t now_ns, bool leader);
/* The timeouts after which this node becomes a candidate, and supports another candidate. */
uint32_t timers_election_ms(const struct timers *timers, uint64_t now_ns);
uint32_t timers_support_ms(const struct timers *timers, uint64_t now_ns);
/* Have measured delays lengthened the election timeout by more than an allowed stall? */
bool timers_are_late(const struct timers *timers, uint64_t now_ns);

#endif
