/* The installer's code and requests (replicate/installer/). */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "replicate/installer/code.h"
#include "tests/unit/support/fake_installer.h"
#include "tests/unit/support/test.h"

static const uint8_t data[OWNER_DATA_BYTES_MAX] = "some data";

#define assert_begins(text, start) assert_memory_equal(text, start, strlen(start))

static const char *ask(const char *line)
{
    return fake_installer_ask(1, line, NULL, 0);
}

static const char *write_data(const char *offset, size_t bytes)
{
    char line[64];
    snprintf(line, sizeof line, "installer write %s", offset);
    return fake_installer_ask(1, line, data, bytes);
}

static const char *verify_data(unsigned offset, size_t bytes)
{
    uint8_t digest[INSTALLER_DIGEST_BYTES];
    char line[128], digits[2 * sizeof digest + 1];
    crypto_generichash(digest, sizeof digest, data, bytes, NULL, 0);
    snprintf(line, sizeof line, "installer verify %u %zu %s", offset, bytes,
             sodium_bin2hex(digits, sizeof digits, digest, sizeof digest));
    return ask(line);
}

static int open_blank(void **state)
{
    (void)state;
    fake_installer_reset();
    return strcmp(ask("installer open 0"), "ok\n");
}

TEST(test_code_tolerates_case_separators_and_look_alikes, open_blank)
{
    struct installer_code code;
    assert_true(installer_code_parse(" oO0i-Il1 abcd--efghz", &code));
    assert_string_equal(code.text, "0001-111A-BCDE-FGHZ");
    assert_false(installer_code_parse("", &code));
    assert_false(installer_code_parse("0001-111A-BCDE-FGH", &code));
    assert_false(installer_code_parse("0001-111A-BCDE-FGHZZ", &code));
    assert_false(installer_code_parse("0001-111A-BCDE-FGH\xff", &code));
}

TEST(test_code_gives_matching_keys_that_depend_on_each_of_80_bits, open_blank)
{
    struct identity client, server;
    struct installer_code code = installer_code_generate((uint8_t[INSTALLER_CODE_DIGITS]){0});
    struct owner_link_config of_client = installer_code_link(&code, OWNER_SIDE, &client);
    const struct owner_link_config of_server = installer_code_link(&code, NODE_SIDE, &server);
    assert_memory_equal(of_client.peer_public_key, server.public_key, 32);
    assert_memory_equal(of_server.peer_public_key, client.public_key, 32);
    assert_memory_not_equal(client.public_key, server.public_key, 32);
    for (unsigned bit = 0; bit < 80; bit++) {
        uint8_t random[INSTALLER_CODE_DIGITS] = {0};
        random[bit / 5] = (uint8_t)(1 << bit % 5);
        code = installer_code_generate(random);
        of_client = installer_code_link(&code, OWNER_SIDE, &client);
        assert_memory_not_equal(of_client.peer_public_key, server.public_key, 32);
        assert_memory_not_equal(of_server.peer_public_key, client.public_key, 32);
    }
}

TEST(test_used_disk_is_accessed_only_when_named_for_erasure, open_blank)
{
    char line[32];
    for (unsigned disk = DISK_HOLDS_NODE; disk <= DISK_HOLDS_UNKNOWN; disk++) {
        snprintf(line, sizeof line, "installer open %u", disk);
        assert_begins(ask(line), "error NOT_EMPTY");
        assert_begins(write_data("0", 4096), "error STALE");
        assert_begins(verify_data(0, 1), "error STALE");
        assert_int_equal(fake_installer.accesses[disk], 0);
        snprintf(line, sizeof line, "installer erase %u", disk);
        assert_begins(ask(line), "ok");
        assert_begins(write_data("0", 4096), "ok");
        assert_int_equal(fake_installer.accesses[disk], 1);
    }
}

TEST(test_disk_that_got_data_after_the_listing_is_refused, open_blank)
{
    assert_non_null(strstr(ask("installer disks"), "holds unfinished"));
    assert_begins(ask("installer open 1"), "ok");
    fake_installer.disks[1].holds = DISK_HOLDS_OTHER;
    assert_begins(ask("installer open 1"), "error NOT_EMPTY");
}

TEST(test_missing_or_ambiguous_serial_opens_nothing, open_blank)
{
    strcpy(fake_installer.disks[3].serial, "2");
    assert_begins(ask("installer erase 2"), "error NOT_FOUND");
    assert_begins(ask("installer erase "), "error NOT_FOUND");
    assert_begins(ask("installer flush"), "error STALE");
}

TEST(test_only_the_connection_that_opened_last_may_write, open_blank)
{
    assert_begins(fake_installer_ask(2, "installer write 0", data, 4096), "error STALE");
    assert_begins(write_data("0", 4096), "ok");
    assert_begins(fake_installer_ask(2, "installer erase 3", NULL, 0), "ok");
    assert_begins(write_data("0", 4096), "error STALE");
}

TEST(test_write_outside_whole_blocks_of_the_disk_is_invalid, open_blank)
{
    static const struct {
        const char *offset;
        size_t bytes;
    } cases[] = {{"0", 0},        {"0", 512},    {"512", 4096}, {"69632", 4096},
                 {"73728", 4096}, {"0 0", 4096}, {"", 4096},    {"18446744073709547520", 8192}};
    for (unsigned at = 0; at < sizeof cases / sizeof cases[0]; at++) {
        open_blank(state);
        assert_begins(write_data(cases[at].offset, cases[at].bytes), "error INVALID");
    }
}

TEST(test_verify_finds_a_flipped_bit, open_blank)
{
    assert_begins(write_data("0", sizeof data), "ok");
    assert_begins(write_data("69632", 512), "ok");
    assert_begins(verify_data(0, sizeof data), "ok");
    assert_begins(verify_data(69632, 512), "ok");
    fake_installer.content[sizeof data - 1] ^= 1;
    assert_begins(verify_data(0, 512), "ok");
    assert_begins(verify_data(0, sizeof data), "error CORRUPT");
}

TEST(test_verify_finds_a_disk_that_transfers_nothing, open_blank)
{
    fake_installer.is_inert = true;
    assert_begins(write_data("0", 4096), "ok");
    assert_begins(verify_data(0, 4096), "error CORRUPT");
}

TEST(test_no_write_follows_a_disk_error, open_blank)
{
    for (unsigned kind = 0; kind < 4; kind++) {
        open_blank(state);
        fake_installer.result = STATUS_IO_ERROR;
        assert_begins(kind == 0   ? write_data("0", 4096)
                      : kind == 1 ? verify_data(0, 4096)
                                  : ask(kind == 2 ? "installer flush" : "installer open 0"),
                      "error IO_ERROR");
        fake_installer.result = STATUS_OK;
        assert_begins(write_data("0", 4096), "error STALE");
    }
}

TEST(test_no_write_follows_a_reboot_request, open_blank)
{
    assert_begins(ask("installer rebooted"), "error INVALID");
    assert_begins(ask("installer reboot"), "ok");
    assert_begins(write_data("0", 4096), "error BUSY");
}

int main(void)
{
    return tests_run(NULL, NULL);
}
