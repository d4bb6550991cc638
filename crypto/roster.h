/* Writes, checks and decrypts rosters (include/disk/roster.h). Keeps no state.
 *
 * A check returns NULL, or a static sentence that says why the roster is refused. */
#ifndef EIDOLON_CRYPTO_ROSTER_H
#define EIDOLON_CRYPTO_ROSTER_H

#include "crypto/identity.h"
#include "crypto/seal.h"
#include "include/disk/roster.h"

#define ROSTER_OWNER_NAME "owner"

/* A decrypted roster. Wipe it after use. */
struct roster_draft {
    struct roster_head head;
    struct roster_secrets secrets;
    struct roster_seeds seeds;
};

/* Generation 0: all nodes of `boot` vote, and `owner_key`, unless NULL, is the administrator. */
void roster_initial(struct roster_head *out, const struct boot_config *boot,
                    const uint8_t *owner_key);

/* Encrypt and sign `draft` as it is. `entropy` must be fresh. INVALID: a key in it is unusable. */
MUST_CHECK enum status roster_sign(struct roster *out, const struct roster_draft *draft,
                                   const struct identity *signer, const uint8_t entropy[32]);

/* Add a node's consent. That of most voters and spares replaces an administrator's signature. */
void roster_endorse(struct roster *roster, unsigned node, const struct identity *identity);

/* Letters, digits and `._-@`; not empty, not too long, and not beginning with `-`. */
bool roster_is_admin_name(const char *name);

/* Are all fields in range? */
MUST_CHECK const char *roster_check_head(const struct roster_head *head);

/* That, and is it intact, signed by its `signer`, and of the cluster of `known`? This says nothing
 * of the signer's authority, so it suffices only for a trusted source such as the boot module. */
MUST_CHECK const char *roster_check(const struct roster *roster, const struct roster_head *known);

/* That, and may this committed roster replace `known`? It must be later, and have the authority of
 * the administrators or nodes of `known`. */
MUST_CHECK const char *roster_check_later(const struct roster *roster,
                                          const struct roster_head *known);

/* That, and may it be committed directly after `known`? */
MUST_CHECK const char *roster_check_next(const struct roster *roster,
                                         const struct roster_head *known);

/* Decrypt a checked roster. REFUSED: `identity` is not that node, or no administrator. CORRUPT: its
 * box or the content does not decrypt. A failure leaves no secret in *out. */
MUST_CHECK enum status roster_open_as_node(const struct roster *roster, unsigned node,
                                           const struct identity *identity,
                                           struct roster_secrets *out);
MUST_CHECK enum status roster_open_as_admin(const struct roster *roster,
                                            const struct identity *identity,
                                            struct roster_draft *out);

/* Add the keys that `keys` lacks. */
void roster_update_keys(const struct roster_head *head, const struct roster_secrets *secrets,
                        struct seal_keys *keys);

#endif
