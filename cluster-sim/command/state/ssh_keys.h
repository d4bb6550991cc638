/* A cluster's ssh keys: the world's host key and the owner's user key.
 *
 *   DIR/ssh/owner        the owner's private key in OpenSSH's format; owner.pub: the public one
 *   DIR/ssh/known_hosts  the world's public key, under the name that ssh_keys_host_name gives
 *   DIR/nodeN/boot.conf  the keys that the nodes pass to the world (include/disk/boot_ssh.h)
 *
 * Works in the cluster's directory. All files have mode 0600. */
#ifndef EIDOLON_COMMAND_SSH_KEYS_H
#define EIDOLON_COMMAND_SSH_KEYS_H

#include "cluster-sim/command/state/cluster.h"
#include "crypto/identity.h"
#include "include/disk/boot_ssh.h"

#define SSH_OWNER_FILE "ssh/owner"
#define SSH_KNOWN_HOSTS_FILE "ssh/known_hosts"
#define SSH_CONTROL_FILE "ssh/control" /* tunnel.h */

enum { SSH_HOST_NAME_BYTES = 48, SSH_FINGERPRINT_BYTES = 52 };

/* Generate both keys, write DIR/ssh, and fill *ssh for the nodes. libsodium must be initialized
 * (secrets_draw). Returns 0 or an errno value. */
MUST_CHECK int ssh_keys_draw(const struct cluster *cluster, struct boot_ssh *ssh);

/* As ssh_keys_draw, but reuse another cluster's keys: those in *ssh, and the contents `owner` and
 * `public` of its owner's key files. Missing or mismatched keys are generated. */
MUST_CHECK int ssh_keys_take(const struct cluster *cluster, struct boot_ssh *ssh, const char *owner,
                             const char *public);

/* Before a whole cluster starts, generate the keys that were lost or that an older release did not
 * create. Failures are reported, but do not prevent the start. */
void ssh_keys_complete(const struct cluster *cluster);

/* Make DIR/ssh/known_hosts name the host key with this seed. Returns 0 or an errno value. */
MUST_CHECK int ssh_keys_trust_host(const struct cluster *cluster, const uint8_t seed[32]);

/* The world's HostKeyAlias. Returns `name`. */
const char *ssh_keys_host_name(const struct cluster *cluster, char name[SSH_HOST_NAME_BYTES]);

/* Read DIR/ssh/owner. Returns 0 or an errno value (EINVAL: not an unencrypted Ed25519 key). The
 * caller wipes *owner. */
MUST_CHECK int ssh_keys_read_owner(struct identity *owner);

enum { SSH_KEY_FILE_BYTES_MAX = 4096 }; /* beyond it, the next two return EFBIG */

/* The same for any file. */
MUST_CHECK int ssh_keys_read_private(const char *path, struct identity *out);

/* Read a .pub file. Returns 0 or an errno value (EINVAL: not exactly one usable Ed25519 key). */
MUST_CHECK int ssh_keys_read_public(const char *path, uint8_t key[32]);

/* Write DIR/ssh/owner and owner.pub. Returns 0 or an errno value. */
MUST_CHECK int ssh_keys_write_owner(const struct cluster *cluster, const struct identity *owner);

/* As `ssh-keygen -l` prints it. Returns `text`. */
const char *ssh_keys_fingerprint(const uint8_t key[32], char text[SSH_FINGERPRINT_BYTES]);

/* The files of DIR/ssh, for its removal; NULL-terminated. */
extern const char *const ssh_keys_files[];

#endif
