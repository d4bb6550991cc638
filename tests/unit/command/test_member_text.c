/* The two texts about members: a roster's settings, and the lines of DIR/cluster. */
#include <string.h>

#include "cluster-sim/command/state/member_lines.h"
#include "cluster-sim/command/state/member_settings.h"
#include "tests/unit/support/test.h"

TEST(test_member_settings_unknown_lines_are_kept)
{
    static const char text[] =
        "node 2 host root@b\nnode 2 agent_port 7011\nnode 5 memory_mib 512\n"
        "node 5 cores 2\nnode 5 machine medium\nnode 2 rack 7\nlater setting\n";
    struct member_settings settings;
    char again[ROSTER_SETTINGS_BYTES];
    assert_true(member_settings_parse(text, &settings));
    assert_string_equal(settings.nodes[1].host, "root@b");
    assert_string_equal(settings.other, "node 2 rack 7\nlater setting\n");
    assert_true(member_settings_format(&settings, again));
    assert_string_equal(again, text);
}

TEST(test_member_settings_invalid_values_are_refused)
{
    static const char *const texts[] = {
        "node 0 host a",       "node 6 host a",        "node -1 host a",  "node 1 host",
        "node 1 host -v",      "node 1 host a/b",      "node 1 host a b", "node 1 agent_port 65536",
        "node 1 memory_mib 0", "node 1 machine cloud", "node 1 cores 17",
    };
    struct member_settings settings;
    for (size_t at = 0; at < sizeof texts / sizeof texts[0]; at++) {
        assert_false(member_settings_parse(texts[at], &settings));
    }
}

TEST(test_member_settings_long_text_is_refused)
{
    struct member_settings settings;
    char text[ROSTER_SETTINGS_BYTES];
    memset(text, 'a', sizeof text);
    assert_false(member_settings_parse(text, &settings));
    text[sizeof text - 2] = 0;
    assert_true(member_settings_parse(text, &settings));
    assert_true(member_settings_format(&settings, text));
    settings.nodes[0].agent_port = 1;
    assert_false(member_settings_format(&settings, text));
    memcpy(text, "node 1 host ", strlen("node 1 host "));
    assert_false(member_settings_parse(text, &settings));
}

TEST(test_member_lines_gaps_and_roles_are_kept)
{
    struct cluster cluster = {.generation = 7, .memory_mib = 256};
    char text[MEMBER_LINES_BYTES_MAX];
    assert_true(member_lines_parse(&cluster, "2 voter prefer 020000000002 0 0 b"));
    assert_true(member_lines_parse(&cluster, "5 spare avoid 020000000005 512 7011 root@e"));
    assert_int_equal(cluster_voters(&cluster), node_set_of(2));
    assert_int_equal(cluster_node_memory_mib(&cluster, 2), 256);
    assert_int_equal(cluster_agent_port(&cluster, 5), 7011);
    assert_false(member_lines_parse_cores(&cluster, "3 2"));
    assert_false(member_lines_parse_cores(&cluster, "5 17"));
    assert_true(member_lines_parse_cores(&cluster, "5 2"));
    assert_int_equal(cluster_node_cores(&cluster, 5), 1);
    (void)member_lines_format(&cluster, text);
    assert_string_equal(text,
                        "roster 7\nmember 2 voter prefer 020000000002 0 0 b\n"
                        "member 5 spare avoid 020000000005 512 7011 root@e\nnode_cores 5 2\n");
}

TEST(test_member_lines_invalid_ones_are_refused)
{
    static const char *const lines[] = {
        "2 voter any 020000000002 0 0 -",
        "6 voter any 020000000002 0 0 -",
        "1 witness any 020000000002 0 0 -",
        "1 voter rarely 020000000002 0 0 -",
        "1 voter any 0200 0 0 -",
        "1 voter any 020000000002 -1 0 -",
        "1 voter any 020000000002 0 65536 -",
        "1 voter any 020000000002 0 0",
    };
    for (size_t at = 0; at < sizeof lines / sizeof lines[0]; at++) {
        struct cluster cluster = {.members = node_set_of(2)};
        assert_false(member_lines_parse(&cluster, lines[at]));
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
