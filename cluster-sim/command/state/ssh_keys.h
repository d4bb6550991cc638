/* The keys by which ssh enters a cluster's world: that of the world, by which clients know it, and
 * that of the cluster's owner.
 *
 *   DIR/ssh/owner          the owner's private key, as OpenSSH writes one; owner.pub: the public one
 *   DIR/ssh/known_hosts    the world's public key, under the name that ssh_keys_host_name gives
 *   DIR/nodeN/boot.conf    has what the nodes tell the world (include/boot_ssh.h)
 *
 * Works in the cluster's folder. All files have mode 0600. */
#ifndef EIDOLON_COMMAND_SSH_KEYS_H
#define EIDOLON_COMMAND_SSH_KEYS_H

#include "cluster-sim/command/state/cluster.h"
#include "crypto/identity.h"
#include "include/boot_ssh.h"

#define SSH_OWNER_FILE "ssh/owner"
#define SSH_KNOWN_HOSTS_FILE "ssh/known_hosts"
#define SSH_CONTROL_FILE "ssh/control" /* tunnel.h */

enum { SSH_HOST_NAME_BYTES = 48 };

/* Draw both keys and write the files of the folder `ssh`; *ssh is for the nodes. Returns 0 or an
 * errno value. The library is ready (secrets_draw). */
MUST_CHECK int ssh_keys_draw(const struct cluster *cluster, struct boot_ssh *ssh);

/* Take over what another cluster had: `owner` and `public`, the content of its files of the owner's
 * key, and the keys in *ssh. What is missing or does not fit is drawn. As ssh_keys_draw. */
MUST_CHECK int ssh_keys_take(const struct cluster *cluster, struct boot_ssh *ssh, const char *owner,
                             const char *public);

/* Before a cluster starts as a whole: draw what it has not got yet, as it was made by an older
 * release or lost a file. What fails is told: the cluster starts all the same. */
void ssh_keys_complete(const struct cluster *cluster);

/* Under which the world's key is known (HostKeyAlias); returns `name`. */
const char *ssh_keys_host_name(const struct cluster *cluster, char name[SSH_HOST_NAME_BYTES]);

/* The owner's key pair, of DIR/ssh/owner. Returns 0 or an errno value (EINVAL: no Ed25519 key without
 * a passphrase). Wipe it. */
MUST_CHECK int ssh_keys_read_owner(struct identity *owner);

/* All that such a folder holds, to be removed with it; NULL at the end. */
extern const char *const ssh_keys_files[];

#endif
