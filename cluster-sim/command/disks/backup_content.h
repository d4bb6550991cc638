/* The plaintext of a backup (encrypted_file.h): all that a new cluster needs to resume the world.
 *
 * 1. struct backup_facts
 * 2. struct world_record of the last epoch
 * 3. DIR/ssh/owner (owner_bytes). For a cluster on hosts this ends with a NUL and directory_bytes
 *    more: struct backup_directory, then the text of DIR/cluster.
 *    With a roster, a NUL and its struct roster_head follow that text.
 * 4. DIR/ssh/owner.pub (public_bytes)
 * 5. page_count times struct backup_page, in ascending order
 * 6. the content of each of these pages, 4096 bytes
 *
 * So its length depends on the pages in use, not on the disks. A restored cluster generates its own
 * encryption key and node identities; the original ones are only for restore_directory.h.
 * Little-endian, no padding. New fields replace reserved zeros, and zero keeps the old meaning. */
#ifndef EIDOLON_COMMAND_BACKUP_CONTENT_H
#define EIDOLON_COMMAND_BACKUP_CONTENT_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/disk/boot_config.h"
#include "include/disk/boot_ssh.h"
#include "include/disk/roster.h"
#include "include/status.h"
#include "replicate/world/image/world_record.h"
#include "replicate/world/retention.h"

enum {
    BACKUP_VERSION = 1,
    BACKUP_NAME_BYTES = 128,
    BACKUP_KEY_BYTES_MAX = 4096, /* OpenSSH writes some 400 */
};

struct backup_facts {
    uint32_t version;             /* BACKUP_VERSION */
    uint32_t bytes;               /* sizeof(struct backup_facts) */
    char name[BACKUP_NAME_BYTES]; /* of the cluster's directory; NUL-terminated */
    char release[16];             /* that wrote it; NUL-terminated */
    uint64_t made_s;              /* since 1970, by the clock of that machine */
    uint32_t nodes, memory_mib, world_memory_mib, disk_mib;
    uint32_t heartbeat_ms, election_timeout_ms, timers_fixed;
    uint8_t time_server[4];
    uint32_t time_server_port; /* 0: none */
    uint32_t page_count;
    uint32_t owner_bytes, public_bytes;
    uint64_t digest; /* of record and pages, as the nodes have it */
    struct boot_ssh ssh;
    uint32_t directory_bytes; /* included in owner_bytes; 0: none */
    uint32_t world_program;   /* enum boot_world_program */
    uint32_t protection_keys; /* 0 or 1 */
    uint32_t python_first;    /* as in struct cluster */
    uint32_t cpu_level;       /* enum boot_cpu_level */
    uint32_t program_mib;     /* as in struct cluster */
    uint32_t lost_pages;      /* damaged on all disks, so zeros here */
    uint32_t extra_cores;     /* as in struct boot_config */
    struct retention retention;
    uint32_t is_offline; /* 1: of an offline clone */
    uint8_t lineage[16]; /* include/disk/roster.h; zeros: not known */
    uint8_t reserved[4]; /* zero */
};

/* The inputs of the nodes' boot configurations, besides DIR/cluster. */
struct backup_directory {
    uint64_t history; /* include/disk/boot_network.h */
    uint8_t sealing_key[32];
    uint8_t identity_seeds[BOOT_CONFIG_NODES_MAX][32];
};

struct backup_page {
    uint64_t hash; /* image_hash_content */
    uint32_t page;
    uint32_t reserved; /* zero */
};

static_assert(sizeof(struct backup_facts) == 368, "layout of the file");
static_assert(offsetof(struct backup_facts, ssh) == 216, "layout of the file");
static_assert(sizeof(struct backup_directory) == 200, "layout of the file");
static_assert(sizeof(struct backup_page) == 16, "layout of the file");

enum { BACKUP_EPOCH_OFFSET = sizeof(struct backup_facts) + offsetof(struct world_record, epoch) };

/* All that precedes the pages' content. */
struct backup_content {
    struct backup_facts facts;
    struct world_record record;
    char owner[BACKUP_KEY_BYTES_MAX + 1], public[BACKUP_KEY_BYTES_MAX + 1]; /* C strings */
    struct backup_directory directory;
    const char *lines;         /* the text of DIR/cluster; NULL: not included */
    struct roster_head roster; /* unchecked; zeros: not included */
    uint64_t *pages;           /* a bit for each page that follows; 32 KiB for a GiB, if touched */
    uint32_t next_page, end_page;
    /* The size that the other sizes fit; in `facts` it is raised to the record's. */
    uint32_t stated_mib;
};

/* Read exactly `bytes` more bytes of a backup. */
typedef enum status backup_read_fn(void *context, void *data, size_t bytes);

/* Read and check `content`; create_cluster validates the settings. Call backup_content_free, also
 * after a failure. UNKNOWN_VERSION, CORRUPT, NO_MEMORY, or the status of `read`. */
MUST_CHECK enum status backup_content_read(struct backup_content *content, backup_read_fn *read,
                                           void *context);
/* The same for parts 1 to 4 alone, in memory. */
MUST_CHECK enum status backup_content_parse_head(struct backup_content *content,
                                                 const uint8_t *head, size_t bytes);
/* Check a record, and raise the size to its: a backup may state the size from before a resize.
 * UNKNOWN_VERSION, UNSUPPORTED, CORRUPT. */
MUST_CHECK enum status backup_content_take_size(struct backup_facts *facts,
                                                const struct world_record *record);
/* The page whose content comes next in the file. False: there are no more. */
MUST_CHECK bool backup_content_next_page(struct backup_content *content, uint32_t *page);
void backup_content_free(struct backup_content *content);

#endif
