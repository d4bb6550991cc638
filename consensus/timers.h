/* How long a leader may be silent, as measured: how late its heartbeats come sets the timeout.
 *
 * What a cluster is configured with by default fits a busy machine. While there is work the leader
 * beats faster than that, and its followers see how late the beats come. Up to the configured
 * timeout, they wait for the longer of:
 *   - a beat, TIMERS_STALL_MS, and twice the longest delay of the last seconds;
 *   - twice the sum of a beat and the longest delay of the last minute. Delays just after a start
 *     or an election are left out, because they do not recur. A silence that ended a leadership
 *     although the leader lived counts double.
 * A node that has not measured yet waits for the configured timeout. If it has joined a running
 * cluster, it trusts the measurements of the others, and supports their candidacy early.
 * While nothing comes into the log the beat is the configured one, so that idle nodes rest. Leader
 * and followers see that by themselves, the followers sooner, so that nobody waits in vain.
 * Who sets the timers himself has them as he set them (boot_config_adapts).
 *
 * All times are those of consensus/awake.h. Safety never rests on a timer. */
#ifndef EIDOLON_CONSENSUS_TIMERS_H
#define EIDOLON_CONSENSUS_TIMERS_H

#include <stdbool.h>
#include <stdint.h>

#include "include/boot_config.h"

enum {
    /* As often as a leader beats where the timers adapt and there is work. */
    TIMERS_HEARTBEAT_MS = 15,
    /* Without an entry for so long there is none. */
    TIMERS_QUIET_MS_LEADER = 3000,
    TIMERS_QUIET_MS_FOLLOWER = 2000,
    /* No node gives a leader up sooner: four beats. */
    TIMERS_ELECTION_MS_MIN = 60,
    /* A leader may stall so long without warning. Emulated nodes stall for 10 to 30 ms on a quiet
     * machine, and for twice that on a busy one. */
    TIMERS_STALL_MS = 60,
    /* Half-lives of the recent and of the lasting delay. */
    TIMERS_RECENT_MS = 1000,
    TIMERS_MEMORY_MS = 30000,
    /* So long a node measures before it relies on the result, when the whole cluster starts. */
    TIMERS_LEARN_MS = 3000,
    /* The same when it joins a running cluster; and so long a new leader warms up. */
    TIMERS_SETTLE_MS = 1000,
};

/* The longest delay of a beat, which decays from the time when it was noted. */
struct timers_peak {
    uint64_t delay_ns, at_ns;
};

struct timers {
    bool adapts;
    bool cold_start;                    /* this node voted before it had heard any leader */
    uint32_t heartbeat_ms, election_ms; /* configured */
    uint64_t learn_until_ns;            /* 0: nothing was heard yet */
    uint64_t heard_ns;                  /* the leader; 0: not yet, or it changed */
    uint64_t worked_ns;                 /* an entry came into the log last */
    uint64_t settled_ns;                /* the leader has warmed up */
    struct timers_peak recent, lasting;
    uint64_t silence_ns, silence_at_ns; /* for which a leadership was ended; 0: nothing to learn */
};

void timers_start(struct timers *timers, const struct boot_config *boot);
/* This node has voted for another. */
void timers_voted(struct timers *timers);
/* This node is far behind. If it has just joined, the delays so far were its own: start over. */
void timers_catching_up(struct timers *timers, uint64_t now_ns);
/* An entry came into the log. */
void timers_worked(struct timers *timers, uint64_t now_ns);
/* The leader was heard; `another`: in another term than the last time. */
void timers_heard(struct timers *timers, uint64_t now_ns, bool another);
/* This node stands for election or votes, as the leader was silent. */
void timers_silent(struct timers *timers, uint64_t now_ns);
/* A node that led until then is heard. */
void timers_former_leader_lives(struct timers *timers, uint64_t now_ns);

/* What holds now. */
uint32_t timers_heartbeat_ms(const struct timers *timers, uint64_t now_ns, bool leader);
/* The silence after which this node stands, and after which it supports another. */
uint32_t timers_election_ms(const struct timers *timers, uint64_t now_ns);
uint32_t timers_support_ms(const struct timers *timers, uint64_t now_ns);

#endif
