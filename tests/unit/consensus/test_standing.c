/* What two disks can conclude from each other's ancestry and standing. */

#include "consensus/standing.h"
#include "tests/unit/support/test.h"

enum { ONE = 0x101, TWO = 0x202, SEVERAL = 0 };

static void add(struct ancestry *ancestry, uint64_t term, uint64_t first, uint64_t last)
{
    ancestry_extend(ancestry, first, term);
    ancestry_extend(ancestry, last, term);
    assert_true(ancestry_is_valid(ancestry));
}

static bool diverge(const struct ancestry *a, const struct ancestry *b)
{
    assert_int_equal(ancestry_diverges(a, b), ancestry_diverges(b, a));
    return ancestry_diverges(a, b);
}

/* --- Ancestries --- */

TEST(test_ancestry_that_lags_or_has_gaps_does_not_diverge)
{
    struct ancestry whole = {0}, lagging = {0}, installed = {0};
    add(&whole, 2, 1, 50);
    add(&whole, 3, 51, 90);
    add(&whole, 7, 91, 200);
    add(&lagging, 2, 1, 30);
    add(&installed, 2, 1, 10);
    add(&installed, 7, 150, 300);
    assert_false(diverge(&whole, &lagging));
    assert_false(diverge(&whole, &installed));
    assert_false(diverge(&lagging, &installed));
}

TEST(test_ancestry_with_a_term_that_begins_within_another_diverges)
{
    struct ancestry intact = {0}, forked = {0};
    add(&intact, 2, 1, 50);
    add(&forked, 3, 50, 900);
    assert_true(diverge(&intact, &forked));
    ancestry_truncate(&intact, 49);
    assert_false(diverge(&intact, &forked));
}

TEST(test_ancestry_with_two_terms_of_one_number_diverges_by_their_ids)
{
    struct ancestry a = {0}, b = {0};
    add(&a, 3, 51, 60);
    add(&b, 3, 51, 60);
    ancestry_identify(&a, 3, 0xaa);
    assert_false(diverge(&a, &b));
    ancestry_identify(&b, 3, 0xbb);
    assert_true(diverge(&a, &b));
}

TEST(test_ancestry_of_whole_logs_may_differ_only_after_their_last_common_term)
{
    struct ancestry follower = {0}, leader = {0}, twin = {0};
    add(&follower, 2, 1, 50);
    add(&follower, 3, 51, 70);
    add(&leader, 2, 1, 50);
    add(&leader, 3, 51, 60);
    add(&leader, 4, 61, 90);
    assert_false(ancestry_repeats_term(&follower, &leader));
    add(&twin, 2, 1, 55);
    add(&twin, 3, 56, 90);
    assert_true(ancestry_repeats_term(&follower, &twin));
    assert_true(ancestry_repeats_term(&twin, &follower));
    ancestry_identify(&follower, 3, 0xaa);
    ancestry_identify(&leader, 3, 0xbb);
    assert_true(ancestry_repeats_term(&follower, &leader));
}

TEST(test_ancestry_that_is_full_forgets_its_oldest_term)
{
    struct ancestry ancestry = {0};
    for (uint64_t term = 1; term <= ANCESTRY_TERMS_MAX + 1; term++) {
        add(&ancestry, term, 10 * term, 10 * term + 9);
    }
    assert_int_equal(ancestry.spans[0].term, 2);
    assert_int_equal(ancestry_end(&ancestry).term, ANCESTRY_TERMS_MAX + 1);
}

TEST(test_ancestry_ignores_an_entry_that_cannot_follow)
{
    struct ancestry ancestry = {0};
    add(&ancestry, 3, 1, 50);
    ancestry_extend(&ancestry, 50, 4);
    ancestry_extend(&ancestry, 51, 2);
    assert_int_equal(ancestry.count, 1);
    assert_int_equal(ancestry_end(&ancestry).last, 50);
}

TEST(test_ancestry_out_of_order_or_too_long_is_invalid)
{
    const struct ancestry bad[] = {
        {.count = ANCESTRY_TERMS_MAX + 1},
        {.count = 1, .spans = {{.term = 1, .first = 5, .last = 4}}},
        {.count = 1, .spans = {{.term = 1, .first = 1, .last = UINT64_MAX}}},
        {.count = 2, .spans = {{2, 1, 5, 0}, {2, 6, 7, 0}}},
        {.count = 2, .spans = {{2, 1, 5, 0}, {3, 5, 7, 0}}},
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_false(ancestry_is_valid(&bad[i]));
    }
}

/* --- Standings --- */

/* Node 1 was the sole voter until entry 60. Its copy is from entry 50, and has run on alone. */
static struct standing old_copy, grown;

static int set_up(void **state)
{
    (void)state;
    old_copy = (struct standing){.raft_id = ONE, .generation = 1};
    standing_configure(&old_copy, 1, ONE);
    add(&old_copy.ancestry, 2, 1, 50);
    add(&old_copy.ancestry, 9, 51, 5000);
    grown = (struct standing){.raft_id = TWO, .generation = 1};
    standing_configure(&grown, 60, SEVERAL);
    add(&grown.ancestry, 2, 1, 100);
    return 0;
}

TEST(test_standing_old_copy_yields_despite_its_term_and_length, set_up)
{
    assert_true(standing_is_superseded(&old_copy, &grown));
    assert_true(standing_may_give_up(&old_copy, &grown));
    assert_false(standing_is_superseded(&grown, &old_copy));
    assert_false(standing_may_give_up(&grown, &old_copy));
}

TEST(test_standing_changes_that_a_copy_made_alone_do_not_make_it_newer, set_up)
{
    assert_true(standing_configure(&old_copy, 4000, ONE));
    assert_true(standing_is_older(&old_copy, &grown));
    assert_true(standing_is_superseded(&old_copy, &grown));
}

TEST(test_standing_sole_voter_that_the_newest_roster_wants_is_not_superseded, set_up)
{
    old_copy.is_wanted_alone = 1;
    assert_false(standing_may_give_up(&old_copy, &grown));
    grown.generation++;
    assert_true(standing_may_give_up(&old_copy, &grown));
}

TEST(test_standing_spare_of_an_old_copy_keeps_its_commits, set_up)
{
    old_copy.raft_id = 0x303;
    assert_false(standing_may_give_up(&old_copy, &grown));
}

TEST(test_standing_sole_voter_is_not_older_than_its_spare, set_up)
{
    struct standing spare = {.raft_id = TWO};
    standing_configure(&old_copy, 40, ONE);
    standing_configure(&spare, 40, ONE);
    assert_false(standing_is_older(&old_copy, &spare));
    assert_true(standing_may_give_up(&spare, &old_copy));
}

TEST(test_standing_disk_stays_until_the_leader_has_its_commits, set_up)
{
    struct standing leader = grown;
    ancestry_truncate(&leader.ancestry, 99);
    assert_false(standing_may_give_up(&grown, &leader));
    struct standing forked = leader;
    add(&forked.ancestry, 3, 100, 900);
    assert_false(standing_may_give_up(&grown, &forked));
    add(&leader.ancestry, 2, 100, 100);
    assert_true(standing_may_give_up(&grown, &leader));
}

TEST(test_standing_is_read_without_unused_spans_but_not_if_it_is_cut, set_up)
{
    const struct standing sent[2] = {grown};
    const size_t bytes = sizeof grown - ancestry_unused_bytes(&grown.ancestry);
    struct standing taken;
    assert_true(bytes < 256);
    assert_true(standing_read(&taken, sent, bytes));
    assert_memory_equal(&taken, &grown, bytes);
    assert_true(standing_read(&taken, sent, sizeof sent));
    for (size_t cut = 0; cut < bytes; cut++) {
        assert_false(standing_read(&taken, sent, cut));
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
