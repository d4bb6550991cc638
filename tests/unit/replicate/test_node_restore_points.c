/* Moments in clusters of whole nodes, asked for by the management port
 * (replicate/node/restore_points/keeper.h). */
/* Set: slow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "include/abi/abi.h"
#include "include/agent/management.h"
#include "replicate/world/world_internal.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/store_survey.h"

enum { TURNS = 20000, SEED = 9 };

static uint64_t token;

static int start(unsigned count)
{
    nodes = nodes_create(count, SEED);
    nodes_power_on_all();
    bool whole = nodes_run(nodes, TURNS, nodes_whole);
    (void)nodes_run(nodes, 100, NULL);
    return whole ? 0 : -1;
}

static int set_up(void **state)
{
    (void)state;
    return start(3);
}

static int set_up_one(void **state)
{
    (void)state;
    return start(1);
}

static struct survey survey_of(const struct nodes_node *node)
{
    return (struct survey){
        .store = node->node->store, .keys = &node->node->keys, .disk = node->fake.disk.current};
}

static int tear_down(void **state)
{
    (void)state;
    for (unsigned number = 1; number <= nodes->count; number++) {
        if (nodes->node[number].node != NULL && nodes->node[number].node->disk == STORE_DISK_OK) {
            (void)survey_check(survey_of(&nodes->node[number]));
        }
    }
    nodes_destroy(nodes);
    return 0;
}

/* -- asking -- */

/* Once, of who leads. False: it is not done, and has not failed. */
static bool ask_leader(const char *line)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        const struct nodes_node *node = &nodes->node[number];
        if (node->node != NULL && node->node->leading) {
            return strstr(nodes_ask(node, line), " 0\nok\n") == NULL;
        }
    }
    return false;
}

/* Again and again, as the command does. */
__attribute__((format(printf, 1, 2))) static const char *request(const char *format, ...)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    for (unsigned turn = 0; !ask_leader(line); turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    return answer;
}

static void assert_says(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("\"%s\" is not in: %s", part, text);
    }
}

static uint32_t keep(const char *name)
{
    unsigned number = 0;
    assert_says(request("moments keep %llu %s", (unsigned long long)++token, name), "kept 1");
    (void)sscanf(answer, "kept 1 number %u", &number);
    return number;
}

/* Returns the moment that the present became. */
static uint32_t go_back(uint32_t number)
{
    unsigned present = 0;
    assert_says(request("rewind %llu %u", (unsigned long long)++token, number), "rewound 1");
    (void)sscanf(answer, "rewound 1 present %u", &present);
    return present;
}

/* -- looking -- */

static void read_world(const struct nodes_node *node, uint64_t place, void *out, size_t bytes)
{
    struct image *image = world_image(node->node->world);
    for (unsigned turn = 0; image_fetch(image, (uint32_t)(place / ABI_PAGE_BYTES)) == STATUS_BUSY;
         turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
    assert_int_equal(image_read(image, place, out, bytes), STATUS_OK);
}

static struct abi_info info_of(const struct nodes_node *node)
{
    struct abi_info info;
    read_world(node, 0, &info, sizeof info);
    return info;
}

/* How far the world's program has counted. */
static uint64_t count_of(const struct nodes_node *node)
{
    uint64_t count, place = info_of(node).heap_base - ABI_WORLD_BASE;
    read_world(node, place, &count, 8);
    return count;
}

/* The program rests from here on, and all nodes have its last epoch. */
static uint64_t rest(void)
{
    nodes->asleep = true;
    (void)nodes_run(nodes, 60, NULL);
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    return count_of(nodes_host(nodes));
}

static void work(unsigned turns)
{
    nodes->asleep = false;
    nodes_host(nodes)->node->world->wake = true;
    (void)nodes_run(nodes, turns, NULL);
}

static bool all_hold_all(const struct nodes *all)
{
    for (unsigned number = 1; number <= all->count; number++) {
        const struct node *node = all->node[number].node;
        for (uint32_t row = 0; node != NULL && row < node->keeper.list.count; row++) {
            if (!store_moment_held(node->store, node->keeper.list.moments[row].number)) {
                return false;
            }
        }
        if (node != NULL && store_upkeep_deadline_ns(node->store) != UINT64_MAX) {
            return false;
        }
    }
    return nodes_whole(all);
}

static void assert_all_count(uint64_t count)
{
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    for (unsigned number = 1; number <= nodes->count; number++) {
        if (nodes->node[number].node != NULL) {
            assert_int_equal(count_of(&nodes->node[number]), count);
        }
    }
}

static struct nodes_node *follower(void)
{
    return &nodes->node[nodes_host(nodes)->number % nodes->count + 1];
}

static void cut_all_power(void)
{
    for (unsigned number = 1; number <= nodes->count; number++) {
        nodes_power_cut(&nodes->node[number]);
    }
    nodes_power_on_all();
}

static void assert_versions(const struct nodes_node *node, uint32_t version)
{
    for (size_t block = 0; block < 2; block++) {
        struct disk_superblock superblock;
        memcpy(&superblock, node->fake.disk.durable + block * DISK_BLOCK_BYTES, sizeof superblock);
        assert_int_equal(superblock.version, version);
    }
}

/* A moment of a world that has counted on since. Returns its number. */
static uint32_t keep_and_go_on(const char *name, uint64_t *count)
{
    *count = rest();
    uint32_t number = keep(name);
    work(100);
    assert_true(rest() > *count);
    return number;
}

/* -- going back -- */

static void test_rewind_takes_all_nodes_back_and_can_be_taken_back(void **state)
{
    (void)state;
    uint64_t then;
    uint32_t moment = keep_and_go_on("before", &then);
    uint64_t now = rest();
    uint32_t present = go_back(moment);
    assert_all_count(then);
    (void)go_back(present);
    assert_all_count(now);
    cut_all_power();
    assert_all_count(now);
    (void)go_back(moment);
    assert_all_count(then);
}

static void test_rewind_begins_a_history_once_and_no_clock_goes_back(void **state)
{
    (void)state;
    static const struct boot_network network = {.history = 77};
    for (unsigned number = 1; number <= nodes->count; number++) {
        node_set_network(nodes->node[number].node, &network);
    }
    uint64_t then;
    uint32_t moment = keep_and_go_on("before", &then);
    struct world_record before = *world_committed_record(nodes_host(nodes)->node->world);
    (void)go_back(moment);
    const struct node *host = nodes_host(nodes)->node;
    struct abi_info info = info_of(nodes_host(nodes));
    assert_true(info.history != 0 && info.history != network.history);
    assert_int_equal(info.history_from_ns / 1000000,
                     restore_point_in(&host->keeper.list, moment)->time_ms);
    assert_true(store_checkpoint(host->store)->record.clock_ns >= before.clock_ns);
    assert_true(store_checkpoint(host->store)->record.wall_clock_ns >= before.wall_clock_ns);
    nodes_power_cut(nodes_host(nodes));
    assert_all_count(then);
    assert_int_equal(info_of(nodes_host(nodes)).history, info.history);
}

static void test_rewind_is_done_once_whenever_the_power_fails(void **state)
{
    (void)state;
    uint64_t then;
    uint32_t moment = keep_and_go_on("before", &then);
    bool done = false;
    for (unsigned turns = 1; !done; turns += 2) {
        char line[64];
        work(40);
        assert_true(rest() > then);
        (void)snprintf(line, sizeof line, "rewind %llu %u", (unsigned long long)++token, moment);
        struct nodes_node *host = nodes_host(nodes);
        for (unsigned turn = 0; turn < turns && !(done = ask_leader(line)); turn++) {
            nodes_turn(nodes);
        }
        if (turns % 4 == 1) {
            cut_all_power();
        } else {
            nodes_power_cut(host);
        }
        assert_says(request("%s", line), "rewound 1");
        if (host->node == NULL) {
            nodes_power_on(host);
        }
        assert_all_count(then);
        work(40);
        uint64_t since = rest();
        assert_says(request("%s", line), "rewound 1");
        assert_all_count(since);
    }
}

static void test_rewind_brings_a_stopped_world_back(void **state)
{
    (void)state;
    uint64_t then;
    uint32_t moment = keep_and_go_on("before", &then);
    node_world_faulted(nodes_host(nodes)->node, "a test stops it");
    (void)rest();
    (void)go_back(moment);
    assert_says(nodes_ask(nodes_host(nodes), "status"), "world main state running");
    assert_all_count(then);
}

/* The first page of the moment that the checkpoint does not share. */
static void rot_a_page(struct nodes_node *node, uint32_t moment)
{
    uint32_t page = (uint32_t)((info_of(node).heap_base - ABI_WORLD_BASE) / ABI_PAGE_BYTES);
    uint32_t slot = survey_slot(survey_of(node), moment, 0, page);
    assert_int_not_equal(slot, survey_slot(survey_of(node), 0, 0, page));
    fake_disk_flip(&node->fake, store_slot_offset(node->node->store, slot), 0);
}

/* Of the oldest moment. No peer can repair it. */
static void rot_the_record(struct nodes_node *node)
{
    const uint32_t slot = survey_head(node->node->store, STORE_HEAD_RESTORE_POINT, 0);
    fake_disk_flip(&node->fake, store_slot_offset(node->node->store, slot), 0);
}

static void test_rewind_repairs_a_damaged_page_from_the_only_good_copy(void **state)
{
    (void)state;
    uint64_t then;
    uint32_t moment = keep_and_go_on("before", &then);
    (void)keep("later");
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    rot_a_page(nodes_host(nodes), moment);
    rot_a_page(follower(), moment);
    (void)go_back(moment);
    assert_all_count(then);
    for (unsigned number = 1; number <= nodes->count; number++) {
        struct survey survey = survey_of(&nodes->node[number]);
        survey.opens_pages = true;
        (void)survey_check(survey);
        assert_false(nodes_said(&nodes->node[number], "which this node lacks"));
    }
}

static void test_follower_with_a_rotten_moment_takes_the_leaders_checkpoint(void **state)
{
    (void)state;
    uint64_t then;
    uint32_t moment = keep_and_go_on("before", &then);
    (void)keep("later");
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    struct nodes_node *node = follower();
    uint64_t raft_id = nodes_raft_id(node);
    rot_the_record(node);
    (void)go_back(moment);
    assert_all_count(then);
    assert_true(nodes_said(node, "which this node lacks"));
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    assert_int_equal(nodes_raft_id(node), raft_id);
}

static bool follower_lacks(const struct nodes *all)
{
    for (unsigned number = 1; number <= all->count; number++) {
        if (all->node[number].node->keeper.back == BACK_LACKING) {
            return true;
        }
    }
    return false;
}

static void test_node_that_lacks_the_moment_and_must_lead_gives_way(void **state)
{
    (void)state;
    uint64_t then;
    char line[64];
    uint32_t moment = keep_and_go_on("before", &then);
    (void)keep("later");
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    struct nodes_node *host = nodes_host(nodes), *lacking = follower();
    struct nodes_node *third = &nodes->node[6 - host->number - lacking->number];
    rot_the_record(lacking);
    nodes_power_cut(third); /* its log ends before the rewind: it cannot be elected */
    (void)snprintf(line, sizeof line, "rewind %llu %u", (unsigned long long)++token, moment);
    for (unsigned turn = 0; lacking->node->keeper.back != BACK_LACKING; turn++) {
        assert_true(turn < TURNS);
        (void)ask_leader(line);
        nodes_turn(nodes);
    }
    nodes_power_cut(host);
    nodes_power_on(third);
    assert_says(request("%s", line), "rewound 1");
    assert_ptr_equal(nodes_host(nodes), third);
    assert_all_count(then);
    nodes_power_on(host);
    assert_false(follower_lacks(nodes));
}

static void test_rewind_to_a_rotten_moment_leaves_the_world_as_it_is(void **state)
{
    (void)state;
    uint64_t then;
    uint32_t moment = keep_and_go_on("before", &then);
    (void)keep("later");
    uint64_t now = rest();
    rot_a_page(nodes_host(nodes), moment);
    assert_says(request("rewind %llu %u", (unsigned long long)++token, moment), "error CORRUPT");
    assert_says(request("rewind %llu %u", (unsigned long long)++token, moment), "error CORRUPT");
    assert_says(nodes_ask(nodes_host(nodes), "moments"), "nodes 1 name before\n");
    assert_all_count(now);
    work(50);
    assert_true(rest() > now);
}

/* -- catch-up -- */

static void test_blank_disk_gets_all_moments_and_no_more_room_is_taken(void **state)
{
    (void)state;
    uint64_t counts[3];
    uint32_t first = keep_and_go_on("a", &counts[0]);
    (void)keep_and_go_on("b", &counts[1]);
    (void)keep_and_go_on("c", &counts[2]);
    (void)keep("d");
    struct nodes_node *node = follower();
    nodes_power_cut(node);
    memset(node->fake.disk.current, 0, (size_t)4 * DISK_BLOCK_BYTES);
    memset(node->fake.disk.durable, 0, (size_t)4 * DISK_BLOCK_BYTES);
    nodes_power_on(node);
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    assert_int_equal(node->node->keeper.list.count, 4);
    assert_int_equal(store_points_slots(node->node->store),
                     store_points_slots(nodes_host(nodes)->node->store));
    nodes_power_cut(nodes_host(nodes));
    (void)go_back(first);
    assert_all_count(counts[0]);
    assert_false(nodes_said(node, "which this node lacks"));
}

static void test_node_that_was_off_keeps_and_goes_back_from_the_log(void **state)
{
    (void)state;
    uint64_t then;
    (void)keep("first");
    struct nodes_node *node = follower();
    nodes_power_cut(node);
    (void)go_back(keep_and_go_on("before", &then));
    nodes_power_on(node);
    assert_all_count(then);
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
}

/* -- the order and pace of fetches -- */

enum { SERIES = 6 };

/* Restore points 1 to SERIES, on all disks. Returns the world's count at the first. */
static uint64_t keep_series(void)
{
    uint64_t counts[SERIES];
    for (uint32_t i = 0; i < SERIES; i++) {
        assert_int_equal(keep_and_go_on((const char[]){(char)('a' + i), 0}, &counts[i]), i + 1);
    }
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    return counts[0];
}

static void forget_series(const struct nodes_node *node)
{
    for (uint32_t number = 1; number <= SERIES; number++) {
        store_moment_forget(node->node->store, number);
    }
}

static unsigned held_of_series(const struct nodes_node *node)
{
    unsigned held = 0;
    for (uint32_t number = 1; number <= SERIES; number++) {
        held += store_moment_held(node->node->store, number);
    }
    return held;
}

static void await_held(const struct nodes_node *node, unsigned count)
{
    for (unsigned turn = 0; held_of_series(node) < count; turn++) {
        assert_true(turn < TURNS);
        nodes_turn(nodes);
    }
}

static struct nodes_node *other_follower(void)
{
    return &nodes->node[follower()->number % nodes->count + 1];
}

static void assert_fetches_target_first(const struct nodes_node *node, uint64_t then)
{
    forget_series(node);
    (void)nodes_run(nodes, 2, NULL);
    assert_false(ask_leader("rewind 1000 1"));
    await_held(node, 1);
    assert_true(store_moment_held(node->node->store, 1));
    assert_says(request("rewind 1000 1"), "rewound 1");
    assert_all_count(then);
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
}

static void test_leader_fetches_the_target_of_a_rewind_first(void **state)
{
    (void)state;
    const uint64_t then = keep_series();
    assert_fetches_target_first(nodes_host(nodes), then);
}

static void test_follower_fetches_the_target_of_a_rewind_first(void **state)
{
    (void)state;
    const uint64_t then = keep_series();
    nodes_power_cut(other_follower());
    assert_fetches_target_first(follower(), then);
}

static void test_only_holder_serves_two_nodes_in_turn(void **state)
{
    (void)state;
    (void)keep_series();
    forget_series(follower());
    forget_series(other_follower());
    nodes_turn(nodes);
    catchup_ask(follower()->node->catchup, nodes_host(nodes)->number, 1);
    catchup_ask(other_follower()->node->catchup, nodes_host(nodes)->number, 1);
    await_held(follower(), 1);
    await_held(other_follower(), 1);
    assert_true(store_moment_held(follower()->node->store, 1));
    assert_true(store_moment_held(other_follower()->node->store, 1));
}

/* `busy` needs its store once, at each turn of a fetch in succession. The time is virtual. */
static void assert_fetch_resumes(const struct nodes_node *busy)
{
    const struct nodes_node *node = follower();
    (void)keep_series();
    nodes_power_cut(other_follower());
    for (unsigned turns = 0, held = 0; held < 2; turns++) {
        forget_series(node);
        await_held(node, 1);
        (void)nodes_run(nodes, turns, NULL);
        held = held_of_series(node);
        catchup_yield_moment(busy->node->catchup);
        const uint64_t yielded_ns = node_now_ns(node->node);
        await_held(node, 2);
        assert_in_range((node_now_ns(node->node) - yielded_ns) / 1000000, 0, MOMENTS_ASK_MS / 4);
        assert_true(nodes_run(nodes, TURNS, all_hold_all));
    }
}

static void test_fetch_resumes_without_a_pause_after_the_receiver_yields(void **state)
{
    (void)state;
    assert_fetch_resumes(follower());
}

static void test_fetch_resumes_without_a_pause_after_the_sender_yields(void **state)
{
    (void)state;
    assert_fetch_resumes(nodes_host(nodes));
}

/* -- the schedule -- */

static void test_moments_keep_themselves_but_not_at_rest(void **state)
{
    (void)state;
    struct nodes_node *host = nodes_host(nodes);
    const struct moment_list *list = &host->node->keeper.list;
    assert_string_equal(nodes_ask(host, "moments every 100"), "ok\n");
    work(2000);
    (void)rest();
    (void)nodes_run(nodes, 200, NULL);
    assert_in_range(list->last_number, 12, 24);
    assert_in_range(list->count, 7, list->last_number - 4); /* the older ones are thinned */
    assert_int_equal(list->moments[list->count - 1].epoch, nodes->committed);
    uint64_t index = host->node->keeper.list_index;
    (void)nodes_run(nodes, 1000, NULL);
    assert_int_equal(host->node->keeper.list_index, index);
    assert_true(all_hold_all(nodes));
}

static void test_no_moment_is_due_while_the_clock_is_behind_the_last(void **state)
{
    (void)state;
    struct moment_list *list = &nodes_host(nodes)->node->keeper.list;
    const uint32_t number = keep("-");
    list->moments[list->count - 1].time_ms += 60000;
    work(2000);
    assert_int_equal(list->last_number, number);
}

static void fill_pages(uint32_t count, uint8_t value)
{
    struct nodes_node *host = nodes_host(nodes);
    uint64_t base = info_of(host).heap_base + 64 * ABI_PAGE_BYTES;
    for (uint32_t page = 0; page < count;) {
        if (node_world_give(host->node, base + page * ABI_PAGE_BYTES, &value, 1)) {
            page++;
        } else {
            nodes_turn(nodes);
        }
    }
}

/* Rewrites `pages`, and keeps that state. */
static uint32_t fill_and_keep(uint32_t pages, const char *name)
{
    static uint8_t value;
    fill_pages(pages, (uint8_t)(value++ % 255 + 1));
    (void)rest();
    return keep(name);
}

static bool is_held(uint32_t number)
{
    return store_moment_held(nodes_host(nodes)->node->store, number);
}

static bool has_counted(const struct nodes *all)
{
    return !keeper_counts(all->node[1].node);
}

static void settle(void)
{
    assert_true(nodes_run(nodes, TURNS, has_counted));
    (void)nodes_run(nodes, 200, NULL);
}

/* Rewrites `pages`, and waits for a checkpoint that nobody could refuse. */
static void fill_and_save(uint32_t pages, uint8_t value)
{
    struct node *node = nodes_host(nodes)->node;
    fill_pages(pages, value);
    (void)rest();
    for (unsigned turn = 0; store_checkpoint(node->store)->epoch < nodes->committed; turn++) {
        assert_true(turn < TURNS);
        node_want_checkpoint(node);
        nodes_turn(nodes);
    }
    settle();
}

static void assert_event(const char *format, uint32_t number)
{
    char text[128];
    (void)snprintf(text, sizeof text, "history restore point %u %s", (unsigned)number, format);
    assert_true(nodes_said(nodes_host(nodes), text));
}

/* The page store has 12,032 slots. */
static void test_nothing_is_dropped_while_a_third_of_the_disk_is_free(void **state)
{
    (void)state;
    const struct node *node = nodes_host(nodes)->node;
    (void)rest();
    for (unsigned i = 0; i < 8; i++) {
        (void)fill_and_keep(900, i % 2 == 0 ? "-" : "+");
    }
    settle();
    assert_true(store_points_slots(node->store) > 12032 / 2);
    assert_int_equal(node->keeper.list.count, 8);
    assert_true(all_hold_all(nodes));
    assert_says(nodes_ask(nodes_host(nodes), "moments"), "short_ms 0 ");
}

static void test_oldest_scheduled_moments_go_for_room_with_an_event(void **state)
{
    (void)state;
    const struct node *node = nodes_host(nodes)->node;
    (void)rest();
    const uint32_t named = fill_and_keep(1100, "named"), undo = fill_and_keep(1100, "-");
    const uint32_t oldest = fill_and_keep(1100, "+");
    for (unsigned i = 0; i < 7; i++) {
        (void)fill_and_keep(1100, "+");
    }
    settle();
    assert_true(store_points_slots(node->store) <= store_points_slots_max(node->store));
    assert_true(is_held(named) && is_held(undo) && is_held(oldest + 1));
    assert_null(restore_point_in(&node->keeper.list, oldest));
    assert_event("(scheduled) is dropped: the disks are nearly full", oldest);
    assert_int_not_equal(node->keeper.list.short_ms, 0);
    assert_says(nodes_ask(nodes_host(nodes), "status"), " lost 0 oldest 0\n");
}

static void test_room_is_made_though_a_moment_is_always_due(void **state)
{
    (void)state;
    struct nodes_node *host = nodes_host(nodes);
    assert_string_equal(nodes_ask(host, "moments every 100"), "ok\n");
    for (uint8_t i = 0; i < 12; i++) {
        fill_pages(1400, i + 1);
        uint32_t number = host->node->keeper.list.last_number;
        for (unsigned turn = 0; host->node->keeper.list.last_number == number; turn++) {
            assert_true(turn < TURNS);
            nodes_turn(nodes);
        }
    }
    assert_int_not_equal(host->node->keeper.list.short_ms, 0);
    assert_int_equal(host->node->keeper.short_ms, 0);
}

static void test_name_is_refused_rather_than_another_one_lost(void **state)
{
    (void)state;
    (void)rest();
    for (uint8_t i = 0; i < 7; i++) {
        (void)fill_and_keep(1400, (const char[]){(char)('a' + i), 0});
    }
    fill_pages(1400, 0xff);
    (void)rest();
    assert_says(request("moments keep 1000 more"), "error NO_SPACE");
    settle();
    assert_int_equal(nodes_host(nodes)->node->keeper.list.count, 7);
    assert_true(all_hold_all(nodes));
    assert_says(request("moments drop 1"), "dropped 1");
    (void)keep("more");
}

static bool leader_gives_checkpoint(const struct nodes *all)
{
    (void)all;
    return store_pinned(nodes_host(nodes)->node->store) != NULL;
}

static void test_name_without_room_does_not_interrupt_a_rebuild(void **state)
{
    (void)state;
    (void)rest();
    for (uint8_t i = 0; i < 7; i++) {
        (void)fill_and_keep(1400, (const char[]){(char)('a' + i), 0});
    }
    fill_pages(1400, 0xff);
    (void)rest();
    struct nodes_node *node = follower();
    nodes_power_cut(node);
    memset(node->fake.disk.current, 0, DISK_LOG_OFFSET);
    memset(node->fake.disk.durable, 0, DISK_LOG_OFFSET);
    nodes_power_on(node);
    assert_true(nodes_run(nodes, TURNS, leader_gives_checkpoint));
    assert_says(request("moments keep 1000 more"), "error NO_SPACE");
    assert_false(nodes_said(nodes_host(nodes), "kept for a peer is given up"));
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
}

static void test_rewind_without_room_for_its_undo_is_refused(void **state)
{
    (void)state;
    (void)rest();
    const uint32_t target = fill_and_keep(2500, "a");
    for (unsigned i = 0; i < 3; i++) {
        (void)fill_and_keep(2500, "-");
    }
    fill_pages(2000, 0xff);
    const uint64_t now = rest();
    assert_says(request("rewind 1000 %u", target), "error NO_SPACE");
    assert_int_equal(nodes_host(nodes)->node->keeper.list.count, 4);
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    assert_says(request("moments drop %u", target + 1), "dropped 1");
    const uint32_t undo = go_back(target);
    (void)go_back(undo);
    assert_all_count(now);
}

static void test_rewind_makes_room_but_not_with_its_target(void **state)
{
    (void)state;
    (void)rest();
    const uint32_t target = fill_and_keep(2500, "+"), other = fill_and_keep(2500, "+");
    (void)fill_and_keep(2500, "a");
    (void)fill_and_keep(2500, "-");
    fill_pages(2000, 0xff);
    (void)rest();
    const uint32_t undo = go_back(target);
    assert_true(is_held(target) && is_held(undo));
    assert_false(is_held(other));
}

static void test_checkpoint_costs_scheduled_then_held_then_undo_then_named(void **state)
{
    (void)state;
    (void)rest();
    const uint32_t named = fill_and_keep(1500, "named"), undo = fill_and_keep(1500, "-");
    const uint32_t held = fill_and_keep(1500, "+"), scheduled = fill_and_keep(1500, "+");
    const uint32_t order[] = {scheduled, held, undo, named};
    assert_says(request("moments hold 5 %u", held), "readers 1");
    fill_and_save(1500, 0xff);
    for (unsigned i = 0; i < 4; i++) {
        assert_true(is_held(order[i]));
        while (is_held(order[i])) {
            assert_true(keeper_sacrifice(nodes_host(nodes)->node, MOMENT_RANK_NAMED));
            nodes_turn(nodes);
        }
    }
}

static void test_lost_name_is_reported_until_it_is_dropped(void **state)
{
    (void)state;
    (void)rest();
    const uint32_t small = keep("small"), first = fill_and_keep(2500, "first");
    for (uint8_t i = 0; i < 3; i++) {
        (void)fill_and_keep(2500, (const char[]){(char)('a' + i), 0});
    }
    fill_and_save(2500, 0xff);
    assert_true(is_held(small) && is_held(first + 1));
    assert_event("(first) is dropped from the disk of node 1, which is full", first);
    assert_event("(first) is lost", first);
    cut_all_power();
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    assert_says(nodes_ask(nodes_host(nodes), "status"), " lost 1 oldest 2\n");
    assert_says(request("moments drop %u", first), "dropped 1");
    assert_says(nodes_ask(nodes_host(nodes), "status"), " lost 0 oldest 0\n");
}

static void test_name_is_not_lost_while_a_node_may_have_it(void **state)
{
    (void)state;
    uint64_t then;
    const uint32_t number = keep_and_go_on("a", &then);
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    struct nodes_node *absent = follower();
    nodes_power_cut(absent);
    store_moment_forget(other_follower()->node->store, number);
    store_moment_forget(nodes_host(nodes)->node->store, number);
    (void)nodes_run(nodes, 200, NULL);
    assert_says(nodes_ask(nodes_host(nodes), "status"), " lost 0 oldest 0\n");
    nodes_power_on(absent);
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    for (unsigned node = 1; node <= nodes->count; node++) {
        store_moment_forget(nodes->node[node].node->store, number);
    }
    (void)nodes_run(nodes, 200, NULL);
    assert_says(nodes_ask(nodes_host(nodes), "status"), " lost 1 oldest 1\n");
}

static void test_held_moment_outlasts_the_schedule_and_others_until_released(void **state)
{
    (void)state;
    struct nodes_node *host = nodes_host(nodes);
    (void)rest();
    const uint32_t number = fill_and_keep(1200, "+");
    assert_says(request("moments hold 5 %u", number), "readers 1");
    assert_says(request("moments hold 6 %u", number), "readers 2");
    assert_says(request("moments hold 6 %u", number), "readers 2");
    assert_says(request("moments release 5 %u", number), "readers 1");
    assert_string_equal(nodes_ask(host, "moments every 100"), "ok\n");
    for (unsigned i = 0; i < 12; i++) {
        (void)fill_and_keep(1200, "+");
    }
    assert_null(strstr(nodes_ask(host, "moments"), "short_ms 0 "));
    assert_true(is_held(number));
    assert_int_equal(number, 1);
    assert_says(nodes_ask(host, "moments release 6 1"), "readers 0");
    for (unsigned i = 0; i < 12 && is_held(number); i++) {
        (void)fill_and_keep(1200, "+");
    }
    assert_false(is_held(number));
}

static void test_full_list_drops_scheduled_before_undo_points_with_an_event(void **state)
{
    (void)state;
    const struct moment_list *list = &nodes_host(nodes)->node->keeper.list;
    (void)rest();
    const uint32_t undo = keep("-"), scheduled = keep("+");
    while (list->count < MOMENTS_MAX) {
        (void)keep("-");
    }
    (void)keep("-");
    assert_non_null(restore_point_in(list, undo));
    assert_event("(scheduled) is dropped: the list of restore points is full", scheduled);
    (void)go_back(undo);
    assert_non_null(restore_point_in(list, undo));
    assert_event("(upgrade) is dropped: the list of restore points is full", scheduled + 1);
}

/* -- formats, and what is refused -- */

static void test_disks_have_a_table_only_with_restore_points(void **state)
{
    (void)state;
    uint32_t named = keep("named");
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    assert_versions(follower(), DISK_VERSION + 1);
    assert_says(request("moments drop %u", named), "dropped 1");
    (void)nodes_run(nodes, 300, NULL);
    for (unsigned number = 1; number <= nodes->count; number++) {
        const struct node *node = nodes->node[number].node;
        assert_versions(&nodes->node[number], DISK_VERSION);
        assert_true(store_checkpoint(node->store)->raft_index >= node->keeper.list_index);
    }
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    assert_says(nodes_ask(follower(), "moments"), "moments count 0 takes 0 ");
}

static void test_first_moment_and_a_retention_need_no_absent_node(void **state)
{
    (void)state;
    struct nodes_node *node = follower();
    nodes_power_cut(node);
    (void)nodes_run(nodes, 10, NULL);
    const uint32_t number = keep("first");
    assert_says(request("moments retention 5 60"), "set 1");
    nodes_power_on(node);
    assert_true(nodes_run(nodes, TURNS, all_hold_all));
    assert_true(store_moment_held(node->node->store, number));
    assert_says(nodes_ask(node, "moments"), "every_min 5 keep_min 60");
}

static void assert_all_say(const char *part)
{
    assert_true(nodes_run(nodes, TURNS, nodes_whole));
    (void)nodes_run(nodes, 300, NULL);
    for (unsigned number = 1; number <= nodes->count; number++) {
        assert_says(nodes_ask(&nodes->node[number], "moments"), part);
    }
}

static void test_retention_survives_power_a_lost_disk_and_a_rewind(void **state)
{
    (void)state;
    assert_says(request("moments retention 30 120"), "set 1");
    assert_all_say("every_ms 1800000 ");
    cut_all_power();
    assert_all_say("every_min 30 keep_min 120");
    struct nodes_node *node = follower();
    nodes_power_cut(node);
    memset(node->fake.disk.durable, 0, DISK_LOG_OFFSET);
    memset(node->fake.disk.current, 0, DISK_LOG_OFFSET);
    nodes_power_on(node);
    assert_all_say("every_min 30 keep_min 120");
    const uint32_t number = keep("-");
    assert_says(request("moments retention 5 60"), "set 1");
    (void)go_back(number);
    assert_all_say("every_min 5 keep_min 60");
    assert_says(request("moments retention 10 20160"), "set 1");
    assert_all_say("every_ms 600000 ");
}

static void test_retention_expires_only_scheduled_points_also_at_rest(void **state)
{
    (void)state;
    const struct moment_list *list = &nodes_host(nodes)->node->keeper.list;
    const uint32_t named = keep("mine"), undo = keep("-");
    assert_says(request("moments retention 10 60"), "set 1");
    assert_string_equal(nodes_ask(nodes_host(nodes), "moments every 100"), "ok\n");
    work(500);
    (void)rest();
    assert_true(list->count > 3);
    (void)nodes_run(nodes, 2000, NULL);
    assert_int_equal(list->count, 3);
    assert_int_equal(list->moments[0].number, named);
    assert_int_equal(list->moments[1].number, undo);

    assert_says(request("moments retention 10 4320"), "set 1");
    work(300);
    (void)rest();
    (void)nodes_run(nodes, 2000, NULL);
    assert_true(list->count > 3);
    nodes_host(nodes)->node->keeper.newest_since_ns -= 432ull * 100 * 1000000ull;
    (void)nodes_run(nodes, 2000, NULL);
    assert_int_equal(list->count, 3);
}

static void test_bad_requests_are_refused(void **state)
{
    (void)state;
    static const char *const lines[] = {"moments ",
                                        "momentsx",
                                        "moments keep 1",
                                        "moments keep 0 a",
                                        "moments keep 1 9a",
                                        "moments keep 1 a b",
                                        "moments keep x a",
                                        "moments drop 0",
                                        "moments drop 4294967296",
                                        "moments every 99",
                                        "moments retention 0 60",
                                        "moments retention 1 59",
                                        "moments retention 61 60",
                                        "moments hold 1",
                                        "moments hold 0 1",
                                        "moments release 1 0",
                                        "rewind 1",
                                        "rewind 1 0",
                                        "rewind 1 1 1",
                                        "rewind 99999999999999999999 1",
                                        "moments keep 1 abcdefghijklmnopqrstuvwxyzabcdef"};
    for (unsigned i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        assert_says(nodes_ask(nodes_host(nodes), lines[i]), "error INVALID");
    }
    assert_says(request("rewind 5 1"), "error NOT_FOUND");
    for (unsigned i = 0; i < MOMENTS_MAX + 2; i++) {
        char name[MOMENT_NAME_BYTES];
        (void)snprintf(name, sizeof name, "a%030u", i);
        (void)keep(i < MOMENTS_NAMED_MAX ? name : "-");
        if (i == 0) {
            assert_says(request("moments keep 7777 %s", name), "error REFUSED");
        }
    }
    assert_says(request("moments keep 7778 one-more"), "error FULL");
    assert_says(nodes_ask(nodes_host(nodes), "moments"), "moments count 60 ");
}

#define OF_THREE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
#define OF_ONE(test) cmocka_unit_test_setup_teardown(test, set_up_one, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        OF_THREE(test_rewind_takes_all_nodes_back_and_can_be_taken_back),
        OF_ONE(test_rewind_takes_all_nodes_back_and_can_be_taken_back),
        OF_THREE(test_rewind_begins_a_history_once_and_no_clock_goes_back),
        OF_THREE(test_rewind_is_done_once_whenever_the_power_fails),
        OF_THREE(test_rewind_brings_a_stopped_world_back),
        OF_THREE(test_rewind_repairs_a_damaged_page_from_the_only_good_copy),
        OF_THREE(test_follower_with_a_rotten_moment_takes_the_leaders_checkpoint),
        OF_THREE(test_node_that_lacks_the_moment_and_must_lead_gives_way),
        OF_ONE(test_rewind_to_a_rotten_moment_leaves_the_world_as_it_is),
        OF_THREE(test_blank_disk_gets_all_moments_and_no_more_room_is_taken),
        OF_THREE(test_node_that_was_off_keeps_and_goes_back_from_the_log),
        OF_THREE(test_leader_fetches_the_target_of_a_rewind_first),
        OF_THREE(test_follower_fetches_the_target_of_a_rewind_first),
        OF_THREE(test_only_holder_serves_two_nodes_in_turn),
        OF_THREE(test_fetch_resumes_without_a_pause_after_the_receiver_yields),
        OF_THREE(test_fetch_resumes_without_a_pause_after_the_sender_yields),
        OF_THREE(test_moments_keep_themselves_but_not_at_rest),
        OF_ONE(test_no_moment_is_due_while_the_clock_is_behind_the_last),
        OF_ONE(test_nothing_is_dropped_while_a_third_of_the_disk_is_free),
        OF_ONE(test_oldest_scheduled_moments_go_for_room_with_an_event),
        OF_ONE(test_room_is_made_though_a_moment_is_always_due),
        OF_ONE(test_name_is_refused_rather_than_another_one_lost),
        OF_THREE(test_name_without_room_does_not_interrupt_a_rebuild),
        OF_ONE(test_rewind_without_room_for_its_undo_is_refused),
        OF_ONE(test_rewind_makes_room_but_not_with_its_target),
        OF_ONE(test_checkpoint_costs_scheduled_then_held_then_undo_then_named),
        OF_ONE(test_lost_name_is_reported_until_it_is_dropped),
        OF_THREE(test_name_is_not_lost_while_a_node_may_have_it),
        OF_ONE(test_held_moment_outlasts_the_schedule_and_others_until_released),
        OF_ONE(test_full_list_drops_scheduled_before_undo_points_with_an_event),
        OF_THREE(test_disks_have_a_table_only_with_restore_points),
        OF_THREE(test_first_moment_and_a_retention_need_no_absent_node),
        OF_THREE(test_retention_survives_power_a_lost_disk_and_a_rewind),
        OF_ONE(test_retention_expires_only_scheduled_points_also_at_rest),
        OF_ONE(test_bad_requests_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
