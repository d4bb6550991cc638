/* `put`: reads a directory's entries in turn, and pipelines the requests. */
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/client/transfer.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/remote.h"
#include "include/check.h"

static const struct command_option to_option = {
    "--to", "OBJECT",
    .help = "the path in the world; if it ends with /, the directory to copy into",
    .fallback = "/"};

enum { DEPTH_MAX = 32 }; /* the deepest nesting of a path in the world */

/* One `put` under way. */
struct sending {
    struct remote *remote;
    transfer_filter *filter;
    enum outcome outcome; /* FAILED: an error was already reported */
    unsigned pending;     /* requests without an answer; the oldest stands at `first` */
    unsigned first;
    char *targets[REMOTE_PENDING_MAX];
};

/* A directory and its ancestors, to detect loops of symbolic links. */
struct directory {
    const struct directory *above;
    dev_t device;
    ino_t number;
    unsigned depth;
};

/* --- Answers --- */

/* Where a system's files differ from objects. NULL: they do not. */
static const char *refusal_of_system(enum status status)
{
    switch (status) {
    case STATUS_EXISTS:
        return "something else has that name, and stays; take another name with --to";
    case STATUS_NO_MEMORY:
        return "the world's memory is full; nothing of it was stored; remove files to make room";
    case STATUS_INVALID:
        return "the path is too long, or links in it form a loop";
    case STATUS_REFUSED:
    case STATUS_NOT_FOUND:
        return "no file can be made there";
    default:
        return NULL;
    }
}

static void report_refusal(struct sending *sending, const char *target, enum status status)
{
    const char *why = status_sentence(status);
    switch (status) {
    case STATUS_FOLDER:
        why = "a directory has that name; with a / at the end of --to the file goes into it";
        break;
    case STATUS_EXISTS:
        why = "an object that is not a file has that name, and stays; take another name with --to";
        break;
    case STATUS_NOT_FOLDER:
        why = "a component of its path is not a directory";
        break;
    case STATUS_NO_MEMORY:
        why = "the world's memory is full; nothing of it was stored; make room with `del` at a "
              "prompt";
        break;
    case STATUS_INVALID:
        why = "a path in the world has at most 32 names, each of them text";
        break;
    default:
        break;
    }
    const struct cluster *cluster = sending->remote->cluster;
    if (remote_is_system(cluster) && refusal_of_system(status) != NULL) {
        why = refusal_of_system(status);
    }
    sending->outcome =
        outcome_fail(OUTCOME_FAILED, "%s%s was not stored: %s", remote_top(cluster), target, why);
}

/* Take answers until at most `left` requests have none. */
static enum outcome take_answers(struct sending *sending, unsigned left)
{
    while (sending->pending > left) {
        enum status status = STATUS_OK;
        char *target = sending->targets[sending->first];
        enum outcome outcome = remote_finish(sending->remote, &status);
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
        if (status != STATUS_OK) {
            report_refusal(sending, target, status);
        }
        free(target);
        sending->first = (sending->first + 1) % REMOTE_PENDING_MAX;
        sending->pending--;
    }
    return OUTCOME_OK;
}

/* `data` is NULL for a directory. */
static enum outcome request(struct sending *sending, const char *target, const char *data,
                            size_t bytes, unsigned rights)
{
    TRY(take_answers(sending, REMOTE_PENDING_MAX - 1));
    sending->targets[(sending->first + sending->pending) % REMOTE_PENDING_MAX] = strdup(target);
    sending->pending++;
    return data == NULL ? remote_ask(sending->remote, "folder", target)
                        : remote_put(sending->remote, target, data, bytes, rights);
}

/* --- Files --- */

static void report(struct sending *sending, const char *shown, const char *why)
{
    sending->outcome = outcome_fail(OUTCOME_FAILED, "`%s` was not stored: %s", shown, why);
}

/* All that the descriptor gives, up to COMMAND_WORLD_MEMORY_MIB_MAX. Returns 0 or an errno value.
 */
static int read_all(int descriptor, size_t expected, char **data, size_t *bytes)
{
    const size_t most = (size_t)COMMAND_WORLD_MEMORY_MIB_MAX << 20;
    size_t room = expected + 1;
    char *text = room > most ? NULL : malloc(room);
    int error = room > most ? EFBIG : text == NULL ? ENOMEM : 0;
    *bytes = 0;
    while (error == 0) {
        ssize_t got = read(descriptor, text + *bytes, room - *bytes);
        if (got == 0) {
            *data = text;
            return 0;
        }
        if (got < 0) {
            error = errno == EINTR ? 0 : errno;
            continue;
        }
        *bytes += (size_t)got;
        if (*bytes == room) {
            char *more = room * 2 > most ? NULL : realloc(text, room * 2);
            error = more == NULL ? EFBIG : 0;
            text = more == NULL ? text : more;
            room *= 2;
        }
    }
    free(text);
    return error;
}

static enum outcome send_file(struct sending *sending, const char *source, const char *shown,
                              const char *target, const struct stat *facts)
{
    char *data = NULL;
    size_t bytes = 0;
    int descriptor = open(source, O_RDONLY | O_CLOEXEC);
    int error =
        descriptor < 0 ? errno : read_all(descriptor, (size_t)facts->st_size, &data, &bytes);
    if (descriptor >= 0) {
        close(descriptor);
    }
    if (error != 0) {
        report(sending, shown,
               error == EFBIG ? "it is larger than a world can be" : strerror(error));
        return OUTCOME_OK;
    }
    enum outcome outcome =
        request(sending, target, data, bytes, S_ISREG(facts->st_mode) ? facts->st_mode : 0666);
    free(data);
    return outcome;
}

static enum outcome send_item(struct sending *sending, const char *source, const char *shown,
                              const char *target, const struct directory *above);

/* `PATH/name`; NULL: no memory, or too long a name. */
static char *join(const char *path, const char *name)
{
    char *joined = NULL;
    return asprintf(&joined, "%s%s%s", path, *path == 0 || path[strlen(path) - 1] == '/' ? "" : "/",
                    name) < 0
               ? NULL
               : joined;
}

static enum outcome send_entry(struct sending *sending, const char *source, const char *shown,
                               const char *target, const char *name,
                               const struct directory *directory)
{
    char encoded[3 * NAME_MAX + 1];
    enum outcome outcome = OUTCOME_OK;
    char *from = join(source, name), *seen = join(shown, name);
    char *to = remote_name_there(sending->remote->cluster, name, encoded, sizeof encoded)
                   ? join(target, encoded)
                   : NULL;
    if (from == NULL || seen == NULL || to == NULL || strlen(to) > REMOTE_NAME_BYTES_MAX) {
        report(sending, seen == NULL ? shown : seen, "the path is too long");
    } else {
        outcome = send_item(sending, from, seen, to, directory);
    }
    free(from);
    free(seen);
    free(to);
    return outcome;
}

static enum outcome send_directory(struct sending *sending, const char *source, const char *shown,
                                   const char *target, const struct directory *directory)
{
    for (const struct directory *above = directory->above; above != NULL; above = above->above) {
        if (above->device == directory->device && above->number == directory->number) {
            report(sending, shown, "it is a link to a directory that it is in");
            return OUTCOME_OK;
        }
    }
    struct dirent **entries = NULL;
    int count = directory->depth > DEPTH_MAX ? -1 : scandir(source, &entries, NULL, alphasort);
    if (count < 0) {
        report(sending, shown,
               directory->depth > DEPTH_MAX ? "more than 32 directories are nested"
                                            : strerror(errno));
        return OUTCOME_OK;
    }
    enum outcome outcome = *target == 0 ? OUTCOME_OK : request(sending, target, NULL, 0, 0);
    for (int at = 0; at < count; at++) {
        const char *name = entries[at]->d_name;
        if (outcome == OUTCOME_OK && strcmp(name, ".") != 0 && strcmp(name, "..") != 0) {
            outcome = send_entry(sending, source, shown, target, name, directory);
        }
        free(entries[at]);
    }
    free(entries);
    return outcome;
}

static enum outcome send_item(struct sending *sending, const char *source, const char *shown,
                              const char *target, const struct directory *above)
{
    struct stat facts = {0};
    if (stat(source, &facts) != 0) {
        bool link = errno == ENOENT && lstat(source, &facts) == 0;
        report(sending, shown, link ? "it is a link to nothing" : strerror(errno));
        return OUTCOME_OK;
    }
    bool is_directory = S_ISDIR(facts.st_mode);
    const char *name = strrchr(source, '/');
    if (above != NULL && sending->filter != NULL &&
        !sending->filter(source, name == NULL ? source : name + 1, is_directory)) {
        return OUTCOME_OK;
    }
    if (is_directory) {
        struct directory directory = {above, facts.st_dev, facts.st_ino,
                                      above == NULL ? 1 : above->depth + 1};
        return send_directory(sending, source, shown, target, &directory);
    }
    /* A pipe is read only when it was named itself, as in `put DIR <(command)`. */
    if (!S_ISREG(facts.st_mode) && !(S_ISFIFO(facts.st_mode) && above == NULL)) {
        report(sending, shown, "it is neither a file nor a directory");
        return OUTCOME_OK;
    }
    if (*target == 0) {
        report(sending, shown, "`root` itself is a directory; name the file with --to");
        return OUTCOME_OK;
    }
    return send_file(sending, source, shown, target, &facts);
}

enum outcome transfer_send(struct remote *remote, const char *source, const char *shown,
                           const char *target, transfer_filter *filter)
{
    struct sending sending = {.remote = remote, .filter = filter};
    enum outcome outcome = send_item(&sending, source, shown, target, NULL);
    if (outcome == OUTCOME_OK) {
        outcome = take_answers(&sending, 0);
    }
    for (; sending.pending > 0; sending.pending--) {
        free(sending.targets[(sending.first + sending.pending - 1) % REMOTE_PENDING_MAX]);
    }
    return outcome == OUTCOME_OK ? sending.outcome : outcome;
}

/* --- The command --- */

/* Where `path` goes: `to` itself, or the path's last name in it. */
static enum outcome choose_target(const struct cluster *cluster, const char *resolved,
                                  const char *path, const char *to, bool into,
                                  char target[REMOTE_NAME_BYTES_MAX])
{
    char real[PATH_MAX], encoded[3 * NAME_MAX + 1];
    size_t bytes = strlen(path);
    while (bytes > 1 && path[bytes - 1] == '/') {
        bytes--;
    }
    const char *start = memrchr(path, '/', bytes);
    start = start == NULL ? path : start + 1;
    char name[PATH_MAX];
    (void)snprintf(name, sizeof name, "%.*s", (int)(path + bytes - start), start);
    if (strcmp(name, "") == 0 || strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        text_copy(name, sizeof name,
                  realpath(resolved, real) == NULL ? "" : strrchr(real, '/') + 1);
    }
    int length = -1;
    if (!into) {
        length = snprintf(target, REMOTE_NAME_BYTES_MAX, "%s", to);
    } else if (*name == 0) {
        return outcome_fail(OUTCOME_USAGE, "`%s` has no name of its own; give it one with --to",
                            path);
    } else if (remote_name_there(cluster, name, encoded, sizeof encoded)) {
        length = snprintf(target, REMOTE_NAME_BYTES_MAX, "%s%s", to, encoded);
    }
    return length >= 0 && length < REMOTE_NAME_BYTES_MAX
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "the name for `%s` is too long", path);
}

static int compare_texts(const void *one, const void *other)
{
    return strcmp(*(char *const *)one, *(char *const *)other);
}

/* Of two files with one name the second would replace the first. Directories are merged. */
static enum outcome refuse_same_names(const struct cluster *cluster, int count, char **paths)
{
    char **names = calloc((size_t)count, sizeof *names);
    size_t files = 0;
    CHECK(names != NULL);
    for (int at = 0; at < count; at++) {
        char resolved[PATH_MAX], *slash = strrchr(paths[at], '/');
        struct stat facts;
        if (cluster_resolve(cluster, paths[at], resolved) && stat(resolved, &facts) == 0 &&
            !S_ISDIR(facts.st_mode)) {
            names[files++] = slash == NULL ? paths[at] : slash + 1;
        }
    }
    qsort(names, files, sizeof *names, compare_texts);
    enum outcome outcome = OUTCOME_OK;
    for (size_t at = 1; at < files && outcome == OUTCOME_OK; at++) {
        if (strcmp(names[at - 1], names[at]) == 0) {
            outcome = outcome_fail(OUTCOME_USAGE,
                                   "two of the files are called `%s`, so one would replace the "
                                   "other; put them one at a time, with --to",
                                   names[at]);
        }
    }
    free(names);
    return outcome;
}

static enum outcome put_all(const struct cluster *cluster, int count, char **paths, const char *to)
{
    static struct remote remote;
    char directory[REMOTE_NAME_BYTES_MAX] = "", resolved[PATH_MAX],
         target[REMOTE_NAME_BYTES_MAX] = "";
    while (to != NULL && *to == '/') {
        to++;
    }
    bool named = to != NULL && *to != 0;
    bool into = !named || count > 1 || to[strlen(to) - 1] == '/';
    if (named && snprintf(directory, sizeof directory, "%s%s", to,
                          into && to[strlen(to) - 1] != '/' ? "/" : "") >= (int)sizeof directory) {
        return outcome_fail(OUTCOME_USAGE, "the path after --to is too long");
    }
    enum outcome outcome = refuse_same_names(cluster, count, paths), worst = OUTCOME_OK;
    outcome = outcome == OUTCOME_OK ? remote_open(&remote, cluster, "put") : outcome;
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    for (int at = 0; at < count && !remote.over; at++) {
        if (paths[at][0] == 0) { /* it would resolve to the current directory */
            outcome = outcome_fail(OUTCOME_USAGE, "a PATH is empty");
        } else if (!cluster_resolve(cluster, paths[at], resolved)) {
            outcome = outcome_fail(OUTCOME_FAILED, "`%s` was not stored: the path is too long",
                                   paths[at]);
        } else {
            outcome = choose_target(cluster, resolved, paths[at], directory, into, target);
        }
        if (outcome == OUTCOME_OK) {
            outcome = transfer_send(&remote, resolved, paths[at], target, NULL);
        }
        worst = outcome > worst ? outcome : worst;
    }
    remote_close(&remote);
    return worst;
}

/* Was the last of several paths probably meant as the destination, as for cp(1)? A list of files
 * with absolute paths, as from a pattern, is not. */
static bool looks_like_destination(const char *previous, const char *last)
{
    struct stat facts;
    if (last[0] != '/') {
        return strcmp(last, ".") == 0 || strcmp(last, "./") == 0;
    }
    return previous[0] != '/' || stat(last, &facts) != 0 || S_ISDIR(facts.st_mode);
}

static enum outcome warn_of_last_path(const char *last)
{
    char word[PATH_MAX];
    text_shell_word(word, sizeof word, last);
    progress(
        "warning: %s is a source, not the destination: it is copied from this machine into the "
        "world's /, where it replaces files of the same name; for a destination, write --to %s",
        word, last[0] == '/' ? word : "PATH");
    return confirm_has_terminal() ? confirm_ask("Copy it from this machine?", "nothing was copied")
                                  : OUTCOME_OK;
}

static enum outcome transfer_put(struct cluster *cluster, const struct arguments *arguments)
{
    const char *to = arguments_option(arguments, &to_option);
    const int count = arguments->word_count - 1;
    char **paths = arguments->words + 1;
    if (to != NULL && *to == 0) {
        return outcome_fail(OUTCOME_USAGE, "--to needs the name of an object");
    }
    if (to == NULL && count > 1 && looks_like_destination(paths[count - 2], paths[count - 1])) {
        TRY(warn_of_last_path(paths[count - 1]));
    }
    return put_all(cluster, count, paths, to);
}

const struct command cmd_put = {
    .name = "put",
    .form = "DIR PATH... [OPTIONS]",
    .summary = "copy files and directories into the world",
    .details = "Every PATH is a source. If the last one looks like a destination and --to is "
               "absent, it warns, and at a terminal asks first.",
    .options = {&to_option},
    .example = "put demo index.html --to /srv/www/",
    .with = transfer_put,
};
