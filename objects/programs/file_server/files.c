/* The server side of `eidolon put` and `get`.
 *
 * The first line is `exec /files 1`. A world without this protocol refuses the name and does
 * nothing; others answer `files 1`. Requests may then be pipelined, and are answered in order:
 *
 *   `folder PATH_BYTES`              create the directory and its parents
 *   `put PATH_BYTES BYTES [RIGHTS]`  BYTES follow; creates or replaces the file once complete
 *   `look PATH_BYTES`                stat the path
 *   `list PATH_BYTES`                stat it and list its entries
 *   `get PATH_BYTES`                 read the file
 *
 * Each is a line, followed by the path. Answers are lines too: `is KIND BYTES NAME_BYTES RIGHTS`,
 * followed by the name and, for `get`, the content; `no STATUS`; and `ok`, which ends each answer
 * other than `no`. KIND is `folder`, `bytes` or `other`. Any other input closes the connection.
 *
 * Paths are relative to the root. RIGHTS is the mode of a new file: a replaced file keeps its owner
 * and mode, and a link to it stays. A listing follows links to files; a link to a directory is
 * `other`, as it may form a cycle. */
#include <stdio.h>
#include <string.h>

#include "include/status.h"
#include "objects/programs/file_server/system.h"
#include "objects/world/login/limits.h"

enum { LINE_BYTES_MAX = 64, DEFAULT_PERMISSIONS = 0644 };
/* Of the buffer and of the output pipe. Both are replicated once for each TCP window. */
enum { COPY_BYTES = 16384 };

struct file_request {
    char verb[LINE_BYTES_MAX];
    uint64_t path_bytes, bytes, rights;
    char path[PATH_MAX + 2];
};

static char content[LOGIN_UNREPORTED_BYTES_MAX];

/* --- The protocol ----------------------------------------------------------------------------- */

static void take_number(const char **at, uint64_t *number)
{
    if (**at != ' ')
        return;
    size_t digits = strspn(++*at, "0123456789");
    if (digits == 0 || digits > 18)
        system_exit(1);
    for (*number = 0; digits > 0; digits--)
        *number = *number * 10 + (uint64_t)(*(*at)++ - '0');
}

static void take_request(struct file_request *request)
{
    size_t bytes = 0;
    do {
        if (bytes == sizeof request->verb)
            system_exit(1);
        client_hear(request->verb + bytes, 1);
    } while (request->verb[bytes++] != '\n');
    request->verb[bytes - 1] = 0;
    size_t verb_bytes = strcspn(request->verb, " ");
    const char *at = request->verb + verb_bytes;
    request->path_bytes = UINT64_MAX;
    request->bytes = UINT64_MAX;
    request->rights = DEFAULT_PERMISSIONS;
    take_number(&at, &request->path_bytes);
    take_number(&at, &request->bytes);
    take_number(&at, &request->rights);
    if (*at != 0 || request->path_bytes > PATH_MAX)
        system_exit(1);
    request->verb[verb_bytes] = 0;
    if ((strcmp(request->verb, "put") == 0) != (request->bytes != UINT64_MAX))
        system_exit(1);
    request->path[0] = '/';
    client_hear(request->path + 1, request->path_bytes);
    request->path[1 + request->path_bytes] = 0;
    if (strlen(request->path) != 1 + request->path_bytes)
        system_exit(1);
}

static enum status status_of(int64_t error)
{
    switch (error) {
    case -ENOENT:
        return STATUS_NOT_FOUND;
    case -ENOTDIR:
        return STATUS_NOT_FOLDER;
    case -EISDIR:
        return STATUS_FOLDER;
    case -EEXIST:
        return STATUS_EXISTS;
    case -ENOSPC:
    case -ENOMEM:
        return STATUS_NO_MEMORY;
    case -ENAMETOOLONG:
    case -ELOOP:
        return STATUS_INVALID;
    default:
        return STATUS_REFUSED;
    }
}

static void answer(int64_t error)
{
    char line[LINE_BYTES_MAX];
    int bytes = error == 0 ? snprintf(line, sizeof line, "ok\n")
                           : snprintf(line, sizeof line, "no %s\n", status_name(status_of(error)));
    client_say(line, (size_t)bytes);
}

static void report(const struct stat *facts, const char *name)
{
    char line[LINE_BYTES_MAX];
    const char *kind = S_ISDIR(facts->st_mode)   ? "folder"
                       : S_ISREG(facts->st_mode) ? "bytes"
                                                 : "other";
    int bytes =
        snprintf(line, sizeof line, "is %s %lu %u %u\n", kind, (unsigned long)facts->st_size,
                 (unsigned)strlen(name), facts->st_mode & 0777);
    client_say(line, (size_t)bytes);
    client_say(name, strlen(name));
}

/* --- Storing ---------------------------------------------------------------------------------- */

/* Each that has a slash behind it. */
static int64_t make_directories(char *path)
{
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        int64_t error = CALL(mkdir, path, 0777);
        *slash = '/';
        if (error != 0 && error != -EEXIST)
            return error;
    }
    return 0;
}

static int64_t make_directory(struct file_request *request)
{
    struct stat facts = {0};
    int64_t error = make_directories(request->path);
    if (error == 0)
        error = CALL(mkdir, request->path, 0777);
    bool is_there = CALL(stat, request->path, &facts) == 0 && S_ISDIR(facts.st_mode);
    return is_there ? 0 : error;
}

/* Opens an unnamed file in the directory of `place`. */
static int64_t begin_file(struct file_request *request, char place[PATH_MAX])
{
    struct stat before = {0};
    int64_t error = make_directories(request->path);
    if (error == 0)
        error = system_resolve(request->path, place);
    if (error != 0)
        return error;
    bool is_there = CALL(stat, place, &before) == 0;
    if (is_there && !S_ISREG(before.st_mode))
        return S_ISDIR(before.st_mode) ? -EISDIR : -EEXIST;
    char directory[PATH_MAX];
    (void)snprintf(directory, sizeof directory, "%.*s/", (int)(strrchr(place, '/') - place), place);
    int64_t file = CALL(open, directory, O_TMPFILE | O_WRONLY, request->rights & 0777);
    if (file < 0 || !is_there)
        return file;
    error = CALL(fchown, file, before.st_uid, before.st_gid);
    if (error == 0)
        error = CALL(fchmod, file, before.st_mode & 0777);
    if (error != 0)
        (void)CALL(close, file);
    return error != 0 ? error : file;
}

/* In one step, in place of what has that name. */
static int64_t name_file(int64_t file, const char *place)
{
    char beside[PATH_MAX + 32];
    int64_t error = CALL(linkat, file, "", AT_FDCWD, place, AT_EMPTY_PATH);
    if (error != -EEXIST)
        return error;
    (void)snprintf(beside, sizeof beside, "%.*s/.put-%d", (int)(strrchr(place, '/') - place), place,
                   (int)CALL(getpid, 0));
    error = CALL(linkat, file, "", AT_FDCWD, beside, AT_EMPTY_PATH);
    if (error != 0)
        return error;
    error = CALL(rename, beside, place);
    if (error != 0)
        (void)CALL(unlink, beside);
    return error;
}

static int64_t put(struct file_request *request)
{
    char place[PATH_MAX] = "/";
    int64_t file = begin_file(request, place), error = file < 0 ? file : 0;
    for (uint64_t left = request->bytes; left > 0;) {
        size_t bytes = left < COPY_BYTES ? left : COPY_BYTES;
        client_hear(content, bytes);
        if (error == 0)
            error = system_write(file, content, bytes);
        left -= bytes;
    }
    if (error == 0)
        error = name_file(file, place);
    if (file >= 0)
        (void)CALL(close, file);
    return error;
}

/* --- Bringing --------------------------------------------------------------------------------- */

static int64_t look(struct file_request *request)
{
    struct stat facts = {0};
    int64_t error = CALL(stat, request->path, &facts);
    if (error == 0)
        report(&facts, "");
    return error;
}

static void list_name(void *unused, int64_t directory, const char *name)
{
    struct stat facts = {0}, behind = {0};
    (void)unused;
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
        CALL(newfstatat, directory, name, &facts, AT_SYMLINK_NOFOLLOW) != 0)
        return;
    bool leads_to_file = S_ISLNK(facts.st_mode) &&
                         CALL(newfstatat, directory, name, &behind) == 0 && S_ISREG(behind.st_mode);
    report(leads_to_file ? &behind : &facts, name);
}

static int64_t list(struct file_request *request)
{
    int64_t directory = CALL(open, request->path, O_RDONLY | O_DIRECTORY), count;
    if (directory < 0)
        return directory;
    while ((count = system_list(directory, list_name, NULL)) > 0) {
    }
    (void)CALL(close, directory);
    return count;
}

/* A short file is read before its length is sent, as /proc files report none. If a long file is
 * truncated meanwhile, the connection closes: its length was already sent. */
static int64_t send_file(int64_t file)
{
    struct stat facts = {0};
    int64_t error = CALL(fstat, file, &facts);
    const size_t first = facts.st_size > (int64_t)sizeof content ? COPY_BYTES : sizeof content;
    int64_t got = error != 0 ? error : system_read(file, content, first);
    error = got < 0 ? got : CALL(fstat, file, &facts);
    if (error != 0)
        return error;
    if (got < (int64_t)first)
        facts.st_size = got;
    else if (facts.st_size < got)
        return -EFBIG;
    report(&facts, "");
    client_say(content, (size_t)got);
    for (int64_t left = facts.st_size - got; left > 0; left -= got) {
        got = system_read(file, content, (size_t)(left < COPY_BYTES ? left : COPY_BYTES));
        if (got <= 0)
            system_exit(1);
        client_say(content, (size_t)got);
    }
    return 0;
}

static int64_t get(struct file_request *request)
{
    struct stat facts = {0};
    int64_t error = CALL(stat, request->path, &facts);
    if (error != 0 || !S_ISREG(facts.st_mode))
        return error != 0 ? error : S_ISDIR(facts.st_mode) ? -EISDIR : -EEXIST;
    int64_t file = CALL(open, request->path, O_RDONLY | O_NONBLOCK);
    if (file < 0)
        return file;
    error = send_file(file);
    (void)CALL(close, file);
    return error;
}

_Noreturn void files_serve(void)
{
    static const struct {
        const char *verb;
        int64_t (*serve)(struct file_request *request);
    } verbs[] = {
        {"put", put}, {"get", get}, {"look", look}, {"list", list}, {"folder", make_directory}};
    static struct file_request request;
    (void)CALL(fcntl, 1, F_SETPIPE_SZ, COPY_BYTES); /* a larger pipe is only slower */
    client_say("files 1\n", 8);
    for (;;) {
        size_t i = 0;
        take_request(&request);
        while (strcmp(request.verb, verbs[i].verb) != 0) {
            if (++i == sizeof verbs / sizeof verbs[0])
                system_exit(1);
        }
        answer(verbs[i].serve(&request));
    }
}
