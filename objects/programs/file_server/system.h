/* System call wrappers that replace the C library in the file server (../file_server.h).
 *
 * The server is an ordinary Linux program, not part of the Linux layer. Calls return -errno on
 * failure. The client is on standard input and output. */
#ifndef OBJECTS_PROGRAMS_FILE_SERVER_SYSTEM_H
#define OBJECTS_PROGRAMS_FILE_SERVER_SYSTEM_H

#include <sys/cdefs.h>
#undef __unused /* the C library's macro collides with a member of Linux's structures */

#include <asm-generic/errno.h>
#include <asm/stat.h>
#include <asm/unistd.h>
#include <linux/fcntl.h>
#include <linux/limits.h>
#include <linux/stat.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

int64_t system_call(int64_t number, int64_t a, int64_t b, int64_t c, int64_t d, int64_t e);
/* CALL(mkdir, path, mode): up to five arguments. */
#define CALL(name, ...) CALL_WITH(__NR_##name, __VA_ARGS__, 0, 0, 0, 0, 0)
#define CALL_WITH(number, a, b, c, d, e, ...) \
    system_call(number, (int64_t)(a), (int64_t)(b), (int64_t)(c), (int64_t)(d), (int64_t)(e))

_Noreturn void system_exit(int status);
/* From now on an exit status of 0 becomes 1. */
void system_note_failure(void);

/* Consumes digits of `base` (8 or 10) and the character `end`. False: either is missing, or there
 * are more than 18 digits. */
bool text_take_number(const char **text, unsigned base, char end, uint64_t *number);

/* Reads `bytes`; fewer only at end of file. */
int64_t system_read(int64_t file, void *to, size_t bytes);
/* Writes everything. Returns 0 or -errno. */
int64_t system_write(int64_t file, const void *from, size_t bytes);

/* As realpath(3), but the last component need not exist. */
int64_t system_resolve(const char *path, char resolved[PATH_MAX]);

/* Calls `visit` for the next entries of an open directory, including `.` and `..`. Returns their
 * count: at most DIRECTORY_NAMES_MAX, from DIRECTORY_PIECE_BYTES in total; 0 at the end. */
enum { DIRECTORY_PIECE_BYTES = 8192, DIRECTORY_NAMES_MAX = DIRECTORY_PIECE_BYTES / 24 };
int64_t system_list(int64_t directory,
                    void (*visit)(void *context, int64_t directory, const char *name),
                    void *context);

/* Read or write exactly `bytes`, and exit if the client has disconnected. Output is buffered until
 * the program waits for input or exits. */
void client_hear(void *to, size_t bytes);
void client_say(const void *from, size_t bytes);

/* Start sftp or scp as the arguments say. Both lists end with NULL. */
_Noreturn void command_line_serve(char *const *words, char *const *environment);

struct scp_options {
    bool is_recursive, preserves, needs_directory; /* -r, -p, -d */
};

/* The protocols. They end the program. */
_Noreturn void sftp_serve(bool is_read_only);
_Noreturn void scp_receive(struct scp_options given, const char *target);
_Noreturn void scp_send(struct scp_options given, char *const *paths);
_Noreturn void files_serve(void);

#endif
