/* The built-in agent: requests, uploads, disk contents, disk faults and power cuts in any order.
 * Every request gets one well-formed reply, and the store of a running node is never written. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "crypto/seal.h"
#include "replicate/agent/bundle_format.h"
#include "replicate/agent/kernel_slot.h"
#include "replicate/agent/record.h"
#include "replicate/node/node.h"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/support/fake_agent.h"

enum { STEPS_MAX = 16, STORE_MIB = 97, DATA_MIB = 100, TEXT_BYTES = 256 };

static struct fake_agent fake;
static enum status (*submit_to_disk)(void *context, struct block_request *io);

static enum status check_and_submit(void *context, struct block_request *io)
{
    const struct disk_extent *data = &fake.platform.layout.data;
    CHECK(io->operation != BLOCK_WRITE || !fake.node_runs ||
          io->offset + io->bytes <= data->offset || io->offset >= data->offset + data->bytes);
    return submit_to_disk(context, io);
}

static size_t take_text(struct fuzz_input *input, char text[TEXT_BYTES])
{
    const size_t bytes = fuzz_byte(input);
    fuzz_copy(input, text, bytes);
    text[bytes] = '\0';
    return bytes;
}

static void mutate(struct fuzz_input *input, void *data, size_t bytes)
{
    for (unsigned count = fuzz_byte(input) % 8; count > 0; count--) {
        const size_t at = fuzz_short(input) % bytes;
        ((uint8_t *)data)[at] ^= fuzz_byte(input);
    }
}

static void boot(uint64_t seed)
{
    char reason[REASON_BYTES_MAX];
    size_t bytes;
    fake_agent_cut_power(&fake, seed);
    fake_agent_boot(&fake);
    fake.replies = fake.requests;
    const void *module = builtin_agent_module(fake.agent, &bytes);
    CHECK(bytes >= sizeof fake.module && bytes <= BUILTIN_MODULE_BYTES_MAX);
    CHECK(boot_config_check(module, bytes, reason) == STATUS_OK);
}

/* --- Steps --- */

static void send_request(struct fuzz_input *input)
{
    char line[TEXT_BYTES], data[TEXT_BYTES];
    (void)take_text(input, line);
    const size_t bytes = take_text(input, data);
    (void)fake_agent_send(&fake, line, data, bytes);
}

static void configure(struct fuzz_input *input)
{
    enum { BASE64 = sodium_base64_VARIANT_ORIGINAL };
    struct agent_change change;
    char line[2 * sizeof change] = "agent configure ";
    const char *reply = fake_agent_ask(&fake, "agent settings all");
    if (reply == NULL || strncmp(reply, "data ", 5) != 0) {
        return;
    }
    CHECK(sodium_base642bin((uint8_t *)&change.read, sizeof change.read, reply + 5,
                            strcspn(reply + 5, "\n"), NULL, NULL, NULL, BASE64) == 0);
    change.wanted = change.read;
    mutate(input, &change.wanted, sizeof change.wanted);
    sodium_bin2base64(line + 16, sizeof line - 16, (const uint8_t *)&change, sizeof change, BASE64);
    (void)fake_agent_ask(&fake, line);
}

static void log_text(struct fuzz_input *input)
{
    char text[TEXT_BYTES];
    const size_t bytes = take_text(input, text);
    for (unsigned count = fuzz_byte(input); count > 0; count--) {
        builtin_agent_log(fake.agent, text, bytes);
    }
}

static void pass_time(struct fuzz_input *input)
{
    fake_agent_run(&fake, 16ull * fuzz_short(input));
}

static void cut_power(struct fuzz_input *input)
{
    boot(fuzz_byte(input));
}

/* A block of the staged bundle, or of the state region behind it. */
static uint64_t take_block(struct fuzz_input *input)
{
    const uint64_t first = fake.platform.layout.state.offset - (1 << 20);
    return first + (uint64_t)(fuzz_short(input) % 2304) * MACHINE_BLOCK_BYTES;
}

static void set_faults(struct fuzz_input *input)
{
    fake.operations_left = fuzz_byte(input) - 1;
    fake.fails_flushes = fuzz_byte(input) % 4 == 1;
    fake.full_submits = fake.busy_stops = fuzz_byte(input) % 4;
    fake.bad.offset = take_block(input);
    fake.bad.bytes = (uint64_t)fuzz_byte(input) * MACHINE_BLOCK_BYTES;
}

static void damage_block(struct fuzz_input *input)
{
    uint8_t *block = fake.disk + take_block(input);
    mutate(input, block, MACHINE_BLOCK_BYTES);
}

static void boot_with_record(uint64_t offset, const void *body, size_t bytes)
{
    fake_agent_cut_power(&fake, FAKE_AGENT_KEEP_ALL);
    builtin_record_encrypt(fake.agent, offset, body, bytes,
                           fake.disk + fake.platform.layout.state.offset + offset);
    boot(FAKE_AGENT_KEEP_ALL);
}

static void forge_settings(struct fuzz_input *input)
{
    struct builtin_settings settings = fake.agent->settings;
    settings.sequence++;
    mutate(input, &settings, offsetof(struct builtin_settings, reserved));
    boot_with_record(0, &settings, sizeof settings);
}

static void forge_chunk(struct fuzz_input *input)
{
    const uint64_t place = fuzz_byte(input);
    struct builtin_chunk chunk = {.end = fuzz_number(input)};
    (void)take_text(input, chunk.text);
    const uint64_t ring = place % 2 == 0 ? BUILTIN_LOG_OFFSET : BUILTIN_EVENTS_OFFSET;
    boot_with_record(ring + place / 2 * MACHINE_BLOCK_BYTES, &chunk, sizeof chunk);
}

static void upload_kernel(struct fuzz_input *input)
{
    uint8_t file[5000] = "\177ELF\2\1\1";
    char line[TEXT_BYTES] = "agent kernel done ";
    mutate(input, file, sizeof file);
    kernel_slot_hash(file, sizeof file, line + strlen(line));
    (void)fake_agent_send(&fake, "agent kernel 0", file, sizeof file);
    (void)fake_agent_ask(&fake, line);
}

struct bundle_parts {
    char cluster[8];
    uint8_t module[BOOT_OWNER_OFFSET];
    union {
        uint8_t disk[DISK_BLOCK_BYTES];
        struct disk_superblock superblock;
    };
    struct first_world_block world[2];
    char kernel[8];
};

static void make_bundle_parts(struct fuzz_input *input, struct bundle_parts *parts)
{
    static const uint64_t incarnations[] = {1, 2, 3};
    const struct boot_config *config = &fake.module.config;
    struct seal_keys keys;
    memset(parts, 0, sizeof *parts);
    memcpy(parts->module, &fake.module, sizeof parts->module);
    parts->superblock =
        disk_superblock_first(STORE_MIB << 20, config->world_memory_bytes, 1, incarnations, 3);
    parts->world[0].number = parts->superblock.store_offset / DISK_BLOCK_BYTES;
    parts->world[1].number = parts->world[0].number + 1;
    mutate(input, parts, sizeof *parts);
    seal_keys_derive(&keys, config->sealing_key, config->cluster_id);
    seal_superblock(&keys, &parts->superblock);
}

static void upload_bundle(struct fuzz_input *input)
{
    struct bundle_parts parts;
    char header[BUNDLE_HEADER_BYTES_MAX], line[TEXT_BYTES];
    uint8_t checksum[BUNDLE_CHECKSUM_BYTES];
    crypto_generichash_state hash;
    make_bundle_parts(input, &parts);
    size_t bytes = (size_t)snprintf(header, sizeof header,
                                    BUNDLE_HEADING "1\nnode 1\npart cluster 8\npart boot.conf %zu\n"
                                                   "part first-disk %zu\npart first-world %zu\n"
                                                   "part kernel.elf 8\n",
                                    sizeof parts.module, sizeof parts.disk, sizeof parts.world);
    mutate(input, header, bytes);
    (void)crypto_generichash_init(&hash, NULL, 0, sizeof checksum);
    (void)crypto_generichash_update(&hash, (const uint8_t *)header, bytes);
    (void)crypto_generichash_update(&hash, (const uint8_t *)&parts, sizeof parts);
    (void)crypto_generichash_final(&hash, checksum, sizeof checksum);
    bytes += (size_t)snprintf(header + bytes, sizeof header - bytes, "checksum %s\n\n",
                              sodium_bin2hex(line, sizeof line, checksum, sizeof checksum));
    (void)snprintf(line, sizeof line, "agent bundle %zu", bytes);
    (void)fake_agent_send(&fake, "agent bundle 0", header, bytes);
    (void)fake_agent_send(&fake, line, &parts, sizeof parts);
}

static void prepare(uint8_t machine)
{
    static const char *const command_lines[] = {
        "",
        "slot=0 state=good generation=0x1 hash=00000000000000000000000000000001 failed=",
        "slot=1 state=test generation=0x2 hash=00000000000000000000000000000001 failed=",
        "slot=1 state=lost generation=0x0 hash= failed=00000000000000000000000000000001",
    };
    fake_agent_init(&fake, machine % 4 != 0, DATA_MIB << 20);
    fake.platform.command_line = command_lines[machine % 4];
    fake.platform.watchdog = machine & 4 ? "fake" : NULL;
    fake.platform.watchdog_has_fired = (machine & 12) == 12;
    if (machine == 16) {
        fake.platform.layout.state.bytes = 0;
    }
    submit_to_disk = fake.platform.block_submit;
    fake.platform.block_submit = check_and_submit;
    fake.module.owner.disk_mib = STORE_MIB;
    fake.module.owner.checksum = boot_owner_checksum(&fake.module.owner);
    boot(FAKE_AGENT_KEEP_ALL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static void (*const steps[])(struct fuzz_input *) = {
        send_request,   log_text,    pass_time,     cut_power,     set_faults, damage_block,
        forge_settings, forge_chunk, upload_kernel, upload_bundle, configure,
    };
    struct fuzz_input input = {data, bytes};
    prepare(fuzz_byte(&input));
    for (unsigned count = 0; count < STEPS_MAX && input.left > 0; count++) {
        const size_t step = fuzz_byte(&input) % 32;
        steps[step < sizeof steps / sizeof steps[0] ? step : 0](&input);
        if (fake.has_rebooted) {
            boot(FAKE_AGENT_KEEP_ALL);
        }
    }
    fake.operations_left = -1;
    fake_agent_run(&fake, 60000);
    CHECK(fake.has_rebooted || fake.replies == fake.requests);
    fake_agent_free(&fake);
    return 0;
}
