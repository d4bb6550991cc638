#include "cluster-sim/command/fleet/members/journal.h"

#include <errno.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/files.h"
#include "include/disk/hash64.h"

enum { VERSION = 1 };

static uint64_t checksum_of(const struct journal *journal)
{
    return hash64(VERSION, journal, offsetof(struct journal, checksum));
}

enum outcome journal_read(const struct cluster *cluster, struct journal *journal)
{
    char content[sizeof *journal + 2] = "";
    size_t bytes = 0;
    const int error = file_read(NODE_CHANGE_FILE, content, sizeof content, &bytes);
    memcpy(journal, content, sizeof *journal);
    explicit_bzero(content, sizeof content);
    if (error == ENOENT ||
        (error == 0 && bytes == sizeof *journal && journal->checksum == checksum_of(journal) &&
         journal->plan.step_count <= PLAN_STEPS_MAX)) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "cannot read %s/" NODE_CHANGE_FILE ", the record of an unfinished change: "
                        "%s; delete it, and see in `status` what is left to do",
                        cluster->shown,
                        error != 0 ? strerror(error) : "it is damaged, or of another release");
}

enum outcome journal_write(const struct cluster *cluster, struct journal *journal)
{
    journal->checksum = checksum_of(journal);
    const int error = file_write(NODE_CHANGE_FILE, journal, sizeof *journal);
    return error == 0 ? OUTCOME_OK : files_fail_write(cluster, NODE_CHANGE_FILE, error);
}

enum outcome journal_remove(const struct cluster *cluster)
{
    return unlink(NODE_CHANGE_FILE) == 0 || errno == ENOENT
               ? OUTCOME_OK
               : files_fail_write(cluster, NODE_CHANGE_FILE, errno);
}
