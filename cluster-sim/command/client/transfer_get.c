/* `get`: lists a directory, pipelines the requests for its files, then recurses. */
#include "cluster-sim/command/client/transfer.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/replacement.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/nodes/world_tree.h"
#include "cluster-sim/command/state/files.h"

const struct command_option get_at_option = {
    "--at", "MOMENT",
    .help = "read from this restore point, even if the file has been deleted since",
    .fallback = "the present"};
const struct command_option get_to_option = {
    "--to", "OBJECT", .help = "with --at: restore into the world, at this unused path",
    .fallback = "copy to this machine"};

struct getting {
    struct remote *remote;
    enum outcome outcome; /* FAILED: an error was already reported */
    bool is_past;         /* the world is a copy of a restore point */
};

static void report(struct getting *getting, const char *object, const char *why)
{
    getting->outcome = outcome_fail(OUTCOME_FAILED, "%s%s was not copied: %s",
                                    remote_top(getting->remote->cluster), object, why);
}

static const char *refusal_of(const struct getting *getting, enum status status)
{
    if (getting->is_past && status == STATUS_NOT_FOUND) {
        return "it was not there at that restore point";
    }
    if (getting->is_past && status == STATUS_EXISTS) {
        return "it is neither a file nor a directory; with --to it comes back into the world as it "
               "is";
    }
    if (remote_is_system(getting->remote->cluster)) {
        return status == STATUS_EXISTS
                   ? "it is neither a file nor a directory, or a link to a directory within another"
                     "; for an object, use `object export`"
               : status == STATUS_REFUSED ? "it cannot be read"
               : status == STATUS_INVALID ? TRANSFER_BAD_PATH
                                          : status_sentence(status);
    }
    switch (status) {
    case STATUS_EXISTS:
        return "it is neither a text nor bytes nor a Directory; look at it with `exec`";
    case STATUS_NO_MEMORY:
        return "the world's memory is full; make room with `del` at a prompt";
    default:
        return status_sentence(status);
    }
}

/* --- Objects --- */

/* Take the answer to a `get` that was asked for before. */
static enum outcome take_file(struct getting *getting, const char *object, const char *path)
{
    static struct remote_item item;
    enum status status = STATUS_OK;
    bool over = false;
    struct replacement output = {.descriptor = -1};
    char part[16384];
    enum outcome outcome = remote_take(getting->remote, &item, &over, &status);
    if (outcome != OUTCOME_OK || over) {
        if (outcome == OUTCOME_OK) {
            report(getting, object, refusal_of(getting, status));
        }
        return outcome;
    }
    const bool is_refused = strcmp(path, "-") != 0 && files_refuse_reserved(path) != OUTCOME_OK;
    int error = is_refused ? EPERM : replacement_open(&output, path, item.rights);
    for (uint64_t left = item.bytes; left > 0 && outcome == OUTCOME_OK;) {
        size_t bytes = left < sizeof part ? (size_t)left : sizeof part;
        outcome = remote_read(getting->remote, part, bytes);
        if (outcome == OUTCOME_OK && error == 0) {
            error = file_write_all(output.descriptor, part, bytes);
        }
        left -= bytes;
    }
    if (outcome == OUTCOME_OK) {
        outcome = remote_finish(getting->remote, &status);
    }
    error = replacement_close(&output, outcome == OUTCOME_OK && status == STATUS_OK ? error : EIO);
    if (is_refused) {
        getting->outcome = OUTCOME_FAILED;
    } else if (outcome == OUTCOME_OK && status != STATUS_OK) {
        report(getting, object, refusal_of(getting, status));
    } else if (outcome == OUTCOME_OK && error != 0) {
        getting->outcome =
            outcome_fail(OUTCOME_FAILED, "`%s` cannot be written: %s", path, strerror(error));
    }
    return outcome;
}

struct entry {
    char kind;
    char *object, *path;
};

/* Convert a listed item to an entry. Kind 0: it is unusable; reported. */
static struct entry entry_of(struct getting *getting, const char *object, const char *path,
                             const struct remote_item *item)
{
    struct entry entry = {0};
    char name[REMOTE_NAME_BYTES_MAX + 1];
    if (asprintf(&entry.object, "%s%s%s", object, *object == 0 ? "" : "/", item->name) < 0) {
        entry.object = NULL;
        report(getting, object, strerror(ENOMEM));
        return entry;
    }
    bool usable = strlen(item->name) == item->name_bytes &&
                  remote_name_here(getting->remote->cluster, item->name, name, sizeof name) &&
                  *name != 0 && strchr(name, '/') == NULL && strcmp(name, ".") != 0 &&
                  strcmp(name, "..") != 0;
    if (!usable) {
        report(getting, entry.object, "its name cannot be that of a file here");
    } else if (item->kind == 'o') {
        report(getting, entry.object, refusal_of(getting, STATUS_EXISTS));
    } else if (asprintf(&entry.path, "%s/%s", path, name) >= 0) {
        entry.kind = item->kind;
    }
    return entry;
}

static enum outcome list_directory(struct getting *getting, const char *object, const char *path,
                                   struct entry **entries, size_t *count)
{
    static struct remote_item item;
    enum status status = STATUS_OK;
    size_t room = 0;
    TRY(remote_ask(getting->remote, "list", object));
    for (bool over = false;;) {
        TRY(remote_take(getting->remote, &item, &over, &status));
        if (over) {
            break;
        }
        if (*count == room) {
            room = room * 2 + 16;
            struct entry *more = realloc(*entries, room * sizeof **entries);
            if (more == NULL) {
                return outcome_fail(OUTCOME_FAILED, "get failed: no memory");
            }
            *entries = more;
        }
        (*entries)[(*count)++] = entry_of(getting, object, path, &item);
    }
    if (status != STATUS_OK) {
        report(getting, object, refusal_of(getting, status));
    }
    return OUTCOME_OK;
}

/* The entries' files; as many are asked for at a time as may be. */
static enum outcome take_files(struct getting *getting, const struct entry *entries, size_t count)
{
    size_t asked = 0;
    unsigned pending = 0;
    for (size_t taken = 0; taken < count; taken++) {
        for (; asked < count && pending < REMOTE_PENDING_MAX; asked++) {
            if (entries[asked].kind == 't' || entries[asked].kind == 'b') {
                TRY(remote_ask(getting->remote, "get", entries[asked].object));
                pending++;
            }
        }
        if (entries[taken].kind == 't' || entries[taken].kind == 'b') {
            TRY(take_file(getting, entries[taken].object, entries[taken].path));
            pending--;
        }
    }
    return OUTCOME_OK;
}

/* Bounded by `depth`: a Directory may hold itself. */
static enum outcome take_directory(struct getting *getting, const char *object, const char *path,
                                   unsigned depth)
{
    enum { DEPTH_MAX = 32 };
    struct stat facts;
    struct entry *entries = NULL;
    size_t count = 0;
    if (depth > DEPTH_MAX) {
        report(getting, object, "more than 32 directories are nested");
        return OUTCOME_OK;
    }
    if (mkdir(path, 0777) != 0 &&
        (errno != EEXIST || stat(path, &facts) != 0 || !S_ISDIR(facts.st_mode))) {
        getting->outcome = outcome_fail(OUTCOME_FAILED, "the directory `%s` cannot be made: %s",
                                        path, strerror(errno));
        return OUTCOME_OK;
    }
    enum outcome outcome = list_directory(getting, object, path, &entries, &count);
    if (outcome == OUTCOME_OK) {
        outcome = take_files(getting, entries, count);
    }
    for (size_t at = 0; at < count; at++) {
        if (outcome == OUTCOME_OK && entries[at].kind == 'f') {
            outcome = take_directory(getting, entries[at].object, entries[at].path, depth + 1);
        }
        free(entries[at].object);
        free(entries[at].path);
    }
    free(entries);
    return outcome;
}

enum outcome transfer_choose_path(const struct cluster *cluster, const char *object,
                                  const char *path, char chosen[PATH_MAX])
{
    char name[REMOTE_NAME_BYTES_MAX + 1], resolved[PATH_MAX];
    static struct cluster none = {.world_program = BOOT_WORLD_LINUX};
    struct stat facts;
    const char *last = strrchr(object, '/');
    last = last == NULL ? object : last + 1;
    if (path != NULL && (strcmp(path, "-") == 0 || strcmp(path, "/dev/stdout") == 0)) {
        text_copy(chosen, PATH_MAX, "-");
        return OUTCOME_OK;
    }
    if (path != NULL && *path == 0) {
        return outcome_fail(OUTCOME_USAGE,
                            "PATH is empty; for the current directory, leave it out");
    }
    if (cluster == NULL && getcwd(none.caller, sizeof none.caller) == NULL) {
        return outcome_fail(OUTCOME_FAILED, "the current directory is unusable: %s",
                            strerror(errno));
    }
    cluster = cluster == NULL ? &none : cluster;
    bool fits = remote_name_here(cluster, *last == 0 ? "root" : last, name, sizeof name) &&
                cluster_resolve(cluster, path == NULL ? "." : path, resolved);
    if (!fits) {
        return outcome_fail(OUTCOME_USAGE, "the path is too long");
    }
    bool into = path == NULL || path[strlen(path) - 1] == '/' ||
                (stat(resolved, &facts) == 0 && S_ISDIR(facts.st_mode));
    int length = snprintf(chosen, PATH_MAX, "%s%s%s", resolved, into ? "/" : "", into ? name : "");
    return length < PATH_MAX ? OUTCOME_OK : outcome_fail(OUTCOME_USAGE, "the path is too long");
}

static enum outcome get_object(struct getting *getting, const char *object, const char *path)
{
    static struct remote_item item, end;
    enum status status = STATUS_OK;
    bool over = false;
    TRY(remote_ask(getting->remote, "look", object));
    TRY(remote_take(getting->remote, &item, &over, &status));
    if (!over) {
        TRY(remote_take(getting->remote, &end, &over, &status));
    }
    if (status != STATUS_OK || item.kind == 'o') {
        report(getting, object, refusal_of(getting, status != STATUS_OK ? status : STATUS_EXISTS));
        return OUTCOME_OK;
    }
    if (item.kind == 'f' && strcmp(path, "-") == 0) {
        report(getting, object, "it is a directory, which standard output cannot take");
        return OUTCOME_OK;
    }
    if (item.kind == 'f') {
        return take_directory(getting, object, path, 1);
    }
    TRY(remote_ask(getting->remote, "get", object));
    return take_file(getting, object, path);
}

enum outcome transfer_name(const char *named, char object[REMOTE_NAME_BYTES_MAX])
{
    if (*named == 0) {
        return outcome_fail(OUTCOME_USAGE, "the object's name is empty");
    }
    if (strlen(named + strspn(named, "/")) >= REMOTE_NAME_BYTES_MAX) {
        return outcome_fail(OUTCOME_USAGE, "the object's name is too long: the limit is %d bytes",
                            REMOTE_NAME_BYTES_MAX - 1);
    }
    text_copy(object, REMOTE_NAME_BYTES_MAX, named + strspn(named, "/"));
    for (size_t bytes = strlen(object); bytes > 0 && object[bytes - 1] == '/'; bytes--) {
        object[bytes - 1] = 0;
    }
    return OUTCOME_OK;
}

enum outcome transfer_get(struct cluster *cluster, const struct arguments *arguments,
                          uint64_t point)
{
    static struct remote remote;
    char object[REMOTE_NAME_BYTES_MAX] = "", path[PATH_MAX];
    TRY(transfer_name(arguments_word(arguments, 1), object));
    TRY(transfer_choose_path(cluster, object, arguments_word(arguments, 2), path));
    if (point != 0) {
        return transfer_get_stored(cluster, point, object, path);
    }
    if (remote_is_system(cluster) && world_is_unresponsive(cluster)) {
        progress("the world does not answer; reading its files from the nodes' disks");
        return transfer_get_stored(cluster, 0, object, path);
    }
    TRY(remote_open(&remote, cluster, "get"));
    struct getting getting = {.remote = &remote,
                              .is_past = arguments_has(arguments, &get_at_option)};
    enum outcome outcome = get_object(&getting, object, path);
    remote_close(&remote);
    return outcome == OUTCOME_OK ? getting.outcome : outcome;
}
