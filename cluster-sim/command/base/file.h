/* Small files, numbers in text, clocks and Unix sockets: what several files of the command need of the system.
 *
 * Nothing here prints: functions return 0 or an errno value, so that the caller can say the sentence that fits. */
#ifndef EIDOLON_COMMAND_FILE_H
#define EIDOLON_COMMAND_FILE_H

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

/* Read the whole file `path` (at most `bytes_max` - 1 bytes) into `text` and end it with a zero byte; `*bytes`: its length, may be
 * NULL. Returns 0 or an errno value (EFBIG: longer). */
MUST_CHECK int file_read(const char *path, char *text, size_t bytes_max, size_t *bytes);

/* Read the whole regular file `path` into memory, with a zero byte behind it; `*data` is freed with free(). Returns 0 or an errno value
 * (EFBIG: more than `bytes_max` bytes; EINVAL: no regular file). */
MUST_CHECK int file_load(const char *path, size_t bytes_max, char **data, size_t *bytes);

/* Map the regular file `path` for reading, so that its size costs no memory. Errors as file_load. */
MUST_CHECK int file_map(const char *path, size_t bytes_max, char **data, size_t *bytes);
void file_unmap(char *data, size_t bytes);

/* Work in the open directory `folder` until folder_return, which takes the result. Negative: the
 * directory was not changed. */
MUST_CHECK int folder_visit(int folder);
MUST_CHECK bool folder_return(int before);

/* Write `path` so that it holds either its old content or all of the new one: temporary file, fsync, rename. Mode 0600.
 * When it returns, a loss of power does not undo it. Returns 0 or an errno value; on failure the old content stands, unless it is the
 * disk that failed. */
MUST_CHECK int file_write(const char *path, const void *content, size_t bytes);

/* The same for a file whose content stands in several places. */
struct file_part {
    const void *data;
    size_t bytes;
};
MUST_CHECK int file_write_parts(const char *path, const struct file_part *parts, unsigned count);

/* The same for a file of `file_bytes` bytes that begins with the content; the rest are zeros that take no room. */
MUST_CHECK int file_write_sparse(const char *path, const void *content, size_t bytes, uint64_t file_bytes);

/* Make durable that the file or folder `path` stands in its folder under this name: fsync(2) of the file does not. Returns 0 or an
 * errno value. */
MUST_CHECK int file_keep_name(const char *path);

/* Remove as much as possible of `path` and all below it. No symbolic link is followed. */
void file_remove_tree(const char *path);

/* Do both paths exist, and lead to the same file or directory? */
MUST_CHECK bool file_is_same(const char *one, const char *other);

/* What this user can still write to the file system of `path`. UINT64_MAX: it is not known. */
uint64_t file_free_bytes(const char *path);

/* Write all bytes to a descriptor. Returns 0 or an errno value. */
MUST_CHECK int file_write_all(int descriptor, const void *content, size_t bytes);

/* The last line of text file `path` that is not blank, without control characters, cut to `bytes_max` - 1 bytes; empty if there is none. */
void file_last_line(const char *path, char *line, size_t bytes_max);

/* Copy `text` into `copy`, cut to `bytes_max` - 1 bytes. */
void text_copy(char *copy, size_t bytes_max, const char *text);

/* Copy `text` as a shell takes it for one word: quoted if it must be, and as it is if that does not fit. */
void text_shell_word(char *copy, size_t bytes_max, const char *text);

/* Parse a whole decimal number, least..most. False: anything else. */
MUST_CHECK bool parse_number(const char *text, uint64_t least, uint64_t most, uint64_t *number);

/* `bytes` bytes as lowercase hexadecimal with a zero byte: `text` holds 2 * bytes + 1. */
void format_hex(const uint8_t *data, size_t bytes, char *text);

/* Exactly 2 * bytes hexadecimal digits into `data`. False: anything else. */
MUST_CHECK bool parse_hex(const char *text, uint8_t *data, size_t bytes);

/* Monotonic milliseconds. */
uint64_t clock_ms(void);
/* The same, but it goes on while this machine sleeps. */
uint64_t clock_waking_ms(void);
void sleep_ms(unsigned ms);

/* Has the user asked the command to end, while signals wait? They do while a folder is made. */
bool interrupt_waits(void);

/* Connect to, or listen on, the Unix socket `path` (a path short enough for the system, see cluster_enter). The descriptor is
 * non-blocking and closed on exec. Returns it, or minus an errno value. `listen` removes a stale socket file first. */
MUST_CHECK int unix_connect(const char *path);
MUST_CHECK int unix_listen(const char *path);

/* Would a program of this name be found by PATH? */
MUST_CHECK bool file_in_path(const char *name);

/* Connect to 127.0.0.1:port (non-blocking afterwards). Returns the descriptor or minus an errno value. */
MUST_CHECK int local_connect(uint16_t port);

/* Begin to connect to address:port. Returns the descriptor (non-blocking; writable once it stands or
 * has failed, which tcp_error tells) or minus an errno value. */
MUST_CHECK int tcp_begin(const uint8_t address[4], uint16_t port);

/* Why the connection failed: an errno value, 0 if it stands. */
MUST_CHECK int tcp_error(int descriptor);

/* Write all to a non-blocking descriptor, however long it takes nothing, but not once a signal has set *ended. Returns 0 or an errno
 * value. */
MUST_CHECK int descriptor_write(int descriptor, const char *bytes, size_t count, const volatile sig_atomic_t *ended);

/* Standard input, output and errors that were closed are /dev/null from now on: no other file gets
 * their place. Before any file is opened. */
void descriptors_fill_standard(void);

/* Wait until `descriptor` has one of the poll `events`, at most until clock_ms() is `deadline_ms`. False: it has not, or a signal. */
MUST_CHECK bool descriptor_wait(int descriptor, short events, uint64_t deadline_ms);

#endif
