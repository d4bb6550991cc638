/* Disk images and boot configurations: what `create` writes for each node, in the formats that the kernel reads. */
#ifndef EIDOLON_COMMAND_DISK_H
#define EIDOLON_COMMAND_DISK_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/time_server.h"
#include "include/disk/boot_config.h"
#include "include/disk/boot_network.h"
#include "include/disk/boot_ssh.h"
#include "include/machine.h"
#include "include/disk/roster.h"

/* The secrets and identities of a cluster while it is made. Wipe with explicit_bzero. */
struct cluster_secrets {
    uint8_t sealing_key[32];
    uint8_t identity_seeds[COMMAND_NODES_MAX][32];
    uint8_t identities[COMMAND_NODES_MAX][32];
    uint64_t incarnations[COMMAND_NODES_MAX];
    uint32_t heartbeat_ms;
    uint32_t election_timeout_ms;
    bool timers_fixed;
    struct boot_ssh ssh;            /* ssh_keys.h */
    struct boot_network network;    /* zeros: nodes and world share a network of their own */
    struct time_server time_server;
    const struct roster *roster;    /* the trailer (roster_file_found); NULL: none */
};

/* The system's entropy as a machine, for crypto/; nothing else of it is there. */
const struct machine *secrets_machine(void);

/* Random bytes of the system. Returns 0 or an errno value. */
MUST_CHECK int secrets_draw_bytes(void *buffer, size_t bytes);

/* Make the library of cryptography ready. Returns 0 or an errno value. */
MUST_CHECK int secrets_prepare(void);

/* Let the world learn that it lives a second time (include/disk/boot_network.h). Without a network of its user's all else is as it was.
 * Returns 0 or an errno value. */
MUST_CHECK int secrets_draw_history(struct boot_network *network);

/* Draw everything but `ssh` and `network` from the system's entropy. Returns 0 or an errno value. */
MUST_CHECK int secrets_draw(struct cluster_secrets *secrets, node_set nodes);

/* Write the boot configuration of `node`. Returns 0 or an errno value. */
MUST_CHECK int disk_write_boot_configuration(const struct cluster *cluster, const struct cluster_secrets *secrets, unsigned node,
                                             const char *path);

/* Write that of `from` to `path`, for a world of the size that `cluster` has now, which lives `history`; 0: the same. Returns 0 or an errno
 * value. */
MUST_CHECK int disk_copy_boot_configuration(const struct cluster *cluster, const char *from, const char *path, uint64_t history,
                                            uint8_t sealing_key[32]);

struct disk_member_keys {
    const struct roster *roster; /* committed */
    const struct boot_ssh *ssh;
    const uint8_t *seed; /* the node's; zeros: not known */
    bool is_new;         /* it gets the cluster's sizes, and not those of `from` */
};

/* Write the boot configuration of `node` with a roster as its trailer. All else is as in `from`,
 * that of any node. The other functions keep a trailer. Returns 0 or an errno value. */
MUST_CHECK int disk_write_member(const struct cluster *cluster, const struct disk_member_keys *keys,
                                 unsigned node, const char *from, const char *path);

/* Read the trailer, unchecked. Returns 0 or an errno value (ENOENT: there is none). */
MUST_CHECK int disk_read_roster(const char *path, struct roster *roster);

/* Which history the world lives of the node whose boot configuration `path` is. Returns 0 or an errno value. */
MUST_CHECK int disk_read_history(const char *path, uint64_t *history);

/* What stands behind the boot configuration at `path`: as boot_ssh_find. IO_ERROR: it cannot be read. */
MUST_CHECK enum status disk_read_ssh(const char *path, struct boot_ssh *ssh);

/* Put `ssh` there. Returns 0 or an errno value; the file is whole in any case. */
MUST_CHECK int disk_write_ssh(const char *path, const struct boot_ssh *ssh);

/* The boot configuration at the beginning of `path`; secret. Returns 0 or an errno value. */
MUST_CHECK int disk_read_boot_configuration(const char *path, struct boot_config *config);

/* Write a sparse image that may start the cluster: superblock 0, all else zero. Returns 0 or an errno value. */
MUST_CHECK int disk_write_first(const struct cluster *cluster, const struct cluster_secrets *secrets, unsigned node, const char *path);

/* Write only what such an image begins with, DISK_BLOCK_BYTES, for a disk that is made elsewhere. Returns 0 or an errno value. */
MUST_CHECK int disk_write_first_block(const struct cluster *cluster, const struct cluster_secrets *secrets, unsigned node, const char *path);

/* Write a sparse image that begins with `bytes` bytes of `head`. Returns 0 or an errno value. */
MUST_CHECK int disk_write_image(const struct cluster *cluster, const char *path, const void *head, size_t bytes);

/* Write a sparse image of zeros. Returns 0 or an errno value. */
MUST_CHECK int disk_write_blank(const struct cluster *cluster, const char *path);

/* Is the boot configuration at `path` whole, and that of `node` of this cluster? It is checked by the kernel too; here so that the user
 * reads a sentence. Returns NULL, or what is wrong with it. */
const char *disk_check_boot_configuration(const struct cluster *cluster, unsigned node, const char *path);

/* A digest of the encryption key in the boot configuration of `node`, in hexadecimal. It does not
 * reveal the key. Returns 0 or an errno value. */
enum { DISK_KEY_DIGEST_DIGITS = 32 };
MUST_CHECK int disk_read_key_digest(unsigned node, char digest[DISK_KEY_DIGEST_DIGITS + 1]);

#endif
