/* Who owns which type of peers' messages (consensus/peers.h gives 0..127 to its users). Numbers are part of the protocol.
 * 66 is retired. */
#ifndef EIDOLON_CONSENSUS_MESSAGE_TYPES_H
#define EIDOLON_CONSENSUS_MESSAGE_TYPES_H

enum {
    GROUP_MESSAGE_FIRST = 1,    /* lane 0: raft's messages (consensus/message.h) */
    GROUP_MESSAGE_ANCESTRY = 31, /* with PEERS_HELLO_STATES: a struct standing_of_leader */
    GROUP_MESSAGE_LAST = 31,
    CATCHUP_MESSAGE_FIRST = 32, /* lane 1: manifests and pages (replicate/catchup/catchup.h) */
    CATCHUP_MESSAGE_LAST = 63,
    NODE_MESSAGE_RESUMED = 64,  /* lane 0: the sender has resumed the world; tells a planned move's source that it has ended */
    /* lane 0, to the leader: a struct node_contradiction (replicate/node/node_agreement.h). */
    NODE_MESSAGE_CONTRADICTION = 65,
    /* lane 0: a number (8 bytes) that the receiver sends back, unless it is 0 (replicate/node/health/node_probe.c); a body is only there to be carried. */
    NODE_MESSAGE_PROBE = 67,
    NODE_MESSAGE_PROBE_ANSWER = 68,
    /* lane 0: what the sender's disk takes (replicate/node/disk/health.c). */
    NODE_MESSAGE_DISK_HEALTH = 69,
    /* lane 0: a struct clock_note (replicate/world/clock/clocks.h). */
    NODE_MESSAGE_CLOCK = 70,
    /* lane 0: a struct keeper_report (replicate/node/restore_points/keeper.h). */
    NODE_MESSAGE_MOMENTS = 71,
    /* lane 1: the request for a damaged page, and its answer
     * (replicate/node/health/repair.h); the pages that the leader's world keeps reading. */
    NODE_MESSAGE_REPAIR = 72,
    NODE_MESSAGE_REPAIR_ANSWER = 73,
    NODE_MESSAGE_WARM = 74,
    /* lane 0: struct digest_message (replicate/node/node_agreement.h). */
    NODE_MESSAGE_DIGEST = 75,
    /* lane 0: a struct unseen_frame (replicate/world/gate/world_frames.h). */
    NODE_MESSAGE_FRAME = 76,
    /* lane 0: the sender's processor (replicate/node/node_features.h). */
    NODE_MESSAGE_FEATURES = 80,
    /* lane 0: a struct link_report (replicate/node/health/node_links.h). */
    NODE_MESSAGE_LINK_REPORT = 84,
    NODE_MESSAGE_LINK_ECHO = 85,
    /* lane 0: a time, 8 bytes (replicate/node/clock/node_outage.h). */
    NODE_MESSAGE_AVAILABLE = 90,
    /* lane 0: a finding, 1 byte (replicate/node/node_site.h). */
    NODE_MESSAGE_SITE = 93,
    /* both lanes: the sender's roster (replicate/node/roster/roster.h). */
    NODE_MESSAGE_ROSTER = 96,
};

#endif
