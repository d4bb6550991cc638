/* What a client of sftp sends to the server of files. Input: the size of the pieces in which it
 * comes, then the bytes. A first byte of WITH_COMMAND is followed by a command line, which starts
 * scp or sftp; only the sanitizers and the check of descriptors watch that.
 *
 * This file is the server's Linux: no call reaches the machine. It has no tree. The last letter of a
 * path says what is there, and each buffer is used to its end, for the sanitizer.
 *
 * Checked: each request gets one answer, with its number; a damaged one changes nothing; no handle
 * leads to the client's own descriptors; only files stay open whose handles the client has got. */
#include <asm/statfs.h>
#include <setjmp.h>
#include <string.h>

#include "objects/programs/file_server/sftp_numbers.h"
#include "objects/programs/file_server/system.h"
#include "objects/ssh/wire.h"
#include "objects/world/login/limits.h"
#include "tests/fuzz/support/fuzz.h"

enum { FIRST_FILE = 3, FILES_MAX = 8, LARGE_BYTES = 300000, NAME_PLACE = 19, HEAD_BYTES = 9 };
enum { WITH_COMMAND = '$' };
enum { FOLDER = 0040755, PLAIN = 0104644, LINK = 0120777 };

static const char users[] = "root:x:0:0::/root:/bin/sh\nshort\nanna:x:1000:1000::/home/anna:";

struct file {
    char letter;    /* 0: it is closed */
    bool has_users; /* those are its content */
    uint64_t at;
};

static struct {
    struct fuzz_input input;
    size_t piece;
    struct file files[FILES_MAX];
    /* The request that is served, and the answer to it. */
    uint8_t asked[HEAD_BYTES], reported[HEAD_BYTES + 4];
    uint64_t asked_bytes, reported_bytes;
    int opened; /* meanwhile, less those that were closed */
    bool has_changed;
    bool has_command;
} machine;

static jmp_buf end;

/* --- The client ------------------------------------------------------------------------------- */

static bool is_asked(void)
{
    return machine.asked_bytes >= HEAD_BYTES &&
           machine.asked_bytes == 4ull + wire_load(machine.asked);
}

static void check_answer(void)
{
    const uint8_t *reported = machine.reported, type = reported[4];
    CHECK(machine.reported_bytes >= HEAD_BYTES);
    CHECK(machine.reported_bytes == 4ull + wire_load(reported));
    CHECK(machine.reported_bytes <= LOGIN_PACKET_BYTES_MAX);
    CHECK((type == SFTP_VERSION) == (machine.asked[4] == SFTP_INIT));
    CHECK(type == SFTP_VERSION || wire_load(reported + 5) == wire_load(machine.asked + 5));
    CHECK(type == SFTP_HANDLE ? machine.opened == 1 : machine.opened <= 0);
    if (type == SFTP_STATUS && wire_load(reported + HEAD_BYTES) == SFTP_BAD_MESSAGE) {
        CHECK(!machine.has_changed);
    }
    machine.asked_bytes = machine.reported_bytes = 0;
    machine.opened = 0;
    machine.has_changed = false;
}

/* Never beyond a length or a request, so that nothing stays in the server for the next input. */
static int64_t hear(uint8_t *to, size_t most)
{
    if (machine.has_command) {
        bool has_more = machine.input.left > 0;
        *to = fuzz_byte(&machine.input);
        return has_more;
    }
    if (is_asked()) {
        check_answer();
    }
    CHECK(machine.reported_bytes == 0);
    uint64_t until = machine.asked_bytes < 4 ? 4 : 4ull + wire_load(machine.asked);
    size_t bytes = 0;
    for (; bytes < most && bytes < machine.piece && machine.asked_bytes < until &&
           machine.input.left > 0;
         bytes++, machine.asked_bytes++) {
        to[bytes] = fuzz_byte(&machine.input);
        if (machine.asked_bytes < sizeof machine.asked) {
            machine.asked[machine.asked_bytes] = to[bytes];
        }
    }
    return (int64_t)bytes;
}

static int64_t say(const uint8_t *from, size_t bytes)
{
    for (size_t at = 0; at < bytes && machine.reported_bytes + at < sizeof machine.reported; at++) {
        machine.reported[machine.reported_bytes + at] = from[at];
    }
    machine.reported_bytes += bytes;
    return (int64_t)bytes;
}

/* --- Files ------------------------------------------------------------------------------------ */

static void *address(int64_t argument)
{
    return (void *)(uintptr_t)argument;
}

/* Its last letter, or an error: n is not there, x forbidden, s without room. Of the others d is a
 * folder, l a link, p a pipe, b large, and w leads to the longest path. */
static int64_t letter_of(int64_t argument)
{
    const char *path = address(argument);
    size_t bytes = strlen(path);
    int letter = bytes == 0 ? 'n' : (uint8_t)path[bytes - 1];
    if (bytes >= PATH_MAX) {
        return -ENAMETOOLONG;
    }
    return letter == 'n' ? -ENOENT : letter == 'x' ? -EACCES : letter == 's' ? -ENOSPC : letter;
}

/* NULL: it is not open. Linux looks at the lower half of the number only. */
static struct file *file_of(int64_t number)
{
    uint32_t index = (uint32_t)number - FIRST_FILE;
    CHECK((uint32_t)number >= FIRST_FILE);
    return index < FILES_MAX && machine.files[index].letter != 0 ? &machine.files[index] : NULL;
}

static int64_t letter_of_file(int64_t number)
{
    return file_of(number) == NULL ? -EBADF : (uint8_t)file_of(number)->letter;
}

static int64_t change(int64_t letter, int64_t other)
{
    machine.has_changed |= letter > 0 && other > 0;
    return letter < 0 ? letter : other < 0 ? other : 0;
}

static int64_t open_file(int64_t path, int64_t flags)
{
    bool has_users = strncmp(address(path), "/etc/", 5) == 0;
    int64_t letter = has_users ? 'u' : letter_of(path), index = 0;
    if (letter < 0 || ((flags & O_DIRECTORY) != 0 && letter != 'd')) {
        return letter < 0 ? letter : -ENOTDIR;
    }
    while (index < FILES_MAX && machine.files[index].letter != 0) {
        index++;
    }
    if (index == FILES_MAX) {
        return -EMFILE;
    }
    machine.files[index] = (struct file){.letter = (char)letter, .has_users = has_users};
    machine.opened++;
    machine.has_changed |= (flags & (O_CREAT | O_TRUNC)) != 0;
    return FIRST_FILE + index;
}

static int64_t read_file(struct file *file, void *to, uint64_t most)
{
    uint64_t all = file->has_users ? sizeof users - 1 : file->letter == 'b' ? LARGE_BYTES : 100;
    uint64_t left = file->at < all ? all - file->at : 0, bytes = left < most ? left : most;
    if (file->letter == 'd') {
        return -EISDIR;
    }
    memset(to, 0, most);
    if (file->has_users && bytes > 0) {
        memcpy(to, users + file->at, bytes);
    }
    file->at += bytes;
    return (int64_t)bytes;
}

/* In short pieces, and until the file is large. */
static int64_t write_file(struct file *file, const void *from, uint64_t bytes)
{
    static uint8_t nowhere[LARGE_BYTES / 8];
    bytes = bytes < sizeof nowhere ? bytes : sizeof nowhere;
    memcpy(nowhere, from, bytes);
    file->at += bytes;
    return file->at > LARGE_BYTES ? -ENOSPC : change(1, 1) + (int64_t)bytes;
}

/* Three pieces, each as full as can be: of the shortest names, of the longest, of those that are
 * gone when they are looked at. */
static int64_t list(struct file *file, uint8_t *to, size_t most)
{
    const size_t name_bytes = file->at == 1 ? NAME_MAX : 4;
    const uint16_t entry_bytes = (uint16_t)((NAME_PLACE + name_bytes + 8) / 8 * 8);
    size_t bytes = 0;
    if (file->letter != 'd' || file->at > 2) {
        return file->letter != 'd' ? -ENOTDIR : 0;
    }
    memset(to, 0, most);
    for (; bytes + entry_bytes <= most; bytes += entry_bytes) {
        memcpy(to + bytes + 16, &entry_bytes, sizeof entry_bytes);
        memset(to + bytes + NAME_PLACE, file->at == 2 ? 'n' : "dlf"[bytes / entry_bytes % 3],
               name_bytes);
    }
    file->at++;
    return (int64_t)bytes;
}

static int64_t look(int64_t letter, struct stat *facts)
{
    if (letter < 0) {
        return letter;
    }
    memset(facts, letter == 'l' ? 0x7f : 0, sizeof *facts); /* the longest numbers */
    facts->st_mode = letter == 'd' ? FOLDER : letter == 'l' ? LINK : PLAIN;
    facts->st_size += letter == 'b' ? LARGE_BYTES + 1 : 100;
    facts->st_mtime = letter == 'l' ? 100000000 : 0;
    return 0;
}

static int64_t read_link(int64_t path, char *to, size_t most)
{
    static const char open_files[] = "/proc/self/fd/";
    const char *text = address(path);
    bool is_open_file = strncmp(text, open_files, sizeof open_files - 1) == 0;
    int64_t letter = letter_of(path);
    if (is_open_file && letter >= '0' + FIRST_FILE && letter <= '9') {
        letter = letter_of_file(letter - '0');
    }
    if (letter < 0 || (!is_open_file && letter != 'l' && letter != 'w')) {
        return letter < 0 ? letter : -EINVAL;
    }
    memset(to, '/', most);
    return letter == 'w' || letter == '.' ? (int64_t)most - (letter == '.' ? 8 : 0) : 1;
}

static int64_t look_at_room(int64_t letter, struct statfs *room)
{
    memset(room, 1, sizeof *room);
    return letter < 0 ? letter : 0;
}

static int64_t call_on_file(int64_t number, struct file *file, int64_t b, int64_t c)
{
    switch (number) {
    case __NR_read:
        return read_file(file, address(b), (uint64_t)c);
    case __NR_write:
        return write_file(file, address(b), (uint64_t)c);
    case __NR_getdents64:
        return list(file, address(b), (size_t)c);
    case __NR_lseek:
        if (b < 0 || file->letter == 'p') {
            return b < 0 ? -EINVAL : -ESPIPE;
        }
        file->at = (uint64_t)b;
        return b;
    case __NR_close:
        file->letter = 0;
        machine.opened--;
        return 0;
    case __NR_fstat:
        return look((uint8_t)file->letter, address(b));
    case __NR_fstatfs:
        return look_at_room(0, address(b));
    default:
        CHECK(number == __NR_fsync || number == __NR_ftruncate || number == __NR_fchown ||
              number == __NR_fchmod || number == __NR_utimensat);
        return change(1, 1);
    }
}

int64_t system_call(int64_t number, int64_t a, int64_t b, int64_t c, int64_t d, int64_t e)
{
    (void)e;
    if (number == __NR_read && a == 0) {
        return hear(address(b), (size_t)c);
    }
    if (number == __NR_write && (a == 1 || (a == 2 && machine.has_command))) {
        return say(address(b), (size_t)c);
    }
    switch (number) {
    case __NR_exit_group:
        longjmp(end, 1);
    case __NR_time:
        return 100000001;
    case __NR_umask:
        return 022;
    case __NR_open:
        return open_file(a, b);
    case __NR_stat:
    case __NR_lstat:
        return look(letter_of(a), address(b));
    case __NR_newfstatat:
        return look(letter_of(b), address(c));
    case __NR_statfs:
        return look_at_room(letter_of(a), address(b));
    case __NR_readlink:
        return read_link(a, address(b), (size_t)c);
    case __NR_truncate:
    case __NR_chmod:
    case __NR_chdir:
    case __NR_mkdir:
    case __NR_rmdir:
    case __NR_unlink:
        return change(letter_of(a), 1);
    case __NR_rename:
    case __NR_symlink:
    case __NR_link:
        return change(letter_of(a), letter_of(b));
    case __NR_fcntl:
        CHECK(a == 1 && b == F_SETPIPE_SZ);
        return c;
    case __NR_renameat2:
        return change(letter_of(b), letter_of(d));
    default:
        if (number == __NR_fchownat || (number == __NR_utimensat && b != 0)) {
            return change(letter_of(b), 1);
        }
        return file_of(a) == NULL ? -EBADF : call_on_file(number, file_of(a), b, c);
    }
}

static _Noreturn void serve_command(void)
{
    static char line[2 * PATH_MAX], option[] = "-c", home[] = "HOME=/d", user[] = "USER=anna";
    size_t bytes = 0;
    while (machine.input.left > 0 && bytes < sizeof line - 1) {
        line[bytes] = (char)fuzz_byte(&machine.input);
        if (line[bytes] == '\n') {
            break;
        }
        bytes++;
    }
    line[bytes] = 0;
    machine.has_command = true;
    command_line_serve((char *[]){option, line, NULL}, (char *[]){home, user, NULL});
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    memset(&machine, 0, sizeof machine);
    machine.input = (struct fuzz_input){data, bytes};
    machine.piece = 1u + fuzz_byte(&machine.input);
    if (setjmp(end) == 0) {
        if (machine.piece == 1u + WITH_COMMAND) {
            serve_command();
        }
        sftp_serve(false);
    }
    CHECK(!is_asked());
    CHECK(machine.has_command || machine.reported_bytes == 0);
    return 0;
}
