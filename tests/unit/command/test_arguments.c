/* What a user types behind a command, held against forms of each kind
 * (cluster-sim/command/base/arguments.h). */
#include <string.h>

#include "cluster-sim/command/base/command.h"
#include "tests/unit/support/test.h"

enum { TEXTS_MAX = 12 };

#define FORM(text, ...) (&(struct command){.name = "do", .form = text, .options = {__VA_ARGS__}})

static const struct command_option to = {"--to", .value = "PLACE"},
                                   iso = {"--iso", .value = "FILE"},
                                   timeout = {"--timeout", .value = "S"},
                                   mode = {"--mode", .value = "ADDRESS|none"};
static const struct command_option all = {.name = "--all"}, other = {.name = "--other"},
                                   stop = {.name = "--stop"}, config = {.name = "--config"},
                                   watch = {.name = "--watch"};
static struct arguments taken;
static char line[256];
static char *texts[TEXTS_MAX + 1];

/* Takes the words of `typed` by `form`. */
static enum outcome take(const struct command *form, const char *typed)
{
    int count = 0;
    assert_true(strlen(typed) < sizeof line);
    memcpy(line, typed, strlen(typed) + 1);
    for (char *word = strtok(line, " "); word != NULL; word = strtok(NULL, " ")) {
        assert_true(count < TEXTS_MAX);
        texts[count++] = word;
    }
    texts[count] = NULL;
    return arguments_take(&taken, form, count, texts);
}

TEST(test_arguments_words_and_options_are_sorted_in_any_order)
{
    for (unsigned at = 0; at < 3; at++) {
        static const char *const typed[] = {"--to here dir file --all", "dir --to=here --all file",
                                            "dir file --all --to here"};
        assert_int_equal(take(FORM("DIR FILE [OPTIONS]", &to, &all, &other), typed[at]),
                         OUTCOME_OK);
        assert_string_equal(arguments_word(&taken, 0), "dir");
        assert_string_equal(arguments_word(&taken, 1), "file");
        assert_null(arguments_word(&taken, 2));
        assert_string_equal(arguments_option(&taken, &to), "here");
        assert_true(arguments_has(&taken, &all));
        assert_false(arguments_has(&taken, &other));
    }
}

TEST(test_arguments_word_count_is_that_of_the_form)
{
    const struct {
        const struct command *form;
        const char *typed;
        enum outcome outcome;
    } cases[] = {
        {FORM("DIR", NULL), "", OUTCOME_USAGE},
        {FORM("DIR", NULL), "a", OUTCOME_OK},
        {FORM("DIR", NULL), "a b", OUTCOME_USAGE},
        {FORM("DIR [NAME]", NULL), "a", OUTCOME_OK},
        {FORM("DIR [NAME]", NULL), "a b c", OUTCOME_USAGE},
        {FORM("DIR PATH... [OPTIONS]", &to), "a", OUTCOME_USAGE},
        {FORM("DIR PATH... [OPTIONS]", &to), "a b c d", OUTCOME_OK},
        {FORM("DIR [HOST...] [OPTIONS]", &to), "a", OUTCOME_OK},
        {FORM("DIR [HOST...] [OPTIONS]", &to), "a b c", OUTCOME_OK},
        {FORM("", NULL), "a", OUTCOME_USAGE},
        {FORM("", NULL), "", OUTCOME_OK},
    };
    for (unsigned at = 0; at < sizeof cases / sizeof cases[0]; at++) {
        assert_int_equal(take(cases[at].form, cases[at].typed), cases[at].outcome);
    }
}

TEST(test_arguments_unknown_or_repeated_option_is_refused)
{
    const struct command *form = FORM("DIR [OPTIONS]", &to, &all);
    assert_int_equal(take(form, "a --fly"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a --to x --to y"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a --to"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a --all=1"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a --al"), OUTCOME_USAGE);
}

TEST(test_arguments_option_without_brackets_must_be_given)
{
    assert_int_equal(take(FORM("DIR OPTION", &iso), "a"), OUTCOME_USAGE);
    assert_int_equal(take(FORM("DIR OPTION", &iso), "a --iso b"), OUTCOME_OK);
}

TEST(test_arguments_of_two_alternatives_one_is_given)
{
    const struct command *form = FORM("DIR FILE.pcap|OPTION", &stop);
    assert_int_equal(take(form, "a"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a b --stop"), OUTCOME_USAGE);
    assert_int_equal(take(form, "a b"), OUTCOME_OK);
    assert_int_equal(take(form, "a --stop"), OUTCOME_OK);
}

TEST(test_arguments_values_are_what_the_form_calls_them)
{
    const struct command *form = FORM("DIR [PORT] [OPTIONS]", &output_option, &timeout, &mode);
    assert_int_equal(take(form, "a 80 -o json --timeout 5 --mode 1.2.3.4"), OUTCOME_OK);
    assert_int_equal(arguments_number(&taken, &timeout, 7), 5);
    assert_int_equal(take(form, "a"), OUTCOME_OK);
    assert_int_equal(arguments_number(&taken, &timeout, 7), 7);
    static const char *const refused[] = {
        "a -o xml",         "a -o tab",          "a http",        "a 0", "a 65536",
        "a --timeout soon", "a --timeout 86401", "a --timeout=-1"};
    for (unsigned at = 0; at < sizeof refused / sizeof refused[0]; at++) {
        assert_int_equal(take(form, refused[at]), OUTCOME_USAGE);
    }
}

TEST(test_arguments_units_become_plain_numbers)
{
    static const struct command_option memory = {"--memory", .value = "MIB"},
                                       beat = {"--beat", .value = "MS"};
    const struct command *form = FORM("[OPTIONS]", &timeout, &memory, &beat);
    assert_int_equal(take(form, "--timeout 1h2m3s --memory=2G --beat 1s5ms"), OUTCOME_OK);
    assert_string_equal(arguments_option(&taken, &timeout), "3723");
    assert_int_equal(arguments_number(&taken, &memory, 0), 2048);
    assert_int_equal(arguments_number(&taken, &beat, 0), 1005);
    static const char *const refused[] = {
        "--timeout 5ms", "--timeout 25h", "--timeout 1G", "--timeout 1m5",
        "--timeout m",   "--timeout=",    "--memory 1s",  "--beat 999999999d"};
    for (unsigned at = 0; at < sizeof refused / sizeof refused[0]; at++) {
        assert_int_equal(take(form, refused[at]), OUTCOME_USAGE);
    }
}

TEST(test_arguments_behind_two_dashes_a_command_is_left_as_it_is)
{
    const struct command *form = FORM("DIR [NAME] [OPTIONS] [-- COMMAND...]", &config);
    assert_int_equal(take(form, "a --config -- ls --config -- -l"), OUTCOME_OK);
    assert_int_equal(taken.word_count, 1);
    assert_int_equal(taken.rest_count, 4);
    assert_string_equal(taken.rest[1], "--config");
    assert_null(taken.rest[4]);
    assert_int_equal(take(form, "a b"), OUTCOME_OK);
    assert_int_equal(taken.rest_count, 0);
}

TEST(test_arguments_of_a_program_are_left_as_they_are)
{
    const struct command *form = FORM("DIR [OPTIONS] FILE [ARGUMENT...]", &watch);
    assert_int_equal(take(form, "a --watch x.py --watch -h -- b"), OUTCOME_OK);
    assert_true(arguments_has(&taken, &watch));
    assert_false(taken.help);
    assert_string_equal(arguments_word(&taken, 1), "x.py");
    assert_int_equal(taken.rest_count, 4);
    assert_string_equal(taken.rest[0], "--watch");
    assert_string_equal(taken.rest[3], "b");
}

TEST(test_arguments_dashes_end_the_options)
{
    assert_int_equal(take(FORM("DIR PATH... [OPTIONS]", &to), "a -- --to - b"), OUTCOME_OK);
    assert_int_equal(taken.word_count, 4);
    assert_string_equal(arguments_word(&taken, 1), "--to");
    assert_int_equal(take(FORM("DIR PATH... [OPTIONS]", &to), "a -"), OUTCOME_OK);
    assert_int_equal(take(FORM("DIR OBJECT", NULL), "a -x"), OUTCOME_OK); /* there are no options */
}

TEST(test_arguments_help_is_asked_for_whatever_else_is_wrong)
{
    assert_int_equal(take(FORM("DIR FILE [OPTIONS]", &all), "--help"), OUTCOME_OK);
    assert_true(taken.help);
    assert_int_equal(take(FORM("DIR", NULL), "-h"), OUTCOME_OK);
    assert_true(taken.help);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
