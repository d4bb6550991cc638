/* Requests about the root file system of a world of Linux programs. */
#ifndef EIDOLON_COMMAND_SYSTEM_H
#define EIDOLON_COMMAND_SYSTEM_H

#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/nodes/status/system_look.h"
#include "cluster-sim/command/state/cluster.h"

/* Extract the archive `tar`, whatever its file offset, into the root file system, overwriting
 * existing files. `what`: the command, for messages. FAILED: reported. */
MUST_CHECK enum outcome system_add(const struct cluster *cluster, const char *what, int tar);

/* As system_look, but waits as long as any other request. FAILED: reported. */
MUST_CHECK enum outcome system_ask(const struct cluster *cluster, const char *what,
                                   struct system_look *look);
/* Also sets `python_bytes`. The world must have the code of this release. */
MUST_CHECK enum outcome system_ask_python(const struct cluster *cluster, const char *what,
                                          struct system_look *look);

/* The release of a world's Linux layer, compared with the command's. CURRENT includes later ones. */
enum system_age { SYSTEM_CURRENT, SYSTEM_PREVIOUS, SYSTEM_OLDER };

#define SYSTEM_OLDER_WORKS                                                                    \
    "status, start, stop, shell, exec, put, get, backup, rewind, resize, upgrade and `world " \
    "reboot --cold` still work"

/* system_ask, and the age of the code that has answered. FAILED: reported. */
MUST_CHECK enum outcome system_ask_age(const struct cluster *cluster, const char *what,
                                       struct system_look *look, enum system_age *age);

/* FAILED, reported: the world is SYSTEM_OLDER, as after a refused update (resume/world_code.h). */
MUST_CHECK enum outcome system_need_code(const struct cluster *cluster, const char *what);

/* Begin a reboot, in a world whose system_look counts boots. `at_once`: programs are killed without
 * notice. FAILED: reported. */
MUST_CHECK enum outcome system_reboot(const struct cluster *cluster, const char *what,
                                      bool at_once);

/* Wait until the system is up, in a later boot than `before`. FAILED, TIMED_OUT: reported. */
MUST_CHECK enum outcome system_await_boot(const struct cluster *cluster, const char *what,
                                          unsigned before, struct system_look *look);

/* Does ssh accept the word `name` as a user? The world must have Python. FAILED: reported. */
MUST_CHECK enum outcome system_has_user(const struct cluster *cluster, const char *what,
                                        const char *name, bool *has);

/* FAILED: the world lacks Python, which `what` needs; reported, with how to install it. */
MUST_CHECK enum outcome system_need_python(const struct cluster *cluster, const char *what);

/* --- For other requests on the same protocol --- */

enum { SYSTEM_SENTENCE_BYTES = 512 };

/* Read the end of an answer: a line that begins with `x`, or a refusal, whose reason is then in
 * `sentence`. FAILED: reported. */
MUST_CHECK enum outcome system_read_end(struct remote *remote, char line[REMOTE_LINE_BYTES_MAX],
                                        char sentence[SYSTEM_SENTENCE_BYTES]);

/* Send `bytes` of `file`, with progress, and read the end of the answer. `members`, unless NULL,
 * gets how many of them the world has taken. FAILED: reported. */
MUST_CHECK enum outcome system_send(struct remote *remote, int file, uint64_t bytes,
                                    uint64_t *members);

/* Send `request` on a new connection, and read the answer as system_read_end does. */
MUST_CHECK enum outcome system_request(const struct cluster *cluster, const char *what,
                                       const char *request, char line[REMOTE_LINE_BYTES_MAX],
                                       char sentence[SYSTEM_SENTENCE_BYTES]);

#endif
