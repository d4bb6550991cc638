/* Who may enter by ssh: the cluster's owner, and whose key stands in a list, in OpenSSH's format.
 * objects/world/login/ssh_keys.c has the lists and their rules. Why a line does not count is told
 * to whoever comes with its key. */
#ifndef OBJECTS_SSH_AUTHORIZED_H
#define OBJECTS_SSH_AUTHORIZED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ssh_grant;

/* May who has this key enter under that name? `key_blob` is a public key as SSH writes it (RFC 4253,
 * 6.6). Says nothing of whether the client has the private one. *grant is zeros, and becomes what
 * the key opens. */
bool authorized_key(const char *login, const uint8_t *key_blob, size_t key_bytes,
                    struct ssh_grant *grant);

/* Where keys have to stand, as lines for who has none that may enter. */
extern const char authorized_how[];

#define AUTHORIZED_SENTENCE_BYTES_MAX 240

/* Of a key that may not enter: does it stand in a line that does not count? The sentence that says
 * so, for its owner; borrowed until the next call. NULL: it does not. */
const char *authorized_why_not(const uint8_t *key_blob, size_t key_bytes);

#endif
