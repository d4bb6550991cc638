/* When the leader steps the world's wall clock (replicate/world/clock/world_clock.h).
 *
 * All nodes may have their time from one source, so a majority is no protection against a wrong
 * date. A step of more than WALL_STEP_S_MAX is therefore made only for time that no counter saw:
 *
 *   state           a large step forward is made           until
 *   UNSET           always: all nodes were off             most nodes agree with the wall clock
 *   AWAITS_SERVER   to the time server's time              it agrees, or WALL_SERVER_WAIT_S pass
 *   SET             for as long as the host was suspended  all nodes are off
 *
 * The state travels with the clocks in the nodes' notes, so it outlasts failovers and restarts. A
 * server that was named after the node's start never causes a large step. Any other difference is
 * reported as a condition, and only the owner's `time-step` removes it at once. */
#ifndef EIDOLON_REPLICATE_NODE_WALL_CLOCK_H
#define EIDOLON_REPLICATE_NODE_WALL_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "replicate/world/clock/clocks.h"

enum {
    WALL_STEP_S_MAX = 60,   /* slewing takes that back in 20 minutes */
    WALL_SLEW_S_MAX = 1000, /* a larger difference is not even approached: ntpd's panic threshold */
    WALL_SERVER_WAIT_S = 120, /* after a power failure, the server may boot later than the nodes */
    WALL_ANSWER_WAIT_S = 10,  /* the owner's step waits so long for a server that was just named */
    WALL_RESUME_WAIT_S = 300, /* after a suspend, for the time server's next answer */
};

struct node;
struct node_answer;

struct node_wall_clock {
    enum wall_state state;
    bool has_new_server;
    uint64_t named_ns;                 /* when that server was set */
    uint64_t suspended_ns, resumed_ns; /* the host's suspend: duration, and time of report */
    uint64_t step_epoch;               /* that has the owner's last step */
};

/* Are two times of day within WALL_STEP_S_MAX of each other? */
bool wall_clock_is_near(uint64_t one_ns, uint64_t other_ns);

/* On the leader: adjust the wall clock towards `real_ns`, the majority's time. */
void node_wall_clock_steer(struct node *node, uint64_t real_ns);

/* The commands `time-step` and `time-suspended` (include/agent/management.h). */
void node_wall_clock_step(struct node *node, const struct node_answer *answer);
void node_wall_clock_suspended(struct node *node, const struct node_answer *answer,
                               const char *seconds);

#endif
