/* What stands in a backup, below its seal (encrypted_file.h): all that a new cluster needs to go on.
 *
 *   struct backup_facts
 *   struct world_record         of the epoch that ended then
 *   owner_bytes, public_bytes   DIR/ssh/owner and owner.pub, as they were. Of a cluster on hosts a zero
 *                               and directory_bytes stand behind the first one: struct backup_directory,
 *                               then the lines of DIR/cluster. Release 0.2 reads up to the zero
 *   page_count times struct backup_page, in ascending order of pages
 *   the content of each of these pages, 4096 bytes
 *
 * So its length is that of the pages that the world has used, whatever the disks hold. A restored
 * cluster draws a sealing key and identities of its own; those of the first one are there for who has
 * lost its folder while it runs on (restore_directory.h). Little-endian, no gaps.
 * New fields come where zeros stand, and zero means what was meant before. */
#ifndef EIDOLON_COMMAND_BACKUP_CONTENT_H
#define EIDOLON_COMMAND_BACKUP_CONTENT_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "include/boot_config.h"
#include "include/boot_ssh.h"
#include "include/status.h"
#include "replicate/world/world_record.h"

enum {
    BACKUP_VERSION = 1,
    BACKUP_NAME_BYTES = 128,
    BACKUP_KEY_BYTES_MAX = 4096, /* OpenSSH writes some 400 */
};

struct backup_facts {
    uint32_t version;             /* BACKUP_VERSION */
    uint32_t bytes;               /* sizeof(struct backup_facts) */
    char name[BACKUP_NAME_BYTES]; /* of the cluster's folder; text, ended by zero */
    char release[16];             /* of the command that made it; the same */
    uint64_t made_s;              /* since 1970, by the clock of that machine */
    uint32_t nodes, memory_mib, world_memory_mib, disk_mib;
    uint32_t heartbeat_ms, election_timeout_ms, timers_fixed;
    uint8_t time_server[4];
    uint32_t time_server_port; /* 0: none */
    uint32_t page_count;
    uint32_t owner_bytes, public_bytes;
    uint64_t digest; /* of record and pages, as the nodes have it */
    struct boot_ssh ssh;
    uint32_t directory_bytes; /* 0: none; else of owner_bytes */
    uint32_t world_program;   /* enum boot_world_program */
    uint32_t protection_keys; /* 0 or 1 */
    uint32_t profile;         /* likewise (state/defaults.h) */
    uint32_t cpu_level;       /* enum boot_cpu_level */
    uint32_t program_mib;     /* as in struct cluster */
    uint32_t lost_pages;      /* that no disk could give: they are zeros here */
    uint8_t reserved[36];     /* zero */
};

/* What the boot configurations of the nodes were made of, besides the lines of DIR/cluster. */
struct backup_directory {
    uint64_t history; /* include/boot_network.h */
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

/* What stands before the pages' content. */
struct backup_content {
    struct backup_facts facts;
    struct world_record record;
    char owner[BACKUP_KEY_BYTES_MAX + 1], public[BACKUP_KEY_BYTES_MAX + 1]; /* ended by zero */
    struct backup_directory directory;
    const char *lines; /* of DIR/cluster, ended by zero; NULL: it has no folder */
    uint64_t *pages;   /* a bit for each page that follows; 32 KiB for a GiB, if touched */
    uint32_t next_page, end_page;
};

/* Exactly `bytes` more bytes of a backup. */
typedef enum status backup_read_fn(void *context, void *data, size_t bytes);

/* Read and check all of it; whether it makes a cluster is for create_cluster to say. Free it with
 * backup_content_free, also after a failure. UNKNOWN_VERSION, CORRUPT, NO_MEMORY, and what `read` says. */
MUST_CHECK enum status backup_content_read(struct backup_content *content, backup_read_fn *read,
                                           void *context);
/* The page whose content comes next in the file. False: there are no more. */
MUST_CHECK bool backup_content_next_page(struct backup_content *content, uint32_t *page);
void backup_content_free(struct backup_content *content);

#endif
