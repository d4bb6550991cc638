/* Who may enter by ssh: the cluster's owner, and whose key stands in the world's list.
 *
 * The list is the text (or file) `root.ssh.authorized_keys`, in OpenSSH's format: one key a line. A
 * key opens every session. Options are not supported, so a line that has some does not count: what
 * they forbid would be allowed. A line that does not count is told once in the node's log, with its
 * number and why, and to whoever comes with its key.
 *
 * Objects are read by threads only, so the list is read ahead of a login: authorized_read.
 *
 * That is authorized.c. A world of Linux programs has users too: objects/linux/login/ssh_keys.c. */
#ifndef OBJECTS_SSH_AUTHORIZED_H
#define OBJECTS_SSH_AUTHORIZED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ssh_grant;

/* Have the list read, by a thread of its own. Returns a number for authorized_was_read. */
uint32_t authorized_read(void);
/* Does authorized_key answer by the list as it was at that call, or later? When it becomes so, the
 * world's poll is called. */
bool authorized_was_read(uint32_t number);

/* May who has this key enter under that name? `key_blob` is a public key as SSH writes it (RFC 4253,
 * 6.6). Says nothing of whether the client has the private one. *grant is zeros, and becomes what
 * the key opens. */
bool authorized_key(const char *login, const uint8_t *key_blob, size_t key_bytes,
                    struct ssh_grant *grant);

/* Where keys have to stand, as lines for who has none that may enter. */
extern const char authorized_how[];

#define AUTHORIZED_SENTENCE_BYTES_MAX 240

/* Of a key that may not enter: does it stand in a line that does not count? The sentence that says
 * so, for its owner; borrowed until the list is read again. NULL: it does not. */
const char *authorized_why_not(const uint8_t *key_blob, size_t key_bytes);

#endif
