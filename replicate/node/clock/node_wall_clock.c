#include "replicate/node/clock/node_wall_clock.h"

#include "replicate/decimal.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/clock/world_clock.h"

#define MS_NS 1000000ull
#define SECOND_NS 1000000000ull
#define STEP_NS_MAX (WALL_STEP_S_MAX * SECOND_NS)

static uint64_t distance_ns(uint64_t one_ns, uint64_t other_ns)
{
    return one_ns > other_ns ? one_ns - other_ns : other_ns - one_ns;
}

bool wall_clock_is_near(uint64_t one_ns, uint64_t other_ns)
{
    return distance_ns(one_ns, other_ns) <= STEP_NS_MAX;
}

static uint64_t read_wall_ns(const struct node *node)
{
    struct world_time time;
    world_time(node->world, node_now_ns(node), &time);
    return time.wall_ns;
}

/* Do most voters have about this time, from `source` or a better one? */
static bool most_agree(const struct node *node, enum clock_source source, uint64_t time_ns)
{
    const uint64_t now_ns = node_now_ns(node);
    return clocks_count_near(&node->clock.clocks, source, time_ns, STEP_NS_MAX, now_ns) >=
           node_quorum(node);
}

/* -- steering -- */

static bool may_step_forward(const struct node *node, uint64_t wall_ns, uint64_t real_ns)
{
    const struct node_wall_clock *wall = &node->clock.wall;
    const bool has_resumed = node_now_ns(node) - wall->resumed_ns < WALL_RESUME_WAIT_S * SECOND_NS;
    if (wall_ns < CLOCK_REAL_NS_MIN ||
        real_ns - wall_ns <= STEP_NS_MAX + (has_resumed ? wall->suspended_ns : 0)) {
        return true;
    }
    if (wall->state == WALL_UNSET) {
        return !wall->has_new_server || wall_clock_is_near(node_clock_hardware_ns(node), real_ns);
    }
    return wall->state == WALL_AWAITS_SERVER && !wall->has_new_server &&
           most_agree(node, CLOCK_SOURCE_SERVER, real_ns);
}

static void advance_state(struct node *node, uint64_t wall_ns)
{
    struct node_wall_clock *wall = &node->clock.wall;
    if (wall->state == WALL_UNSET && most_agree(node, CLOCK_SOURCE_HARDWARE, wall_ns)) {
        wall->state = WALL_AWAITS_SERVER;
    }
    if (wall->state == WALL_AWAITS_SERVER &&
        (node->clock.server_port == 0 || wall->has_new_server ||
         most_agree(node, CLOCK_SOURCE_SERVER, wall_ns) ||
         node_now_ns(node) - node->started_ns > WALL_SERVER_WAIT_S * SECOND_NS)) {
        wall->state = WALL_SET;
    }
}

static void report(struct node *node, uint64_t wall_ns, uint64_t real_ns)
{
    const unsigned long long wrong_s = distance_ns(wall_ns, real_ns) / SECOND_NS;
    if (wrong_s < WALL_STEP_S_MAX) {
        node_condition_clear(node, CONDITION_WORLD_CLOCK,
                             "the world's clock agrees with the nodes' time again");
    } else if (wall_ns < real_ns) {
        node_condition_raise(
            node, CONDITION_WORLD_CLOCK,
            "a step of the world's clock is refused: the nodes' time is %llu s ahead of it",
            wrong_s);
    } else if (wrong_s > WALL_STEP_S_MAX) {
        node_condition_raise(node, CONDITION_WORLD_CLOCK,
                             "the world's clock is %llu s ahead of the nodes' time", wrong_s);
    }
}

void node_wall_clock_steer(struct node *node, uint64_t real_ns)
{
    const uint64_t before_ns = read_wall_ns(node);
    uint64_t goal_ns = real_ns;
    if (real_ns < before_ns || !may_step_forward(node, before_ns, real_ns)) {
        if (distance_ns(before_ns, real_ns) > WALL_SLEW_S_MAX * SECOND_NS) {
            goal_ns = before_ns;
        } else if (real_ns > before_ns) {
            goal_ns = before_ns + CLOCK_STEP_MS * MS_NS; /* the fastest slew */
        }
    }
    if (!world_real_time(node->world, goal_ns)) {
        return;
    }
    const uint64_t wall_ns = read_wall_ns(node);
    if (!wall_clock_is_near(before_ns, wall_ns)) {
        node->clock.wall.suspended_ns = 0;
    }
    advance_state(node, wall_ns);
    report(node, wall_ns, real_ns);
}

/* -- commands -- */

static void step(struct node *node, uint64_t wall_ns, uint64_t real_ns)
{
    struct world_facts world;
    if (!world_step_wall_clock(node->world, real_ns)) {
        return;
    }
    world_facts(node->world, &world);
    node->clock.wall.step_epoch = world.epoch + 1;
    node->clock.wall.state = WALL_SET;
    node_clock_tell_all(node); /* before that epoch: a new leader takes the later of the two */
    node_event(node, LOG_WARNING, EVENT_CLOCK,
               "the world's clock is stepped %s by %llu s on request",
               real_ns < wall_ns ? "back" : "forward", distance_ns(wall_ns, real_ns) / SECOND_NS);
    node_condition_forget(node, CONDITION_WORLD_CLOCK);
}

/* BUSY: the nodes may still have the time of their former source. */
static enum status find_agreed_time(const struct node *node, uint64_t wall_ns, uint64_t *real_ns)
{
    const uint64_t now_ns = node_now_ns(node), age_ns = now_ns - node->clock.wall.named_ns;
    const bool has_server = node->clock.server_port != 0;
    if (age_ns >= 2 * CLOCK_REPORT_MS * MS_NS &&
        clocks_real(&node->clock.clocks, node_quorum(node), wall_ns, now_ns, real_ns) &&
        most_agree(node, has_server ? CLOCK_SOURCE_SERVER : CLOCK_SOURCE_HARDWARE, *real_ns)) {
        return STATUS_OK;
    }
    return age_ns < WALL_ANSWER_WAIT_S * SECOND_NS ? STATUS_BUSY : STATUS_REFUSED;
}

void node_wall_clock_step(struct node *node, const struct node_answer *answer)
{
    const uint64_t wall_ns = read_wall_ns(node);
    struct world_facts world;
    uint64_t real_ns;
    world_facts(node->world, &world);
    if (!world.host) {
        node_fail_not_host(node, answer);
        return;
    }
    if (world.life != WORLD_LIFE_RUNNING) {
        node_fail(answer, STATUS_REFUSED, "the world does not run");
        return;
    }
    const enum status status = find_agreed_time(node, wall_ns, &real_ns);
    if (status != STATUS_OK) {
        node_fail(answer, status, "the nodes disagree on the time, or their time server is silent");
        return;
    }
    const bool is_right = distance_ns(wall_ns, real_ns) <= CLOCK_STEP_MS * MS_NS;
    if (!is_right) {
        step(node, wall_ns, real_ns);
    }
    node_say(answer, "stepped %d time_ms %llu",
             is_right && world.committed >= node->clock.wall.step_epoch, real_ns / MS_NS);
    node_say(answer, "ok");
}

void node_wall_clock_suspended(struct node *node, const struct node_answer *answer,
                               const char *seconds)
{
    struct node_wall_clock *wall = &node->clock.wall;
    uint64_t count;
    if (!decimal_parse(seconds, INT32_MAX, &count)) {
        node_fail(answer, STATUS_INVALID, "time-suspended takes a number of seconds");
        return;
    }
    if (node_now_ns(node) - wall->resumed_ns >= WALL_RESUME_WAIT_S * SECOND_NS) {
        wall->suspended_ns = 0;
    }
    wall->suspended_ns += count * SECOND_NS;
    wall->resumed_ns = node_now_ns(node);
    node_say(answer, "ok");
}
