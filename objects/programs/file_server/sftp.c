/* An SFTP server: version 3 (draft-ietf-secsh-filexfer-02) with OpenSSH's extensions.
 *
 * A handle is a file descriptor. One request is answered at a time. */
#include <asm/statfs.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>

#include "objects/core/limits.h"
#include "objects/programs/file_server/attrs.h"
#include "objects/programs/file_server/sftp_numbers.h"
#include "objects/world/login/limits.h"

enum { FIRST_HANDLE = 3 };
enum { PIPE_BYTES = 16384 }; /* of the output, which is replicated once for each TCP window */
#define ANSWERED INT64_MAX   /* what a request returns in place of 0 or an error */
#define AT_END (INT64_MAX - 1)
#define DATA_BYTES_MAX (LOGIN_PACKET_BYTES_MAX - 1024u)

static_assert(2 * DIRECTORY_PIECE_BYTES + DIRECTORY_NAMES_MAX * (ATTRS_LINE_BYTES_MORE + 48) <
                  DATA_BYTES_MAX,
              "a chunk of a directory fits into an answer");

static uint8_t request[LOGIN_PACKET_BYTES_MAX], answer[LOGIN_PACKET_BYTES_MAX];
static struct wire_reader in;
static struct wire_writer out;
static uint32_t request_id;

/* --- Parts of requests and answers ------------------------------------------------------------ */

/* What is damaged reads as nothing, which no file is. One that is too long stays so. */
static const char *take_path(char path[PATH_MAX + 1])
{
    struct wire_text text = wire_take_text(&in);
    size_t bytes = text.bytes < PATH_MAX ? text.bytes : PATH_MAX;
    in.bad = in.bad || (bytes > 0 && memchr(text.at, 0, bytes) != NULL);
    bytes = in.bad ? 0 : bytes;
    if (bytes > 0)
        memcpy(path, text.at, bytes);
    path[bytes] = 0;
    return path;
}

static int64_t take_handle(void)
{
    struct wire_text text = wire_take_text(&in);
    return text.bytes == 4 && wire_load(text.at) >= FIRST_HANDLE ? (int64_t)wire_load(text.at) : -1;
}

static void begin_answer(uint8_t type)
{
    out = (struct wire_writer){.at = answer + 4, .end = answer + sizeof answer};
    wire_put_byte(&out, type);
    wire_put_number(&out, request_id);
}

static void answer_status(int64_t result)
{
    enum sftp_code code = SFTP_FAILURE;
    if (result == 0 || result == AT_END)
        code = result == 0 ? SFTP_DONE : SFTP_END;
    else if (result == -ENOENT || result == -ENOTDIR || result == -ELOOP)
        code = SFTP_NO_SUCH_FILE;
    else if (result == -EACCES || result == -EPERM)
        code = SFTP_PERMISSION_DENIED;
    else if (result == -EBADMSG || result == -ENOSYS)
        code = result == -ENOSYS ? SFTP_UNSUPPORTED : SFTP_BAD_MESSAGE;
    static const char *const words[] = {[SFTP_DONE] = "Success",
                                        [SFTP_END] = "End of file",
                                        [SFTP_NO_SUCH_FILE] = "No such file",
                                        [SFTP_PERMISSION_DENIED] = "Permission denied",
                                        [SFTP_FAILURE] = "Failure",
                                        [SFTP_BAD_MESSAGE] = "Bad message",
                                        [SFTP_UNSUPPORTED] = "Operation unsupported"};
    begin_answer(SFTP_STATUS);
    wire_put_number(&out, code);
    wire_put_word(&out, result == -ENOSPC ? "The world's memory is full" : words[code]);
    wire_put_word(&out, "");
}

static int64_t answer_handle(int64_t file)
{
    if (file < 0)
        return file;
    begin_answer(SFTP_HANDLE);
    wire_put_number(&out, 4);
    wire_put_number(&out, (uint32_t)file);
    return ANSWERED;
}

static int64_t answer_name(int64_t error, const char *name)
{
    if (error < 0)
        return error;
    begin_answer(SFTP_NAME);
    wire_put_number(&out, 1);
    wire_put_word(&out, name);
    wire_put_word(&out, name);
    wire_put_number(&out, 0);
    return ANSWERED;
}

static int64_t answer_attrs(int64_t error, const struct stat *facts)
{
    if (error != 0)
        return error;
    begin_answer(SFTP_ATTRIBUTES);
    attrs_put(&out, facts);
    return ANSWERED;
}

/* --- Open files ------------------------------------------------------------------------------- */

static int64_t open_file(void)
{
    char path[PATH_MAX + 1];
    (void)take_path(path);
    uint32_t how = wire_take_number(&in);
    struct wanted wanted = attrs_take(&in);
    int flags = (how & OPEN_WRITE) == 0 ? O_RDONLY : (how & OPEN_READ) != 0 ? O_RDWR : O_WRONLY;
    flags |= ((how & OPEN_APPEND) != 0 ? O_APPEND : 0) | ((how & OPEN_CREATE) != 0 ? O_CREAT : 0) |
             ((how & OPEN_EMPTY) != 0 ? O_TRUNC : 0) | ((how & OPEN_NEW) != 0 ? O_EXCL : 0);
    uint32_t rights = (wanted.has & HAS_PERMISSIONS) != 0 ? wanted.rights : 0666;
    return in.bad ? -EBADMSG : answer_handle(CALL(open, path, flags | O_NOCTTY, rights));
}

static int64_t close_file(void)
{
    return CALL(close, take_handle());
}

/* What has no positions is read and written where it is. */
static int64_t go_to(int64_t file, uint64_t offset)
{
    int64_t at = in.bad ? -EBADMSG : CALL(lseek, file, offset, SEEK_SET);
    return at >= 0 || at == -ESPIPE ? 0 : at;
}

static int64_t read_file(void)
{
    int64_t file = take_handle();
    uint64_t offset = attrs_take_long(&in);
    uint32_t bytes = wire_take_number(&in);
    begin_answer(SFTP_DATA);
    int64_t got = go_to(file, offset);
    if (got == 0)
        got = CALL(read, file, out.at + 4, bytes < DATA_BYTES_MAX ? bytes : DATA_BYTES_MAX);
    if (got < 0 || (got == 0 && bytes > 0))
        return got < 0 ? got : AT_END;
    wire_put_number(&out, (uint32_t)got);
    out.at += got;
    return ANSWERED;
}

static int64_t write_file(void)
{
    int64_t file = take_handle();
    uint64_t offset = attrs_take_long(&in);
    struct wire_text data = wire_take_text(&in);
    int64_t error = go_to(file, offset);
    return error != 0 ? error : system_write(file, data.at, data.bytes);
}

static int64_t sync_file(void)
{
    return CALL(fsync, take_handle());
}

/* Of no bytes: up to the end. */
static int64_t copy_data(void)
{
    int64_t from = take_handle();
    uint64_t from_offset = attrs_take_long(&in), bytes = attrs_take_long(&in);
    int64_t to = take_handle();
    uint64_t to_offset = attrs_take_long(&in);
    int64_t error = from == to ? -EINVAL : go_to(from, from_offset);
    if (error == 0)
        error = go_to(to, to_offset);
    for (uint64_t left = bytes == 0 ? UINT64_MAX : bytes; error == 0 && left > 0;) {
        int64_t got =
            CALL(read, from, answer, left < SFTP_DATA_BYTES_MAX ? left : SFTP_DATA_BYTES_MAX);
        if (got <= 0)
            return got == 0 && bytes != 0 ? AT_END : got;
        error = system_write(to, answer, (size_t)got);
        left -= (uint64_t)got;
    }
    return error;
}

/* --- What is known of files ------------------------------------------------------------------- */

static int64_t look(void)
{
    char path[PATH_MAX + 1];
    struct stat facts = {0};
    return answer_attrs(CALL(stat, take_path(path), &facts), &facts);
}

static int64_t look_at_link(void)
{
    char path[PATH_MAX + 1];
    struct stat facts = {0};
    return answer_attrs(CALL(lstat, take_path(path), &facts), &facts);
}

static int64_t look_at_handle(void)
{
    struct stat facts = {0};
    return answer_attrs(CALL(fstat, take_handle(), &facts), &facts);
}

/* The owner before the rights: another one takes some of them away. */
static int64_t set_at(const char *path, int flags)
{
    struct wanted wanted = attrs_take(&in);
    struct stat facts = {0};
    int64_t error = in.bad ? -EBADMSG : CALL(newfstatat, AT_FDCWD, path, &facts, flags);
    if (error == 0 && S_ISLNK(facts.st_mode) && (wanted.has & (HAS_SIZE | HAS_PERMISSIONS)) != 0)
        error = -ENOSYS;
    if (error == 0 && (wanted.has & HAS_SIZE) != 0)
        error = CALL(truncate, path, wanted.bytes);
    if (error == 0 && (wanted.has & HAS_OWNER) != 0)
        error = CALL(fchownat, AT_FDCWD, path, wanted.user, wanted.group, flags);
    if (error == 0 && (wanted.has & HAS_PERMISSIONS) != 0)
        error = CALL(chmod, path, wanted.rights);
    if (error == 0 && (wanted.has & HAS_TIMES) != 0)
        error = CALL(utimensat, AT_FDCWD, path, wanted.times, flags);
    return error;
}

static int64_t set(void)
{
    char path[PATH_MAX + 1];
    return set_at(take_path(path), 0);
}

static int64_t set_link(void)
{
    char path[PATH_MAX + 1];
    return set_at(take_path(path), AT_SYMLINK_NOFOLLOW);
}

static int64_t set_handle(void)
{
    int64_t file = take_handle();
    struct wanted wanted = attrs_take(&in);
    int64_t error = in.bad ? -EBADMSG : file < 0 ? -EBADF : 0;
    if (error == 0 && (wanted.has & HAS_SIZE) != 0)
        error = CALL(ftruncate, file, wanted.bytes);
    if (error == 0 && (wanted.has & HAS_OWNER) != 0)
        error = CALL(fchown, file, wanted.user, wanted.group);
    if (error == 0 && (wanted.has & HAS_PERMISSIONS) != 0)
        error = CALL(fchmod, file, wanted.rights);
    if (error == 0 && (wanted.has & HAS_TIMES) != 0)
        error = CALL(utimensat, file, 0, wanted.times);
    return error;
}

static int64_t answer_room(int64_t error, const struct statfs *room)
{
    if (error != 0)
        return error;
    const int64_t reported[] = {room->f_bsize,     room->f_frsize, room->f_blocks,
                                room->f_bfree,     room->f_bavail, room->f_files,
                                room->f_ffree,     room->f_ffree,  0,
                                room->f_flags & 3, room->f_namelen};
    begin_answer(SFTP_EXTENDED_REPLY);
    for (size_t i = 0; i < sizeof reported / sizeof reported[0]; i++)
        attrs_put_long(&out, (uint64_t)reported[i]);
    return ANSWERED;
}

static int64_t look_at_room(void)
{
    char path[PATH_MAX + 1];
    struct statfs room = {0};
    return answer_room(CALL(statfs, take_path(path), &room), &room);
}

static int64_t look_at_room_of_handle(void)
{
    struct statfs room = {0};
    return answer_room(CALL(fstatfs, take_handle(), &room), &room);
}

/* --- Directories and names -------------------------------------------------------------------- */

static int64_t open_directory(void)
{
    char path[PATH_MAX + 1];
    return answer_handle(CALL(open, take_path(path), O_RDONLY | O_DIRECTORY));
}

static void put_entry(void *count, int64_t directory, const char *name)
{
    struct stat facts = {0};
    if (CALL(newfstatat, directory, name, &facts, AT_SYMLINK_NOFOLLOW) != 0)
        return;
    wire_put_word(&out, name);
    attrs_put_line(&out, &facts, name);
    attrs_put(&out, &facts);
    ++*(uint32_t *)count;
}

static int64_t read_directory(void)
{
    int64_t directory = take_handle();
    uint32_t count = 0;
    begin_answer(SFTP_NAME);
    uint8_t *reported = out.at;
    wire_put_number(&out, 0);
    while (count == 0) {
        int64_t names = system_list(directory, put_entry, &count);
        if (names <= 0)
            return names < 0 ? names : AT_END;
    }
    wire_store(reported, count);
    return ANSWERED;
}

static int64_t make_directory(void)
{
    char path[PATH_MAX + 1];
    (void)take_path(path);
    struct wanted wanted = attrs_take(&in);
    uint32_t rights = (wanted.has & HAS_PERMISSIONS) != 0 ? wanted.rights : 0777;
    return in.bad ? -EBADMSG : CALL(mkdir, path, rights);
}

static int64_t remove_directory(void)
{
    char path[PATH_MAX + 1];
    return CALL(rmdir, take_path(path));
}

static int64_t remove_file(void)
{
    char path[PATH_MAX + 1];
    return CALL(unlink, take_path(path));
}

/* A call that takes two paths. */
static int64_t call_with_both(int64_t number)
{
    char first[PATH_MAX + 1], second[PATH_MAX + 1];
    (void)take_path(first);
    (void)take_path(second);
    if (number == __NR_renameat2)
        return CALL(renameat2, AT_FDCWD, first, AT_FDCWD, second, RENAME_NOREPLACE);
    return system_call(number, (int64_t)first, (int64_t)second, 0, 0, 0);
}

static int64_t rename_to_new(void)
{
    return call_with_both(__NR_renameat2);
}

static int64_t rename_over(void)
{
    return call_with_both(__NR_rename);
}

/* What it leads to comes first, as OpenSSH has it, and all clients since. */
static int64_t make_link(void)
{
    return call_with_both(__NR_symlink);
}

static int64_t make_name(void)
{
    return call_with_both(__NR_link);
}

static int64_t read_link(void)
{
    char path[PATH_MAX + 1], text[PATH_MAX];
    int64_t bytes = CALL(readlink, take_path(path), text, sizeof text - 1);
    text[bytes < 0 ? 0 : bytes] = 0;
    return answer_name(bytes, text);
}

static int64_t resolve(void)
{
    char path[PATH_MAX + 1], resolved[PATH_MAX];
    return answer_name(system_resolve(*take_path(path) == 0 ? "." : path, resolved), resolved);
}

/* `~` is where the server began. */
static int64_t expand(void)
{
    char path[PATH_MAX + 1], expanded[PATH_MAX + 1], resolved[PATH_MAX];
    if (*take_path(path) != '~')
        return answer_name(system_resolve(*path == 0 ? "." : path, resolved), resolved);
    struct wire_text name = {(const uint8_t *)path + 1, strcspn(path + 1, "/")};
    struct wire_text home =
        name.bytes == 0 ? (struct wire_text){(const uint8_t *)".", 1} : attrs_home_of(name);
    (void)snprintf(expanded, sizeof expanded, "%.*s%s", (int)home.bytes, (const char *)home.at,
                   path + 1 + name.bytes);
    return answer_name(home.bytes == 0 ? -ENOENT : system_resolve(expanded, resolved), resolved);
}

static int64_t report_names(void)
{
    begin_answer(SFTP_EXTENDED_REPLY);
    for (int are_groups = 0; are_groups < 2; are_groups++) {
        struct wire_text text = wire_take_text(&in);
        struct wire_reader ids = wire_reader(text.at, text.bytes);
        uint8_t *length = out.at;
        wire_put_number(&out, 0);
        for (size_t i = 0; i < text.bytes / 4; i++) {
            struct wire_text name = attrs_name_of(wire_take_number(&ids), are_groups);
            wire_put_text(&out, name.at, name.bytes);
        }
        if (out.full)
            return -E2BIG;
        wire_store(length, (uint32_t)(out.at - length - 4));
    }
    return ANSWERED;
}

/* Of a packet, a read, a write; of open files there is no bound of ours. */
static int64_t report_limits(void)
{
    begin_answer(SFTP_EXTENDED_REPLY);
    attrs_put_long(&out, LOGIN_PACKET_BYTES_MAX);
    attrs_put_long(&out, SFTP_DATA_BYTES_MAX);
    attrs_put_long(&out, SFTP_DATA_BYTES_MAX);
    attrs_put_long(&out, 0);
    return ANSWERED;
}

/* --- Requests --------------------------------------------------------------------------------- */

static int64_t (*const requests[])(void) = {[SFTP_OPEN] = open_file,
                                            [SFTP_CLOSE] = close_file,
                                            [SFTP_READ] = read_file,
                                            [SFTP_WRITE] = write_file,
                                            [SFTP_LSTAT] = look_at_link,
                                            [SFTP_FSTAT] = look_at_handle,
                                            [SFTP_SETSTAT] = set,
                                            [SFTP_FSETSTAT] = set_handle,
                                            [SFTP_OPENDIR] = open_directory,
                                            [SFTP_READDIR] = read_directory,
                                            [SFTP_REMOVE] = remove_file,
                                            [SFTP_MKDIR] = make_directory,
                                            [SFTP_RMDIR] = remove_directory,
                                            [SFTP_REALPATH] = resolve,
                                            [SFTP_STAT] = look,
                                            [SFTP_RENAME] = rename_to_new,
                                            [SFTP_READLINK] = read_link,
                                            [SFTP_SYMLINK] = make_link};

static const struct {
    const char *name, *version;
    int64_t (*serve)(void);
} extensions[] = {{"posix-rename@openssh.com", "1", rename_over},
                  {"statvfs@openssh.com", "2", look_at_room},
                  {"fstatvfs@openssh.com", "2", look_at_room_of_handle},
                  {"hardlink@openssh.com", "1", make_name},
                  {"fsync@openssh.com", "1", sync_file},
                  {"lsetstat@openssh.com", "1", set_link},
                  {"limits@openssh.com", "1", report_limits},
                  {"expand-path@openssh.com", "1", expand},
                  {"copy-data", "1", copy_data},
                  {"users-groups-by-id@openssh.com", "1", report_names}};

#define EXTENSIONS (sizeof extensions / sizeof extensions[0])

/* It has the version in place of a request's number. */
static int64_t report_version(void)
{
    request_id = 3;
    begin_answer(SFTP_VERSION);
    for (size_t i = 0; i < EXTENSIONS; i++) {
        wire_put_word(&out, extensions[i].name);
        wire_put_word(&out, extensions[i].version);
    }
    return ANSWERED;
}

static int64_t serve(uint8_t type)
{
    if (type == SFTP_INIT)
        return report_version();
    if (type < sizeof requests / sizeof requests[0] && requests[type] != NULL)
        return requests[type]();
    if (type != SFTP_EXTENDED)
        return -ENOSYS;
    struct wire_text name = wire_take_text(&in);
    for (size_t i = 0; i < EXTENSIONS; i++) {
        if (wire_is(name, extensions[i].name))
            return extensions[i].serve();
    }
    return -ENOSYS;
}

/* Does the request leave all files as they are? `rest` is what follows its number. */
static bool only_reads(uint8_t type, struct wire_reader rest)
{
    struct wire_text first = wire_take_text(&rest);
    if (type == SFTP_OPEN)
        return (wire_take_number(&rest) & ~(uint32_t)OPEN_READ) == 0;
    if (type == SFTP_EXTENDED)
        return wire_is(first, "statvfs@openssh.com") || wire_is(first, "fstatvfs@openssh.com") ||
               wire_is(first, "limits@openssh.com") || wire_is(first, "expand-path@openssh.com") ||
               wire_is(first, "users-groups-by-id@openssh.com");
    return type == SFTP_INIT || type == SFTP_CLOSE || type == SFTP_READ || type == SFTP_LSTAT ||
           type == SFTP_FSTAT || type == SFTP_STAT || type == SFTP_OPENDIR ||
           type == SFTP_READDIR || type == SFTP_REALPATH || type == SFTP_READLINK;
}

_Noreturn void sftp_serve(bool is_read_only)
{
    (void)CALL(fcntl, 1, F_SETPIPE_SZ, PIPE_BYTES); /* if that fails, downloads are only slower */
    for (;;) {
        client_hear(request, 4);
        uint32_t bytes = wire_load(request);
        if (bytes < 5 || bytes > sizeof request)
            system_exit(1);
        client_hear(request, bytes);
        in = wire_reader(request, bytes);
        uint8_t type = wire_take_byte(&in);
        request_id = wire_take_number(&in);
        int64_t result = is_read_only && !only_reads(type, in) ? -EACCES : serve(type);
        if (result != ANSWERED || in.bad)
            answer_status(in.bad ? -EBADMSG : result);
        wire_store(answer, (uint32_t)(out.at - answer - 4));
        client_say(answer, (size_t)(out.at - answer));
    }
}
