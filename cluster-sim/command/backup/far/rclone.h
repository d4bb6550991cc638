/* Reaches a far end through rclone. One `rclone rcd` on loopback keeps its connections, as a new
 * one takes many round trips. Each *job* is a child process that gives it one request. Both end
 * with this process. One far end at a time; names are relative to the repository. */
#ifndef EIDOLON_COMMAND_BACKUP_FAR_RCLONE_H
#define EIDOLON_COMMAND_BACKUP_FAR_RCLONE_H

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"

/* TRICKLE sends one file at a time, which leaves room on a slow link. */
enum rclone_verb { RCLONE_SEND, RCLONE_TRICKLE, RCLONE_FETCH, RCLONE_DELETE };
enum rclone_state { RCLONE_IDLE, RCLONE_RUNS, RCLONE_DONE, RCLONE_FAILED };

/* Zeros: idle. */
struct rclone_job {
    pid_t child;
    int output, names;
    uint64_t deadline_ms;
    char error[320]; /* after RCLONE_FAILED */
};

/* USAGE: it is neither NAME:PATH nor absolute. */
MUST_CHECK enum outcome rclone_check_remote(const char *remote);
/* `remote` is checked, and `local` absolute; both stay borrowed. Contacts nobody. */
MUST_CHECK enum outcome rclone_open(const char *remote, const char *local);
void rclone_close(void);

/* List `directory` with all below it, or for "" only the top. An absent one is empty. */
void rclone_list(struct rclone_job *job, const char *directory);
/* In no order; an absent file is skipped. `bytes`, their total size, extends the deadline. */
void rclone_move(struct rclone_job *job, enum rclone_verb verb, const GPtrArray *names,
                 uint64_t bytes);

/* Returns DONE or FAILED once, and the job is idle again. A listing is added to `files` (files.h),
 * which is NULL for other jobs. */
enum rclone_state rclone_poll(struct rclone_job *job, GHashTable *files);
/* Wait for its end. False: it has failed. */
MUST_CHECK bool rclone_wait(struct rclone_job *job, GHashTable *files);
void rclone_cancel(struct rclone_job *job);

#endif
