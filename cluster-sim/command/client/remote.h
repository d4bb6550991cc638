/* The world's files over one connection: the client's side of
 * objects/programs/file_server/files.c, which has the protocol.
 *
 * Requests are sent without waiting for their answers, which come in the same order. While
 * something is sent, answers are taken in, so neither side waits for the other: at most
 * REMOTE_PENDING_MAX may be open. The connection goes on through a takeover; a world that stopped
 * is noticed. Whoever finds a failure of the connection says it; what the world refuses is a
 * status, for the caller to say. */
#ifndef EIDOLON_COMMAND_REMOTE_H
#define EIDOLON_COMMAND_REMOTE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/state/cluster.h"

enum { REMOTE_PENDING_MAX = 16, REMOTE_NAME_BYTES_MAX = 4096, REMOTE_LINE_BYTES_MAX = 256 };

struct remote {
    const struct cluster *cluster;
    const char *what; /* the command, for messages */
    int descriptor;
    bool over;            /* it cannot be used any more */
    size_t taken, filled; /* of `bytes` */
    char bytes[65536];    /* that came and were not taken yet */
};

struct remote_item {
    char kind; /* 'f'older, 't'ext, 'b'ytes, 'o'ther */
    uint64_t bytes;
    unsigned rights; /* objects have none: 0666 */
    size_t name_bytes;
    char name[REMOTE_NAME_BYTES_MAX + 1];
};

/* Connect, and see that the world knows files. FAILED: it does not, as it was made by an older
 * release; said. */
MUST_CHECK enum outcome remote_open(struct remote *remote, const struct cluster *cluster,
                                    const char *what);
void remote_close(struct remote *remote);

/* Ask: `verb` and a path. */
MUST_CHECK enum outcome remote_ask(struct remote *remote, const char *verb, const char *path);
/* Likewise `put`. `rights`: of a file that is new in a system. */
MUST_CHECK enum outcome remote_put(struct remote *remote, const char *path, const void *data,
                                   size_t bytes, unsigned rights);

/* The next line of an answer. *over: it was the last one, and *status says how it ended; else
 * *thing is filled. */
MUST_CHECK enum outcome remote_take(struct remote *remote, struct remote_item *item, bool *over,
                                    enum status *status);

/* What follows such a line: exactly `bytes`. */
MUST_CHECK enum outcome remote_read(struct remote *remote, void *data, size_t bytes);

/* --- For other services of the world's port --------------------------------------------------- */

/* Connect and say the `first` line, with its newline. *line: what the world said to it, `greeting` or a
 * line that begins with `refusal`. */
MUST_CHECK enum outcome remote_greet(struct remote *remote, const struct cluster *cluster,
                                     const char *what, const char *first, const char *greeting,
                                     const char *refusal, char line[REMOTE_LINE_BYTES_MAX]);
MUST_CHECK enum outcome remote_read_line(struct remote *remote, char line[REMOTE_LINE_BYTES_MAX]);
MUST_CHECK enum outcome remote_send(struct remote *remote, const void *data, size_t bytes);
/* The same, but the rest is dropped once remote_has_heard. So a refusal can still be read when the
 * world has closed the connection after it. */
MUST_CHECK enum outcome remote_send_until_heard(struct remote *remote, const void *data,
                                                size_t bytes);
/* Does more come, or does the connection end here? */
bool remote_continues(struct remote *remote);
/* Has the world said something that was not taken yet? */
bool remote_has_heard(struct remote *remote);

/* --- Files ------------------------------------------------------------------------------------ */

/* Are they those of a Linux system, and no objects? */
bool remote_is_system(const struct cluster *cluster);
/* What stands before a path in messages. */
const char *remote_top(const struct cluster *cluster);
/* A file's name as the world has it, and back (base/names.h). False: it does not fit. */
MUST_CHECK bool remote_name_there(const struct cluster *cluster, const char *name, char *to,
                                  size_t bytes_max);
MUST_CHECK bool remote_name_here(const struct cluster *cluster, const char *name, char *to,
                                 size_t bytes_max);

/* An answer of which only the end counts. */
MUST_CHECK enum outcome remote_finish(struct remote *remote, enum status *status);

#endif
