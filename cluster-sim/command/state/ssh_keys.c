#include "cluster-sim/command/state/ssh_keys.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/monitor.h"
#include "crypto/identity.h"

#define FOLDER "ssh"
#define PUBLIC_FILE "ssh/owner.pub"
#define KEY_TYPE "ssh-ed25519"

enum {
    BLOB_BYTES = 4 + sizeof KEY_TYPE - 1 + 4 + 32, /* a public key, as SSH writes it */
    PRIVATE_BYTES_MAX = 512,
    LINE_BYTES_MAX = 256,
    ARMOUR_COLUMNS = 70,
    CIPHER_BLOCK_BYTES = 8, /* the private part is filled up to, even without a cipher */
};

const char *const ssh_keys_files[] = {
    SSH_OWNER_FILE,
    SSH_OWNER_FILE ".new",
    PUBLIC_FILE,
    PUBLIC_FILE ".new",
    SSH_KNOWN_HOSTS_FILE,
    SSH_KNOWN_HOSTS_FILE ".new",
    SSH_CONTROL_FILE,
    MONITOR_KEPT_FILE,
    MONITOR_KEPT_FILE ".new",
    MONITOR_FOLLOW_KEPT_FILE,
    MONITOR_FOLLOW_KEPT_FILE ".new",
    NULL,
};

const char *ssh_keys_host_name(const struct cluster *cluster, char name[SSH_HOST_NAME_BYTES])
{
    char id[2 * CLUSTER_ID_BYTES + 1];
    format_hex(cluster->id, CLUSTER_ID_BYTES, id);
    (void)snprintf(name, SSH_HOST_NAME_BYTES, "eidolon-%s", id);
    return name;
}

/* --- OpenSSH's formats --- */

struct writer {
    uint8_t bytes[PRIVATE_BYTES_MAX];
    size_t count;
};

static void put(struct writer *writer, const void *data, size_t bytes)
{
    memcpy(writer->bytes + writer->count, data, bytes);
    writer->count += bytes;
}

static void put_number(struct writer *writer, size_t number)
{
    const uint8_t bytes[4] = {(uint8_t)(number >> 24), (uint8_t)(number >> 16),
                              (uint8_t)(number >> 8), (uint8_t)number};
    put(writer, bytes, sizeof bytes);
}

static void put_text(struct writer *writer, const void *data, size_t bytes)
{
    put_number(writer, bytes);
    put(writer, data, bytes);
}

static void put_public(struct writer *writer, const uint8_t key[32])
{
    put_text(writer, KEY_TYPE, sizeof KEY_TYPE - 1);
    put_text(writer, key, 32);
}

/* `ssh-ed25519 BASE64`, between what stands before and behind it. */
static size_t format_public(const uint8_t key[32], const char *before, const char *behind,
                            char line[LINE_BYTES_MAX])
{
    struct writer blob = {.count = 0};
    char text[sodium_base64_ENCODED_LEN(BLOB_BYTES, sodium_base64_VARIANT_ORIGINAL)];
    put_public(&blob, key);
    sodium_bin2base64(text, sizeof text, blob.bytes, blob.count, sodium_base64_VARIANT_ORIGINAL);
    return (size_t)snprintf(line, LINE_BYTES_MAX, "%s%s %s%s\n", before, KEY_TYPE, text, behind);
}

static size_t format_owner(const struct cluster *cluster, const uint8_t key[32],
                           char line[LINE_BYTES_MAX])
{
    char name[SSH_HOST_NAME_BYTES], behind[SSH_HOST_NAME_BYTES + 16];
    (void)snprintf(behind, sizeof behind, " owner@%s", ssh_keys_host_name(cluster, name));
    return format_public(key, "", behind, line);
}

/* PROTOCOL.key of OpenSSH, without a passphrase. */
static void put_private(struct writer *writer, const struct cluster *cluster,
                        const struct identity *owner)
{
    static const char heading[] = "openssh-key-v1";
    char name[SSH_HOST_NAME_BYTES], comment[SSH_HOST_NAME_BYTES + 16];
    struct writer secret = {.count = 0}, blob = {.count = 0};
    put_number(&secret, 0); /* twice the same: it was decrypted well */
    put_number(&secret, 0);
    put_public(&secret, owner->public_key);
    put_text(&secret, owner->secret_key, sizeof owner->secret_key);
    int bytes = snprintf(comment, sizeof comment, "owner@%s", ssh_keys_host_name(cluster, name));
    put_text(&secret, comment, (size_t)bytes);
    for (uint8_t filler = 1; secret.count % CIPHER_BLOCK_BYTES != 0; filler++) {
        put(&secret, &filler, 1);
    }
    put(writer, heading, sizeof heading);
    put_text(writer, "none", 4); /* cipher, and how its key is made */
    put_text(writer, "none", 4);
    put_text(writer, "", 0);
    put_number(writer, 1);
    put_public(&blob, owner->public_key);
    put_text(writer, blob.bytes, blob.count);
    put_text(writer, secret.bytes, secret.count);
    sodium_memzero(&secret, sizeof secret);
}

static int write_private(const struct cluster *cluster, const struct identity *owner)
{
    struct writer writer = {.count = 0};
    char text[sodium_base64_ENCODED_LEN(PRIVATE_BYTES_MAX, sodium_base64_VARIANT_ORIGINAL)];
    char file[2 * sizeof text] = "-----BEGIN OPENSSH PRIVATE KEY-----\n";
    size_t filled = strlen(file);
    put_private(&writer, cluster, owner);
    sodium_bin2base64(text, sizeof text, writer.bytes, writer.count,
                      sodium_base64_VARIANT_ORIGINAL);
    for (size_t at = 0; text[at] != 0; at += strnlen(text + at, ARMOUR_COLUMNS)) {
        filled += (size_t)snprintf(file + filled, sizeof file - filled, "%.*s\n", ARMOUR_COLUMNS,
                                   text + at);
    }
    filled += (size_t)snprintf(file + filled, sizeof file - filled,
                               "-----END OPENSSH PRIVATE KEY-----\n");
    int error = file_write(SSH_OWNER_FILE, file, filled);
    sodium_memzero(&writer, sizeof writer);
    sodium_memzero(text, sizeof text);
    sodium_memzero(file, sizeof file);
    return error;
}

int ssh_keys_write_owner(const struct cluster *cluster, const struct identity *owner)
{
    char line[LINE_BYTES_MAX];
    int error = mkdir(FOLDER, 0700) != 0 && errno != EEXIST ? errno : 0;
    if (error == 0) {
        error = file_write(PUBLIC_FILE, line, format_owner(cluster, owner->public_key, line));
    }
    return error != 0 ? error : write_private(cluster, owner);
}

const char *ssh_keys_fingerprint(const uint8_t key[32], char text[SSH_FINGERPRINT_BYTES])
{
    struct writer blob = {.count = 0};
    uint8_t hash[crypto_hash_sha256_BYTES];
    const size_t used = (size_t)snprintf(text, SSH_FINGERPRINT_BYTES, "SHA256:");
    put_public(&blob, key);
    (void)crypto_hash_sha256(hash, blob.bytes, blob.count);
    sodium_bin2base64(text + used, SSH_FINGERPRINT_BYTES - used, hash, sizeof hash,
                      sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
    return text;
}

/* --- Drawing --- */

static int generate_owner(const struct cluster *cluster, struct boot_ssh *ssh)
{
    uint8_t seed[IDENTITY_SEED_BYTES];
    struct identity owner;
    int error = secrets_draw_bytes(seed, sizeof seed);
    if (error != 0) {
        return error;
    }
    identity_from_seed(&owner, seed);
    memcpy(ssh->owner_key, owner.public_key, sizeof ssh->owner_key);
    error = ssh_keys_write_owner(cluster, &owner);
    identity_wipe(&owner);
    sodium_memzero(seed, sizeof seed);
    return error;
}

static size_t format_known_host(const struct cluster *cluster, const uint8_t seed[32],
                                char line[LINE_BYTES_MAX])
{
    char name[SSH_HOST_NAME_BYTES], before[SSH_HOST_NAME_BYTES + 1];
    struct identity host;
    identity_from_seed(&host, seed);
    (void)snprintf(before, sizeof before, "%s ", ssh_keys_host_name(cluster, name));
    size_t bytes = format_public(host.public_key, before, "", line);
    identity_wipe(&host);
    return bytes;
}

int ssh_keys_trust_host(const struct cluster *cluster, const uint8_t seed[32])
{
    char expected[LINE_BYTES_MAX], found[LINE_BYTES_MAX];
    const size_t bytes = format_known_host(cluster, seed, expected);
    const bool is_known = file_read(SSH_KNOWN_HOSTS_FILE, found, sizeof found, NULL) == 0 &&
                          strcmp(found, expected) == 0;
    return is_known ? 0 : file_write(SSH_KNOWN_HOSTS_FILE, expected, bytes);
}

static void seal(struct boot_ssh *ssh)
{
    ssh->magic = BOOT_SSH_MAGIC;
    ssh->version = BOOT_SSH_VERSION;
    ssh->bytes = sizeof *ssh;
    ssh->checksum = boot_ssh_checksum(ssh);
}

/* Is that the owner's public key? What stands behind it is the user's. */
static bool is_owner(const struct cluster *cluster, const uint8_t key[32])
{
    char expected[LINE_BYTES_MAX], found[COMMAND_SMALL_FILE_BYTES_MAX];
    (void)format_owner(cluster, key, expected);
    size_t bytes = (size_t)(strrchr(expected, ' ') - expected);
    return access(SSH_OWNER_FILE, F_OK) == 0 &&
           file_read(PUBLIC_FILE, found, sizeof found, NULL) == 0 &&
           strncmp(found, expected, bytes) == 0;
}

/* Write the files of *ssh that are missing or others'; a new owner's key if the old one is lost. */
static int complete_directory(const struct cluster *cluster, struct boot_ssh *ssh)
{
    int error = mkdir(FOLDER, 0700) != 0 && errno != EEXIST ? errno : 0;
    if (error == 0 && !is_owner(cluster, ssh->owner_key)) {
        error = generate_owner(cluster, ssh);
    }
    return error == 0 ? ssh_keys_trust_host(cluster, ssh->host_seed) : error;
}

int ssh_keys_draw(const struct cluster *cluster, struct boot_ssh *ssh)
{
    *ssh = (struct boot_ssh){.magic = 0};
    int error = secrets_draw_bytes(ssh->host_seed, sizeof ssh->host_seed);
    if (error == 0) {
        error = complete_directory(cluster, ssh);
    }
    seal(ssh);
    return error;
}

int ssh_keys_take(const struct cluster *cluster, struct boot_ssh *ssh, const char *owner,
                  const char *public)
{
    int error = mkdir(FOLDER, 0700) == 0 ? 0 : errno;
    if (error == 0 && owner[0] != 0) {
        error = file_write(SSH_OWNER_FILE, owner, strlen(owner));
    }
    if (error == 0 && public[0] != 0) {
        error = file_write(PUBLIC_FILE, public, strlen(public));
    }
    struct identity key;
    if (error == 0 && public[0] == 0 && ssh_keys_read_owner(&key) == 0) {
        error = ssh_keys_write_owner(cluster, &key);
        identity_wipe(&key);
    }
    if (error == 0) {
        error = complete_directory(cluster, ssh);
    }
    seal(ssh);
    return error;
}

/* --- Clusters that lack something --- */

/* What the nodes have: of the first one that has any. False: nothing may be changed, as a boot
 * configuration is damaged, or a newer release wrote it. */
static bool find_common(const struct cluster *cluster, struct boot_ssh *ssh, bool *same)
{
    char path[NODE_PATH_BYTES];
    unsigned count = 0;
    *same = true;
    FOR_EACH_NODE (node, cluster->members) {
        struct boot_ssh found;
        enum status status = disk_read_ssh(node_path(path, node, "boot.conf"), &found);
        if (status == STATUS_UNKNOWN_VERSION ||
            disk_check_boot_configuration(cluster, node, path) != NULL) {
            return false;
        }
        if (status != STATUS_OK) {
            *same = false;
        } else if (count++ == 0) {
            *ssh = found;
        } else {
            *same = *same && memcmp(ssh, &found, sizeof found) == 0;
        }
    }
    return true;
}

/* The files are written first, so that the next start finds them if this one is interrupted. */
void ssh_keys_complete(const struct cluster *cluster)
{
    struct boot_ssh ssh = {.magic = 0};
    char path[NODE_PATH_BYTES];
    bool same;
    if (!find_common(cluster, &ssh, &same)) {
        return;
    }
    const struct boot_ssh before = ssh;
    int error = secrets_prepare();
    if (error == 0) {
        error = ssh.magic == 0 ? ssh_keys_draw(cluster, &ssh) : complete_directory(cluster, &ssh);
    }
    seal(&ssh);
    same = same && memcmp(&ssh, &before, sizeof ssh) == 0;
    FOR_EACH_NODE (node, cluster->members) {
        if (same || error != 0) {
            break;
        }
        error = disk_write_ssh(node_path(path, node, "boot.conf"), &ssh);
    }
    sodium_memzero(&ssh, sizeof ssh);
    if (error != 0) {
        progress("the keys for ssh cannot be written in %s/ssh and %s/node*/boot.conf: %s; all "
                 "else works without them",
                 cluster->shown, cluster->shown, strerror(error));
    }
}
