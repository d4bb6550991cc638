#include "cluster-sim/sim/script.h"

#include <stdio.h>
#include <string.h>

enum { RECOVERY_MS = 60000 };

void script_pass_ms(struct sim *sim, uint64_t ms)
{
    sim_run_until(sim, sim->now_ns + ms * SIM_MS);
}

void script_require(struct sim *sim, bool holds, const char *what)
{
    if (!holds && sim->failed == 0) {
        sim_fail(sim, SIM_EXIT_LIVENESS, "LIVENESS it does not hold that %s", what);
    }
}

struct sim_node *script_leader(struct sim *sim)
{
    script_require(sim, sim_host(sim) != NULL, "there is a leader");
    return sim->failed == 0 ? sim_host(sim) : &sim->nodes[1];
}

struct sim_node *script_next_to(struct sim_node *node)
{
    return &node->sim->nodes[node->number % node->sim->node_count + 1];
}

bool script_world_runs(struct sim *sim)
{
    return sim_host(sim) != NULL && sim_host(sim)->holds_address;
}

unsigned script_await(struct sim *sim, bool (*condition)(struct sim *), uint64_t ms,
                      const char *what)
{
    unsigned passed_ms = 0;
    for (; passed_ms < ms && sim->failed == 0 && !condition(sim); passed_ms++) {
        script_pass_ms(sim, 1);
    }
    script_require(sim, passed_ms < ms, what);
    return passed_ms;
}

void script_await_health(struct sim *sim)
{
    script_await(sim, sim_all_are_voters, RECOVERY_MS, "all nodes become voters");
}

void script_expect_moves(struct sim *sim, uint64_t moves, uint64_t ms, const char *what)
{
    const uint64_t term = sim->term_newest;
    script_pass_ms(sim, ms);
    script_require(sim, sim->term_newest == term + moves && script_world_runs(sim), what);
}

static void find_text(void *context, const char *line)
{
    const char **text = context;
    *text = *text != NULL && strstr(line, *text) == NULL ? *text : NULL;
}

static bool answers(struct sim_node *node, const char *request, const char *text)
{
    if (sim_alive(node)) {
        node_management_line(node->node, request, strlen(request), find_text, (void *)&text);
        sim_wake(node, 3000);
    }
    return text == NULL;
}

bool script_has_status(struct sim_node *node, const char *text)
{
    return answers(node, "status", text);
}

void script_expect_status(struct sim_node *node, const char *text)
{
    script_require(node->sim, script_has_status(node, text), text);
}

void script_expect_no_status(struct sim_node *node, const char *text)
{
    script_require(node->sim, !script_has_status(node, text),
                   "a condition is absent without its cause");
}

void script_request(struct sim_node *node, const char *request)
{
    script_require(node->sim, answers(node, request, "ok"), "a request is accepted");
}

void script_move_to(struct sim_node *node, uint64_t ms)
{
    struct sim *sim = node->sim;
    char request[16];
    (void)snprintf(request, sizeof request, "move %u", node->number);
    script_request(script_leader(sim), request);
    script_pass_ms(sim, ms);
    script_require(sim, script_leader(sim) == node, "a move reaches its target");
}

void script_switch_off(struct sim *sim, node_set nodes)
{
    FOR_EACH_NODE (node, nodes) {
        sim_note(sim, node, "FAULT power off");
        sim_power_off(&sim->nodes[node]);
    }
}

void script_switch_on(struct sim *sim, node_set nodes)
{
    FOR_EACH_NODE (node, nodes) {
        if (sim->failed == 0 && !sim_alive(&sim->nodes[node])) {
            sim_boot(&sim->nodes[node]);
        }
    }
}

void script_cut_all_power(struct sim *sim)
{
    for (unsigned number = 1; number <= sim->node_count; number++) {
        sim_crash(&sim->nodes[number], 100 * SIM_MS);
    }
}
