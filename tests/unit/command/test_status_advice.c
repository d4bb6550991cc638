/* Each state that nodes and clusters can be in, with what `eidolon status` advises
 * (cluster-sim/command/nodes/status/judge.h, status_advice.h). No advice may cost data. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/nodes/status/judge.h"
#include "cluster-sim/command/status/status_advice.h"
#include "include/release.h"
#include "tests/unit/support/test.h"

/* What a node can tell of itself, or what is known of one that tells nothing. */
struct node_case {
    const char *name;
    const char *disk, *reason; /* as include/agent/management.h has them */
    const char *health;
    bool down, silent, joining, filling, host_silent, never_seen, is_replaced;
};

static const struct node_case well = {.name = "well"};

static const struct node_case conditions[] = {
    {.name = "well"},
    {.name = "down", .down = true},
    {.name = "silent", .silent = true},
    {.name = "joining", .joining = true},
    {.name = "filling", .filling = true, .health = "slow"},
    {.name = "slow disk", .health = "slow"},
    {.name = "dead disk", .health = "silent"},
    {.name = "refusing disk", .health = "refusing"},
    {.name = "full host", .disk = "failed", .reason = "a write failed"},
    {.name = "damaged", .disk = "corrupt", .reason = "neither superblock verifies"},
    {.name = "blank", .disk = "blank", .reason = "the disk is blank"},
    {.name = "newer world", .disk = "foreign", .reason = "the world has record version 9"},
    {.name = "newer disk", .disk = "foreign", .reason = "written by another version"},
    {.name = "foreign", .disk = "foreign", .reason = "the disk belongs to another cluster"},
    {.name = "cut short", .disk = "small", .reason = "the disk has 1 MiB"},
    {.name = "no host", .down = true, .host_silent = true},
    {.name = "never seen", .down = true, .host_silent = true, .never_seen = true},
    {.name = "recovered without",
     .down = true,
     .host_silent = true,
     .never_seen = true,
     .is_replaced = true},
};
enum { CONDITIONS = sizeof conditions / sizeof conditions[0], ON_ONE_MACHINE = CONDITIONS - 3 };

struct bench {
    struct cluster cluster;
    struct cluster_status status;
    char *text; /* what is advised */
    size_t bytes;
};

static struct bench bench;

static void set_up(unsigned nodes, bool on_hosts)
{
    static const char *const names[] = {"a", "root@b", "c"};
    free(bench.text);
    bench = (struct bench){
        .cluster = {.members = node_set_up_to(nodes), .shown = "plant", .id = {0xab, 0xcd}}};
    bench.status.background_alive = true;
    for (unsigned node = 0; node < nodes && on_hosts; node++) {
        strcpy(bench.cluster.hosts.names[node], names[node]);
        bench.cluster.hosts.count++;
    }
}

static bool takes_part(const struct node_case *condition)
{
    return !condition->down && !condition->silent && condition->disk == NULL && !condition->joining;
}

static void set(unsigned number, const struct node_case *condition)
{
    struct node_status *node = &bench.status.nodes[number];
    *node = (struct node_status){
        .pid = condition->down ? 0 : 100,
        .answered = !condition->down && !condition->silent,
        .host_silent = condition->host_silent,
        .never_seen = condition->never_seen,
        .is_replaced = condition->is_replaced,
        .voter = takes_part(condition),
        .release = RELEASE_TEXT,
        .term = 3,
        .disk_takes_us = 90000,
        .disk_others_us = 100,
    };
    strcpy(node->disk_state, condition->disk == NULL ? "ok" : condition->disk);
    strcpy(node->disk_health, condition->health == NULL ? "ok" : condition->health);
    strcpy(node->role, takes_part(condition) ? "follower" : "joining");
    strcpy(node->world_state, condition->filling ? "filling" : "standby");
    if (condition->disk != NULL) {
        (void)snprintf(node->reason, sizeof node->reason, "disk %s: %s", condition->disk,
                       condition->reason);
    }
    if (!node->answered) {
        strcpy(node->absence, "why it is so");
    }
}

/* The first node that takes part leads, if a majority does. */
static void elect(void)
{
    struct node_status *nodes = bench.status.nodes, *leader = NULL;
    unsigned voters = 0;
    for (unsigned node = cluster_size(&bench.cluster); node >= 1; node--) {
        leader = nodes[node].voter ? &nodes[node] : leader;
        voters += nodes[node].voter;
    }
    if (leader == NULL || voters < cluster_quorum(&bench.cluster)) {
        return;
    }
    FOR_EACH_NODE (node, bench.cluster.members) {
        nodes[node].majority = nodes[node].voter;
        leader->peers[node] = (struct node_peer){.known = true, .link = nodes[node].answered};
    }
    strcpy(leader->role, "leader");
    strcpy(leader->world_state, "running");
    leader->world_host = true;
}

static const char *advise(void)
{
    FILE *to = open_memstream(&bench.text, &bench.bytes);
    assert_non_null(to);
    bench.status.blind = status_is_blind(&bench.cluster, &bench.status);
    status_judge(&bench.cluster, &bench.status);
    status_advise(&bench.cluster, &bench.status, to);
    assert_int_equal(fclose(to), 0);
    return bench.text;
}

/* What is advised where one node is so and all others are well. */
static const char *advice_for(unsigned nodes, bool on_hosts, const char *name)
{
    const struct node_case *condition = &well;
    for (unsigned at = 0; at < CONDITIONS; at++) {
        condition = strcmp(conditions[at].name, name) == 0 ? &conditions[at] : condition;
    }
    assert_true(condition != &well);
    set_up(nodes, on_hosts);
    for (unsigned node = 1; node < nodes; node++) {
        set(node, &well);
    }
    set(nodes, condition);
    elect();
    return advise();
}

static void assert_said(const char *text, const char *words)
{
    if (strstr(text, words) == NULL) {
        fail_msg("`%s` is not said in:\n%s", words, text);
    }
}

static void assert_unsaid(const char *text, const char *words)
{
    if (strstr(text, words) != NULL) {
        fail_msg("`%s` is said in:\n%s", words, text);
    }
}

/* --- One node of three, all others well --- */

TEST(test_status_advice_names_what_each_node_needs)
{
    static const struct {
        const char *condition, *words;
        enum cluster_state state;
    } expected[] = {
        {"down", "node 3 is down; start it: eidolon node start plant 3", CLUSTER_DEGRADED},
        {"silent", "eidolon log plant 3", CLUSTER_DEGRADED},
        {"joining", "it becomes a voter by itself", CLUSTER_DEGRADED},
        {"slow disk", "its disk is slow: it takes 90.0 ms", CLUSTER_DEGRADED},
        {"dead disk", "look at what holds plant/node3/disk.img", CLUSTER_DEGRADED},
        {"refusing disk", "its disk reports errors", CLUSTER_DEGRADED},
        {"full host", "eidolon node stop plant 3; eidolon node start plant 3", CLUSTER_DEGRADED},
        {"damaged", "a majority of the others repairs it", CLUSTER_DEGRADED},
        {"newer world", "its disk is whole", CLUSTER_DEGRADED},
        {"newer disk", "eidolon upgrade plant", CLUSTER_DEGRADED},
        {"foreign", "put its own disk back, as plant/node3/disk.img", CLUSTER_DEGRADED},
        {"cut short", "put its own disk back, as plant/node3/disk.img", CLUSTER_DEGRADED},
    };
    for (unsigned at = 0; at < sizeof expected / sizeof expected[0]; at++) {
        assert_said(advice_for(3, false, expected[at].condition), expected[at].words);
        assert_int_equal(bench.status.state, expected[at].state);
    }
}

TEST(test_status_advice_names_the_processor_that_a_linux_world_needs)
{
    set_up(3, false);
    for (unsigned node = 1; node <= 3; node++) {
        set(node, &well);
    }
    strcpy(bench.status.nodes[2].lacks, "smep,smap");
    elect();
    assert_string_equal(advise(), ""); /* other worlds run there */
    bench.cluster.world_program = BOOT_WORLD_LINUX;
    free(bench.text);
    assert_said(advise(), "node 2: its processor lacks smep,smap");
    assert_said(bench.text, "the model " ACCEL_PROCESSOR);
    assert_int_equal(bench.status.state, CLUSTER_DEGRADED);
}

TEST(test_status_advice_reading_node_has_no_slow_disk)
{
    assert_string_equal(advice_for(3, false, "filling"), "");
    assert_int_equal(bench.status.state, CLUSTER_OK);
}

TEST(test_status_advice_paths_are_those_of_the_host)
{
    assert_said(advice_for(3, true, "dead disk"),
                "/var/lib/eidolon/abcd0000-node3/node3/disk.img of c");
    assert_unsaid(bench.text, "plant/node3");
}

TEST(test_status_advice_host_that_was_never_seen_is_to_be_deployed)
{
    assert_said(advice_for(3, true, "never seen"), "eidolon deploy plant c");
    assert_said(advice_for(3, true, "no host"), "systemctl status");
    assert_unsaid(bench.text, "deploy");
}

TEST(test_status_advice_disk_from_before_recover_is_saved_before_deploy)
{
    assert_unsaid(advice_for(3, true, "never seen"), "recover");
    assert_said(advice_for(3, true, "recovered without"),
                "first save it, as root there: eidolon backup /var/lib/eidolon/abcd0000-node3 ");
}

/* --- A cluster --- */

TEST(test_status_advice_directory_without_any_host_may_be_outdated)
{
    assert_unsaid(advice_for(3, true, "no host"), "all replaced");
    assert_said(advice_for(1, true, "no host"), "name a current one: eidolon deploy plant HOST");
}

TEST(test_status_advice_before_the_first_deploy_is_to_deploy)
{
    set_up(3, true);
    for (unsigned node = 1; node <= 3; node++) {
        set(node, &conditions[CONDITIONS - 1]);
    }
    assert_said(advise(), "eidolon deploy plant");
    assert_unsaid(bench.text, "quorum");
    assert_int_equal(bench.status.state, CLUSTER_STOPPED);
}

TEST(test_status_advice_without_quorum_no_disk_is_slow)
{
    set_up(3, false);
    set(1, &(struct node_case){.health = "slow"});
    set(2, &conditions[1]);
    set(3, &conditions[1]);
    assert_unsaid(advise(), "slow");
    assert_said(bench.text, "no quorum");
}

/* `name`: how two of three nodes are. */
static const char *advice_for_two(const char *name)
{
    (void)advice_for(3, true, name);
    bench.status.nodes[2] = bench.status.nodes[3];
    bench.status.leader = 0;
    for (unsigned node = 1; node <= 3; node++) {
        bench.status.nodes[node].majority = false;
    }
    free(bench.text);
    return advise();
}

TEST(test_status_advice_without_most_disks_names_recover_and_promises_nothing)
{
    static const char *const lost[] = {"joining", "damaged", "no host"};
    for (unsigned at = 0; at < sizeof lost / sizeof lost[0]; at++) {
        assert_said(advice_for_two(lost[at]), "eidolon recover plant");
        assert_unsaid(bench.text, "by itself");
        assert_unsaid(advice_for(3, true, lost[at]), "recover");
    }
    assert_unsaid(advice_for_two("full host"), "recover");
}

TEST(test_status_advice_only_node_with_a_newer_disk_keeps_it)
{
    static const char *const names[] = {"newer disk", "newer world"};
    for (unsigned at = 0; at < 2; at++) {
        assert_said(advice_for(1, false, names[at]), "its disk is whole");
        assert_said(bench.text, "eidolon upgrade plant");
        assert_unsaid(bench.text, "lost");
        assert_unsaid(bench.text, "create");
    }
}

TEST(test_status_advice_only_node_without_its_disk_gets_it_back)
{
    static const char *const names[] = {"blank", "damaged", "foreign", "cut short"};
    for (unsigned at = 0; at < sizeof names / sizeof names[0]; at++) {
        assert_said(advice_for(1, false, names[at]), "plant/node1/disk.img");
        assert_said(bench.text, "eidolon restore FILE OTHER");
    }
}

TEST(test_status_advice_world_reset_says_what_it_removes_and_how_to_keep_it)
{
    set_up(1, false);
    set(1, &well);
    elect();
    strcpy(bench.status.nodes[1].world_state, "stopped");
    const char *text = advise();
    assert_said(text, "eidolon backup plant FILE");
    assert_said(text, "removes all that this one holds: eidolon world reset plant");
    assert_true(strstr(text, "backup") < strstr(text, "world reset"));
}

/* --- All of them --- */

/* Is a majority well without `node`? */
static bool others_are_well(const unsigned *chosen, unsigned nodes, unsigned node)
{
    unsigned count = 0;
    for (unsigned other = 1; other <= nodes; other++) {
        count += other != node && takes_part(&conditions[chosen[other]]) &&
                 (conditions[chosen[other]].health == NULL || conditions[chosen[other]].filling);
    }
    return count > nodes / 2;
}

static void check_state(const unsigned *chosen, unsigned nodes, bool on_hosts)
{
    set_up(nodes, on_hosts);
    for (unsigned node = 1; node <= nodes; node++) {
        set(node, &conditions[chosen[node]]);
    }
    elect();
    const char *text = advise();
    assert_unsaid(text, "destroy");
    assert_unsaid(text, "--erase");
    assert_unsaid(text, "world reset");
    assert_unsaid(text, "@");
    for (unsigned node = 1; node <= nodes; node++) {
        char words[64];
        (void)snprintf(words, sizeof words, "lose-disk plant %u", node);
        if (strstr(text, words) != NULL && !others_are_well(chosen, nodes, node)) {
            fail_msg("nodes are %s, %s, %s, and the disk of node %u is given up:\n%s",
                     conditions[chosen[1]].name, conditions[chosen[2]].name,
                     conditions[chosen[3]].name, node, text);
        }
    }
    if (bench.status.state != CLUSTER_OK && bench.bytes == 0) {
        fail_msg("nothing is advised where nodes are %s, %s, %s", conditions[chosen[1]].name,
                 conditions[chosen[2]].name, conditions[chosen[3]].name);
    }
}

TEST(test_status_advice_no_state_of_three_nodes_costs_data)
{
    unsigned chosen[4] = {0};
    for (unsigned count = 0; count < 2 * CONDITIONS * CONDITIONS * CONDITIONS; count++) {
        unsigned rest = count / 2, kinds = count % 2 != 0 ? CONDITIONS : ON_ONE_MACHINE;
        bool there = true;
        for (unsigned node = 1; node <= 3; node++, rest /= CONDITIONS) {
            chosen[node] = rest % CONDITIONS;
            there = there && chosen[node] < kinds;
        }
        if (there) {
            check_state(chosen, 3, count % 2 != 0);
        }
    }
}

TEST(test_status_advice_no_state_of_one_node_costs_data)
{
    for (unsigned at = 0; at < CONDITIONS; at++) {
        const unsigned chosen[4] = {0, at, 0, 0};
        check_state(chosen, 1, at >= ON_ONE_MACHINE);
        assert_unsaid(bench.text, "lose-disk");
    }
}

static int tear_down(void **state)
{
    (void)state;
    free(bench.text);
    return 0;
}

/* --- With a roster --- */

/* Nodes 1 to 3 are meant to vote, and 4 is the spare. All but `idle` vote. */
static void set_up_spare(unsigned idle, const struct node_case *third, bool is_ready)
{
    struct node_status *nodes = bench.status.nodes;
    set_up(4, false);
    bench.cluster.generation = 2;
    bench.cluster.spares = node_set_of(4);
    FOR_EACH_NODE (node, bench.cluster.members) {
        set(node, node == 3 ? third : &well);
    }
    elect();
    nodes[idle].voter = false;
    status_roster_take(&nodes[1].roster, "roster generation 2 keys 1 removed 0 ready 1 settled 1");
    FOR_EACH_NODE (node, bench.cluster.members) {
        char line[128];
        (void)snprintf(line, sizeof line,
                       "member %u wanted %s actual %s lead any generation 2 ready %d", node,
                       node == 4 ? "spare" : "voter", node == idle ? "standby" : "voter", is_ready);
        status_roster_take(&nodes[1].roster, line);
    }
}

static void assert_degraded(const char *advice)
{
    assert_non_null(strstr(advise(), advice));
    assert_int_equal(bench.status.state, CLUSTER_DEGRADED);
}

TEST(test_status_advice_spare_is_well_only_when_ready)
{
    set_up_spare(4, &well, true);
    assert_string_equal(advise(), "");
    set_up_spare(4, &well, false);
    assert_degraded("node 4: not a spare yet: it catches up with the others\n");
}

TEST(test_status_advice_replaced_voter_is_a_spare)
{
    set_up_spare(3, &well, true);
    assert_string_equal(advise(), "");
    assert_int_equal(status_spares(&bench.cluster, &bench.status), node_set_of(3));
}

TEST(test_status_advice_unfinished_change_names_its_command)
{
    set_up_spare(4, &well, true);
    bench.status.nodes[1].roster.is_settled = false;
    assert_degraded("`node add`");
    set_up_spare(4, &well, true);
    bench.cluster.leaving = bench.cluster.spares;
    bench.cluster.spares = 0;
    assert_degraded("eidolon node remove plant 4");
    set_up_spare(4, &(struct node_case){.disk = "foreign", .reason = "removed"}, true);
    bench.status.nodes[3].roster.is_removed = true;
    assert_degraded("`keys rotate`");
    assert_null(strstr(bench.text, "lose-disk"));
}

TEST(test_status_advice_suspended_node_is_saved_before_it_joins)
{
    set_up(3, true);
    set(1, &well);
    set(2, &well);
    set(3, &(struct node_case){.down = true, .host_silent = true, .never_seen = true});
    elect();
    status_roster_take(&bench.status.nodes[2].roster, "lineage suspended 0 hears_suspended 10");
    assert_degraded("node 3: it is suspended");
    assert_non_null(strstr(bench.text, "as root on c: eidolon backup /var/lib/eidolon/"));
    assert_non_null(strstr(bench.text, "eidolon deploy plant c\n"));
    assert_null(strstr(bench.text, "node 1:")); /* anybody can make the nodes hear that */
}

TEST(test_status_advice_spare_does_not_make_a_disk_dispensable)
{
    const struct node_case slow = {.health = "slow"};
    set_up_spare(4, &slow, true);
    assert_degraded("lose-disk plant 3");
    set_up_spare(4, &slow, true);
    set(2, &(struct node_case){.down = true});
    assert_null(strstr(advise(), "lose-disk"));
}

TEST(test_status_node_of_a_silent_host_is_up_only_once_it_votes)
{
    for (unsigned votes = 0; votes <= 1; votes++) {
        set_up(3, true);
        set(1, &well);
        set(2, &well);
        set(3, &(struct node_case){.down = true, .host_silent = true});
        elect();
        bench.status.nodes[1].peers[3] =
            (struct node_peer){.known = true, .link = true, .is_voter = votes == 1};
        (void)advise();
        assert_int_equal(bench.status.nodes[3].state, votes == 1 ? NODE_UP : NODE_JOINING);
    }
}

int main(void)
{
    command_name_set("eidolon");
    return tests_run(NULL, tear_down);
}
