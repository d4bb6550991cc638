#include "cluster-sim/command/backup/take_over.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/backup/backup.h"
#include "cluster-sim/command/backup/backup_input.h"
#include "cluster-sim/command/backup/far/fetch.h"
#include "cluster-sim/command/backup/far/files.h"
#include "cluster-sim/command/backup/far/rclone.h"
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/state/disk.h"
#include "include/agent/management.h"

enum { LOOK_MS = 250 };

#define MAY_BE_SUSPENDED \
    "if `status` at the old site shows a suspended world, `world resume` ends that"

static struct {
    const struct take_over_options *options;
    struct repository place; /* only located */
    uint8_t lineage[16];
    uint64_t made_s;
    GPtrArray *markers, *receipts; /* one under each key, as the old site has only its own */
    bool has_receipt;
    volatile sig_atomic_t is_interrupted;
} new_site;

/* --- The two restores, for struct restore_options --- */

static enum outcome inspect_trial(const struct backup_input *input)
{
    const struct backup_facts *facts = &input->content.facts;
    uint32_t id;
    if (sodium_is_zero(facts->lineage, sizeof facts->lineage)) {
        return outcome_fail(OUTCOME_FAILED, "an earlier release wrote that backup, so its world "
                                            "cannot be suspended; leave --take-over out");
    }
    memcpy(new_site.lineage, facts->lineage, sizeof new_site.lineage);
    new_site.made_s = facts->made_s;
    repository_random(&id, sizeof id);
    for (unsigned at = 0; at < input->repository.key_count; at++) {
        g_autofree char *text = far_files_sign(&input->repository.keys[at], facts->lineage, id);
        g_ptr_array_add(new_site.markers, g_strconcat(FAR_MARKER, text, NULL));
        g_ptr_array_add(new_site.receipts, g_strconcat(FAR_RECEIPT, text, NULL));
    }
    return OUTCOME_OK;
}

/* Anybody who writes to the far end can forge a receipt, but not the state that it announces. */
static enum outcome inspect_last(const struct backup_input *input)
{
    const struct backup_content *content = &input->content;
    if (memcmp(content->facts.lineage, new_site.lineage, sizeof new_site.lineage) != 0 ||
        (new_site.has_receipt && strcmp(content->record.stop_reason, MANAGEMENT_TAKEN_OVER) != 0)) {
        return outcome_fail(OUTCOME_FAILED,
                            "the newest state at %s is not that of the suspended world",
                            new_site.options->remote);
    }
    return OUTCOME_OK;
}

/* --- The marker --- */

static enum outcome move_markers(enum rclone_verb verb)
{
    struct rclone_job job = {.child = 0};
    rclone_move(&job, verb, new_site.markers, 0);
    return rclone_wait(&job, NULL)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot %s %s at %s: %s; %s",
                              verb == RCLONE_SEND ? "write" : "delete",
                              (char *)new_site.markers->pdata[0], new_site.options->remote,
                              job.error,
                              verb == RCLONE_SEND
                                  ? "fix that, or stop the old site and leave --take-over out"
                                  : "if it is there, delete it, or it suspends the old world");
}

static enum outcome send_markers(void)
{
    for (unsigned at = 0; at < new_site.markers->len; at++) {
        TRY(repository_write(&new_site.place, new_site.markers->pdata[at], "\n", 1));
    }
    return move_markers(RCLONE_SEND);
}

static void await_receipt(void)
{
    struct rclone_job job = {.child = 0};
    g_autoptr(GHashTable) top = far_files_new();
    const uint64_t end_ms = clock_ms() + new_site.options->wait_s * 1000ull;
    while (!new_site.has_receipt && !new_site.is_interrupted && clock_ms() < end_ms) {
        if (rclone_poll(&job, top) == RCLONE_IDLE) {
            rclone_list(&job, far_directories[FAR_TOP]);
        }
        for (unsigned at = 0; at < new_site.receipts->len; at++) {
            new_site.has_receipt |= far_files_size(top, new_site.receipts->pdata[at]) != 0;
        }
        sleep_ms(LOOK_MS);
    }
    rclone_cancel(&job);
}

static enum outcome suspend_old_world(void)
{
    char when[TIMESTAMP_BYTES];
    progress("the far copy is intact; waiting up to %u s for the old site to suspend its world",
             new_site.options->wait_s);
    deadline_catch_signals(&new_site.is_interrupted);
    enum outcome outcome = send_markers();
    if (outcome == OUTCOME_OK) {
        await_receipt();
    }
    const bool stops = outcome != OUTCOME_OK || new_site.is_interrupted;
    const bool asks = !new_site.has_receipt && !new_site.options->is_agreed;
    if ((stops || asks) && move_markers(RCLONE_DELETE) != OUTCOME_OK) {
        outcome = OUTCOME_FAILED;
    }
    deadline_release_signals();
    if (outcome != OUTCOME_OK || stops) {
        return outcome_fail(OUTCOME_FAILED, "nothing was restored; " MAY_BE_SUSPENDED);
    }
    if (new_site.has_receipt) {
        progress("the old site has suspended its world, and sent its last state: nothing is lost");
        return OUTCOME_OK;
    }
    progress("warning: the old site does not answer. What it wrote after %s may be lost. If it is "
             "only cut off, its world keeps running until it reaches %s",
             timestamp_text(new_site.made_s, when), new_site.options->remote);
    TRY(asks ? confirm_ask("Take over all the same?", "nothing was restored; " MAY_BE_SUSPENDED)
             : OUTCOME_OK);
    return asks ? send_markers() : OUTCOME_OK;
}

/* --- The command --- */

static enum outcome take_over(struct restore_options options)
{
    new_site.markers = g_ptr_array_new();
    new_site.receipts = g_ptr_array_new();
    options.inspect = inspect_trial;
    options.is_trial = true;
    g_autofree char *caller = g_get_current_dir();
    TRY(restore_cluster(&options));
    if (chdir(caller) != 0) { /* the trial has worked in its own directory */
        return outcome_fail(OUTCOME_FAILED, "cannot return to %s: %s", caller, strerror(errno));
    }
    TRY(suspend_old_world());
    options.inspect = inspect_last;
    options.is_trial = false;
    enum outcome outcome = far_fetch(new_site.options->remote, new_site.place.path);
    outcome = outcome == OUTCOME_OK ? restore_cluster(&options) : outcome;
    return outcome == OUTCOME_OK || outcome == OUTCOME_DEGRADED
               ? outcome
               : outcome_fail(outcome,
                              "the take-over is unfinished, and the old world is suspended "
                              "as soon as it can be; run this again, or `world resume` there");
}

/* Both restores read it from a file in memory, so it is asked for once. */
static enum outcome keep_passphrase(const char *file, char path[PATH_MAX])
{
    char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX] = "";
    TRY(backup_get_passphrase(file, false, passphrase));
    const int memory = memfd_create("passphrase", MFD_CLOEXEC);
    const int error = memory < 0 ? errno : file_write_all(memory, passphrase, strlen(passphrase));
    explicit_bzero(passphrase, sizeof passphrase);
    (void)snprintf(path, PATH_MAX, "/proc/self/fd/%d", memory);
    return error == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "cannot keep the passphrase: %s", strerror(error));
}

enum outcome take_over_restore(const struct restore_options *restore,
                               const struct take_over_options *options)
{
    char passphrase_file[PATH_MAX];
    struct restore_options of_copy = *restore;
    of_copy.passphrase_file = passphrase_file;
    of_copy.await_file = far_fetch_again;
    new_site.options = options;
    TRY(rclone_check_remote(options->remote));
    TRY(create_check_place(restore->directory));
    TRY(repository_locate(&new_site.place, restore->file, restore->file, REPOSITORY_ADD));
    TRY(keep_passphrase(restore->passphrase_file, passphrase_file));
    (void)umask(077); /* for rclone's files */
    TRY(rclone_open(options->remote, new_site.place.path));
    TRY(far_fetch(options->remote, new_site.place.path));
    return options->takes_over ? take_over(of_copy) : restore_cluster(&of_copy);
}
