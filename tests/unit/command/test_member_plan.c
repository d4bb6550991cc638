/* Plans of `node add`, `remove` and `replace`. A cluster is written with a letter for each number:
 * Voter, Spare, Leaving or `-`, in lower case if the node is down. Node 1 is on host `a`. */
#include <ctype.h>
#include <stdio.h>

#include "cluster-sim/command/fleet/members/plan.h"
#include "cluster-sim/command/nodes/roster/choice.h"
#include "tests/unit/support/test.h"

static const char letters[] = "-VSL";
static struct plan_facts facts;
static struct member_plan plan;
static char refusal[PLAN_REFUSAL_BYTES];

static void given(const char *cluster)
{
    facts = (struct plan_facts){.leader = 1};
    for (unsigned at = 0; cluster[at] != '\0'; at++) {
        struct plan_member *member = &facts.members[at];
        member->entry.role = (uint8_t)(strchr(letters, toupper(cluster[at])) - letters);
        if (member->entry.role != ROSTER_NONE) {
            member->entry.mac[5] = member->entry.key[0] = (uint8_t)(at + 1);
            (void)snprintf(member->host, sizeof member->host, "root@%c", 'a' + at);
        }
        facts.voting |= member->entry.role == ROSTER_VOTER ? node_set_of(at + 1) : 0;
        facts.ready |= cluster[at] == 'V' || cluster[at] == 'S' ? node_set_of(at + 1) : 0;
    }
}

/* Each letter of `arguments` is a word, but `+` is --spare. */
static enum outcome request(enum plan_verb verb, const char *arguments)
{
    char texts[8][2] = {0}, *words[8];
    struct plan_request wish = {.verb = verb, .words = words};
    for (; *arguments != '\0' && *arguments != '+'; arguments++, wish.word_count++) {
        words[wish.word_count] = texts[wish.word_count];
        words[wish.word_count][0] = *arguments;
    }
    wish.is_spare = *arguments == '+';
    return member_plan_make(&facts, &wish, &plan, refusal);
}

static const char *steps(void)
{
    static char text[32];
    char *end = text;
    for (unsigned step = 0; step < plan.step_count; step++) {
        end = stpcpy(end, step > 0 ? " " : "");
        for (unsigned at = 0; at < ROSTER_NODES_MAX; at++) {
            *end++ = letters[plan.roles[step][at]];
        }
    }
    *end = '\0';
    return text;
}

static void expect(const char *cluster, enum plan_verb verb, const char *words, const char *rosters)
{
    given(cluster);
    assert_string_equal(request(verb, words) == OUTCOME_OK ? steps() : refusal, rosters);
}

static void expect_refusal(const char *cluster, enum plan_verb verb, const char *words,
                           enum outcome code, const char *reason)
{
    given(cluster);
    assert_int_equal(request(verb, words), code);
    assert_string_equal(strstr(refusal, reason) != NULL ? reason : refusal, reason);
}

TEST(test_add_fills_gaps_and_keeps_the_voters_odd)
{
    expect("-V", PLAN_ADD, "xy", "VVV--");
    expect("VVV", PLAN_ADD, "x+", "VVVS-");
    expect("VS", PLAN_ADD, "x", "VVV--");
    expect("VSS", PLAN_ADD, "bc", "VVV--");
    expect_refusal("VVV", PLAN_ADD, "x", OUTCOME_USAGE, "not 4");
    expect_refusal("Vs", PLAN_ADD, "x", OUTCOME_USAGE, "not 2");
    expect_refusal("VVVS", PLAN_ADD, "xy", OUTCOME_FAILED, "at most 5");
    expect_refusal("V", PLAN_ADD, "xX", OUTCOME_USAGE, "twice");
    expect_refusal("VL", PLAN_ADD, "b+", OUTCOME_FAILED, "leaving");
    expect_refusal("VVV", PLAN_ADD, "b+", OUTCOME_FAILED, "a voter");
}

TEST(test_finished_request_plans_nothing)
{
    expect("VVV", PLAN_ADD, "bc", "");
    expect("-VVV", PLAN_REPLACE, "ad", "");
}

TEST(test_replace_never_succeeds_while_the_named_node_keeps_its_key)
{
    expect_refusal("VVV", PLAN_REPLACE, "3c", OUTCOME_FAILED, "leave HOST out");
    expect_refusal("VVV", PLAN_REPLACE, "cc", OUTCOME_FAILED, "leave HOST out");
}

TEST(test_remove_gives_the_votes_to_healthy_nodes)
{
    expect("VVVVV", PLAN_REMOVE, "1e", "LVVVL -VVV-");
    expect("VVvS", PLAN_REMOVE, "3", "VVLV- VV-V-");
    expect("VvVVV", PLAN_REMOVE, "5", "VSVVL VSVV-");
    expect("VVVs", PLAN_REMOVE, "3", "VSLS- VS-S-");
    expect("VvVSS", PLAN_REMOVE, "5", "VVVSL VVVS-");
    expect("Vvv", PLAN_REMOVE, "23", "VLL-- V----");
    given("VVV");
    facts.members[0].entry.lead = ROSTER_LEAD_AVOID;
    assert_int_equal(request(PLAN_REMOVE, "3"), OUTCOME_OK);
    assert_int_equal(member_plan_final(&plan, ROSTER_VOTER), node_set_of(2));
    expect_refusal("VVv", PLAN_REMOVE, "12", OUTCOME_FAILED, "quorum");
    expect_refusal("VL", PLAN_REMOVE, "1", OUTCOME_FAILED, "destroy");
    expect_refusal("VVV", PLAN_REMOVE, "4", OUTCOME_NOT_FOUND, "no node 4");
    expect_refusal("VVV", PLAN_REMOVE, "2b", OUTCOME_USAGE, "twice");
}

TEST(test_spare_that_votes_for_a_dead_node_is_not_removed_first)
{
    given("VvVS");
    facts.voting = facts.ready;
    assert_int_equal(request(PLAN_REMOVE, "4"), OUTCOME_FAILED);
    assert_int_equal(request(PLAN_REMOVE, "2"), OUTCOME_OK);
}

TEST(test_later_roster_of_a_revoked_administrator_is_not_chosen)
{
    static struct roster offers[3];
    const struct roster_head known = {.admins = {{{1}, "owner"}, {{2}, "ann"}}};
    FOR_EACH_NODE (node, node_set_up_to(2)) {
        offers[node].head = known;
        offers[node].head.generation = offers[node].signer[0] = (uint8_t)node;
    }
    assert_int_equal(roster_choose(offers, node_set_up_to(2), &known), 2);
    offers[1].head.admins[1] = (struct roster_admin){0};
    assert_int_equal(roster_choose(offers, node_set_up_to(2), &known), 1);
    offers[2].head.admins[0] = (struct roster_admin){0};
    assert_int_equal(roster_choose(offers, node_set_up_to(2), &known), 0);
}

TEST(test_only_a_loss_of_votes_or_copies_needs_consent)
{
    const char *const clusters[] = {"VVV", "VVv", "VVSV", "VVvS", "VVsV", "VVLV"};
    for (unsigned at = 0; at < 6; at++) {
        given(clusters[at]);
        assert_int_equal(request(PLAN_REMOVE, "3"), OUTCOME_OK);
        assert_int_equal(plan.loses_redundancy, at < 3);
    }
}

TEST(test_replace_adds_first_where_it_can)
{
    expect("V", PLAN_REPLACE, "1x", "VS--- LV--- -V---");
    expect("VVVS", PLAN_REPLACE, "dx", "VVVSS VVVLS VVV-S");
    expect("VVv", PLAN_REPLACE, "3x", "VVV--");
    expect("VVV", PLAN_REPLACE, "3", "VVV--");
    expect("VVVVV", PLAN_REPLACE, "3x", "VVVVV");
    assert_int_equal(plan.joining & plan.departing, node_set_of(3));
    expect_refusal("V", PLAN_REPLACE, "1", OUTCOME_FAILED, "another host");
    expect_refusal("VVVvv", PLAN_REPLACE, "3x", OUTCOME_FAILED, "no quorum");
    expect_refusal("VVV", PLAN_REPLACE, "3b", OUTCOME_FAILED, "has node 2");
    expect_refusal("VVV", PLAN_REPLACE, "4x", OUTCOME_NOT_FOUND, "no node 4");
}

TEST(test_replace_goes_on_without_its_plan)
{
    expect("VVVS", PLAN_REPLACE, "3d", "VVLV- VV-V-");
    expect("VVLV", PLAN_REPLACE, "3d", "VVLV- VV-V-");
    expect("VVVSS", PLAN_REPLACE, "4e", "VVVLS VVV-S");
    expect_refusal("VVVs", PLAN_REPLACE, "3d", OUTCOME_FAILED, "has node 4");
    given("VvVS");
    facts.voting = node_set_of(1) | node_set_of(3) | node_set_of(4);
    assert_int_equal(request(PLAN_REPLACE, "3d"), OUTCOME_FAILED);
    assert_int_equal(request(PLAN_REPLACE, "2d"), OUTCOME_OK);
}

TEST(test_successor_inherits_settings_but_never_an_earlier_key)
{
    given("VVv");
    facts.members[2].entry.lead = ROSTER_LEAD_AVOID;
    facts.members[2].memory_mib = 300;
    for (; facts.generation < 2; facts.generation++) {
        const struct roster_node old = facts.members[2].entry;
        assert_int_equal(request(PLAN_REPLACE, "3"), OUTCOME_OK);
        member_plan_apply(&plan, 0, facts.members);
        assert_memory_not_equal(facts.members[2].entry.key, old.key, sizeof old.key);
        assert_memory_not_equal(facts.members[2].entry.mac, old.mac, sizeof old.mac);
    }
    assert_int_equal(facts.members[2].entry.lead, ROSTER_LEAD_AVOID);
    assert_int_equal(facts.members[2].memory_mib, 300);
}

TEST(test_plan_is_found_again_after_each_step_unless_overtaken)
{
    unsigned done;
    expect("VVV", PLAN_REPLACE, "1x", "VVVS- LVVV- -VVV-");
    facts.members[1].memory_mib = 300; /* by `node set` in between */
    for (unsigned step = 0; step < plan.step_count; step++) {
        assert_true(member_plan_locate(&plan, facts.members, &done));
        assert_int_equal(done, step);
        member_plan_apply(&plan, step, facts.members);
    }
    assert_true(member_plan_locate(&plan, facts.members, &done) && done == plan.step_count);
    assert_int_equal(facts.members[1].memory_mib, 300);
    member_plan_new_identity(&facts, 2, &facts.members[1]);
    assert_false(member_plan_locate(&plan, facts.members, &done));
}

TEST(test_plan_is_found_again_after_its_new_host_was_deployed)
{
    unsigned done;
    expect("VVV", PLAN_REPLACE, "1x", "VVVS- LVVV- -VVV-");
    member_plan_apply(&plan, 0, facts.members);
    facts.members[3].entry.mac[5] ^= 1;
    assert_true(member_plan_locate(&plan, facts.members, &done) && done == 1);
    facts.members[3].host[0] ^= 1;
    assert_false(member_plan_locate(&plan, facts.members, &done));
}

TEST(test_every_removal_leaves_an_odd_and_healthy_quorum)
{
    unsigned accepted = 0;
    for (unsigned each = 0; each < 6 * 6 * 6 * 6 * 6 * 32; each++) {
        char cluster[6] = "", words[6] = "";
        unsigned voters = 0;
        for (unsigned at = 0, rest = each / 32; at < ROSTER_NODES_MAX; at++, rest /= 6) {
            cluster[at] = "-VvSsL"[rest % 6];
            voters += toupper(cluster[at]) == 'V';
            words[strlen(words)] = (char)((each >> at & 1) != 0 ? '1' + at : 0);
        }
        given(cluster);
        if (voters % 2 == 1 && request(PLAN_REMOVE, words) == OUTCOME_OK) {
            const node_set left = member_plan_final(&plan, ROSTER_VOTER);
            assert_true(node_set_count(left) % 2 == 1 && node_set_count(left) <= voters);
            assert_true(node_set_is_majority(facts.ready, left));
            assert_int_equal(plan.departing & member_plan_final(&plan, ROSTER_NONE),
                             each % 32 << 1);
            accepted++;
        }
    }
    assert_true(accepted > 10000);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
