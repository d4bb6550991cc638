/* `put`: streams the files of a tree in turn, and pipelines the requests. */
#include "cluster-sim/command/base/confirm.h"
#include "cluster-sim/command/client/transfer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/input_limit.h"
#include "cluster-sim/command/client/remote.h"
#include "include/check.h"
#include "objects/programs/file_stream/walk.h"

static const struct command_option to_option = {
    "--to", "OBJECT",
    .help = "the path in the world; if it ends with /, the directory to copy into",
    .fallback = "/"};

enum {
    DEPTH_MAX = 32,        /* the deepest nesting of a path in the world */
    PIECE_BYTES = 1 << 20, /* of a file, in memory; a longer pipe needs a temporary file */
    APPEND_MS = 100,       /* an append sets a file's time first, and its size within this */
};

#define CHANGED "it has changed while it was read; try again when nothing writes to it"

static char piece[PIECE_BYTES];

/* One `put` under way. */
struct sending {
    struct remote *remote;
    transfer_filter *filter;
    const char *shown, *target; /* of the top */
    enum outcome outcome;       /* FAILED: an error was already reported */
    enum outcome connection;    /* not OK: it has failed, which ends the copy */
    unsigned pending;           /* requests without an answer; the oldest stands at `first` */
    unsigned first;
    char *targets[REMOTE_PENDING_MAX];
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
        return TRANSFER_BAD_PATH;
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

/* Call it before each request. */
static enum outcome expect_answer(struct sending *sending, const char *target)
{
    TRY(take_answers(sending, REMOTE_PENDING_MAX - 1));
    sending->targets[(sending->first + sending->pending) % REMOTE_PENDING_MAX] = strdup(target);
    sending->pending++;
    return OUTCOME_OK;
}

/* The protocol cannot cancel a `put`, but a world discards one whose connection ends. */
static enum outcome cancel_last_request(struct sending *sending)
{
    struct remote *remote = sending->remote;
    TRY(take_answers(sending, 1));
    free(sending->targets[sending->first]);
    sending->pending = 0;
    remote_close(remote);
    const enum outcome outcome = remote_open(remote, remote->cluster, remote->what);
    remote->over = outcome != OUTCOME_OK;
    return outcome;
}

/* --- Files --- */

struct source {
    FILE *file;
    struct stat facts; /* after the last read */
    uint64_t bytes;    /* in all */
    size_t got;        /* of those, in `piece` */
    const char *wrong;
};

/* The time of a file of size 0 does not count: it may be one of /proc. */
static bool has_changed(const struct stat *then, const struct stat *now)
{
    return S_ISREG(now->st_mode) &&
           (now->st_size < then->st_size ||
            (now->st_size == then->st_size && now->st_size > 0 &&
             memcmp(&now->st_mtim, &then->st_mtim, sizeof now->st_mtim) != 0));
}

/* A file that grows is taken for one that is appended to, whose beginning stays as it is. */
static void read_piece(struct source *source)
{
    struct stat now;
    source->got = fread(piece, 1, sizeof piece, source->file);
    if (ferror(source->file) || fstat(fileno(source->file), &now) != 0) {
        source->wrong = strerror(errno);
        return;
    }
    if (now.st_size == source->facts.st_size && has_changed(&source->facts, &now)) {
        sleep_ms(APPEND_MS);
        source->wrong = fstat(fileno(source->file), &now) == 0 ? NULL : strerror(errno);
    }
    if (has_changed(&source->facts, &now)) {
        source->wrong = CHANGED;
    }
    source->facts = now;
}

/* Unnamed, in $TMPDIR if that is set and its file system allows it, or else in /tmp. */
static FILE *open_temporary(void)
{
    const char *directory = getenv("TMPDIR");
    if (directory == NULL || *directory != '/') {
        return tmpfile();
    }
    const int file = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    return file >= 0 ? fdopen(file, "w+") : errno == EOPNOTSUPP ? tmpfile() : NULL;
}

/* A request begins with the size, which a pipe or a file of /proc does not tell. So this replaces
 * the source, whose first piece is read, by a temporary copy. */
static void spool(struct source *source, const struct cluster *cluster)
{
    static char why[160];
    FILE *copy = open_temporary();
    bool is_written = copy != NULL;
    for (source->bytes = 0; is_written && source->wrong == NULL && source->got > 0 &&
                            input_limit_check(cluster, source->bytes) == NULL;) {
        source->bytes += source->got;
        is_written = fwrite(piece, 1, source->got, copy) == source->got;
        if (is_written) {
            read_piece(source);
        }
    }
    if (!is_written || fseek(copy, 0, SEEK_SET) != 0 || fstat(fileno(copy), &source->facts) != 0) {
        (void)snprintf(why, sizeof why,
                       "a temporary copy cannot be written: %s; set TMPDIR to another directory",
                       strerror(errno));
        source->wrong = why;
    }
    if (copy != NULL) {
        (void)fclose(source->file);
        source->file = copy;
    }
    if (source->wrong == NULL) {
        read_piece(source);
    }
}

/* Read the first piece, and find the size. */
static void begin_source(struct source *source, const struct cluster *cluster)
{
    read_piece(source);
    source->bytes = source->got < sizeof piece ? source->got : (uint64_t)source->facts.st_size;
    if (source->bytes < source->got) {
        spool(source, cluster);
    }
    if (source->wrong == NULL) {
        source->wrong = input_limit_check(cluster, source->bytes);
    }
}

/* The last piece is sent only if the file has not changed, other than by growing. */
static enum outcome send_source(struct sending *sending, struct source *source, const char *target,
                                unsigned rights)
{
    TRY(expect_answer(sending, target));
    TRY(remote_put(sending->remote, target, source->bytes, rights));
    for (uint64_t left = source->bytes; source->wrong == NULL;) {
        TRY(remote_send(sending->remote, piece, source->got));
        left -= source->got;
        if (left == 0) {
            return OUTCOME_OK;
        }
        read_piece(source);
        if (source->got > left && (uint64_t)source->facts.st_size > source->bytes) {
            source->got = (size_t)left;
        }
        if (source->wrong == NULL && (source->got == 0 || source->got > left)) {
            source->wrong = CHANGED;
        }
    }
    return cancel_last_request(sending);
}

static enum outcome send_file(struct sending *sending, const struct walk_entry *entry,
                              const char *target, const char **wrong)
{
    enum outcome outcome = OUTCOME_OK;
    struct source source = {.file = fopen(entry->path, "re")}; /* it waits for a pipe's writer */
    if (source.file == NULL || fstat(fileno(source.file), &source.facts) != 0) {
        source.wrong = strerror(errno);
    } else {
        begin_source(&source, sending->remote->cluster);
    }
    if (source.wrong == NULL) {
        outcome =
            send_source(sending, &source, target, entry->is_special ? 0666 : entry->facts.st_mode);
    }
    if (source.file != NULL) {
        (void)fclose(source.file);
    }
    *wrong = source.wrong;
    return outcome;
}

/* --- Trees --- */

static enum outcome send_directory(struct sending *sending, const char *target)
{
    TRY(expect_answer(sending, target));
    return remote_ask(sending->remote, "folder", target);
}

static const char *separator(const char *path, const struct walk_entry *entry)
{
    return entry->depth == 0 || *path == 0 || path[strlen(path) - 1] == '/' ? "" : "/";
}

/* NULL: it can be sent, as `target`. */
static const char *check_entry(const struct sending *sending, const struct walk_entry *entry,
                               char target[REMOTE_NAME_BYTES_MAX + 1])
{
    const size_t bytes = (size_t)snprintf(target, REMOTE_NAME_BYTES_MAX + 1, "%s%s",
                                          sending->target, separator(sending->target, entry));
    const mode_t mode = entry->facts.st_mode;
    if (bytes > REMOTE_NAME_BYTES_MAX ||
        !remote_name_there(sending->remote->cluster, entry->below, target + bytes,
                           REMOTE_NAME_BYTES_MAX + 1 - bytes)) {
        return "the path is too long";
    }
    if (entry->error != 0) {
        return entry->error == ENOENT && S_ISLNK(mode) ? "it is a link to nothing"
                                                       : strerror(entry->error);
    }
    if (S_ISDIR(mode)) {
        return entry->is_loop              ? "it is a link to a directory that it is in"
               : entry->depth >= DEPTH_MAX ? "more than 32 directories are nested"
                                           : NULL;
    }
    /* A pipe is read only when it was named itself, as in `put DIR <(command)`. */
    if (entry->is_special && !(S_ISFIFO(mode) && entry->depth == 0)) {
        return "it is neither a file nor a directory";
    }
    return *target == 0 ? "`root` itself is a directory; name the file with --to" : NULL;
}

static enum walk_step send_entry(void *context, struct walk_entry *entry)
{
    struct sending *sending = context;
    char target[REMOTE_NAME_BYTES_MAX + 1];
    const bool is_directory = S_ISDIR(entry->facts.st_mode);
    if (entry->error == 0 && entry->depth > 0 && sending->filter != NULL &&
        !sending->filter(entry->path, entry->name, is_directory)) {
        return WALK_SKIP;
    }
    const char *wrong = check_entry(sending, entry, target);
    if (wrong == NULL && !is_directory) {
        sending->connection = send_file(sending, entry, target, &wrong);
    } else if (wrong == NULL && !walk_open(entry)) {
        wrong = strerror(entry->error);
    } else if (wrong == NULL && *target != 0) {
        sending->connection = send_directory(sending, target);
    }
    if (wrong != NULL) {
        sending->outcome =
            outcome_fail(OUTCOME_FAILED, "`%s%s%s` was not stored: %s", sending->shown,
                         separator(sending->shown, entry), entry->below, wrong);
    }
    return sending->connection != OUTCOME_OK ? WALK_STOP
           : wrong != NULL                   ? WALK_SKIP
                                             : WALK_CONTINUE;
}

enum outcome transfer_send(struct remote *remote, const char *source, const char *shown,
                           const char *target, transfer_filter *filter)
{
    struct sending sending = {.remote = remote, .filter = filter, .shown = shown, .target = target};
    const struct walk walk = {
        .visit = send_entry, .context = &sending, .follows_links = true, .is_sorted = true};
    const enum outcome outcome =
        walk_tree(&walk, source) ? take_answers(&sending, 0) : sending.connection;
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
        return outcome_fail(OUTCOME_USAGE, "the path after --to is too long: the limit is %d bytes",
                            REMOTE_NAME_BYTES_MAX - 1);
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

static enum outcome warn_of_last_path(const char *last, bool is_confirmed)
{
    char word[PATH_MAX];
    text_shell_word(word, sizeof word, last);
    progress(
        "warning: %s is a source, not the destination: it is copied from this machine into the "
        "world's /, where it replaces files of the same name; for a destination, write --to %s",
        word, last[0] == '/' ? word : "PATH");
    return confirm_has_terminal() && !is_confirmed
               ? confirm_ask("Copy it from this machine?", "nothing was copied")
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
        TRY(warn_of_last_path(paths[count - 1], arguments_has(arguments, &yes_option)));
    }
    return put_all(cluster, count, paths, to);
}

const struct command cmd_put = {
    .name = "put",
    .form = "DIR PATH... [OPTIONS]",
    .summary = "copy files and directories into the world",
    .details = "Every PATH is a source. If the last one looks like a destination and --to is "
               "absent, it warns, and at a terminal asks first.",
    .options = {&to_option, &yes_option},
    .example = "put demo index.html --to /srv/www/",
    .with = transfer_put,
};
