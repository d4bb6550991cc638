/* Signature verification for SSH public key authentication. No state, no allocation.
 *
 * Algorithms: ssh-ed25519, ecdsa-sha2-nistp256, -nistp384 and -nistp521, rsa-sha2-256 and -512, and
 * for FIDO keys sk-ssh-ed25519@openssh.com and sk-ecdsa-sha2-nistp256@openssh.com, which must
 * assert user presence. RSA keys have 2048 to 16384 bits, ssh-keygen's maximum.
 *
 * Ed25519 is libsodium's, the rest BearSSL's. Uses up to 16 KiB of stack. Under emulation a check
 * costs 0.3 ms (Ed25519), 2 ms (P-256), 30 and 60 ms (P-384, P-521), or 1 to 65 ms (RSA, by size),
 * so verify only authorised keys. */
#ifndef OBJECTS_SSH_SIGNATURE_H
#define OBJECTS_SSH_SIGNATURE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct wire_writer;

/* Write the supported algorithms as a name-list. */
void signature_put_algorithms(struct wire_writer *writer);

bool signature_algorithm_known(const char *algorithm, size_t bytes);

/* Verify `signature` (wire format, algorithm name first) over `message`. All arguments are
 * untrusted; malformed ones return false. */
bool signature_valid(const uint8_t *key_blob, size_t key_bytes, const char *algorithm,
                     size_t algorithm_bytes, const uint8_t *signature, size_t signature_bytes,
                     const uint8_t *message, size_t message_bytes);

/* Key types are named like their algorithms, except that `ssh-rsa` covers both RSA algorithms. */
bool signature_key_type_known(const char *type, size_t bytes);

/* Is the key well-formed, and of a supported type and size? */
bool signature_key_valid(const uint8_t *key_blob, size_t key_bytes);

#endif
