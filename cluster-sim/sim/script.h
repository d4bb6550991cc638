/* Steps of scenarios that follow a script. An expectation that fails is a violation of LIVENESS,
 * and names its `what`. After any failure the steps do no harm, and no time passes. */
#ifndef EIDOLON_CLUSTER_SIM_SCRIPT_H
#define EIDOLON_CLUSTER_SIM_SCRIPT_H

#include "cluster-sim/sim/sim.h"

/* There must be one. After a failure, node 1 stands in for it. */
struct sim_node *script_leader(struct sim *sim);
struct sim_node *script_next_to(struct sim_node *node);
bool script_world_runs(struct sim *sim);

void script_pass_ms(struct sim *sim, uint64_t ms);
void script_require(struct sim *sim, bool holds, const char *what);
/* Returns the milliseconds that passed. */
unsigned script_await(struct sim *sim, bool (*condition)(struct sim *), uint64_t ms,
                      const char *what);
void script_await_health(struct sim *sim);
/* In that time so many terms begin, and then the world runs. */
void script_expect_moves(struct sim *sim, uint64_t moves, uint64_t ms, const char *what);
/* A line of the node's status has `text`, or none has. */
bool script_has_status(struct sim_node *node, const char *text);
void script_expect_status(struct sim_node *node, const char *text);
void script_expect_no_status(struct sim_node *node, const char *text);

/* A line for the management port, which must succeed. */
void script_request(struct sim_node *node, const char *request);
/* A planned move. `ms` later that node must lead. */
void script_move_to(struct sim_node *node, uint64_t ms);
void script_switch_off(struct sim *sim, node_set nodes);
void script_switch_on(struct sim *sim, node_set nodes);
void script_cut_all_power(struct sim *sim);

/* The scenarios, each in the file of its name. */
void sim_placement_run(struct sim *sim);
void sim_bad_memory_run(struct sim *sim);
void sim_follow_run(struct sim *sim);
void sim_handovers_run(struct sim *sim);
void sim_pauses_run(struct sim *sim);
void sim_slow_run(struct sim *sim);
void sim_aged_prepare(struct sim *sim);
void sim_aged_run(struct sim *sim);

#endif
