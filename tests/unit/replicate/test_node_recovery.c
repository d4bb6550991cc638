/* Wrong dates (replicate/node/clock/node_wall_clock.h) and disks that refuse writes (disk/retry.h),
 * on whole nodes in virtual time. */
#include <stdio.h>
#include <string.h>

#include "include/agent/management.h"
#include "replicate/world/world_internal.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

#define SECOND_NS 1000000000ll
#define DAY_NS (86400 * SECOND_NS)
#define START_NS (1700000000 * SECOND_NS)

enum { TURNS = 20000, HARDWARE_READ_MS = 5500 };

static int64_t hardware_ahead_ns;

static uint64_t read_hardware(void *context)
{
    const struct fake_machine *fake = context;
    return fake->now_ns + (uint64_t)(START_NS + hardware_ahead_ns);
}

static enum status retry_write(void *context)
{
    const struct fake_machine *fake = context;
    return fake->disk.write_errors ? STATUS_IO_ERROR : STATUS_OK;
}

static void use_server(void *context, const uint8_t address[4], uint16_t port)
{
    (void)context, (void)address, (void)port;
}

static void pass_ms(unsigned ms)
{
    (void)nodes_run(nodes, ms, NULL);
}

static void settle(void)
{
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    pass_ms(2 * CLOCK_REPORT_MS);
}

static void power_cycle(void)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        if (nodes->node[number].node != NULL) {
            nodes_power_cut(&nodes->node[number]);
        }
    }
    nodes_power_on_all();
    settle();
}

/* Each has a time server, which is silent until server_answers. */
static int set_up_off(void **state)
{
    (void)state;
    hardware_ahead_ns = 0;
    nodes = nodes_create(3, 5);
    nodes->asleep = true;
    for (unsigned number = 1; number <= nodes->count; number++) {
        struct machine *machine = &nodes->node[number].fake.machine;
        machine->wall_clock_ns = read_hardware;
        machine->block_retry = retry_write;
        machine->time_server = use_server;
        nodes->node[number].boot.time_server_port[0] = 123;
    }
    return 0;
}

static int set_up(void **state)
{
    set_up_off(state);
    power_cycle();
    return 0;
}

static bool leader_says(const char *line, const char *part)
{
    return strstr(nodes_ask(nodes_host(nodes), line), part) != NULL;
}

static void request(const char *line, const char *done)
{
    for (unsigned turn = 0; !leader_says(line, done); turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
}

/* -- the wall clock -- */

static void server_answers(int64_t ahead_ns)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        const uint64_t now_ns = nodes->node[number].fake.now_ns;
        const uint64_t time_ns = now_ns + (uint64_t)(START_NS + ahead_ns);
        node_time_told(
            nodes->node[number].node,
            &(struct machine_time){now_ns, now_ns, time_ns, time_ns, MACHINE_TIME_GIVEN});
    }
    pass_ms(3 * CLOCK_REPORT_MS);
}

static void assert_ahead(int64_t ahead_ns)
{
    const struct nodes_node *leader = nodes_host(nodes);
    assert_in_range(world_wall_clock_ns(leader->node->world) - leader->fake.now_ns,
                    START_NS + ahead_ns - SECOND_NS, START_NS + ahead_ns + SECOND_NS);
}

static void fail_over(void)
{
    struct nodes_node *leader = nodes_host(nodes);
    nodes_power_cut(leader);
    settle();
    nodes_power_on(leader);
    settle();
}

static uint64_t read_wrong_hardware(void *context)
{
    return read_hardware(context) + 94 * DAY_NS;
}

static uint64_t read_no_hardware(void *context)
{
    (void)context;
    return 0;
}

static bool has_leader(const struct nodes *all)
{
    return all->node[1].node->leading || all->node[2].node->leading;
}

static bool has_booted(const struct nodes *all)
{
    (void)all;
    return nodes_host(nodes) != NULL &&
           nodes_host(nodes)->node->world->record.life == WORLD_LIFE_RUNNING;
}

/* The first boot waits for node 3. Returns the leader. */
static struct nodes_node *start_two(void)
{
    nodes_use_programs_abi(nodes);
    nodes_power_on(&nodes->node[1]);
    nodes_power_on(&nodes->node[2]);
    assert_true(nodes_run(nodes, TURNS, has_leader));
    return &nodes->node[node_leader(nodes->node[1].node)];
}

TEST(test_late_first_boot_has_the_time_from_its_start, set_up_off, nodes_tear_down)
{
    (void)start_two();
    nodes_power_on(&nodes->node[3]);
    assert_true(nodes_run(nodes, TURNS, has_booted));
    assert_ahead(0);
}

TEST(test_first_boot_waits_for_the_time_of_a_majority, set_up_off, nodes_tear_down)
{
    struct nodes_node *leader = start_two();
    leader->fake.machine.wall_clock_ns = read_wrong_hardware;
    pass_ms(HARDWARE_READ_MS);
    nodes_power_on(&nodes->node[3]);
    for (unsigned turn = 0; turn < 4 * CLOCK_REPORT_MS; turn++) { /* no time note counts */
        FOR_EACH_NODE (peer, node_peers(leader->node)) {
            clocks_forget(&leader->node->clock.clocks, peer);
        }
        nodes_turn(nodes);
    }
    assert_false(has_booted(nodes));
    settle();
    assert_ahead(0);
}

TEST(test_first_boot_does_not_wait_for_nodes_without_a_clock, set_up_off, nodes_tear_down)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes->node[number].fake.machine.wall_clock_ns = read_no_hardware;
    }
    power_cycle();
    assert_true(has_booted(nodes));
    server_answers(0);
    assert_ahead(0);
}

static void stop_links(unsigned number, bool stop)
{
    for (unsigned peer = 1; peer <= nodes->count; peer++) {
        for (unsigned lane = 0; lane < MACHINE_LANES; lane++) {
            nodes->links.pipes[number][peer][lane].stopped = stop;
            nodes->links.pipes[peer][number][lane].stopped = stop;
        }
    }
}

TEST(test_returning_node_has_the_clocks_of_its_leader_at_once, set_up, nodes_tear_down)
{
    struct nodes_node *away = nodes_host(nodes);
    stop_links(away->number, true);
    pass_ms(2000);
    const struct nodes_node *leader = nodes_host(nodes);
    away->node->world->clock.world_ns += 5 * SECOND_NS; /* an outage that the others missed */
    stop_links(away->number, false);
    for (unsigned turn = 0; node_leader(away->node) != leader->number; turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    nodes_turn(nodes);
    assert_true(world_clock_ns(away->node->world) <
                world_clock_ns(leader->node->world) + SECOND_NS);
}

TEST(test_wall_clock_refusal_outlasts_the_restart_of_every_node, set_up, nodes_tear_down)
{
    server_answers(0);
    server_answers(DAY_NS);
    assert_true(nodes_said(nodes_host(nodes), "is refused"));
    hardware_ahead_ns = DAY_NS;
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_cut(&nodes->node[number]);
        nodes_power_on(&nodes->node[number]);
        settle();
    }
    server_answers(DAY_NS);
    assert_ahead(0);
    assert_true(leader_says("status", "kind world-clock"));
    server_answers(0);
    assert_false(leader_says("status", "kind world-clock"));
}

TEST(test_wall_clock_refuses_the_first_answer_of_a_new_server, set_up, nodes_tear_down)
{
    request("time-server 192.0.2.1:123", "ok");
    server_answers(DAY_NS);
    assert_ahead(0);
    request("time-step", "stepped 1");
    assert_ahead(DAY_NS);
}

TEST(test_wall_clock_counts_time_off_by_either_source, set_up, nodes_tear_down)
{
    server_answers(0);
    hardware_ahead_ns = DAY_NS;
    power_cycle();
    assert_ahead(DAY_NS);
    fail_over();
    server_answers(2 * DAY_NS);
    assert_ahead(2 * DAY_NS);
}

TEST(test_wall_clock_follows_the_hardware_only_for_a_suspend, set_up, nodes_tear_down)
{
    hardware_ahead_ns = DAY_NS;
    request("time-suspended 43200", "ok");
    pass_ms(HARDWARE_READ_MS);
    assert_ahead(0);
    request("time-suspended 43200", "ok");
    settle();
    assert_ahead(DAY_NS);
}

TEST(test_wall_clock_step_back_outlasts_failover_rewind_and_power_cut, set_up, nodes_tear_down)
{
    server_answers(DAY_NS);
    request("moments keep 1 future", "kept 1");
    server_answers(0);
    assert_ahead(DAY_NS);
    assert_true(leader_says("status", "s ahead of the nodes' time"));
    const struct world *world = nodes_host(nodes)->node->world;
    const uint64_t boot_ns = world_clock_ns(world) + world_off_ns(world);
    request("time-step", "stepped 1");
    assert_in_range(world_clock_ns(world) + world_off_ns(world) - boot_ns, 0, SECOND_NS);
    fail_over();
    assert_ahead(0);
    request("moments", "kind scheduled");
    request("rewind 2 1", "rewound 1");
    settle();
    assert_ahead(0);
    power_cycle();
    assert_ahead(0);
}

/* -- disks -- */

static void refuse_writes(bool refuses)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes->node[number].fake.disk.write_errors = refuses;
    }
}

TEST(test_disk_retry_restarts_only_when_the_write_succeeds_and_backs_off, set_up, nodes_tear_down)
{
    struct nodes_node *flaky = nodes_host(nodes);
    node_set_last_words(flaky->node, "its disk had refused a write, and accepts it now; restart 3");
    refuse_writes(true);
    request("moments keep 1 +", "ok");
    pass_ms(3 * DISK_RETRY_S * 1000);
    assert_null(nodes_host(nodes));
    assert_int_equal(nodes->node[1].restarts + nodes->node[2].restarts + nodes->node[3].restarts,
                     0);
    refuse_writes(false);
    pass_ms(3 * DISK_RETRY_S * 1000);
    assert_non_null(nodes_host(nodes));
    assert_int_equal(flaky->restarts, 0);
    settle();
    assert_true(nodes_said(flaky, "restart 4"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
