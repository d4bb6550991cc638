#include "cluster-sim/command/backup/far/fetch.h"

#include "cluster-sim/command/backup/far/files.h"
#include "cluster-sim/command/backup/far/rclone.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"

enum { BATCH_FILES = 256, LATE_MS = 10000, LATE_PAUSE_MS = 500 };

/* rclone does not say which file of the batch has failed. */
static enum outcome refuse_batch(const char *remote, const char *repository, GHashTable *there,
                                 const GPtrArray *batch, const char *error)
{
    char **name = (char **)batch->pdata, **last = name + batch->len - 1;
    while (name < last && far_files_local_size(repository, *name) >= far_files_size(there, *name)) {
        name++;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "cannot copy %s from %s: %s; fix that, then run it again. If only this "
                        "file keeps failing, move it away there",
                        *name, remote, error);
}

static enum outcome fetch_kind(const char *remote, const char *repository, GHashTable *there,
                               const GPtrArray *names)
{
    struct rclone_job job = {.child = 0};
    for (unsigned first = 0; first < names->len; first += BATCH_FILES) {
        const GPtrArray batch = {names->pdata + first, MIN(names->len - first, BATCH_FILES)};
        uint64_t bytes = 0;
        for (unsigned at = 0; at < batch.len; at++) {
            bytes += MAX(far_files_size(there, batch.pdata[at]), REPOSITORY_PAGE_BYTES);
        }
        if (progress_is_due()) {
            progress("fetching %s: file %u of %u", (char *)batch.pdata[0], first + 1, names->len);
        }
        rclone_move(&job, RCLONE_FETCH, &batch, bytes);
        if (!rclone_wait(&job, NULL)) {
            return refuse_batch(remote, repository, there, &batch, job.error);
        }
    }
    return OUTCOME_OK;
}

enum outcome far_fetch(const char *remote, const char *repository)
{
    struct rclone_job job = {.child = 0};
    g_autoptr(GHashTable) there = far_files_new();
    g_autoptr(GHashTable) none = far_files_new();
    g_autoptr(GHashTable) here = far_files_scan(repository);
    for (unsigned at = 0; at < FAR_DIRECTORIES; at++) {
        rclone_list(&job, far_directories[at]);
        if (!rclone_wait(&job, there)) {
            return outcome_fail(OUTCOME_FAILED,
                                "cannot copy from %s: %s; fix that, then run it again", remote,
                                job.error);
        }
    }
    g_autoptr(GPtrArray) roots = far_files_missing(there, none, FAR_ROOT);
    if (roots->len == 0) {
        return outcome_fail(OUTCOME_NOT_FOUND, "%s has no backup; check it with: rclone lsf %s",
                            remote, remote);
    }
    for (enum far_kind kind = FAR_KEY; kind <= FAR_SEGMENT; kind++) {
        g_autoptr(GPtrArray) names = far_files_missing(there, here, kind);
        TRY(fetch_kind(remote, repository, there, names));
    }
    return OUTCOME_OK;
}

bool far_fetch_again(const char *name)
{
    static uint64_t waited_ms;
    struct rclone_job job = {.child = 0};
    const uint64_t began_ms = clock_ms();
    if (waited_ms >= LATE_MS) {
        return false;
    }
    if (waited_ms == 0) {
        progress("waiting up to %u s for %s, which may be on its way", LATE_MS / 1000, name);
    }
    sleep_ms(LATE_PAUSE_MS);
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    g_ptr_array_add(names, g_strdup(name));
    rclone_move(&job, RCLONE_FETCH, names, 0);
    const bool is_copied = rclone_wait(&job, NULL);
    (void)is_copied; /* a file that still grows fails, and the caller reads it anyway */
    waited_ms += clock_ms() - began_ms;
    return true;
}
