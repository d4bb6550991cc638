/* SSH authorisation: accepts the cluster's owner, and keys in OpenSSH authorized_keys files.
 * objects/world/login/ssh_keys.c implements it. If a line is ignored, a client that offers its key
 * gets the reason. */
#ifndef OBJECTS_SSH_AUTHORIZED_H
#define OBJECTS_SSH_AUTHORIZED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ssh_grant;

/* May this public key (wire format, RFC 4253, 6.6) log in under that name? Does not check that the
 * client has the private key. Fills the zeroed *grant with the key's permissions. */
bool authorized_key(const char *login, const uint8_t *key_blob, size_t key_bytes,
                    struct ssh_grant *grant);

/* Return the ID of a user whom authorized_key has just accepted. */
uint32_t authorized_user_id(const char *user);

/* May an ordinary user's login take memory? The last of it is for root's. */
bool authorized_has_memory(void);

/* Banner for clients without an accepted key: explains where to install one. */
extern const char authorized_how[];

#define AUTHORIZED_SENTENCE_BYTES_MAX 240

/* If a rejected key is on an ignored line, return the reason, valid until the next call; else
 * NULL. */
const char *authorized_why_not(const uint8_t *key_blob, size_t key_bytes);

#endif
