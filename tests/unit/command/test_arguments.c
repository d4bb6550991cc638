/* What a user types behind a command, held against forms of each kind
 * (cluster-sim/command/base/arguments.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cluster-sim/command/base/arguments.h"

enum { TEXTS_MAX = 12 };

static struct arguments taken;
static char line[256];
static char *texts[TEXTS_MAX + 1];

/* Takes the words of `typed` by `form`. */
static enum outcome take(const char *form, const char *typed)
{
    int count = 0;
    assert_true(strlen(typed) < sizeof line);
    memcpy(line, typed, strlen(typed) + 1);
    for (char *word = strtok(line, " "); word != NULL; word = strtok(NULL, " ")) {
        assert_true(count < TEXTS_MAX);
        texts[count++] = word;
    }
    texts[count] = NULL;
    return arguments_take(&taken, "do", form, count, texts);
}

static void test_arguments_words_and_options_are_sorted_in_any_order(void **state)
{
    (void)state;
    for (unsigned at = 0; at < 3; at++) {
        static const char *const typed[] = {"--to here dir file --all", "dir --to=here --all file",
                                            "dir file --all --to here"};
        assert_int_equal(take("DIR FILE [--to PLACE] [--all] [--other]", typed[at]), OUTCOME_OK);
        assert_string_equal(arguments_word(&taken, 0), "dir");
        assert_string_equal(arguments_word(&taken, 1), "file");
        assert_null(arguments_word(&taken, 2));
        assert_string_equal(arguments_option(&taken, "--to"), "here");
        assert_true(arguments_has(&taken, "--all"));
        assert_false(arguments_has(&taken, "--other"));
    }
}

static void test_arguments_word_count_is_that_of_the_form(void **state)
{
    (void)state;
    static const struct {
        const char *form, *typed;
        enum outcome outcome;
    } cases[] = {
        {"DIR", "", OUTCOME_USAGE},
        {"DIR", "a", OUTCOME_OK},
        {"DIR", "a b", OUTCOME_USAGE},
        {"DIR [NAME]", "a", OUTCOME_OK},
        {"DIR [NAME]", "a b c", OUTCOME_USAGE},
        {"DIR PATH... [--to OBJECT]", "a", OUTCOME_USAGE},
        {"DIR PATH... [--to OBJECT]", "a b c d", OUTCOME_OK},
        {"DIR [HOST...] [--bridge BRIDGE]", "a", OUTCOME_OK},
        {"DIR [HOST...] [--bridge BRIDGE]", "a b c", OUTCOME_OK},
        {"", "a", OUTCOME_USAGE},
        {"", "", OUTCOME_OK},
    };
    for (unsigned at = 0; at < sizeof cases / sizeof cases[0]; at++) {
        assert_int_equal(take(cases[at].form, cases[at].typed), cases[at].outcome);
    }
}

static void test_arguments_unknown_or_repeated_option_is_refused(void **state)
{
    (void)state;
    static const char form[] = "DIR [--to PLACE] [--all]";
    assert_int_equal(take(form, "a --fly"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a --to x --to y"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a --to"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a --all=1"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a --al"), OUTCOME_USAGE);
}

static void test_arguments_option_without_brackets_must_be_given(void **state)
{
    (void)state;
    assert_int_equal(take("DIR --iso FILE", "a"), OUTCOME_USAGE);
    assert_int_equal(take("DIR --iso FILE", "a --iso b"), OUTCOME_OK);
}

static void test_arguments_of_two_alternatives_one_is_given(void **state)
{
    (void)state;
    static const char form[] = "DIR FILE.pcap|--stop";
    assert_int_equal(take(form, "a"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a b --stop"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a b"), OUTCOME_OK);
    assert_int_equal(take(form, "a --stop"), OUTCOME_OK);
}

static void test_arguments_values_are_what_the_form_calls_them(void **state)
{
    (void)state;
    static const char form[] = "DIR [PORT] [-o table|json] [--timeout S] [--mode ADDRESS|none]";
    assert_int_equal(take(form, "a 80 -o json --timeout 5 --mode 1.2.3.4"), OUTCOME_OK);
    assert_int_equal(arguments_number(&taken, "--timeout", 7), 5);
    assert_int_equal(take(form, "a"), OUTCOME_OK);
    assert_int_equal(arguments_number(&taken, "--timeout", 7), 7);
    static const char *const refused[] = {
        "a -o xml",         "a -o tab",          "a http",        "a 0", "a 65536",
        "a --timeout soon", "a --timeout 86401", "a --timeout=-1"};
    for (unsigned at = 0; at < sizeof refused / sizeof refused[0]; at++) {
        assert_int_equal(take(form, refused[at]), OUTCOME_USAGE);
    }
}

static void test_arguments_behind_two_dashes_a_command_is_left_as_it_is(void **state)
{
    (void)state;
    static const char form[] = "DIR [NAME] [--config] [-- COMMAND...]";
    assert_int_equal(take(form, "a --config -- ls --config -- -l"), OUTCOME_OK);
    assert_int_equal(taken.word_count, 1);
    assert_int_equal(taken.rest_count, 4);
    assert_string_equal(taken.rest[1], "--config");
    assert_null(taken.rest[4]);
    assert_int_equal(take(form, "a b"), OUTCOME_OK);
    assert_int_equal(taken.rest_count, 0);
}

static void test_arguments_of_a_program_are_left_as_they_are(void **state)
{
    (void)state;
    static const char form[] = "DIR [--watch] FILE [ARGUMENT...]";
    assert_int_equal(take(form, "a --watch x.py --watch -h -- b"), OUTCOME_OK);
    assert_true(arguments_has(&taken, "--watch"));
    assert_false(taken.help);
    assert_string_equal(arguments_word(&taken, 1), "x.py");
    assert_int_equal(taken.rest_count, 4);
    assert_string_equal(taken.rest[0], "--watch");
    assert_string_equal(taken.rest[3], "b");
}

static void test_arguments_dashes_end_the_options(void **state)
{
    (void)state;
    assert_int_equal(take("DIR PATH... [--to OBJECT]", "a -- --to - b"), OUTCOME_OK);
    assert_int_equal(taken.word_count, 4);
    assert_string_equal(arguments_word(&taken, 1), "--to");
    assert_int_equal(take("DIR PATH... [--to OBJECT]", "a -"), OUTCOME_OK);
    assert_int_equal(take("DIR OBJECT", "a -x"), OUTCOME_OK); /* there are no options */
}

static void test_arguments_help_is_asked_for_whatever_else_is_wrong(void **state)
{
    (void)state;
    assert_int_equal(take("DIR FILE [--all]", "--help"), OUTCOME_OK);
    assert_true(taken.help);
    assert_int_equal(take("DIR", "-h"), OUTCOME_OK);
    assert_true(taken.help);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_arguments_words_and_options_are_sorted_in_any_order),
        cmocka_unit_test(test_arguments_word_count_is_that_of_the_form),
        cmocka_unit_test(test_arguments_unknown_or_repeated_option_is_refused),
        cmocka_unit_test(test_arguments_option_without_brackets_must_be_given),
        cmocka_unit_test(test_arguments_of_two_alternatives_one_is_given),
        cmocka_unit_test(test_arguments_values_are_what_the_form_calls_them),
        cmocka_unit_test(test_arguments_behind_two_dashes_a_command_is_left_as_it_is),
        cmocka_unit_test(test_arguments_of_a_program_are_left_as_they_are),
        cmocka_unit_test(test_arguments_dashes_end_the_options),
        cmocka_unit_test(test_arguments_help_is_asked_for_whatever_else_is_wrong),
    };
    return cmocka_run_group_tests_name("arguments", tests, NULL, NULL);
}
