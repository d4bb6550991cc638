/* The format of the `state` region of a bare-metal node's disk (docs/formats.md).
 *
 * It consists of records: a header, then a body that is encrypted with XChaCha20-Poly1305. The key
 * is derived from the identity seed of the loader's boot module. A record's offset in the region is
 * authenticated. A region of zeros is empty. Little-endian. */
#ifndef EIDOLON_REPLICATE_AGENT_STATE_FORMAT_H
#define EIDOLON_REPLICATE_AGENT_STATE_FORMAT_H

#include <assert.h>

#include "include/agent/operation.h"
#include "include/agent/rules.h"
#include "include/agent/settings.h"
#include "include/disk/boot_owner.h"
#include "include/disk/layout.h"
#include "include/disk/roster.h"
#include "include/machine.h"

#define BUILTIN_RECORD_MAGIC 0x3154415453444945ull /* "EIDSTAT1" */

enum {
    BUILTIN_MODULE_BYTES_MAX = 1024,
    BUILTIN_SETTINGS_RECORD_BYTES = 2 * MACHINE_BLOCK_BYTES,
    BUILTIN_SETTINGS_SPACING = 512 << 10, /* of its two copies; the first is at offset 0 */
    BUILTIN_CHUNK_BYTES = 4032,
    /* Each chunk of a ring has two blocks. */
    BUILTIN_EVENTS_OFFSET = 1 << 20,
    BUILTIN_EVENTS_CHUNKS = 64,
    BUILTIN_LOG_OFFSET = 2 << 20,
    BUILTIN_LOG_CHUNKS = 256,
    BUILTIN_STATE_USED_BYTES = BUILTIN_LOG_OFFSET + 2 * BUILTIN_LOG_CHUNKS * MACHINE_BLOCK_BYTES,
};

struct builtin_record_header {
    uint64_t magic;
    uint8_t key_id[8]; /* tells a damaged record from one of another node */
    uint8_t nonce[24];
    uint8_t tag[16];
};

struct builtin_module {
    uint64_t bytes;
    union {
        uint8_t data[BUILTIN_MODULE_BYTES_MAX];
        struct boot_config config; /* its first record */
        struct boot_owner_module parts;
    };
};

enum { BUILTIN_BUNDLE_NONE, BUILTIN_BUNDLE_STAGED, BUILTIN_BUNDLE_COPYING };

/* See bundle.h. */
struct builtin_staged_bundle {
    uint64_t state;
    struct builtin_staging {
        uint64_t offset;  /* of the first batch, in the `data` region */
        uint64_t batches; /* 0: the new store is blank */
        uint64_t seed;    /* random, so that batches of another upload do not verify */
    } staging;
    uint8_t module[BUILTIN_MODULE_BYTES_MAX]; /* up to its boot_owner record */
};

/* Blocks of a staged store. They hold no key, and their content is already encrypted. */
enum { BUILTIN_BATCH_BLOCKS = 63 };
struct builtin_batch {
    uint64_t checksum; /* hash64(seed + the batch's index, all that follows) */
    uint64_t count;
    uint64_t numbers[BUILTIN_BATCH_BLOCKS]; /* in the store */
    uint8_t zeros[MACHINE_BLOCK_BYTES - 8 * (2 + BUILTIN_BATCH_BLOCKS)];
    uint8_t blocks[BUILTIN_BATCH_BLOCKS][MACHINE_BLOCK_BYTES];
};

/* New fields take the place of `reserved`, which every release preserves. Zero is their default. */
struct builtin_settings {
    uint64_t sequence;            /* the copy with the higher one counts */
    uint8_t loaded_hash[32];      /* BLAKE2b of the loader's module that `module` overrides */
    struct builtin_module module; /* the effective boot module */
    char stopped[128];            /* why the node stays down; empty: it is to run */
    uint64_t backup_ms;           /* since 1970; 0: never */
    struct agent_monitor_keys monitor;
    char watchdog[15]; /* the device that watchdog_record.h observes */
    uint8_t watchdog_has_fired;
    struct builtin_staged_bundle bundle;
    uint64_t rosters_hash; /* odd; 0: no struct builtin_rosters follows this record */
    struct agent_seeds seeds;
    uint64_t files_only_ms; /* equals backup_ms while all backups were single files */
    struct agent_operation operation;
    struct agent_follow_key follow_key;
    uint8_t reserved[776];
};

/* The trailers of `module` and of the staged bundle, or zeros. They need no encryption. */
struct builtin_rosters {
    struct roster current, staged;
};

/* A boot module with a trailer. GRUB loads whole sectors, so the parts are padded. */
struct builtin_full_module {
    union {
        uint8_t data[BUILTIN_MODULE_BYTES_MAX];
        struct boot_owner_module parts;
    };
    struct roster roster;
};

/* A part of a ring's text, from a multiple of BUILTIN_CHUNK_BYTES up to `end`. */
struct builtin_chunk {
    uint64_t end; /* counts all bytes that the ring ever had */
    char text[BUILTIN_CHUNK_BYTES];
};

static_assert(sizeof(struct builtin_record_header) == 56, "layout of the state region");
static_assert(sizeof(struct builtin_settings) == BUILTIN_SETTINGS_RECORD_BYTES - 56, "two blocks");
static_assert(sizeof(struct builtin_batch) == MACHINE_REQUEST_BYTES_MAX, "one disk request");
static_assert(sizeof(struct builtin_chunk) == MACHINE_BLOCK_BYTES - 56, "one block");
static_assert((int)BUILTIN_STATE_USED_BYTES <= (int)DISK_STATE_BYTES, "the rings fit the region");

#endif
