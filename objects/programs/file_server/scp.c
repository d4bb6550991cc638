/* The remote end of the legacy scp protocol. The source sends records of one line:
 *
 *   TMTIME 0 ATIME 0    the times of the next file or directory
 *   CMODE BYTES NAME    a file; its content and a status follow
 *   DMODE 0 NAME        enter a directory
 *   E                   leave it
 *
 * The sink sends a status first, and one for each record and content. A status is a zero byte, or
 * WARNING or FATAL and a line. After a warning the transfer continues with the next file.
 * Recursion is bounded by LOGIN_SCP_DEPTH_MAX. */
#include <stdio.h>
#include <string.h>

#include "objects/programs/file_server/system.h"
#include "objects/world/login/limits.h"

enum { GOOD, WARNING, FATAL };
enum { LINE_BYTES = PATH_MAX + 256, TYPE_BITS = 0170000, DIRECTORY = 0040000, REGULAR = 0100000 };

struct scp_record {
    uint64_t mode, bytes;
    bool has_times;
    uint64_t times[2][2]; /* as utimensat takes them */
};

static struct scp_options options;
static uint64_t mode_mask;
static unsigned depth;
static char path[PATH_MAX], line[LINE_BYTES], piece[32768];

/* --- Statuses --------------------------------------------------------------------------------- */

static void warn(const char *why)
{
    (void)snprintf(line, sizeof line, "%cscp: %s: %.200s", WARNING, path, why);
    for (char *at = strchr(line, '\n'); at != NULL; at = strchr(at, '\n'))
        *at = '?';
    client_say(line, strlen(line));
    client_say("\n", 1);
    system_note_failure();
}

static _Noreturn void fail(const char *why)
{
    warn(why);
    system_exit(1);
}

static const char *error_text(int64_t error)
{
    static char other[32];
    switch (-error) {
    case ENOENT:
        return "No such file or directory";
    case EACCES:
        return "Permission denied";
    case EPERM:
        return "Operation not permitted";
    case ENOTDIR:
        return "Not a directory";
    case EISDIR:
        return "Is a directory";
    case ENOSPC:
        return "No space left on device";
    case EROFS:
        return "Read-only file system";
    case ETXTBSY:
        return "Text file busy";
    case ENAMETOOLONG:
        return "File name too long";
    case ELOOP:
        return "Too many levels of directories or symbolic links";
    default:
        (void)snprintf(other, sizeof other, "errno %d", (int)-error);
        return other;
    }
}

static void say_status(int64_t result)
{
    if (result < 0)
        warn(error_text(result));
    else
        client_say("", 1);
}

static void hear_line(void)
{
    for (size_t at = 0; at < sizeof line; at++) {
        client_hear(line + at, 1);
        if (line[at] == 0)
            break;
        if (line[at] == '\n') {
            line[at] = 0;
            return;
        }
    }
    fail("protocol error: a line is too long, or has a zero byte");
}

static bool hear_status(void)
{
    char status;
    client_hear(&status, 1);
    if (status == GOOD)
        return true;
    system_note_failure();
    hear_line();
    if (status != WARNING)
        system_exit(1);
    return false;
}

/* --- The current path ------------------------------------------------------------------------- */

/* False: the path would be too long; the client gets an error. */
static bool append(const char *name)
{
    size_t at = strlen(path);
    if (at + 1 + strlen(name) >= sizeof path) {
        say_status(-ENAMETOOLONG);
        return false;
    }
    if (at > 0 && path[at - 1] != '/')
        path[at++] = '/';
    memcpy(path + at, name, strlen(name) + 1);
    return true;
}

static int64_t check_directory(void)
{
    struct stat facts = {0};
    int64_t error = CALL(stat, path, &facts);
    return error == 0 && (facts.st_mode & TYPE_BITS) != DIRECTORY ? -ENOTDIR : error;
}

/* --- The sink --------------------------------------------------------------------------------- */

static void receive_records(bool is_directory);

static void parse_times(struct scp_record *record)
{
    const char *at = line + 1;
    for (unsigned i = 0; i < 2; i++) {
        uint64_t *time = record->times[1 - i];
        if (!text_take_number(&at, 10, ' ', &time[0]) ||
            !text_take_number(&at, 10, i == 0 ? ' ' : 0, &time[1]) || time[1] > 999999)
            fail("protocol error: malformed times");
        time[1] *= 1000;
    }
    record->has_times = true;
}

/* Returns the name, which cannot lead out of the target. */
static const char *parse_entry(struct scp_record *record)
{
    const char *at = line + 1;
    if ((line[0] != 'C' && line[0] != 'D') || !text_take_number(&at, 8, ' ', &record->mode) ||
        record->mode > 07777 || !text_take_number(&at, 10, ' ', &record->bytes))
        fail("protocol error: malformed record");
    if (*at == 0 || strchr(at, '/') != NULL || strcmp(at, ".") == 0 || strcmp(at, "..") == 0)
        fail("protocol error: unexpected file name");
    if (line[0] == 'D' && !options.is_recursive)
        fail("protocol error: a directory without -r");
    record->mode &= ~mode_mask;
    return at;
}

/* The file is cut last, as it may be the one that the client reads. */
static void receive_file(const struct scp_record *record)
{
    struct stat facts = {0};
    int64_t file = CALL(open, path, O_WRONLY | O_CREAT | O_NOCTTY, record->mode);
    say_status(file);
    if (file < 0)
        return;
    int64_t error = CALL(fstat, file, &facts);
    for (uint64_t left = record->bytes; left > 0;) {
        size_t bytes = left < sizeof piece ? left : sizeof piece;
        client_hear(piece, bytes);
        error = error != 0 ? error : system_write(file, piece, bytes);
        left -= bytes;
    }
    if (error == 0 && (facts.st_mode & TYPE_BITS) == REGULAR)
        error = CALL(ftruncate, file, record->bytes);
    if (error == 0 && options.preserves)
        error = CALL(fchmod, file, record->mode);
    if (error == 0 && record->has_times)
        error = CALL(utimensat, file, NULL, record->times);
    (void)CALL(close, file);
    (void)hear_status();
    say_status(error);
}

static void receive_directory(const struct scp_record *record)
{
    int64_t error = depth == LOGIN_SCP_DEPTH_MAX ? -ELOOP : check_directory();
    bool is_new = error == -ENOENT;
    if (is_new)
        error = CALL(mkdir, path, record->mode | 0700);
    say_status(error);
    if (error != 0)
        return;
    depth++;
    receive_records(true);
    depth--;
    /* As with OpenSSH, it is no error that another user's directory keeps its mode and times. */
    if (options.preserves || (is_new && (record->mode & 0700) != 0700))
        (void)CALL(chmod, path, record->mode);
    if (record->has_times)
        (void)CALL(utimensat, AT_FDCWD, path, record->times);
    say_status(0);
}

/* Up to an E, which is not answered. If the path is no directory, it is the copy's name. */
static void receive_records(bool is_directory)
{
    struct scp_record record = {.has_times = false};
    size_t path_bytes = strlen(path);
    for (hear_line(); line[0] != 'E'; hear_line()) {
        if (line[0] == FATAL)
            system_exit(1);
        if (line[0] == WARNING) {
            system_note_failure();
        } else if (line[0] == 'T') {
            parse_times(&record);
            say_status(0);
        } else {
            const char *name = parse_entry(&record);
            if (!is_directory || append(name))
                (line[0] == 'D' ? receive_directory : receive_file)(&record);
            path[path_bytes] = 0;
            record.has_times = false;
        }
    }
}

_Noreturn void scp_receive(struct scp_options given, const char *target)
{
    options = given;
    depth = 0;
    path[0] = 0;
    uint64_t mask = (uint64_t)CALL(umask, 0);
    mode_mask = options.preserves ? 0 : mask;
    if (!append(target))
        system_exit(1);
    int64_t error = check_directory();
    if (error != 0 && options.needs_directory)
        fail(error_text(error));
    say_status(0);
    receive_records(error == 0);
    say_status(0);
    system_exit(0);
}

/* --- The source ------------------------------------------------------------------------------- */

static void send_path(void);

static bool send_line(void)
{
    client_say(line, strlen(line));
    return hear_status();
}

static bool announce(char type, const struct stat *facts, const char *name)
{
    const long changed = (long)facts->st_mtime, accessed = (long)facts->st_atime;
    (void)snprintf(line, sizeof line, "T%ld 0 %ld 0\n", changed < 0 ? 0 : changed,
                   accessed < 0 ? 0 : accessed);
    if (options.preserves && !send_line())
        return false;
    (void)snprintf(line, sizeof line, "%c%04o %ld %s\n", type, facts->st_mode & 07777,
                   type == 'C' ? (long)facts->st_size : 0, name);
    return send_line();
}

/* The announced length is sent whatever happens, so that both sides stay in step. */
static void send_content(int64_t file, uint64_t left)
{
    const char *why = NULL;
    while (left > 0) {
        size_t bytes = left < sizeof piece ? left : sizeof piece;
        int64_t got = why == NULL ? system_read(file, piece, bytes) : 0;
        if (why == NULL && got != (int64_t)bytes)
            why = got < 0 ? error_text(got) : "the file is shorter than its size";
        size_t good = got < 0 ? 0 : (size_t)got;
        memset(piece + good, 0, bytes - good);
        client_say(piece, bytes);
        left -= bytes;
    }
    if (why != NULL)
        warn(why);
    else
        say_status(0);
    (void)hear_status();
}

static void send_entry(void *context, int64_t directory, const char *name)
{
    (void)context, (void)directory;
    size_t path_bytes = strlen(path);
    if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && append(name))
        send_path();
    path[path_bytes] = 0;
}

static void send_entries(int64_t directory)
{
    int64_t count;
    depth++;
    do {
        count = system_list(directory, send_entry, NULL);
    } while (count > 0);
    depth--;
    if (count < 0)
        say_status(count);
    client_say("E\n", 2);
    (void)hear_status();
}

/* Symbolic links are followed, as scp(1) has it. */
static void send_path(void)
{
    struct stat facts = {0};
    const char *slash = strrchr(path, '/'), *name = slash == NULL ? path : slash + 1;
    int64_t file = CALL(open, path, O_RDONLY | O_NONBLOCK | O_NOCTTY);
    int64_t error = file < 0 ? file : CALL(fstat, file, &facts);
    unsigned type = facts.st_mode & TYPE_BITS;
    if (error != 0 || (type == DIRECTORY && depth == LOGIN_SCP_DEPTH_MAX))
        say_status(error != 0 ? error : -ELOOP);
    else if (strchr(name, '\n') != NULL)
        warn("the name has a newline; use sftp");
    else if (type != REGULAR && (type != DIRECTORY || !options.is_recursive))
        warn("not a regular file");
    else if (type == REGULAR && announce('C', &facts, name))
        send_content(file, (uint64_t)facts.st_size);
    else if (type == DIRECTORY && announce('D', &facts, name))
        send_entries(file);
    if (file >= 0)
        (void)CALL(close, file);
}

_Noreturn void scp_send(struct scp_options given, char *const *paths)
{
    options = given;
    depth = 0;
    if (!hear_status())
        system_exit(1);
    for (; *paths != NULL; paths++) {
        path[0] = 0;
        if (!append(*paths))
            continue;
        for (size_t end = strlen(path); end > 1 && path[end - 1] == '/'; end--)
            path[end - 1] = 0;
        send_path();
    }
    system_exit(0);
}
