/* objects/ssh/authorized_line.h: which lines of a list of keys count. */
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "objects/ssh/authorized_line.h"
#include "objects/ssh/ssh.h"
#include "tests/unit/support/random_set_up.h"
#include "tests/unit/support/ssh_signatures.h"
#include "tests/unit/support/test.h"

enum { LINE_BYTES = 4096 };

static enum status parse(const char *line, const char **why)
{
    uint8_t key[LINE_BYTES], expected[LINE_BYTES];
    size_t key_bytes = 0, expected_bytes;
    enum status status =
        authorized_line_parse_options(line, strlen(line), key, &key_bytes, NULL, why);
    if (status == STATUS_OK || strstr(*why, "options") != NULL) {
        assert_int_equal(sodium_base642bin(expected, sizeof expected, signatures_good[0].key,
                                           strlen(signatures_good[0].key), NULL, &expected_bytes,
                                           NULL, sodium_base64_VARIANT_ORIGINAL),
                         0);
        assert_int_equal(key_bytes, expected_bytes);
        assert_memory_equal(key, expected, key_bytes);
    }
    return status;
}

static void assert_line(const char *format, enum status status, const char *word)
{
    char line[LINE_BYTES];
    const char *why = "";
    (void)snprintf(line, sizeof line, format, signatures_good[0].key);
    assert_int_equal(parse(line, &why), status);
    assert_non_null(strstr(why, word));
}

TEST(test_line_with_a_key_counts)
{
    assert_line("ssh-ed25519 %s", STATUS_OK, "");
    assert_line("ssh-ed25519 %s anna@laptop, the blue one", STATUS_OK, "");
    assert_line(" \tssh-ed25519\t %s  anna\r", STATUS_OK, "");
}

TEST(test_line_without_anything_is_empty)
{
    assert_line("", STATUS_EMPTY, "");
    assert_line(" \t\r", STATUS_EMPTY, "");
    assert_line("  # ssh-ed25519 %s", STATUS_EMPTY, "");
}

/* What an option forbids would be allowed. */
TEST(test_line_with_options_does_not_count)
{
    assert_line("no-pty ssh-ed25519 %s", STATUS_UNSUPPORTED, "options");
    assert_line("from=\"10.0.0.0/8\",command=\"say \\\"a b\\\"\" ssh-ed25519 %s",
                STATUS_UNSUPPORTED, "options");
}

static enum status parse_options(const char *options, struct ssh_grant *grant)
{
    char line[LINE_BYTES];
    uint8_t key[LINE_BYTES];
    size_t key_bytes;
    const char *why;
    *grant = (struct ssh_grant){.user_shell = NULL};
    (void)snprintf(line, sizeof line, "%s ssh-ed25519 %s", options, signatures_good[0].key);
    return authorized_line_parse_options(line, strlen(line), key, &key_bytes, grant, &why);
}

TEST(test_line_with_enforced_options_says_what_it_opens)
{
    struct ssh_grant grant;
    assert_int_equal(parse_options("Restrict,pty,no-X11-forwarding", &grant), STATUS_OK);
    assert_true(grant.no_forwarding && !grant.no_terminal && !grant.has_command);
    assert_int_equal(parse_options("command=\"say \\\"a, b\\\"\",no-pty", &grant), STATUS_OK);
    assert_true(!grant.no_forwarding && grant.no_terminal && grant.has_command);
    assert_string_equal(grant.command, "say \"a, b\"");
    assert_int_equal(parse_options("command=\"\"", &grant), STATUS_OK);
    assert_true(grant.has_command);
}

TEST(test_line_with_other_options_opens_nothing)
{
    static const char *const others[] = {"from=\"a\"",
                                         "cert-authority",
                                         "permitopen=\"1\"",
                                         "permitopen=\"a:65536\"",
                                         "permitlisten=\"a*:1\"",
                                         "permitlisten=\"[:1\"",
                                         "permitlisten=\"\"",
                                         "no-ptys",
                                         "no-restrict",
                                         "pty,",
                                         "command=a",
                                         "command=\"a\"b",
                                         "command=\"a\",command=\"b\"",
                                         "expiry-time=\"20000101\""};
    struct ssh_grant grant;
    char longest[SSH_COMMAND_BYTES_MAX + 16];
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        assert_int_equal(parse_options(others[i], &grant), STATUS_UNSUPPORTED);
    for (int more = 0; more < 2; more++) {
        (void)snprintf(longest, sizeof longest, "command=\"%*s\"",
                       (int)SSH_COMMAND_BYTES_MAX + more, "");
        assert_int_equal(parse_options(longest, &grant),
                         more == 0 ? STATUS_OK : STATUS_UNSUPPORTED);
    }
}

TEST(test_line_of_an_unknown_type_does_not_count)
{
    assert_line("ssh-dss %s", STATUS_UNSUPPORTED, "type of key");
    assert_line("no-pty ssh-dss %s", STATUS_UNSUPPORTED, "type of key");
    assert_line("%s", STATUS_UNSUPPORTED, "type of key");
}

TEST(test_line_with_a_damaged_key_does_not_count)
{
    assert_line("ssh-ed25519", STATUS_INVALID, "damaged");
    assert_line("ssh-ed25519 %.20s", STATUS_UNSUPPORTED, "damaged");
    assert_line("ssh-ed25519 !%s", STATUS_INVALID, "damaged");
    assert_line("ssh-rsa %s", STATUS_INVALID, "damaged");
}

TEST(test_line_with_a_short_key_does_not_count)
{
    char line[LINE_BYTES];
    const char *why = "";
    for (size_t i = 0; i < sizeof signatures_refused / sizeof signatures_refused[0]; i++) {
        if (strstr(signatures_refused[i].name, "1024") != NULL) {
            (void)snprintf(line, sizeof line, "ssh-rsa %s", signatures_refused[i].key);
            assert_int_equal(parse(line, &why), STATUS_UNSUPPORTED);
        }
    }
    assert_non_null(strstr(why, "2048"));
}

int main(void)
{
    return tests_run(test_random_set_up, NULL);
}
