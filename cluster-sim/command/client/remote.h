/* Client of the world's file server; objects/programs/file_server/files.c has the protocol.
 *
 * Up to REMOTE_PENDING_MAX requests are pipelined on one connection, and replies come in order.
 * They are buffered while sending, to avoid deadlock. The connection survives a failover; a stopped
 * world is detected. These functions report connection failures; an error from the world is
 * returned as a status, for the caller to report. */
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
    char bytes[65536];    /* the receive buffer */
};

struct remote_item {
    char kind; /* 'f' directory, 't' text, 'b' bytes, 'o' other */
    uint64_t bytes;
    unsigned rights; /* permissions; 0666 for objects, which have none */
    size_t name_bytes;
    char name[REMOTE_NAME_BYTES_MAX + 1];
};

/* Connect to the file server. FAILED: the world is too old to have one; reported. */
MUST_CHECK enum outcome remote_open(struct remote *remote, const struct cluster *cluster,
                                    const char *what);
void remote_close(struct remote *remote);

/* Send the request `verb` for `path`. */
MUST_CHECK enum outcome remote_ask(struct remote *remote, const char *verb, const char *path);
/* Begin a `put`; its `bytes` must follow. `rights`: those of a new file in a Linux world. */
MUST_CHECK enum outcome remote_put(struct remote *remote, const char *path, uint64_t bytes,
                                   unsigned rights);

/* Read the next line of a reply into *item. The last line sets *over and *status instead. */
MUST_CHECK enum outcome remote_take(struct remote *remote, struct remote_item *item, bool *over,
                                    enum status *status);

/* Read exactly `bytes` of the data after such a line. */
MUST_CHECK enum outcome remote_read(struct remote *remote, void *data, size_t bytes);

/* --- For other services of the world's port --------------------------------------------------- */

/* Connect and send `first`, which includes its newline. `line` gets the reply: `greeting`, or a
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
/* Is there unread input from the world? */
bool remote_has_heard(struct remote *remote);

/* --- Files ------------------------------------------------------------------------------------ */

/* Does the server serve a Linux file system, as opposed to objects? */
bool remote_is_system(const struct cluster *cluster);
/* The prefix of paths in messages: "/" or "root/". */
const char *remote_top(const struct cluster *cluster);
/* Convert a file name to the world's encoding, and back (base/names.h). False: too long. */
MUST_CHECK bool remote_name_there(const struct cluster *cluster, const char *name, char *to,
                                  size_t bytes_max);
MUST_CHECK bool remote_name_here(const struct cluster *cluster, const char *name, char *to,
                                 size_t bytes_max);

/* Read a reply and keep only its final status. */
MUST_CHECK enum outcome remote_finish(struct remote *remote, enum status *status);

#endif
