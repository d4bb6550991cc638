/* Which moment a user means, and what a node's answer tells of them
 * (cluster-sim/command/history/past.h). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/history/past.h"
#include "tests/unit/support/test.h"

/* In the zone below, an hour ahead of UTC: 2026-01-31 12:00:00. */
static const time_t noon = 1769857200;

#define HEAD(count) "moments count " #count " takes 8192 room 99 short_ms 0 format 3 older 2\n"
static const char answer[] = HEAD(4) /* the day before 11:00:00, 23:59:59.9; 11:40:31, 11:55:00 */
    "moment 3 time_ms 1769767200000 epoch 5 kind named takes 4096 nodes 1,2,3 name takes\n"
    "moment 4 time_ms 1769813999900 epoch 6 kind scheduled takes 0 nodes - name -\n"
    "moment 9 time_ms 1769856031000 epoch 7 kind rewind takes 1 nodes 2 name - more 1\n"
    "another line\n"
    "moment 12 time_ms 1769856900000 epoch 8 kind later takes 2 nodes 1,3 name -\n";

static struct past past;

static int set_up(void **state)
{
    (void)state;
    (void)setenv("TZ", "ONE-1", 1);
    tzset();
    return past_parse(&past, answer) ? 0 : -1;
}

static uint64_t meant(const char *text)
{
    const struct restore_point *found = NULL;
    assert_int_equal(past_find(&past, text, noon, &found), STATUS_OK);
    return found->number;
}

static enum status refusal(const char *text)
{
    const struct restore_point *found = NULL;
    return past_find(&past, text, noon, &found);
}

TEST(test_past_answer_is_read_also_with_what_a_later_release_adds, set_up)
{
    assert_int_equal(past.count, 4);
    assert_string_equal(past.points[0].name, "takes");
    assert_int_equal(past.points[0].bytes, 4096);
    assert_int_equal(past.points[0].disks, 3);
    assert_int_equal(past.points[1].disks, 0);
    assert_string_equal(restore_point_label(&past.points[2]), "before a rewind");
    assert_int_equal(past.points[3].kind, MOMENT_SCHEDULED);
}

TEST(test_past_answer_that_lies_is_refused, set_up)
{
    static char many[16384] = HEAD(61);
    static const char *const answers[] = {
        "",
        "moments count 0\n",
        HEAD(1),
        HEAD(1) "moment 0 time_ms 1 kind scheduled takes 0 nodes - name -\n",
        HEAD(1) "moment 1 time_ms -1 kind scheduled takes 0 nodes - name -\n",
        HEAD(1) "moment 1 time_ms 1 kind named takes 0 nodes - name \033[2J\n",
        HEAD(1) "moment 1 time_ms 1 kind named takes 0 nodes - name",
        many,
    };
    for (size_t at = 1, bytes = strlen(many); at <= MOMENTS_MAX + 1; at++) {
        bytes += (size_t)snprintf(many + bytes, sizeof many - bytes,
                                  "moment %zu time_ms 1 kind rewind takes 0 nodes - name -\n", at);
    }
    for (size_t at = 0; at < sizeof answers / sizeof answers[0]; at++) {
        assert_false(past_parse(&past, answers[at]));
    }
}

TEST(test_past_number_name_and_last_are_found, set_up)
{
    assert_int_equal(meant("9"), 9);
    assert_int_equal(meant("takes"), 3);
    assert_int_equal(meant("last"), 12);
    assert_int_equal(refusal("10"), STATUS_NOT_FOUND);
    assert_int_equal(refusal("other"), STATUS_NOT_FOUND);
}

TEST(test_past_age_means_the_newest_that_is_at_least_as_old, set_up)
{
    assert_int_equal(meant("5m"), 12);
    assert_int_equal(meant("301s"), 9);
    assert_int_equal(meant("1h"), 4);
    assert_int_equal(meant("yesterday"), 3);
    assert_int_equal(refusal("2d"), STATUS_EMPTY);
    assert_int_equal(refusal("100000000d"), STATUS_EMPTY);
}

TEST(test_past_time_reaches_to_the_end_of_what_it_names, set_up)
{
    assert_int_equal(meant("2026-01-31 11:40:31"), 9);
    assert_int_equal(meant("2026-01-31 11:40:30"), 4);
    assert_int_equal(meant("2026-01-31 11:40"), 9);
    assert_int_equal(meant("2026-01-30"), 4);
    assert_int_equal(meant("11:54"), 9);
    assert_int_equal(meant("12:01"), 3); /* of the day before */
}

TEST(test_past_other_texts_name_nothing, set_up)
{
    static const char *const texts[] = {"", "-1", "10x", "25:00", "a b", "2026-13-01", "1.5h"};
    for (size_t at = 0; at < sizeof texts / sizeof texts[0]; at++) {
        assert_int_equal(refusal(texts[at]), STATUS_INVALID);
        assert_false(past_is_name(texts[at]));
    }
    assert_false(past_is_name("last"));
    assert_false(past_is_name("yesterday"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
