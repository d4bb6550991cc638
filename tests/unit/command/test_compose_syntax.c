/* The Compose reader: YAML, variables, environment files, encodings and bounds. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <uchar.h>

#include "tests/unit/support/compose_cases.h"

#define VALUE SERVICE "environment:\n   V: "
#define ENV_FILE SERVICE "env_file: e\n=e\n"

static const struct compose_case scalars[] = {
    {VALUE "22:22", .gives = "environment/V='22:22'"},
    {VALUE "yes", .gives = "environment/V='yes'"},
    {VALUE "True", .gives = "environment/V='true'"},
    {VALUE "~", .gives = "environment/V=null"},
    {VALUE "'010'", .gives = "environment/V='010'"},
    {VALUE "!!str 1.10", .gives = "environment/V='1.10'"},
    {VALUE "1.2.3", .gives = "environment/V='1.2.3'"},
    {VALUE "2001-01-02", .gives = "environment/V='2001-01-02'"},
    {VALUE "010", .gives = "environment/V='8'", .notice = ":5: services.a.environment.V: YAML"},
    {VALUE "1.10", .gives = "environment/V='1.1'", .notice = "quote it"},
    {VALUE "-0x1_F", .gives = "environment/V='-31'", .notice = "quote it"},
    {VALUE "1e3", .gives = "environment/V='1000'", .notice = "quote it"},
    {VALUE "1234567.0", .gives = "environment/V='1.234567e+06'", .notice = "quote it"},
    {VALUE "!secret", .gives = "environment/V=''", .notice = "unknown YAML tag"},
    {VALUE "!!binary aGk=", .error = ":5: !!binary"},
    {VALUE "\"a\\0b\"", .error = ":5: a value contains NUL"},
};
COMPOSE_TEST(test_compose_scalars_have_the_types_of_docker_compose, scalars)

static const struct compose_case structure[] = {
    {"x-a: &a {A: a, B: a}\nx-b: &b {B: b, C: b}\n" SERVICE "environment: {A: own, <<: [*a, *b]}",
     .gives = "environment={'A':'own','B':'a','C':'b'}"},
    {"x-a: &u one\nx-b: &u two\n" SERVICE "user: *u", .gives = "user='two'"},
    {SERVICE "x-any: [thing]", .gives = "at='compose.yaml:2'"},
    {SERVICE "", .gives = "image_at='compose.yaml:3'"},
    {SERVICE "image: y", .error = "compose.yaml:4: the key \"image\" is already defined in line 3"},
    {SERVICE "<<: text", .error = ":4: << takes a mapping"},
    {SERVICE "command: &a [*a]", .error = ":4: the alias *a"},
    {SERVICE "user: {{ name }}", .error = ":4: a key must be text"},
    {"services:\n\ta: {}", .error = "compose.yaml:2: invalid YAML"},
    {"- a", .error = ":1: this is not a Compose file"},
    {"# nothing", .error = "compose.yaml:1: \"services\" is missing"},
    {SERVICE "\"\\e[2J\\n\": 1", .error = "services.a.?[2J?: unknown key"},
};
COMPOSE_TEST(test_compose_yaml_is_resolved_or_refused_with_its_line, structure)

static const struct compose_case variables[] = {
    {VALUE "$SET ${SET}x $$SET $ $1 a$", .gives = "environment/V='set setx $SET $ $1 a$'"},
    {VALUE "${NO-a},${EMPTY-b},${EMPTY:-c},${SET:-d}", .gives = "environment/V='a,,c,set'"},
    {VALUE "${NO+a},${EMPTY+b},${EMPTY:+c},${SET:+d}", .gives = "environment/V=',b,,d'"},
    {VALUE "${NO:-${NO:-$SET}} ${SET:-${NO:?}}${EMPTY?}", .gives = "environment/V='set set'"},
    {VALUE "${NO:-{a}b} ${SET:-a}b}", .gives = "environment/V='{a}b setb}'"},
    {VALUE "$X", .variable = "X=$SET: [010", .gives = "environment/V='$SET: [010'"},
    {VALUE "a${NO}b", .gives = "environment/V='ab'", .notice = "NO is not set"},
    {VALUE "${EMPTY:?say $SET}", .error = "EMPTY is required: say set"},
    {VALUE "${SET", .error = ":5: services.a.environment.V: invalid interpolation"},
    {VALUE "${SET/a/b}", .error = "invalid interpolation"},
    {VALUE "${}", .error = "invalid interpolation"},
    {VALUE "$X", .variable = "X=\xff", .error = "X is not UTF-8"},
    {SERVICE "environment: {$SET: a}", .gives = "environment={'$SET':'a'}"},
    {SERVICE "environment: [$SET=a=b, SET, NO, E=1, E=]",
     .gives = "environment={'set':'a=b','SET':'set','NO':null,'E':''}"},
    {SERVICE "environment: [A: b]", .error = "expected a single value but found a mapping"},
    {SERVICE "environment: [=b]", .error = "invalid variable name"},
};
COMPOSE_TEST(test_compose_variables_are_interpolated, variables)

static const struct compose_case env_files[] = {
    {ENV_FILE "# c\n\n export A = a#b #c\nB: b\nexported=",
     .gives = "environment={'A':'a#b','B':'b','exported':''}"},
    {ENV_FILE "V='$SET\\n\\'\nb' # c", .gives = "environment/V='$SET\\\\n\\u0027\\nb'"},
    {ENV_FILE "V=\"$SET\\$SET\\t\\\"\\0101\\q\"", .gives = "environment/V='set$SET\\t\\'A\\\\q'"},
    {ENV_FILE "SET\nNO\n", .gives = "environment={'SET':'set'}"},
    {ENV_FILE "A='1\n2'\nB=\"open", .error = "/e:3: the quoted value does not end"},
    {ENV_FILE " ====\nA=1", .gives = "environment={'A':'1'}", .notice = "/e:1: ignored"},
    {ENV_FILE "\nA B=1", .error = "/e:2: invalid variable name"},
    {ENV_FILE "A=\"\\0000\"", .error = "NUL"},
    {SERVICE "env_file: [{path: e, format: raw}]\n=e\nV= \"$SET\" #c",
     .gives = "environment/V=' \\'$SET\\' #c'"},
    {SERVICE "env_file: [{path: e, required: false}]", .gives = "environment={}"},
    {SERVICE "env_file: e", .error = ":4: services.a.env_file: cannot read"},
};
COMPOSE_TEST(test_compose_environment_files_are_parsed, env_files)

static const struct compose_case precedence[] = {
    {VALUE "$SET $B\n=.env\nSET=no\nA=a\nB=$A$SET", .gives = "environment={'V':'set aset'}"},
    {VALUE "$A${B-}\n=.env\nB=1\n=other\nA=2", .env_file = "other", .gives = "environment/V='2'"},
    {VALUE "$A\n=other\nA=2", .variable = "COMPOSE_ENV_FILES=other", .gives = "environment/V='2'"},
    {VALUE "${A-}\n=.env\nA=1", .env_file = "/dev/null", .gives = "environment/V=''"},
    {VALUE "${A-}\n=.env\nA=1", .variable = "COMPOSE_DISABLE_ENV_FILE=1",
     .gives = "environment/V=''"},
    {SERVICE "", .env_file = "other", .error = "other: cannot read"},
    {VALUE "own\n  env_file: [e, f]\n=e\nV=1\nA=1\nB=1\n=f\nB=2$A$V",
     .gives = "environment={'V':'own','A':'1','B':'21own'}"},
    {VALUE "\n  env_file: e\n=e\nV=1", .gives = "environment/V=null"},
};
COMPOSE_TEST(test_compose_variables_follow_their_precedence, precedence)

static void write_bytes(const void *data, size_t bytes)
{
    FILE *file = fopen("compose.yaml", "w");
    assert_non_null(file);
    assert_int_equal(fwrite(data, 1, bytes, file), bytes);
    assert_int_equal(fclose(file), 0);
}

static void write_utf16(void)
{
    static const char16_t text[] = u"\ufeff" VALUE "\u00e9\r\n";
    write_bytes(text, sizeof text - sizeof *text);
}

static void write_nul(void)
{
    write_bytes(SERVICE, sizeof SERVICE);
}

static void make_fifo(void)
{
    assert_int_equal(mkfifo("fifo", 0600), 0);
}

static void make_env_directory(void)
{
    assert_int_equal(mkdir(".env", 0700), 0);
}

static const struct compose_case encodings[] = {
    {"\ufeffservices:\r\n a:\r\n  image: $A\r\n=.env\n\ufeffA=b\r\n", .gives = "image='b'"},
    {"", .prepare = write_utf16, .gives = "environment/V='\u00e9'"},
    {"\xff\xfe.", .error = "cannot decode the file as UTF-16"},
    {"", .prepare = write_nul, .error = ":4: the file contains a NUL byte"},
    {VALUE "\xff", .error = ":5: invalid leading UTF-8"},
    {ENV_FILE "# \xe9\nA=\xe9", .error = "/e:2: the line is not UTF-8"},
    {"", .prepare = make_fifo, .path = "fifo", .error = "not a regular file"},
    {SERVICE "env_file: fifo", .prepare = make_fifo, .error = "not a regular file"},
    {SERVICE "", .prepare = make_env_directory, .gives = "image='x'"},
};
COMPOSE_TEST(test_compose_files_are_decoded_or_refused, encodings)

/* `head`, then `count` times `part`, then as often `tail`. @ counts from 0, and ^ from 1. */
static void check_repeated(const char *head, const char *part, const char *tail, int count,
                           const char *error)
{
    char *text;
    size_t bytes;
    FILE *stream = open_memstream(&text, &bytes);
    fputs(head, stream);
    for (int index = 0; index < 2 * count; index++) {
        for (const char *at = index < count ? part : tail; *at != 0; at++) {
            if (*at == '@' || *at == '^') {
                fprintf(stream, "%d", index + (*at == '^'));
            } else {
                fputc(*at, stream);
            }
        }
    }
    assert_int_equal(fclose(stream), 0);
    compose_cases_check(&(struct compose_case){text, .error = error}, 1);
    free(text);
}

static void test_compose_size_is_bounded(void **state)
{
    (void)state;
    check_repeated(SERVICE, "#", "", 1 << 20, "larger than 1 MiB");
    check_repeated(SERVICE "\n", " s@: {image: x}\n", "", 127, NULL);
    check_repeated(SERVICE "\n", " s@: {image: x}\n", "", 128, "more than 128 services");
    check_repeated("services:\n a: {image: x}\n ? ", "n", "", 129, "not a valid name");
    check_repeated("x-a:\n", "- a\n", "", 1025, "more than 1024 entries");
    check_repeated("x-a:\n", "- &a [&b b]\n", "", 513, "more than 1024 anchors");
    check_repeated(SERVICE, "k@: 1\n  ", "", 300, "further messages are omitted");
}

static void test_compose_nesting_is_bounded(void **state)
{
    (void)state;
    const char *error = "more than 32 levels";
    check_repeated("x-a: ", "[", "]", 50000, error);
    check_repeated("x-0: &0 a\n", "x-^: &^ [*@]\n", "", 40, error);
    check_repeated(VALUE, "${NO:-", "}", 32, NULL);
    check_repeated(VALUE, "${NO:-", "}", 33, error);
    check_repeated("services:\n", " s@: {extends: s^}\n", "", 40, error);
}

static void test_compose_expansion_is_bounded(void **state)
{
    (void)state;
    const char *error = "expands to more than 32 MiB";
    check_repeated("x-0: &0 a\n", "x-^: &^ [*@, *@, *@, *@]\n", "", 20, error);
    check_repeated(ENV_FILE "V0=a\n", "V^=$V@$V@\n", "", 60, error);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_compose_scalars_have_the_types_of_docker_compose),
        cmocka_unit_test(test_compose_yaml_is_resolved_or_refused_with_its_line),
        cmocka_unit_test(test_compose_variables_are_interpolated),
        cmocka_unit_test(test_compose_environment_files_are_parsed),
        cmocka_unit_test(test_compose_variables_follow_their_precedence),
        cmocka_unit_test(test_compose_files_are_decoded_or_refused),
        cmocka_unit_test(test_compose_size_is_bounded),
        cmocka_unit_test(test_compose_nesting_is_bounded),
        cmocka_unit_test(test_compose_expansion_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
