/* Simulates clock drift and jumps, and checks the invariant TIME.
 *
 * At each request the world's program stores its clock readings and the simulated time in its
 * memory, so the readings compared belong to one history. No clock may step back. The monotonic
 * clock must include all elapsed time, to 10 ms plus the counters' drift. One exception: a node
 * that resumes the world may miss that time if no timely note has told it the clock since it
 * started. The clock then catches up when a node that knows it becomes leader. */
#include <inttypes.h>
#include <stdlib.h>

#include "cluster-sim/sim/sim.h"
#include "include/abi/abi.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/world_internal.h"

enum {
    DRIFT_PPM = 20,       /* of ordinary crystals */
    EXACT_MS = 10,        /* how well the monotonic clock contains an outage */
    SET_EXACT_MS = 1500,  /* the wall clock; and of each time that all were off, what it lacks */
    STRAYED_SECONDS = 10, /* what a node knows of another's counter may be so old */
    HARDWARE_MS = 300,    /* hardware clocks that were set by somebody agree to that */
    HARDWARE_FAULT_SECONDS = 20,
};

static const uint64_t start_ns = 1700000000000000000ull;

/* -- the clocks of the machines -- */

uint64_t sim_wall_clock(const struct sim_node *node)
{
    uint64_t real_ns = start_ns + node->sim->now_ns + (uint64_t)node->wall_off_ns;
    return real_ns / SIM_SECOND * SIM_SECOND;
}

static void stray(struct sim *sim)
{
    uint64_t rate_ppm = 0;
    for (unsigned i = 1; i <= sim->node_count; i++) {
        rate_ppm += (uint64_t)llabs(sim->nodes[i].drift_ppm);
    }
    while (sim->strayed_at_ns < sim->now_ns) {
        uint64_t second = sim->strayed_at_ns / SIM_SECOND, next_ns = (second + 1) * SIM_SECOND;
        uint64_t until_ns = next_ns < sim->now_ns ? next_ns : sim->now_ns;
        sim->strayed_ns += (until_ns - sim->strayed_at_ns) * rate_ppm / 1000000;
        sim->strayed_at_ns = until_ns;
        sim->strayed = sim_slot(sim->strayed, &sim->strayed_count, second + 1, sizeof(uint64_t));
        sim->strayed[second + 1] = sim->strayed_ns;
    }
}

void sim_clock_strays(struct sim_node *node, uint64_t jump_ns)
{
    stray(node->sim);
    node->sim->strayed_ns += jump_ns;
}

/* How far all counters together have strayed since a while before `then_ns`. */
static uint64_t strayed_since(struct sim *sim, uint64_t then_ns)
{
    uint64_t second = then_ns / SIM_SECOND;
    stray(sim);
    return sim->strayed_ns -
           (second < STRAYED_SECONDS ? 0 : sim->strayed[second - STRAYED_SECONDS]);
}

/* A minority of hardware clocks shows whatever somebody set them to. */
static void hardware_event(struct sim *sim, void *context, uint64_t argument)
{
    (void)context;
    (void)argument;
    if (sim->healed) {
        return;
    }
    const unsigned minority = sim->rosters.are_used ? 1 : (sim->node_count - 1) / 2;
    struct sim_node *node = &sim->nodes[1 + sim_below(sim, minority)];
    int64_t hours = (int64_t)sim_below(sim, 200000) - 100000;
    node->wall_off_ns = hours * 3600 * (int64_t)SIM_SECOND;
    sim_note(sim, node->number, "FAULT its hardware clock is set %" PRId64 " h ahead", hours);
    sim_at(sim, sim_below(sim, 2 * HARDWARE_FAULT_SECONDS * SIM_SECOND), hardware_event, NULL, 0);
}

void sim_clocks_start(struct sim *sim)
{
    for (unsigned i = 1; i <= sim->node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        node->drift_ppm = (int64_t)sim_below(sim, 2 * DRIFT_PPM + 1) - DRIFT_PPM;
        node->wall_off_ns = (int64_t)(sim_below(sim, HARDWARE_MS * SIM_MS));
    }
    if (sim->faults != 0 &&
        (sim->rosters.are_used ? sim->rosters.keeps_three : sim->node_count > 1)) {
        sim_at(sim, sim_below(sim, HARDWARE_FAULT_SECONDS * SIM_SECOND), hardware_event, NULL, 0);
    }
}

void sim_clocks_destroy(struct sim *sim)
{
    free(sim->strayed);
}

/* -- what the program reads -- */

static uint64_t call(struct sim_node *node, enum abi_call number)
{
    const uint64_t arguments[4] = {0};
    uint64_t result = 0;
    (void)node_world_call(node->node, number, arguments, &result);
    return result;
}

static uint64_t read_off(struct sim_node *node)
{
    struct abi_info info = {0};
    enum status status = image_read(world_image(node->node->world),
                                    ABI_INFO_ADDRESS - ABI_WORLD_BASE, &info, sizeof info);
    return status == STATUS_OK ? info.off_ns : 0;
}

/* Tracks the least true delay with which the world's clock has reached the node, over any chain of
 * notes. That is what it could know, whatever it made of them. */
static void measure_notes(struct sim_node *node)
{
    const uint64_t now_ns = sim_node_time(node);
    for (unsigned number = 1; number <= node->sim->node_count; number++) {
        const struct sim_node *sender = &node->sim->nodes[number];
        const struct clocks *clocks = &node->node->clock.clocks;
        const struct clock_note *note = &clocks->peers[number].note;
        const uint64_t came_ns = clocks->peers[number].note_age.at_ns;
        if (note->world_ns != 0 && came_ns >= node->clock.looked_ns && sender->clock.is_told &&
            sim_node_time(sender) >= note->sent_ns) {
            const int64_t delay_ns = (int64_t)(sim_node_time(sender) - note->sent_ns) -
                                     (int64_t)(now_ns - came_ns) + sender->clock.delay_ns;
            if (!node->clock.is_told || delay_ns < node->clock.delay_ns) {
                node->clock.is_told = true;
                node->clock.delay_ns = delay_ns > 0 ? delay_ns : 0;
            }
        }
    }
    node->clock.looked_ns = now_ns;
}

void sim_clock_turn(struct sim_node *node)
{
    measure_notes(node);
    const bool hosts = world_hosting(node->node->world);
    const int64_t timely_ns = (int64_t)(EXACT_MS * SIM_MS / 2 + 4 * node->site.cable_ns);
    if (hosts && !node->clock.hosts &&
        (node->node->world->clock_guessed || node->clock.delay_ns > timely_ns)) {
        node->sim->clock_guesses++;
        sim_note(node->sim, node->number, "nobody knows what the clocks of the world showed");
    }
    node->clock.hosts = hosts;
    if (hosts) {
        node->clock.is_told = true;
        node->clock.delay_ns = 0;
    }
}

static void compare(struct sim_node *node, const struct sim_times *then,
                    const struct sim_times *now)
{
    struct sim *sim = node->sim;
    int code = SIM_EXIT_INVARIANT + SIM_TIME;
    if (now->clock_ns < then->clock_ns || now->wall_ns < then->wall_ns ||
        now->off_ns < then->off_ns) {
        sim_fail(sim, code, "TIME node %u: a clock stepped back: from %llu, %llu to %llu, %llu",
                 node->number, (unsigned long long)then->clock_ns,
                 (unsigned long long)then->wall_ns, (unsigned long long)now->clock_ns,
                 (unsigned long long)now->wall_ns);
    }
    int64_t shown_ns = (int64_t)(now->clock_ns - then->clock_ns);
    int64_t passed_ns = (int64_t)(now->true_ns - then->true_ns);
    int64_t allowed_ns = (int64_t)(EXACT_MS * SIM_MS + strayed_since(sim, then->true_ns));
    allowed_ns += (int64_t)(4 * node->site.cable_ns); /* clocks are compared over the links */
    int64_t lacked_ns = (int64_t)(then->true_ns - then->clock_ns) - then->born_ns;
    bool may_lack = now->guesses != then->guesses, may_catch_up = now->guesses != 0;
    lacked_ns = may_catch_up && lacked_ns > 0 ? lacked_ns : 0;
    if (shown_ns > passed_ns + allowed_ns + lacked_ns ||
        (shown_ns < passed_ns - allowed_ns && !may_lack)) {
        sim_fail(sim, code, "TIME node %u: %.3f ms passed, and the world's clock says %.3f",
                 node->number, (double)passed_ns / 1e6, (double)shown_ns / 1e6);
    }
}

void sim_clock_read(struct sim_node *node, struct sim_times *last)
{
    struct sim_times now = {
        .clock_ns = call(node, ABI_CALL_CLOCK),
        .wall_ns = call(node, ABI_CALL_WALL_CLOCK),
        .off_ns = read_off(node),
        .true_ns = node->sim->now_ns,
        .guesses = node->sim->clock_guesses,
        .born_ns = last->born_ns,
        .first_wall_ns = last->first_wall_ns,
    };
    if (now.wall_ns < CLOCK_REAL_NS_MIN) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_TIME,
                 "TIME node %u: the world runs before its wall clock is set", node->number);
    }
    if (last->true_ns != 0) {
        compare(node, last, &now);
    } else {
        now.born_ns = (int64_t)(now.true_ns - now.clock_ns);
        now.first_wall_ns = now.wall_ns - now.clock_ns - now.off_ns;
    }
    *last = now;
}

/* Time counts from the wall clock's first value. A first boot can come late, and of two hardware
 * clocks it takes the earlier one; the step that corrects that counts as time off. */
void sim_check_clocks(struct sim *sim)
{
    struct sim_node *host = sim_host(sim);
    struct sim_state state;
    if (host == NULL || !sim_world_state(host, &state)) {
        return;
    }
    int64_t wrong_ns = (int64_t)(call(host, ABI_CALL_WALL_CLOCK) - start_ns - sim->now_ns);
    const uint64_t age_ns = start_ns + sim->now_ns - state.times.first_wall_ns;
    int64_t lacks_ns = (int64_t)(age_ns - call(host, ABI_CALL_CLOCK) - read_off(host));
    int64_t allowed_ns = (int64_t)(SET_EXACT_MS * SIM_MS + sim->strayed_ns);
    if (llabs(wrong_ns) > allowed_ns) {
        sim_fail(sim, SIM_EXIT_INVARIANT + SIM_TIME,
                 "TIME node %u: after all faults healed the wall clock is ahead by %.3f ms",
                 host->number, (double)wrong_ns / 1e6);
    }
    if (state.times.true_ns != 0 &&
        llabs(lacks_ns) > allowed_ns * (int64_t)(sim->clock_guesses + 1)) {
        sim_fail(sim, SIM_EXIT_INVARIANT + SIM_TIME,
                 "TIME node %u: %.3f ms are neither in the world's clock nor in what it lacks",
                 host->number, (double)lacks_ns / 1e6);
    }
}
