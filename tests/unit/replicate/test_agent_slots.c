/* Kernel upgrades by the built-in agent. tests/qemu/metal/ has those with GRUB. */
#include <stdio.h>
#include <string.h>

#include "tests/unit/support/fake_agent.h"
#include "tests/unit/support/test.h"

enum { CHUNK = OWNER_DATA_BYTES_MAX, BLOCK = KERNEL_SLOT_BLOCK_BYTES, BYTES = 2 * CHUNK + 1001 };
enum kernel { OLDEST, OLD, NEW, KERNELS };

static struct fake_agent fake;
static uint8_t files[KERNELS][BYTES], stored[KERNELS][BYTES];
static char hashes[KERNELS][KERNEL_HASH_TEXT_BYTES];
static const char *raft_line, *behind_line;

static void manage(void *context, const char *line, size_t bytes,
                   void (*answer)(void *user, const char *text), void *user)
{
    (void)context, (void)line, (void)bytes;
    answer(user, raft_line);
    answer(user, behind_line);
    answer(user, "ok");
}

static uint8_t *slot(unsigned number)
{
    return fake.disk + fake.platform.layout.kernels[number].offset;
}

static bool has(const uint8_t *block, const char *text)
{
    return memmem(block, BLOCK, text, strlen(text)) != NULL;
}

static bool wants_trial(void)
{
    return has(fake.disk + fake.platform.layout.environment.offset, "\ntrial=next\n");
}

static bool holds(unsigned number, enum kernel kernel, enum kernel_slot_state state)
{
    uint8_t header[BLOCK];
    kernel_slot_header(state, 0xfe + kernel, hashes[kernel], header);
    return memcmp(slot(number), header, BLOCK) == 0 &&
           memcmp(slot(number) + BLOCK, stored[kernel], BYTES) == 0;
}

static void boot(enum kernel kernel, const char *state, const char *failed)
{
    static char line[200];
    snprintf(line, sizeof line, "slot=%u state=%s generation=0x%08x hash=%s failed=%s", kernel % 2,
             state, 0xfe + kernel, hashes[kernel], failed);
    fake.platform.command_line = line;
    fake_agent_boot(&fake);
}

/* After an earlier upgrade: OLD runs from slot 1, and slot 0 is good, too. */
static int set_up(void **state)
{
    (void)state;
    fake_agent_init(&fake, true, 1 << 20);
    fake.platform.manage = manage;
    raft_line = "raft role follower leader 2 voter 1 majority 1";
    behind_line = "behind ms 0 disk_ms 0 start over done 0 of 0";
    for (enum kernel kernel = OLDEST; kernel <= OLD; kernel++) {
        kernel_slot_header(KERNEL_SLOT_GOOD, 0xfe + kernel, hashes[kernel], slot(kernel));
        memcpy(slot(kernel) + BLOCK, stored[kernel], BYTES);
    }
    boot(OLD, "good", "");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fake_agent_free(&fake);
    return 0;
}

static bool is(const char *reply, const char *start)
{
    return reply != NULL && strncmp(reply, start, strlen(start)) == 0;
}

static const char *send_chunk(size_t at, const void *data, size_t bytes)
{
    char line[64];
    snprintf(line, sizeof line, "agent kernel %zu", at);
    return fake_agent_send(&fake, line, data, bytes);
}

static bool send_file(enum kernel kernel)
{
    return is(send_chunk(0, files[kernel], CHUNK), "ok") &&
           is(send_chunk(CHUNK, files[kernel] + CHUNK, CHUNK), "ok") &&
           is(send_chunk(2 * CHUNK, files[kernel] + 2 * CHUNK, BYTES % CHUNK), "ok");
}

static const char *ask(const char *verb, enum kernel kernel)
{
    char line[200];
    snprintf(line, sizeof line, "agent kernel %s %s", verb, hashes[kernel]);
    return fake_agent_ask(&fake, line);
}

static bool upload(void)
{
    return send_file(NEW) && is(ask("done", NEW), "ok");
}

static void start_trial(void)
{
    assert_true(upload());
    boot(NEW, "test", "");
}

static void assert_status(enum kernel kernel, const char *state, const char *next,
                          const char *failed)
{
    char line[300];
    snprintf(line, sizeof line, "\nkernel hash %s state %s next %s failed %s\n", hashes[kernel],
             state, next, failed);
    assert_non_null(strstr(fake_agent_ask(&fake, "agent status"), line));
}

TEST(test_slots_confirmed_kernel_stays, set_up, tear_down)
{
    assert_true(upload());
    assert_status(OLD, "good", hashes[NEW], "-");
    boot(NEW, "test", "");
    assert_status(NEW, "trial", "-", "-");
    assert_true(is(ask("confirm", NEW), "ok"));
    assert_true(is(ask("confirm", NEW), "ok"));
    fake_agent_run(&fake, 2 * BUILTIN_TRIAL_MS);
    assert_false(fake.has_rebooted);
    assert_status(NEW, "good", "-", "-");
}

TEST(test_slots_power_cut_leaves_only_intact_kernels_bootable, set_up, tear_down)
{
    for (uint64_t seed = 0; seed < 12; seed++) {
        bool is_confirmed = false;
        for (long point = 0; !is_confirmed; point++) {
            assert_in_range(point, 0, 100);
            fake.operations_left = point;
            const bool is_uploaded = upload();
            if (is_uploaded) {
                boot(NEW, "test", "");
                is_confirmed = is(ask("confirm", NEW), "ok");
            }
            fake_agent_cut_power(&fake, seed);
            assert_true(holds(1, OLD, KERNEL_SLOT_GOOD));
            if (is_uploaded) {
                assert_true(holds(0, NEW, KERNEL_SLOT_GOOD) ||
                            (!is_confirmed && holds(0, NEW, KERNEL_SLOT_TEST) && wants_trial()));
            } else if (!holds(0, NEW, KERNEL_SLOT_TEST)) {
                assert_true(has(slot(0), "\nstate=void\n") || holds(0, OLDEST, KERNEL_SLOT_GOOD));
                assert_false(wants_trial());
            }
            tear_down(state);
            set_up(state);
        }
    }
}

TEST(test_slots_unflushed_confirmation_survives_the_next_upload, set_up, tear_down)
{
    for (uint64_t seed = 0; seed < 64; seed++) {
        start_trial();
        fake.fails_flushes = true;
        assert_true(is(ask("confirm", NEW), "error IO_ERROR"));
        fake.fails_flushes = false;
        boot(NEW, "good", "");
        fake.operations_left = (long)seed % 3;
        assert_false(send_file(OLDEST));
        fake_agent_cut_power(&fake, seed);
        assert_true(holds(0, NEW, KERNEL_SLOT_GOOD) || holds(1, OLD, KERNEL_SLOT_GOOD));
        tear_down(state);
        set_up(state);
    }
}

TEST(test_slots_kernel_that_reads_back_wrong_is_not_tried, set_up, tear_down)
{
    static const size_t offsets[] = {0, KERNEL_SECTION_COUNT_OFFSET, CHUNK, BYTES - 1};
    for (size_t i = 0; i < sizeof offsets / sizeof offsets[0]; i++) {
        assert_true(upload() && send_file(NEW));
        slot(0)[BLOCK + offsets[i]] ^= 1;
        assert_true(is(ask("done", NEW), "error CORRUPT"));
        assert_true(has(slot(0), "\nstate=void\n") && !wants_trial());
        assert_status(OLD, "good", "-", "-");
    }
}

TEST(test_slots_bad_sector_fails_the_upload, set_up, tear_down)
{
    fake.bad = (struct disk_extent){fake.platform.layout.kernels[0].offset + BLOCK + CHUNK, BLOCK};
    assert_false(send_file(NEW));
    assert_true(is(fake.reply, "error IO_ERROR"));
    assert_true(is(ask("done", NEW), "error CORRUPT"));
}

TEST(test_slots_bad_requests_write_nothing, set_up, tear_down)
{
    assert_true(upload());
    const unsigned writes = fake.writes;
    assert_true(is(send_chunk(CHUNK, files[OLD], CHUNK), "error INVALID"));
    assert_true(is(send_chunk(BYTES, files[OLD], CHUNK), "error INVALID"));
    assert_true(is(send_chunk(0, files[OLD] + 1, CHUNK), "error INVALID"));
    assert_true(is(send_chunk(0, files[OLD], 8), "error INVALID"));
    assert_true(is(fake_agent_ask(&fake, "agent kernel 0 f0VMRg=="), "error INVALID"));
    assert_true(is(fake_agent_ask(&fake, "agent kernel"), "error INVALID"));
    assert_true(is(ask("done", NEW), "error INVALID"));
    assert_true(is(ask("confirm", NEW), "error STALE"));
    assert_int_equal(fake.writes, writes);
}

TEST(test_slots_large_kernel_ends_before_the_good_slot, set_up, tear_down)
{
    for (size_t at = 0; is(send_chunk(at, files[NEW], CHUNK), "ok"); at += CHUNK) {
    }
    assert_true(is(fake.reply, "error NO_SPACE"));
    assert_true(holds(1, OLD, KERNEL_SLOT_GOOD));
}

TEST(test_slots_trial_refuses_uploads, set_up, tear_down)
{
    start_trial();
    assert_true(is(send_chunk(0, files[OLDEST], CHUNK), "error BUSY"));
    assert_true(is(ask("confirm", NEW), "ok"));
}

TEST(test_slots_node_that_is_behind_is_not_confirmed, set_up, tear_down)
{
    start_trial();
    raft_line = "raft role candidate leader 0 voter 1 majority 0";
    assert_true(is(ask("confirm", NEW), "error BUSY"));
    raft_line = "raft role leader leader 1 voter 1 majority 1";
    behind_line = "behind ms 0 disk_ms 0 start filling done 1 of 9";
    assert_true(is(ask("confirm", NEW), "error BUSY"));
    assert_true(holds(0, NEW, KERNEL_SLOT_TEST));
}

TEST(test_slots_trial_ends_in_time_even_without_a_disk, set_up, tear_down)
{
    fake.platform.layout = (struct disk_layout){0};
    boot(NEW, "test", "");
    fake_agent_run(&fake, BUILTIN_TRIAL_MS - 1000);
    assert_false(fake.has_rebooted);
    fake_agent_run(&fake, 1000 + BUILTIN_REBOOT_MS_MAX);
    assert_true(fake.has_rebooted);
}

TEST(test_slots_extended_trial_ends_later, set_up, tear_down)
{
    start_trial();
    fake_agent_run(&fake, BUILTIN_TRIAL_MS - 1000);
    assert_true(is(fake_agent_ask(&fake, "agent kernel extend"), "ok"));
    fake_agent_run(&fake, BUILTIN_TRIAL_MS - 1000);
    assert_false(fake.has_rebooted);
    fake_agent_run(&fake, 1000 + BUILTIN_REBOOT_MS_MAX);
    assert_true(fake.has_rebooted);
}

TEST(test_slots_drop_ends_a_trial_and_then_forgets_it, set_up, tear_down)
{
    start_trial();
    assert_true(is(fake_agent_ask(&fake, "agent kernel drop"), "ok"));
    fake_agent_run(&fake, BUILTIN_REBOOT_MS_MAX);
    assert_true(fake.has_rebooted);
    boot(OLD, "good", hashes[NEW]);
    assert_status(OLD, "good", "-", hashes[NEW]);
    assert_true(is(fake_agent_ask(&fake, "agent kernel drop"), "ok"));
    assert_status(OLD, "good", "-", "-");
    assert_true(holds(1, OLD, KERNEL_SLOT_GOOD) && has(slot(0), "\nstate=void\n"));
}

TEST(test_slots_node_from_an_iso_refuses, set_up, tear_down)
{
    fake.platform.command_line = "";
    fake_agent_boot(&fake);
    assert_true(is(send_chunk(0, files[NEW], CHUNK), "error UNSUPPORTED"));
    assert_null(strstr(fake_agent_ask(&fake, "agent status"), "\nkernel "));
}

static void assert_watchdog(const char *device, bool flag, const char *expected)
{
    fake.platform.watchdog = device;
    fake.platform.watchdog_has_fired = flag;
    fake_agent_boot(&fake);
    fake_agent_run(&fake, 1000);
    assert_non_null(strstr(fake_agent_ask(&fake, "agent status"), expected));
}

TEST(test_watchdog_is_verified_once_its_flag_has_changed, set_up, tear_down)
{
    assert_watchdog(NULL, false, "state none device -\n");
    assert_watchdog("tco", true, "state unverified device tco\n");
    assert_watchdog("tco", true, "state unverified device tco\n");
    assert_watchdog("tco", false, "state unverified device tco\n");
    assert_watchdog("tco", true, "state verified device tco\n");
    assert_watchdog("tco", false, "state verified device tco\n");
    assert_watchdog("wdat", false, "state unverified device wdat\n");
}

int main(void)
{
    for (enum kernel kernel = 0; kernel < KERNELS; kernel++) {
        for (size_t at = 0; at < BYTES; at++) {
            files[kernel][at] = (uint8_t)(at % 251 + kernel);
        }
        memcpy(files[kernel], "\177ELF", 4);
        kernel_slot_hash(files[kernel], BYTES, hashes[kernel]);
        memcpy(stored[kernel], files[kernel], BYTES);
        memset(stored[kernel] + KERNEL_SECTION_COUNT_OFFSET, 0, 2);
    }
    return tests_run(NULL, NULL);
}
