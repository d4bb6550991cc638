/* The verdict of a poll about digests. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "replicate/node/agreement.h"

enum { EPOCH = 1000, OWN = 10 * EPOCH };

static struct agreement agreement;

static int setup(void **state)
{
    (void)state;
    memset(&agreement, 0, sizeof agreement);
    for (uint64_t epoch = 1; epoch <= EPOCH; epoch++) {
        agreement_note(&agreement, (struct agreement_digest){epoch, epoch * 10, 7});
    }
    agreement_open(&agreement, 1, *agreement_find(&agreement, EPOCH));
    return 0;
}

static void answer(unsigned peer, uint64_t digest)
{
    assert_true(agreement_answer(&agreement, peer, (struct agreement_digest){EPOCH, digest, 7}));
}

static enum agreement_verdict judge(unsigned voters)
{
    return agreement_judge(&agreement, node_set_up_to(voters), voters / 2 + 1);
}

static void test_agreement_silence_is_no_vote(void **state)
{
    (void)state;
    assert_int_equal(judge(3), AGREEMENT_UNDECIDED);
    answer(2, 1);
    assert_int_equal(judge(3), AGREEMENT_UNDECIDED);
}

static void test_agreement_majority_with_another_digest_outvotes(void **state)
{
    (void)state;
    answer(2, 1);
    answer(3, 1);
    assert_int_equal(judge(3), AGREEMENT_OUTVOTED);
    assert_int_equal(judge(5), AGREEMENT_UNDECIDED);
}

static void test_agreement_one_equal_answer_confirms_among_three(void **state)
{
    (void)state;
    answer(2, 1);
    answer(3, OWN);
    assert_int_equal(judge(3), AGREEMENT_CONFIRMED);
}

static void test_agreement_three_digests_or_a_spare_decide_nothing(void **state)
{
    (void)state;
    answer(2, 1);
    answer(3, 2);
    answer(4, 2);
    assert_int_equal(judge(3), AGREEMENT_UNDECIDED);
}

static void test_agreement_checks_tell_images_apart_whose_digests_are_equal(void **state)
{
    (void)state;
    for (unsigned peer = 2; peer <= 3; peer++) {
        assert_true(agreement_answer(&agreement, peer, (struct agreement_digest){EPOCH, OWN, 8}));
    }
    assert_int_equal(judge(3), AGREEMENT_OUTVOTED);
}

static void test_agreement_answers_to_another_poll_are_void(void **state)
{
    (void)state;
    answer(2, 1);
    answer(3, 1);
    agreement_open(&agreement, 1, *agreement_find(&agreement, EPOCH - 1));
    assert_false(agreement_answer(&agreement, 2, (struct agreement_digest){EPOCH, 1, 7}));
    assert_int_equal(judge(3), AGREEMENT_UNDECIDED);
}

static void test_agreement_old_and_future_epochs_have_no_digest(void **state)
{
    (void)state;
    assert_non_null(agreement_find(&agreement, EPOCH - AGREEMENT_EPOCHS + 1));
    assert_null(agreement_find(&agreement, EPOCH - AGREEMENT_EPOCHS));
    assert_null(agreement_find(&agreement, EPOCH + 1));
    assert_null(agreement_find(&agreement, 0));
}

#define TEST(name) cmocka_unit_test_setup(name, setup)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_agreement_silence_is_no_vote),
        TEST(test_agreement_majority_with_another_digest_outvotes),
        TEST(test_agreement_one_equal_answer_confirms_among_three),
        TEST(test_agreement_three_digests_or_a_spare_decide_nothing),
        TEST(test_agreement_checks_tell_images_apart_whose_digests_are_equal),
        TEST(test_agreement_answers_to_another_poll_are_void),
        TEST(test_agreement_old_and_future_epochs_have_no_digest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
