#include "cluster-sim/command/fleet/keys/invitation.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/roster/adopt.h"
#include "cluster-sim/command/state/cluster_text.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/ssh_keys.h"

enum { SIGNED_BYTES = offsetof(struct invitation, signature) };

static int read_invitation(const char *path, struct invitation *out)
{
    char content[sizeof *out + 2];
    size_t bytes = 0;
    const int error = file_read(path, content, sizeof content, &bytes);
    if (error != 0 && error != EFBIG) {
        return error;
    }
    if (bytes != sizeof *out || strcmp(content, INVITATION_HEADING) != 0) {
        return EINVAL;
    }
    memcpy(out, content, sizeof *out);
    return 0;
}

bool invitation_may_replace(const char *path)
{
    struct invitation earlier;
    const int error = read_invitation(path, &earlier);
    return error == 0 || error == ENOENT;
}

enum outcome invitation_write(const struct cluster *cluster, const char *path)
{
    struct invitation invitation = {.heading = INVITATION_HEADING};
    struct node_module *module = &invitation.module;
    struct identity signer;
    const bool is_read = node_module_read(cluster_first_node(cluster), module) == 0;
    explicit_bzero(module->parts.config.sealing_key, sizeof module->parts.config.sealing_key);
    explicit_bzero(module->parts.config.identity_seed, sizeof module->parts.config.identity_seed);
    explicit_bzero(module->parts.ssh.host_seed, sizeof module->parts.ssh.host_seed);
    module->parts.config.checksum = module->parts.ssh.checksum = 0;
    int error =
        is_read ? cluster_text_read("cluster", invitation.cluster, sizeof invitation.cluster, NULL)
                : EINVAL;
    error = error != 0 ? error : ssh_keys_read_owner(&signer);
    if (error == 0) {
        memcpy(invitation.signer, signer.public_key, sizeof invitation.signer);
        identity_sign(&signer, &invitation, SIGNED_BYTES, invitation.signature);
        identity_wipe(&signer);
        error = file_write(path, &invitation, sizeof invitation);
    }
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED,
                                     "cannot write the invitation %s: %s; fix that, and try again",
                                     path, strerror(error));
}

/* --- `admin join` --- */

struct joining {
    struct invitation invitation;
    struct cluster cluster;
    struct identity admin;
    struct roster_draft draft;
};

static bool is_intact(struct invitation *invitation, struct cluster *cluster)
{
    const struct roster *roster = &invitation->module.roster;
    return roster_check(roster, &roster->head) == NULL &&
           roster_find_admin(&roster->head, invitation->signer) != NULL &&
           identity_verify(invitation->signer, invitation, SIGNED_BYTES, invitation->signature) ==
               STATUS_OK &&
           invitation->cluster[sizeof invitation->cluster - 1] == 0 &&
           cluster_parse(cluster, invitation->cluster) && placement_of(cluster)->has_agents;
}

static enum outcome open_invitation(struct joining *job, const char *file, const char *key)
{
    int error = secrets_prepare();
    error = error != 0 ? error : read_invitation(file, &job->invitation);
    if (error != 0 && error != EINVAL) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s: %s", file, strerror(error));
    }
    if (error != 0 || !is_intact(&job->invitation, &job->cluster)) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s is not an invitation from `admin add`, or is damaged; ask for it "
                            "again",
                            file);
    }
    error = ssh_keys_read_private(key, &job->admin);
    if (error == EFBIG) {
        return outcome_fail(OUTCOME_FAILED, "cannot use %s: a key file has less than %d bytes", key,
                            SSH_KEY_FILE_BYTES_MAX);
    }
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot use %s: %s", key,
                            error == EINVAL ? "it is not a private Ed25519 key without a passphrase"
                                            : strerror(error));
    }
    if (roster_open_as_admin(&job->invitation.module.roster, &job->admin, &job->draft) !=
        STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s is not for %s; name the key whose public part was given to "
                            "`admin add`",
                            file, key);
    }
    return OUTCOME_OK;
}

/* Make it the module of any node whose seed is known. */
static void restore_secrets(struct node_module *module, const struct roster_draft *draft)
{
    struct boot_config *config = &module->parts.config;
    FOR_EACH_NODE (node, roster_members(&draft->head)) {
        if (!sodium_is_zero(draft->seeds.of[node - 1], IDENTITY_SEED_BYTES)) {
            config->node_number = node;
            memcpy(config->identity_seed, draft->seeds.of[node - 1], IDENTITY_SEED_BYTES);
        }
    }
    memcpy(config->sealing_key, draft->secrets.keys[0], sizeof config->sealing_key);
    memcpy(module->parts.ssh.host_seed, draft->secrets.ssh_host_seed,
           sizeof module->parts.ssh.host_seed);
    module->parts.ssh.checksum = boot_ssh_checksum(&module->parts.ssh);
}

/* An invitation has no authority over a directory that exists, so this only finishes its own. */
static enum outcome resume(struct joining *job, const char *path)
{
    struct identity present;
    const struct roster_head *head = &job->draft.head;
    TRY(directory_enter(&job->cluster, path));
    const bool is_same =
        memcmp(job->cluster.id, head->cluster_id, sizeof head->cluster_id) == 0 &&
        job->cluster.generation >= head->generation && ssh_keys_read_owner(&present) == 0 &&
        memcmp(present.public_key, job->admin.public_key, IDENTITY_PUBLIC_BYTES) == 0;
    identity_wipe(&present);
    return is_same ? roster_adopt_resume(&job->cluster)
                   : outcome_fail(OUTCOME_FAILED, "%s exists already; name a new directory", path);
}

static enum outcome join(struct joining *job, const struct arguments *arguments)
{
    const char *path = arguments_word(arguments, 0);
    const struct roster_head *head = &job->draft.head;
    char fingerprint[SSH_FINGERPRINT_BYTES];
    TRY(open_invitation(job, arguments_word(arguments, 1), arguments_word(arguments, 2)));
    restore_secrets(&job->invitation.module, &job->draft);
    TRY(access(path, F_OK) == 0
            ? resume(job, path)
            : directory_create(&job->cluster, path, &job->invitation.module, &job->admin));
    printf("%s is the directory of %s, invited by %s (%s)\n", job->cluster.shown,
           roster_find_admin(head, job->admin.public_key)->name,
           roster_find_admin(head, job->invitation.signer)->name,
           ssh_keys_fingerprint(job->invitation.signer, fingerprint));
    printf("check it: %s status %s\n", command_name(), job->cluster.shown);
    return OUTCOME_OK;
}

static enum outcome join_command(const struct arguments *arguments)
{
    static struct joining job;
    const enum outcome outcome = join(&job, arguments);
    explicit_bzero(&job, sizeof job);
    return outcome;
}

const struct command cmd_admin_join = {
    .name = "admin join",
    .form = "DIR INVITATION KEY",
    .summary = "create your own directory for a cluster on hosts",
    .details = "INVITATION is the file that `admin add` wrote. KEY is the file with your private "
               "key, without a passphrase; it is copied into the new directory DIR.",
    .example = "admin join demo ann.invitation ann",
    .alone = join_command,
};
