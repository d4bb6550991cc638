/* The boot configuration: any bytes as the boot module. Input: a byte of what is mended, then the module. */
#include <stdlib.h>
#include <string.h>

#include "include/disk/hash64.h"
#include "replicate/node/node.h"
#include "tests/fuzz/support/fuzz.h"

enum { MEND_FRONT = 1, MEND_CHECKSUM = 2, MEND_BEHIND = 4 };

static void check_accepted(const struct boot_config *config)
{
    CHECK(config->node_count <= BOOT_CONFIG_NODES_MAX);
    CHECK(config->node_count % 2 == 1);
    CHECK(config->node_number - 1 < config->node_count);
    CHECK(config->world_memory_bytes >= 16ull << 20);
    CHECK(config->world_memory_bytes <= (config->world_program == 0 ? 2ull << 30 : 700ull << 30));
    CHECK(config->world_memory_bytes % (1 << 20) == 0);
    CHECK(config->heartbeat_ms - 10 <= 990);
    CHECK(config->election_timeout_ms <= 10000);
    CHECK(config->election_timeout_ms / config->heartbeat_ms >= 3);
}

/* What was found behind the configuration is whole. */
static void check_behind(const uint8_t *module, size_t length)
{
    struct boot_ssh ssh = {0};
    if (boot_ssh_find(module, length, &ssh) == STATUS_OK) {
        CHECK(length >= sizeof(struct boot_config) + sizeof ssh);
        CHECK(ssh.checksum == boot_ssh_checksum(&ssh));
    } else {
        CHECK(ssh.magic == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    uint8_t mend = fuzz_byte(&input);
    size_t length = input.left;
    uint8_t *module = malloc(length + 1); /* an exact end for the sanitizer, and never NULL */
    CHECK(module != NULL);
    module = realloc(module, length > 0 ? length : 1);
    fuzz_copy(&input, module, length);
    struct boot_config config;
    if (length >= sizeof config) {
        memcpy(&config, module, sizeof config);
        if ((mend & MEND_FRONT) != 0) {
            config.magic = BOOT_CONFIG_MAGIC;
            config.version = BOOT_CONFIG_VERSION;
            config.bytes = sizeof config;
        }
        if ((mend & MEND_CHECKSUM) != 0) {
            config.checksum = hash64(BOOT_CONFIG_MAGIC, &config, offsetof(struct boot_config, checksum));
        }
        memcpy(module, &config, sizeof config);
    }
    if ((mend & MEND_BEHIND) != 0 && length >= sizeof config + sizeof(struct boot_ssh)) {
        struct boot_ssh ssh;
        memcpy(&ssh, module + sizeof config, sizeof ssh);
        ssh.magic = BOOT_SSH_MAGIC;
        ssh.checksum = boot_ssh_checksum(&ssh);
        memcpy(module + sizeof config, &ssh, sizeof ssh);
    }
    char reason[REASON_BYTES_MAX];
    memset(reason, 'x', sizeof reason);
    if (boot_config_check(module, length, reason) == STATUS_OK) {
        check_accepted(&config);
        check_behind(module, length);
    } else {
        CHECK(memchr(reason, 0, sizeof reason) != NULL);
        CHECK(reason[0] != '\0');
    }
    free(module);
    return 0;
}
