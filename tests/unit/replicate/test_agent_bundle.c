/* `agent bundle`, `agent lose-disk` and `agent erase` of the built-in agent. */
/* Set: slow. */

#include <sodium.h>
#include <stdio.h>

#include "crypto/seal.h"
#include "replicate/agent/bundle_format.h"
#include "tests/unit/replicate/agent_rosters.h"
#include "tests/unit/support/fake_agent.h"
#include "tests/unit/support/test.h"

#define NEW_KEY "the key after a recovery"
#define assert_reply(reply, start) assert_memory_equal(reply, start, sizeof(start) - 1)

enum {
    MIB = 1 << 20,
    BLOCK = DISK_BLOCK_BYTES,
    STORE_BYTES = 64 * MIB,
    DATA_BYTES = 65 * MIB,
    FIRST_SLOT = 17 * MIB / BLOCK,
    BLOCKS = 2 * BUILTIN_BATCH_BLOCKS + 4, /* with the superblocks, they just fit */
    OLD = 0xee,
};

/* Superblocks, votes, both ends of the log, and both ends of the slots. */
static const size_t old_blocks[] = {
    0, 1, 2, 3, 256, FIRST_SLOT - 1, FIRST_SLOT, STORE_BYTES / BLOCK - 1};

static struct fake_agent fake;
static uint8_t *store;

static struct {
    struct boot_owner_module module;
    struct roster roster;
    uint8_t head[2 * BLOCK];
    struct first_world_block world[BLOCKS];
    size_t blocks;
    uint8_t file[MIB];
    size_t bytes;
} bundle;

/* --- Bundles --- */

static void make_head(uint64_t store_bytes)
{
    struct seal_keys keys;
    struct disk_superblock superblock =
        disk_superblock_first(store_bytes, 16 * MIB, 1, (uint64_t[]){5}, 1);
    seal_keys_derive(&keys, bundle.module.config.sealing_key, bundle.module.config.cluster_id);
    seal_superblock(&keys, &superblock);
    memcpy(bundle.head, &superblock, sizeof superblock);
}

static void pack(void)
{
    struct boot_config *config = &bundle.module.config;
    uint8_t module[BOOT_OWNER_OFFSET + ROSTER_BYTES];
    const void *parts[] = {"cluster", module, bundle.head, bundle.world, "kernel"};
    const size_t sizes[] = {7,
                            bundle.roster.head.generation != 0 ? sizeof module : BOOT_OWNER_OFFSET,
                            sizeof bundle.head, bundle.blocks * sizeof bundle.world[0], 6};
    char *start = (char *)bundle.file, *at = stpcpy(start, "eidolon-node 1\nnode 1\n"), digits[33];
    crypto_generichash_state state;
    uint8_t sum[BUNDLE_CHECKSUM_BYTES];
    config->checksum = hash64(BOOT_CONFIG_MAGIC, config, offsetof(struct boot_config, checksum));
    memcpy(mempcpy(module, &bundle.module, BOOT_OWNER_OFFSET), &bundle.roster, ROSTER_BYTES);
    for (unsigned part = 0; part < BUNDLE_PARTS; part++) {
        if (sizes[part] > 0) {
            at += sprintf(at, "part %s %zu\n", bundle_part_names[part], sizes[part]);
        }
    }
    crypto_generichash_init(&state, NULL, 0, sizeof sum);
    crypto_generichash_update(&state, bundle.file, (size_t)(at - start));
    for (unsigned part = 0; part < BUNDLE_PARTS; part++) {
        crypto_generichash_update(&state, parts[part], sizes[part]);
    }
    crypto_generichash_final(&state, sum, sizeof sum);
    at += sprintf(at, "checksum %s\n\n", sodium_bin2hex(digits, sizeof digits, sum, sizeof sum));
    for (unsigned part = 0; part < BUNDLE_PARTS; part++) {
        at = mempcpy(at, parts[part], sizes[part]);
    }
    bundle.bytes = (size_t)(at - start);
}

static void make_bundle(void)
{
    bundle.module = fake.module;
    bundle.roster.head.generation = 0;
    strcpy((char *)bundle.module.config.sealing_key, NEW_KEY);
    make_head(STORE_BYTES);
    bundle.blocks = BLOCKS;
    for (unsigned at = 0; at < BLOCKS; at++) {
        bundle.world[at].number = FIRST_SLOT + at + at / 50;
        memset(bundle.world[at].content, (int)at + 1, BLOCK);
    }
    pack();
}

/* --- The machine --- */

static const char *ask(const char *line)
{
    const char *reply = fake_agent_ask(&fake, line);
    return reply != NULL ? reply : "no reply from the agent";
}

static bool is_ok(const char *reply)
{
    return strcmp(reply, "ok\n") == 0;
}

/* A stopped node with an old store. */
static void begin(bool is_installed, uint64_t data_bytes)
{
    if (fake.disk != NULL) {
        fake_agent_free(&fake);
    }
    fake_agent_init(&fake, is_installed, data_bytes);
    fake.module.owner.disk_mib = STORE_BYTES / MIB;
    fake.module.owner.checksum = boot_owner_checksum(&fake.module.owner);
    store = fake.disk + fake.platform.layout.data.offset;
    for (size_t at = 0; at < sizeof old_blocks / sizeof old_blocks[0]; at++) {
        memset(store + old_blocks[at] * BLOCK, OLD, BLOCK);
    }
    fake_agent_boot(&fake);
    assert_reply(ask("agent stop"), "ok");
    make_bundle();
}

static const char *upload(void)
{
    for (size_t at = 0; at < bundle.bytes; at += OWNER_DATA_BYTES_MAX) {
        const size_t left = bundle.bytes - at;
        char line[64];
        sprintf(line, "agent bundle %zu", at);
        const char *reply =
            fake_agent_send(&fake, line, bundle.file + at,
                            left < OWNER_DATA_BYTES_MAX ? left : OWNER_DATA_BYTES_MAX);
        if (reply == NULL || !is_ok(reply)) {
            return reply != NULL ? reply : "no reply from the agent";
        }
    }
    return ask("agent bundle done");
}

static void take(void)
{
    (void)ask("agent bundle take");
    fake_agent_run(&fake, 1);
}

static void reboot(uint64_t seed)
{
    fake_agent_cut_power(&fake, seed);
    fake_agent_boot(&fake);
    fake_agent_run(&fake, 1);
}

static bool waits(void)
{
    return strstr(ask("agent status"), "\nbundle waits\n") != NULL;
}

static bool is_filled(const uint8_t *data, size_t bytes, uint8_t value)
{
    return data[0] == value && memcmp(data, data + 1, bytes - 1) == 0;
}

static bool has_new_key(void)
{
    return strcmp((char *)fake.agent->settings.module.config.sealing_key, NEW_KEY) == 0;
}

static void assert_old_from(size_t first)
{
    assert_false(has_new_key());
    for (size_t at = first; at < sizeof old_blocks / sizeof old_blocks[0]; at++) {
        assert_true(is_filled(store + old_blocks[at] * BLOCK, BLOCK, OLD));
    }
}

static void assert_new(void)
{
    assert_true(has_new_key());
    assert_false(waits());
    assert_memory_equal(store, bundle.head, sizeof bundle.head);
    assert_true(is_filled(store + 2 * BLOCK, (FIRST_SLOT - 2) * BLOCK, 0));
    for (size_t at = 0; at < bundle.blocks; at++) {
        assert_true(is_filled(store + bundle.world[at].number * BLOCK, BLOCK, (uint8_t)(at + 1)));
    }
}

static void assert_refused(const char *words)
{
    assert_non_null(strstr(upload(), words));
    assert_false(waits());
    take();
    assert_old_from(0);
    make_bundle();
}

/* --- Tests of bundles --- */

TEST(test_bundle_taken_replaces_store_and_keys_without_exposing_them)
{
    begin(false, DATA_BYTES);
    assert_reply(upload(), "ok");
    assert_reply(ask("agent start"), "error BUSY");
    assert_reply(ask("agent bundle take"), "ok");
    assert_non_null(strstr(ask("agent status"), "\nbundle copying left_mib 2\n"));
    assert_reply(ask("agent start"), "ok");
    reboot(FAKE_AGENT_DROP_ALL);
    assert_new();
    assert_true(fake.node_runs);
    assert_memory_equal(fake.agent->booted.data + BOOT_OWNER_OFFSET, &fake.module.owner,
                        sizeof fake.module.owner);
    assert_null(memmem(fake.disk, fake.disk_bytes, NEW_KEY, strlen(NEW_KEY)));
    assert_reply(upload(), "error BUSY");
    assert_reply(ask("agent lose-disk"), "error BUSY");
    assert_reply(ask("agent erase"), "error BUSY");
}

TEST(test_bundle_with_full_batches_is_taken)
{
    begin(true, DATA_BYTES);
    bundle.blocks = BUILTIN_BATCH_BLOCKS;
    pack();
    assert_reply(upload(), "ok");
    take();
    assert_new();
}

TEST(test_bundle_dropped_changes_nothing)
{
    begin(true, DATA_BYTES);
    assert_reply(upload(), "ok");
    assert_reply(ask("agent bundle drop"), "ok");
    assert_reply(ask("agent bundle done"), "error STALE");
    assert_reply(ask("agent bundle 4096"), "error STALE");
    assert_reply(ask("agent bundle 0 !"), "error INVALID");
    take();
    assert_old_from(0);
    assert_reply(ask("agent start"), "ok");
}

TEST(test_bundle_power_cut_at_any_write_leaves_old_or_new)
{
    bool is_finished = false;
    unsigned resumed = 0;
    for (long point = 0; !is_finished; point++) {
        begin(true, DATA_BYTES);
        fake.operations_left = point;
        const bool is_staged = is_ok(upload());
        const bool is_taken = is_staged && is_ok(ask("agent bundle take"));
        fake_agent_run(&fake, 1);
        is_finished = fake.operations_left > 0;
        resumed += is_taken && waits();
        reboot((uint64_t)point + 2);
        assert_false(fake.node_runs);
        if (!is_taken && !has_new_key()) {
            assert_old_from(0);
            assert_true(waits() || (!is_staged && is_ok(upload())));
            take();
        }
        assert_new();
    }
    assert_true(resumed > 0);
}

TEST(test_bundle_without_room_is_refused_unless_a_store_is_blank)
{
    begin(false, DATA_BYTES - BLOCK);
    assert_refused("error FULL");
    bundle.blocks = 0;
    memset(bundle.head, 0, sizeof bundle.head);
    pack();
    assert_reply(upload(), "ok");
    take();
    assert_new();
    make_bundle();
    bundle.world[BLOCKS - 1].number = STORE_BYTES / BLOCK - 1; /* where the batches are */
    pack();
    assert_reply(upload(), "error FULL");
    make_bundle();
    assert_reply(upload(), "ok");
    take();
    assert_new();
}

TEST(test_bundle_invalid_is_refused)
{
    begin(true, DATA_BYTES);
    bundle.file[13] = '2';
    assert_refused("later release");
    bundle.file[bundle.bytes - 100] ^= 1;
    assert_refused("damaged");
    bundle.bytes--;
    assert_refused("cut short");
    bundle.bytes++;
    assert_refused("longer");
    bundle.module.config.identity_seed[0] ^= 1;
    pack();
    assert_refused("another node");
    bundle.module.ssh.checksum ^= 1;
    pack();
    assert_refused("boot configuration");
    bundle.head[40] ^= 1;
    pack();
    assert_refused("its disk is damaged");
    bundle.world[0].number = DISK_VOTE_BLOCK_FIRST;
    pack();
    assert_refused("out of order");
    bundle.world[BLOCKS - 1].number = STORE_BYTES / BLOCK;
    pack();
    assert_refused("outside");
    make_head(2 * STORE_BYTES);
    pack();
    assert_refused("error FULL");
    fake.bad = (struct disk_extent){fake.platform.layout.data.offset + STORE_BYTES, BLOCK};
    assert_refused("error IO_ERROR");
}

TEST(test_bundle_lost_by_the_disk_is_refused_at_done)
{
    begin(true, DATA_BYTES);
    fake.operations_left = 4; /* the batches, but not their flush */
    assert_reply(upload(), "no reply");
    store[STORE_BYTES + BLOCK] ^= 1;
    fake.operations_left = -1;
    fake_agent_run(&fake, 1);
    assert_reply(fake.reply, "error IO_ERROR");
    assert_false(waits());
}

TEST(test_bundle_damaged_after_done_leaves_a_blank_store)
{
    begin(true, DATA_BYTES);
    assert_reply(upload(), "ok");
    store[STORE_BYTES + MIB / 2 - 1] ^= 1;
    take();
    assert_true(is_filled(store, MIB, 0));
    assert_non_null(strstr(ask("agent events 0"), "lost a part"));
    assert_reply(upload(), "ok");
    take();
    assert_new();
}

TEST(test_bundle_copy_that_failed_blocks_the_node_until_repeated)
{
    begin(false, DATA_BYTES);
    assert_reply(upload(), "ok");
    fake.bad = (struct disk_extent){(FIRST_SLOT + 100) * BLOCK, BLOCK};
    take();
    assert_reply(ask("agent bundle drop"), "error BUSY");
    assert_reply(ask("agent start"), "error BUSY");
    fake.bad.bytes = 0;
    take();
    assert_new();
}

/* --- Tests of erasing --- */

TEST(test_lose_disk_power_cut_leaves_no_superblock_without_its_log)
{
    bool is_finished = false;
    for (long point = 0; !is_finished; point++) {
        begin(false, DATA_BYTES);
        fake.operations_left = point;
        is_finished = is_ok(ask("agent lose-disk"));
        reboot((uint64_t)point + 2);
        if (!is_filled(store, 2 * BLOCK, 0)) {
            assert_old_from(2);
        }
        if (is_finished || !is_filled(store + 2 * BLOCK, 2 * BLOCK, OLD)) {
            assert_true(is_filled(store + 4 * BLOCK, (FIRST_SLOT - 4) * BLOCK, 0));
        }
    }
    assert_true(is_filled(store, MIB, 0));
}

TEST(test_lose_disk_keep_refuses_unless_blank)
{
    begin(true, DATA_BYTES);
    assert_reply(ask("agent lose-disk keep"), "error REFUSED");
    assert_reply(ask("agent lose-disk kep"), "error INVALID");
    assert_old_from(0);
    assert_reply(ask("agent lose-disk"), "ok");
    assert_reply(ask("agent lose-disk keep"), "ok");
}

/* A machine that no longer boots cannot be asked again, so its keys must be gone by then. */
TEST(test_erase_power_cut_keeps_the_partition_table_while_there_are_keys)
{
    const struct disk_layout *layout = &fake.platform.layout;
    bool is_finished = false;
    /* It begins like lose-disk. */
    for (long point = FIRST_SLOT * BLOCK / BUILTIN_DATA_BYTES_MAX; !is_finished; point++) {
        begin(true, DATA_BYTES);
        uint8_t *keys = fake.disk + layout->configuration.offset;
        fake.disk[0] = *keys = fake.disk[fake.disk_bytes - 1] = OLD;
        fake.operations_left = point;
        is_finished = is_ok(ask("agent erase"));
        fake.operations_left = is_finished ? -1 : 0;
        fake_agent_run(&fake, BUILTIN_JOURNAL_RETRY_MS);
        fake_agent_cut_power(&fake, (uint64_t)point + 2);
        assert_true(*keys == OLD ? fake.disk[0] == OLD : is_filled(store, MIB, 0));
    }
    assert_true(fake.has_rebooted);
    assert_true(is_filled(fake.disk, layout->data.offset + FIRST_SLOT * BLOCK, 0));
    assert_true(is_filled(fake.disk + layout->state.offset, DISK_STATE_BYTES + MIB, 0));
}

static const char *upload_with_roster(const struct boot_config *config, uint64_t generation)
{
    bundle.roster = make_roster(config, generation, "the identity seed", "ann", "ann");
    pack();
    return upload();
}

TEST(test_agent_bundle_brings_its_roster_unless_that_is_older)
{
    begin(true, DATA_BYTES);
    assert_non_null(strstr(upload_with_roster(&fake.module.config, 2), "roster is damaged"));
    assert_reply(upload_with_roster(&bundle.module.config, 2), "ok");
    reboot(FAKE_AGENT_DROP_ALL);
    assert_reply(ask("agent roster"), "error NOT_FOUND");
    take();
    reboot(FAKE_AGENT_DROP_ALL);
    assert_reply(ask("agent roster"), "ok");
    assert_non_null(strstr(upload_with_roster(&bundle.module.config, 1), "later roster"));
    assert_non_null(strstr(upload_with_roster(&bundle.module.config, 0), "later roster"));

    strcpy((char *)bundle.module.config.sealing_key, "another recovery");
    make_head(STORE_BYTES);
    assert_reply(upload_with_roster(&bundle.module.config, 0), "ok");
    take();
    assert_reply(ask("agent roster"), "error NOT_FOUND");
    assert_memory_equal(fake.owners.of[0], bundle.module.ssh.owner_key, 32);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
