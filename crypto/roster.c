#include "crypto/roster.h"

#include <sodium.h>
#include <string.h>

#include "include/check.h"
#include "include/disk/hash64.h"

enum { KEY_BYTES = 32 };

static_assert((int)ROSTER_KEYS_MAX == SEAL_KEYS_MAX, "a node can hold all keys of a roster");

/* Each key encrypts one message. */
static const uint8_t zero_nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];

static void derive(uint8_t *out, size_t bytes, const uint8_t key[KEY_BYTES], const char *purpose)
{
    CHECK(crypto_generichash(out, bytes, (const uint8_t *)purpose, strlen(purpose), key,
                             KEY_BYTES) == 0);
}

static uint64_t checksum_of(const struct roster *roster)
{
    return hash64(ROSTER_MAGIC, roster, offsetof(struct roster, checksum));
}

void roster_initial(struct roster_head *out, const struct boot_config *boot,
                    const uint8_t *owner_key)
{
    *out = (struct roster_head){
        .magic = ROSTER_MAGIC,
        .version = ROSTER_VERSION,
        .bytes = ROSTER_BYTES,
        .key_count = 1,
        .spare_after_s = ROSTER_SPARE_AFTER_S,
    };
    memcpy(out->cluster_id, boot->cluster_id, sizeof out->cluster_id);
    derive(out->lineage, sizeof out->lineage, boot->sealing_key, "eidolon roster lineage");
    for (unsigned at = 0; at < boot->node_count && at < ROSTER_NODES_MAX; at++) {
        struct roster_node *node = &out->nodes[at];
        memcpy(node->key, boot->identities[at], sizeof node->key);
        memcpy(node->mac, boot->node_macs[at], sizeof node->mac);
        node->role = ROSTER_VOTER;
    }
    if (owner_key != NULL) {
        memcpy(out->admins[0].key, owner_key, KEY_BYTES);
        memcpy(out->admins[0].name, ROSTER_OWNER_NAME, sizeof ROSTER_OWNER_NAME);
    }
}

/* --- Encryption. A box gives administrators the key of the seeds, and nodes that of the secrets,
 * which derives from it. All is bound to the head. --- */

static void encrypt_part(const struct roster *roster, const uint8_t key[KEY_BYTES],
                         const void *plain, size_t bytes, uint8_t *cipher, uint8_t *tag)
{
    CHECK(crypto_aead_xchacha20poly1305_ietf_encrypt_detached(
              cipher, tag, NULL, plain, bytes, (const uint8_t *)&roster->head, sizeof roster->head,
              NULL, zero_nonce, key) == 0);
}

static bool decrypt_part(const struct roster *roster, const uint8_t key[KEY_BYTES],
                         const uint8_t *cipher, size_t bytes, const uint8_t *tag, void *plain)
{
    return crypto_aead_xchacha20poly1305_ietf_decrypt_detached(
               plain, NULL, cipher, bytes, tag, (const uint8_t *)&roster->head, sizeof roster->head,
               zero_nonce, key) == 0;
}

static void derive_secrets_key(uint8_t out[KEY_BYTES], const uint8_t seeds_key[KEY_BYTES])
{
    derive(out, KEY_BYTES, seeds_key, "eidolon roster secrets");
}

/* The key of the box for `recipient`, from one side's X25519 scalar and the other's point. */
static bool derive_box_key(uint8_t out[KEY_BYTES], const struct roster *roster,
                           const uint8_t *recipient, const uint8_t *scalar, const uint8_t *point)
{
    uint8_t shared[KEY_BYTES], parties[2 * KEY_BYTES];
    memcpy(parties, roster->ephemeral, KEY_BYTES);
    memcpy(parties + KEY_BYTES, recipient, KEY_BYTES);
    const bool is_derived =
        crypto_scalarmult(shared, scalar, point) == 0 &&
        crypto_generichash(out, KEY_BYTES, parties, sizeof parties, shared, sizeof shared) == 0;
    sodium_memzero(shared, sizeof shared);
    return is_derived;
}

static bool fill_box(const struct roster *roster, const uint8_t *scalar, const uint8_t *recipient,
                     const uint8_t content[KEY_BYTES], struct roster_box *box)
{
    uint8_t point[KEY_BYTES], key[KEY_BYTES];
    if (crypto_sign_ed25519_pk_to_curve25519(point, recipient) != 0 ||
        !derive_box_key(key, roster, recipient, scalar, point)) {
        return false;
    }
    encrypt_part(roster, key, content, KEY_BYTES, box->cipher, box->tag);
    sodium_memzero(key, sizeof key);
    return true;
}

static bool open_box(const struct roster *roster, const struct roster_box *box,
                     const struct identity *identity, uint8_t content[KEY_BYTES])
{
    uint8_t scalar[KEY_BYTES], key[KEY_BYTES];
    const bool is_open =
        crypto_sign_ed25519_sk_to_curve25519(scalar, identity->secret_key) == 0 &&
        derive_box_key(key, roster, identity->public_key, scalar, roster->ephemeral) &&
        decrypt_part(roster, key, box->cipher, KEY_BYTES, box->tag, content);
    sodium_memzero(scalar, sizeof scalar);
    sodium_memzero(key, sizeof key);
    return is_open;
}

enum status roster_sign(struct roster *out, const struct roster_draft *draft,
                        const struct identity *signer, const uint8_t entropy[32])
{
    struct {
        uint8_t scalar[KEY_BYTES], seeds[KEY_BYTES], secrets[KEY_BYTES];
    } keys;
    derive(keys.scalar, KEY_BYTES, entropy, "eidolon roster ephemeral");
    derive(keys.seeds, KEY_BYTES, entropy, "eidolon roster seeds");
    derive_secrets_key(keys.secrets, keys.seeds);
    memset(out, 0, sizeof *out);
    out->head = draft->head;
    bool is_boxed = crypto_scalarmult_base(out->ephemeral, keys.scalar) == 0;
    FOR_EACH_NODE (node, roster_members(&out->head)) {
        is_boxed &= fill_box(out, keys.scalar, out->head.nodes[node - 1].key, keys.secrets,
                             &out->node_boxes[node - 1]);
    }
    for (unsigned at = 0; at < ROSTER_ADMINS_MAX; at++) {
        const struct roster_admin *admin = &out->head.admins[at];
        if (admin->name[0] != '\0') {
            is_boxed &= fill_box(out, keys.scalar, admin->key, keys.seeds, &out->admin_boxes[at]);
        }
    }
    encrypt_part(out, keys.secrets, &draft->secrets, sizeof draft->secrets, out->secrets,
                 out->secrets_tag);
    encrypt_part(out, keys.seeds, &draft->seeds, sizeof draft->seeds, out->seeds, out->seeds_tag);
    sodium_memzero(&keys, sizeof keys);
    if (!is_boxed) {
        return STATUS_INVALID;
    }
    memcpy(out->signer, signer->public_key, sizeof out->signer);
    identity_sign(signer, out, offsetof(struct roster, signature), out->signature);
    out->checksum = checksum_of(out);
    return STATUS_OK;
}

void roster_endorse(struct roster *roster, unsigned node, const struct identity *identity)
{
    CHECK(node >= 1 && node <= ROSTER_NODES_MAX);
    identity_sign(identity, roster, offsetof(struct roster, signature),
                  roster->endorsements[node - 1]);
    roster->checksum = checksum_of(roster);
}

/* Wipes `key`. */
static bool open_secrets(const struct roster *roster, uint8_t key[KEY_BYTES],
                         struct roster_secrets *out)
{
    const bool is_open =
        decrypt_part(roster, key, roster->secrets, sizeof *out, roster->secrets_tag, out);
    out->settings[sizeof out->settings - 1] = '\0';
    sodium_memzero(key, KEY_BYTES);
    return is_open;
}

enum status roster_open_as_node(const struct roster *roster, unsigned node,
                                const struct identity *identity, struct roster_secrets *out)
{
    uint8_t key[KEY_BYTES];
    if (!node_set_has(roster_members(&roster->head), node) ||
        memcmp(roster->head.nodes[node - 1].key, identity->public_key, KEY_BYTES) != 0) {
        return STATUS_REFUSED;
    }
    const bool is_open = open_box(roster, &roster->node_boxes[node - 1], identity, key) &&
                         open_secrets(roster, key, out);
    return is_open ? STATUS_OK : STATUS_CORRUPT;
}

enum status roster_open_as_admin(const struct roster *roster, const struct identity *identity,
                                 struct roster_draft *out)
{
    uint8_t seeds_key[KEY_BYTES], secrets_key[KEY_BYTES];
    const struct roster_admin *admin = roster_find_admin(&roster->head, identity->public_key);
    if (admin == NULL) {
        return STATUS_REFUSED;
    }
    if (!open_box(roster, &roster->admin_boxes[admin - roster->head.admins], identity, seeds_key)) {
        return STATUS_CORRUPT;
    }
    derive_secrets_key(secrets_key, seeds_key);
    const bool is_open = open_secrets(roster, secrets_key, &out->secrets) &&
                         decrypt_part(roster, seeds_key, roster->seeds, sizeof out->seeds,
                                      roster->seeds_tag, &out->seeds);
    sodium_memzero(seeds_key, sizeof seeds_key);
    if (!is_open) {
        sodium_memzero(out, sizeof *out);
        return STATUS_CORRUPT;
    }
    out->head = roster->head;
    return STATUS_OK;
}

void roster_update_keys(const struct roster_head *head, const struct roster_secrets *secrets,
                        struct seal_keys *keys)
{
    while (keys->newest + 1u < head->key_count) {
        seal_keys_rotate(keys, secrets->keys[keys->newest + 1]);
    }
}

/* --- Checks --- */

bool roster_is_admin_name(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-@";
    size_t length = 0;
    while (length < ROSTER_ADMIN_NAME_BYTES &&
           memchr(allowed, name[length], sizeof allowed - 1) != NULL) {
        length++;
    }
    return length > 0 && length < ROSTER_ADMIN_NAME_BYTES && name[length] == '\0' && name[0] != '-';
}

static const char *check_nodes(const struct roster_head *head)
{
    for (unsigned at = 0; at < ROSTER_NODES_MAX; at++) {
        const struct roster_node *node = &head->nodes[at];
        if (node->role == ROSTER_NONE && sodium_is_zero((const uint8_t *)node, sizeof *node)) {
            continue;
        }
        if (node->role == ROSTER_NONE || node->role > ROSTER_LEAVING ||
            node->lead > ROSTER_LEAD_NEVER || (node->mac[0] & 1) != 0) {
            return "a node has an invalid role, preference or MAC address";
        }
        if (roster_find_admin(head, node->key) != NULL) {
            return "a node has an administrator's key";
        }
        for (const struct roster_node *other = head->nodes; other < node; other++) {
            if (memcmp(other->key, node->key, sizeof node->key) == 0 ||
                memcmp(other->mac, node->mac, sizeof node->mac) == 0) {
                return "two nodes have the same key or MAC address";
            }
        }
    }
    const node_set voters = roster_with_role(head, ROSTER_VOTER);
    if (node_set_count(voters) % 2 != 1) {
        return "a cluster has 1, 3 or 5 voters";
    }
    return (voters & ~roster_witnesses(head)) != 0 ? NULL
                                                   : "a cluster needs a voter that is no witness";
}

static const char *check_admins(const struct roster_head *head)
{
    bool has_any = false;
    for (unsigned at = 0; at < ROSTER_ADMINS_MAX; at++) {
        const struct roster_admin *admin = &head->admins[at];
        if (sodium_is_zero((const uint8_t *)admin, sizeof *admin)) {
            continue;
        }
        if (!roster_is_admin_name(admin->name)) {
            return "an administrator has an invalid name";
        }
        for (const struct roster_admin *other = head->admins; other < admin; other++) {
            if (memcmp(other->key, admin->key, sizeof admin->key) == 0 ||
                strcmp(other->name, admin->name) == 0) {
                return "two administrators have the same key or name";
            }
        }
        has_any = true;
    }
    return has_any ? NULL : "a cluster needs an administrator";
}

const char *roster_check_head(const struct roster_head *head)
{
    if (head->magic != ROSTER_MAGIC || head->version != ROSTER_VERSION ||
        head->bytes != ROSTER_BYTES) {
        return "this release does not know the roster's format";
    }
    if (head->key_count < 1 || head->key_count > ROSTER_KEYS_MAX) {
        return "a cluster has 1 to 128 keys";
    }
    if (head->spare_after_s < 1 || head->spare_after_s > ROSTER_SPARE_AFTER_S_MAX) {
        return "a spare waits between a second and seven days";
    }
    const char *refusal = check_admins(head);
    return refusal != NULL ? refusal : check_nodes(head);
}

static bool is_signed(const struct roster *roster, const uint8_t *key, const uint8_t *signature)
{
    return identity_verify(key, roster, offsetof(struct roster, signature), signature) == STATUS_OK;
}

const char *roster_check(const struct roster *roster, const struct roster_head *known)
{
    const struct roster_head *head = &roster->head;
    if (roster->checksum != checksum_of(roster) || head->generation == 0) {
        return "the roster is damaged";
    }
    const char *refusal = roster_check_head(head);
    if (refusal != NULL) {
        return refusal;
    }
    if (memcmp(head->cluster_id, known->cluster_id, sizeof head->cluster_id) != 0 ||
        memcmp(head->lineage, known->lineage, sizeof head->lineage) != 0) {
        return "the roster belongs to another cluster, or to this one before or after a recovery";
    }
    return is_signed(roster, roster->signer, roster->signature) ? NULL : "its signature is invalid";
}

static bool is_endorsed(const struct roster *roster, const struct roster_head *known)
{
    node_set endorsers = 0;
    FOR_EACH_NODE (node, roster_staying(known)) {
        if (is_signed(roster, known->nodes[node - 1].key, roster->endorsements[node - 1])) {
            endorsers |= node_set_of(node);
        }
    }
    return node_set_is_majority(endorsers, roster_staying(known));
}

const char *roster_check_later(const struct roster *roster, const struct roster_head *known)
{
    if (roster->head.generation <= known->generation) {
        return "the roster has changed meanwhile";
    }
    const char *refusal = roster_check(roster, known);
    if (refusal != NULL) {
        return refusal;
    }
    if (roster_find_admin(known, roster->signer) == NULL && !is_endorsed(roster, known)) {
        return "neither an administrator nor a majority of the nodes has signed the roster";
    }
    return roster->head.key_count < known->key_count ? "the roster drops a key" : NULL;
}

const char *roster_check_next(const struct roster *roster, const struct roster_head *known)
{
    const char *refusal = roster_check_later(roster, known);
    if (refusal != NULL) {
        return refusal;
    }
    if (roster->head.generation != known->generation + 1) {
        return "the roster skips a generation";
    }
    if (roster->head.key_count > known->key_count &&
        roster_with_role(&roster->head, ROSTER_LEAVING) != 0) {
        return "a node that is leaving would get the new key; finish its removal first";
    }
    return NULL;
}
