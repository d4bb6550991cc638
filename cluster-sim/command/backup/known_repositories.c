#include "cluster-sim/command/backup/known_repositories.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/node_identity.h"

/* An entry begins and ends with a newline, so a torn write spoils no later one. */
#define ENTRY_UNKNOWN "\nunknown\n"

enum { FILE_BYTES_MAX = 64 << 20, ENTRY_BYTES = 4 * PATH_MAX, SPELLINGS = 3 };

static int append(const char *entry)
{
    const int file = open(REPOSITORIES_FILE, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0) {
        return errno;
    }
    int error = file_write_all(file, entry, strlen(entry));
    if (error == 0 && fsync(file) != 0) {
        error = errno;
    }
    close(file);
    return error != 0 ? error : file_keep_name(REPOSITORIES_FILE);
}

/* Returns 0 or an errno value; ENOENT: it has no such text. */
static int find(const char *wanted)
{
    char *text;
    size_t bytes;
    const int error = file_load(REPOSITORIES_FILE, FILE_BYTES_MAX, &text, &bytes);
    if (error != 0) {
        return error;
    }
    const bool is_found = memmem(text, bytes, wanted, strlen(wanted)) != NULL;
    free(text);
    return is_found ? 0 : ENOENT;
}

static void record(const struct cluster *cluster, const char *entry)
{
    const int error = find(entry) == 0 ? 0 : append(entry);
    if (error != 0) {
        progress("warning: cannot write %s/" REPOSITORIES_FILE
                 ": %s; until a backup can, a missing repository may go unnoticed",
                 cluster->shown, strerror(error));
    }
}

int known_repositories_mark_unknown(void)
{
    return append(ENTRY_UNKNOWN);
}

/* Both paths are absolute and canonical. */
static void spell_relative(const char *from, const char *path, char entry[ENTRY_BYTES])
{
    size_t shared = 0;
    for (size_t at = 0; from[at] != 0 && from[at] == path[at]; at++) {
        shared = from[at] == '/' ? at : shared;
    }
    char *end = stpcpy(entry, "\n.");
    for (const char *at = from + shared; *at != 0; at++) {
        end = *at == '/' ? stpcpy(end, "/..") : end;
    }
    (void)snprintf(end, (size_t)(entry + ENTRY_BYTES - end), "%s\n", path + shared);
}

/* A place is known by its own name, as that may be a symbolic link that gets lost; by its target;
 * and relative to DIR, as both may move to another home directory. */
static void spell(const struct cluster *cluster, const char *path,
                  char entries[SPELLINGS][ENTRY_BYTES])
{
    char parent[PATH_MAX], name[PATH_MAX], real[PATH_MAX], own[2 * PATH_MAX];
    text_copy(parent, sizeof parent, path);
    text_copy(name, sizeof name, path);
    text_copy(own, sizeof own, path);
    if (realpath(dirname(parent), real) != NULL) {
        (void)snprintf(own, sizeof own, "%s/%s", real[1] == 0 ? "" : real, basename(name));
    }
    (void)snprintf(entries[0], ENTRY_BYTES, "\n%s\n", own);
    (void)snprintf(entries[1], ENTRY_BYTES, "\n%s\n", realpath(path, real) != NULL ? real : own);
    spell_relative(cluster->directory, own, entries[2]);
}

/* NULL: nothing speaks against a new repository. */
static const char *find_objection(const struct cluster *cluster, const char *path)
{
    static struct cluster_status status;
    char entries[SPELLINGS][ENTRY_BYTES];
    spell(cluster, path, entries);
    for (unsigned at = 0; at < SPELLINGS; at++) {
        const int error = find(entries[at]);
        if (error != ENOENT) {
            return error == 0 ? "has had one there"
                              : "has an unreadable file `" REPOSITORIES_FILE "`";
        }
    }
    if (find("\n/") == 0 || node_identity_here() != 0) {
        return NULL;
    }
    node_ops(cluster)->survey(cluster, &status);
    if (status.may_have_repository || find(ENTRY_UNKNOWN) != ENOENT) {
        return "was restored from one, or backed up by an older release or from another directory";
    }
    FOR_EACH_NODE (node, cluster->members) {
        if (!status.nodes[node].host_silent) {
            return NULL;
        }
    }
    return "may have had one, and no host answers";
}

enum outcome known_repositories_check_new(const struct cluster *cluster,
                                          const struct repository *repository)
{
    const char *objection = find_objection(cluster, repository->path);
    if (objection == NULL) {
        return OUTCOME_OK;
    }
    return outcome_fail(
        OUTCOME_FAILED,
        "backup refused: there is no repository at %s, but %s %s; mount its disk, or copy the "
        "repository back; to begin a new one, run this once with " NEW_REPOSITORY_OPTION
        ", and do not mirror it over a copy of the old one",
        repository->shown, cluster->shown, objection);
}

void known_repositories_add(const struct cluster *cluster, const struct repository *repository)
{
    char entries[SPELLINGS][ENTRY_BYTES];
    spell(cluster, repository->path, entries);
    for (unsigned at = 0; at < SPELLINGS; at++) {
        record(cluster, entries[at]);
    }
}
