#include "replicate/agent/kernel_slot.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define SIGNATURE "# GRUB Environment Block\n"

bool kernel_slot_accepts(const void *file, size_t bytes)
{
    return bytes >= KERNEL_SECTION_COUNT_OFFSET + sizeof(uint16_t) &&
           bytes <= KERNEL_SLOT_FILE_BYTES_MAX && memcmp(file, "\177ELF", 4) == 0;
}

void kernel_slot_hash(const void *file, size_t bytes, char hash[KERNEL_HASH_TEXT_BYTES])
{
    uint8_t digest[KERNEL_HASH_BYTES];
    crypto_generichash(digest, sizeof digest, file, bytes, NULL, 0);
    sodium_bin2hex(hash, KERNEL_HASH_TEXT_BYTES, digest, sizeof digest);
}

static void pad(uint8_t block[KERNEL_SLOT_BLOCK_BYTES], int used)
{
    memset(block + used, '#', KERNEL_SLOT_BLOCK_BYTES - (size_t)used);
}

/* Values keep their offsets, so a write that is torn even within a sector invents no state. */
void kernel_slot_header(enum kernel_slot_state state, uint32_t generation, const char *hash,
                        uint8_t block[KERNEL_SLOT_BLOCK_BYTES])
{
    static const char *const names[] = {"void", "test", "good"};
    pad(block, snprintf((char *)block, KERNEL_SLOT_BLOCK_BYTES,
                        SIGNATURE "state=%s\ngeneration=0x%08x\nhash=%.32s\n", names[state],
                        (unsigned)generation, hash));
}

void kernel_slot_environment(bool wants_trial, uint8_t block[KERNEL_SLOT_BLOCK_BYTES])
{
    pad(block, snprintf((char *)block, KERNEL_SLOT_BLOCK_BYTES, SIGNATURE "trial=%s\n",
                        wants_trial ? "next" : "none"));
}

bool kernel_slot_install(uint8_t *file, size_t bytes,
                         uint8_t headers[DISK_KERNEL_SLOTS][KERNEL_SLOT_BLOCK_BYTES])
{
    char hash[KERNEL_HASH_TEXT_BYTES];
    if (!kernel_slot_accepts(file, bytes)) {
        return false;
    }
    kernel_slot_hash(file, bytes, hash);
    kernel_slot_header(KERNEL_SLOT_GOOD, 1, hash, headers[0]);
    kernel_slot_header(KERNEL_SLOT_VOID, 0, "", headers[1]);
    memset(file + KERNEL_SECTION_COUNT_OFFSET, 0, sizeof(uint16_t));
    return true;
}

/* Decode exactly `bytes` bytes in hexadecimal after `key`. */
static bool parse_hex(const char *line, const char *key, uint8_t *value, size_t bytes)
{
    const char *found = strstr(line, key);
    const char *text = found == NULL ? "" : found + strlen(key);
    return strcspn(text, " ") == 2 * bytes &&
           sodium_hex2bin(value, bytes, text, 2 * bytes, NULL, NULL, NULL) == 0;
}

static void parse_hash(const char *line, const char *key, char hash[KERNEL_HASH_TEXT_BYTES])
{
    uint8_t digest[KERNEL_HASH_BYTES];
    if (parse_hex(line, key, digest, sizeof digest)) {
        sodium_bin2hex(hash, KERNEL_HASH_TEXT_BYTES, digest, sizeof digest);
    }
}

bool kernel_slot_parse_boot(const char *line, struct kernel_slot_boot *boot)
{
    uint8_t generation[sizeof boot->generation];
    if (strncmp(line, "slot=0 ", 7) != 0 && strncmp(line, "slot=1 ", 7) != 0) {
        return false;
    }
    *boot = (struct kernel_slot_boot){.slot = line[5] == '1',
                                      .is_trial = strstr(line, " state=test ") != NULL};
    if (parse_hex(line, " generation=0x", generation, sizeof generation)) {
        for (size_t at = 0; at < sizeof generation; at++) {
            boot->generation = boot->generation << 8 | generation[at];
        }
    }
    parse_hash(line, " hash=", boot->hash);
    parse_hash(line, " failed=", boot->failed);
    return true;
}
