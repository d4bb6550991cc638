#include "cluster-sim/command/base/file.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <glib.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

int file_read(const char *path, char *text, size_t bytes_max, size_t *bytes)
{
    int descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (descriptor < 0) {
        return errno;
    }
    size_t have = 0;
    int error = 0;
    for (;;) {
        ssize_t got = read(descriptor, text + have, bytes_max - have);
        if (got < 0) {
            if (errno == EINTR) {
                continue;
            }
            error = errno;
            break;
        }
        if (got == 0) {
            break;
        }
        have += (size_t)got;
        if (have == bytes_max) {
            error = EFBIG;
            break;
        }
    }
    close(descriptor);
    if (error == 0) {
        text[have] = 0;
        if (bytes != NULL) {
            *bytes = have;
        }
    }
    return error;
}

int file_load(const char *path, size_t bytes_max, char **data, size_t *bytes)
{
    struct stat about;
    if (stat(path, &about) != 0) {
        return errno;
    }
    if (!S_ISREG(about.st_mode)) {
        return EINVAL;
    }
    if ((uint64_t)about.st_size > bytes_max) {
        return EFBIG;
    }
    size_t room = (size_t)about.st_size + 1;
    char *content = malloc(room);
    if (content == NULL) {
        return ENOMEM;
    }
    int error = file_read(path, content, room, bytes);
    if (error != 0) {
        free(content);
        return error;
    }
    *data = content;
    return 0;
}

int file_map(const char *path, size_t bytes_max, char **data, size_t *bytes)
{
    static char empty[1];
    struct stat about = {.st_size = 0};
    const int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0) {
        return errno;
    }
    int error = fstat(file, &about) != 0 ? errno : S_ISREG(about.st_mode) ? 0 : EINVAL;
    const size_t length = (size_t)about.st_size;
    char *content = empty;
    error = error == 0 && length > bytes_max ? EFBIG : error;
    if (error == 0 && length > 0) {
        content = mmap(NULL, length, PROT_READ, MAP_PRIVATE, file, 0);
        error = content == MAP_FAILED ? errno : 0;
    }
    close(file);
    if (error == 0) {
        *data = content;
        *bytes = length;
    }
    return error;
}

void file_unmap(char *data, size_t bytes)
{
    if (bytes > 0) {
        munmap(data, bytes);
    }
}

int folder_visit(int folder)
{
    const int before = open(".", O_PATH | O_CLOEXEC);
    if (before >= 0 && fchdir(folder) != 0) {
        close(before);
        return -1;
    }
    return before;
}

bool folder_return(int before)
{
    if (before < 0) {
        return false;
    }
    const bool is_back = fchdir(before) == 0;
    close(before);
    return is_back;
}

static int remove_entry(const char *path, const struct stat *about, int kind, struct FTW *place)
{
    (void)about, (void)kind, (void)place;
    (void)remove(path);
    return 0;
}

void file_remove_tree(const char *path)
{
    enum { DESCRIPTORS_MAX = 16 };
    (void)nftw(path, remove_entry, DESCRIPTORS_MAX, FTW_DEPTH | FTW_PHYS);
}

bool file_is_same(const char *one, const char *other)
{
    struct stat first, second;
    return stat(one, &first) == 0 && stat(other, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

uint64_t file_free_bytes(const char *path)
{
    struct statvfs about;
    if (statvfs(path, &about) != 0 || about.f_blocks == 0) {
        return UINT64_MAX;
    }
    return (uint64_t)(geteuid() == 0 ? about.f_bfree : about.f_bavail) * about.f_frsize;
}

int file_write_all(int descriptor, const void *content, size_t bytes)
{
    const char *at = content;
    while (bytes > 0) {
        ssize_t put = write(descriptor, at, bytes);
        if (put < 0) {
            if (errno == EINTR) {
                continue;
            }
            return errno;
        }
        at += put;
        bytes -= (size_t)put;
    }
    return 0;
}

int file_write(const char *path, const void *content, size_t bytes)
{
    return file_write_sparse(path, content, bytes, bytes);
}

int file_keep_name(const char *path)
{
    g_autofree char *folder = g_path_get_dirname(path);
    int descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0) {
        return errno;
    }
    int error = fsync(descriptor) == 0 || errno == EINVAL ? 0 : errno; /* EINVAL: this file system has no such thing */
    close(descriptor);
    return error;
}

/* `file_bytes`: its length, if that is more than the parts have. */
static int write_whole(const char *path, const struct file_part *parts, unsigned count, uint64_t file_bytes)
{
    char temporary[4096];
    int length = snprintf(temporary, sizeof temporary, "%s.new", path);
    if (length < 0 || (size_t)length >= sizeof temporary) {
        return ENAMETOOLONG;
    }
    int descriptor = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (descriptor < 0) {
        return errno;
    }
    int error = 0;
    uint64_t bytes = 0;
    for (unsigned at = 0; at < count && error == 0; at++) {
        error = file_write_all(descriptor, parts[at].data, parts[at].bytes);
        bytes += parts[at].bytes;
    }
    if (error == 0 && file_bytes > bytes && ftruncate(descriptor, (off_t)file_bytes) != 0) {
        error = errno;
    }
    if (error == 0 && fsync(descriptor) != 0) {
        error = errno;
    }
    if (close(descriptor) != 0 && error == 0) {
        error = errno;
    }
    if (error == 0 && rename(temporary, path) != 0) {
        error = errno;
    }
    if (error != 0) {
        unlink(temporary);
        return error;
    }
    return file_keep_name(path);
}

int file_write_parts(const char *path, const struct file_part *parts, unsigned count)
{
    return write_whole(path, parts, count, 0);
}

int file_write_sparse(const char *path, const void *content, size_t bytes, uint64_t file_bytes)
{
    const struct file_part all = {content, bytes};
    return write_whole(path, &all, 1, file_bytes);
}

bool file_in_path(const char *name)
{
    g_autofree char *path = g_find_program_in_path(name);
    return path != NULL;
}

void file_last_line(const char *path, char *line, size_t bytes_max)
{
    line[0] = 0;
    char tail[4097];
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) {
        return;
    }
    struct stat about;
    off_t from = 0;
    if (fstat(descriptor, &about) == 0 && about.st_size > (off_t)(sizeof tail - 1)) {
        from = about.st_size - (off_t)(sizeof tail - 1);
    }
    ssize_t got = pread(descriptor, tail, sizeof tail - 1, from);
    close(descriptor);
    if (got <= 0) {
        return;
    }
    size_t end = (size_t)got;
    while (end > 0 && isspace((unsigned char)tail[end - 1])) {
        end--;
    }
    size_t start = end;
    while (start > 0 && tail[start - 1] != '\n' && tail[start - 1] != '\r') {
        start--;
    }
    size_t out = 0;
    for (size_t at = start; at < end && out + 1 < bytes_max; at++) {
        if (tail[at] >= ' ' && tail[at] <= '~') {
            line[out++] = tail[at];
        }
    }
    line[out] = 0;
}

void text_copy(char *copy, size_t bytes_max, const char *text)
{
    size_t bytes = strnlen(text, bytes_max - 1);
    memcpy(copy, text, bytes);
    copy[bytes] = 0;
}

void text_shell_word(char *copy, size_t bytes_max, const char *text)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./~+-@%,:=";
    size_t used = 0;
    text_copy(copy, bytes_max, text);
    if (text[strspn(text, plain)] == 0 || strlen(text) * strlen("'\\''") + sizeof "''" > bytes_max) {
        return;
    }
    copy[used++] = '\'';
    for (; *text != 0; text++) {
        used += (size_t)snprintf(copy + used, bytes_max - used, *text == '\'' ? "'\\''" : "%c", *text);
    }
    snprintf(copy + used, bytes_max - used, "'");
}

bool parse_number(const char *text, uint64_t least, uint64_t most, uint64_t *number)
{
    return least <= most && g_ascii_string_to_unsigned(text, 10, least, most, number, NULL);
}

void format_hex(const uint8_t *data, size_t bytes, char *text)
{
    sodium_bin2hex(text, 2 * bytes + 1, data, bytes);
}

bool parse_hex(const char *text, uint8_t *data, size_t bytes)
{
    /* Checked first, so that `data` stays untouched on failure. */
    return strspn(text, "0123456789abcdefABCDEF") == 2 * bytes && text[2 * bytes] == 0 &&
           sodium_hex2bin(data, bytes, text, 2 * bytes, NULL, NULL, NULL) == 0;
}

bool interrupt_waits(void)
{
    sigset_t waiting;
    return sigpending(&waiting) == 0 &&
           (sigismember(&waiting, SIGINT) == 1 || sigismember(&waiting, SIGTERM) == 1 ||
            sigismember(&waiting, SIGHUP) == 1);
}

uint64_t clock_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t clock_waking_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

void sleep_ms(unsigned ms)
{
    struct timespec pause = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};
    nanosleep(&pause, NULL);
}

/* A socket for `path`, whose address is filled in. Returns it, or minus an errno value. */
static int unix_socket(const char *path, struct sockaddr_un *address)
{
    memset(address, 0, sizeof *address);
    address->sun_family = AF_UNIX;
    if (strlen(path) >= sizeof address->sun_path) {
        return -ENAMETOOLONG;
    }
    memcpy(address->sun_path, path, strlen(path));
    int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    return descriptor < 0 ? -errno : descriptor;
}

/* The descriptor if `done`, else it is closed, and minus errno. */
static int keep_if(bool done, int descriptor)
{
    int error = errno;
    if (!done) {
        close(descriptor);
    }
    return done ? descriptor : -error;
}

int unix_connect(const char *path)
{
    struct sockaddr_un address;
    int descriptor = unix_socket(path, &address);
    return descriptor < 0 ? descriptor : keep_if(connect(descriptor, (const struct sockaddr *)&address, sizeof address) == 0, descriptor);
}

int unix_listen(const char *path)
{
    struct sockaddr_un address;
    int descriptor = unix_socket(path, &address);
    if (descriptor < 0) {
        return descriptor;
    }
    unlink(path);
    return keep_if(bind(descriptor, (const struct sockaddr *)&address, sizeof address) == 0 && chmod(path, 0600) == 0 &&
                       listen(descriptor, SOMAXCONN) == 0,
                   descriptor);
}

int tcp_begin(const uint8_t address[4], uint16_t port)
{
    struct sockaddr_in where = {.sin_family = AF_INET, .sin_port = htons(port)};
    const int on = 1;
    memcpy(&where.sin_addr, address, 4);
    int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (descriptor < 0) {
        return -errno;
    }
    bool begun = setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
                 (connect(descriptor, (const struct sockaddr *)&where, sizeof where) == 0 || errno == EINPROGRESS);
    return keep_if(begun, descriptor);
}

int tcp_error(int descriptor)
{
    int error = 0;
    socklen_t bytes = sizeof error;
    return getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &bytes) != 0 ? errno : error;
}

int local_connect(uint16_t port)
{
    int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) {
        return -errno;
    }
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int one = 1;
    return keep_if(connect(descriptor, (const struct sockaddr *)&address, sizeof address) == 0 &&
                       setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one) == 0 && fcntl(descriptor, F_SETFL, O_NONBLOCK) == 0,
                   descriptor);
}

int descriptor_write(int descriptor, const char *bytes, size_t count, const volatile sig_atomic_t *ended)
{
    while (count > 0) {
        ssize_t put = write(descriptor, bytes, count);
        if (put > 0) {
            bytes += put;
            count -= (size_t)put;
        } else if (errno == EAGAIN) {
            struct pollfd wanted = {.fd = descriptor, .events = POLLOUT};
            if (poll(&wanted, 1, -1) < 0 && *ended) {
                return EINTR;
            }
        } else if (errno != EINTR || *ended) {
            return errno;
        }
    }
    return 0;
}

void descriptors_fill_standard(void)
{
    int nothing;
    do {
        nothing = open("/dev/null", O_RDWR);
    } while (nothing >= 0 && nothing <= STDERR_FILENO);
    if (nothing >= 0) {
        close(nothing);
    }
}

bool descriptor_wait(int descriptor, short events, uint64_t deadline_ms)
{
    uint64_t now = clock_ms();
    int timeout = now >= deadline_ms ? 0 : (int)(deadline_ms - now);
    struct pollfd wanted = {.fd = descriptor, .events = events};
    return poll(&wanted, 1, timeout) > 0;
}
