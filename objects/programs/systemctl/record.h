/* What is known of a service: how it is, in SERVICES_STATE, and what it said, in SERVICES_LOGS.
 *
 * Only its keeper writes both. That one holds a lock for as long as it lives, and a second one while
 * the service starts: so nobody believes a keeper that was killed, and waiting needs no polling.
 * Only root can open the locks, as a reader could hold them; others go by the keeper's pid.
 * Keepers of earlier releases run beside this program after `upgrade`: files and locks stay as
 * they are. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_RECORD_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>
#include <time.h>

#include "objects/programs/systemctl/pool.h"

enum phase { PHASE_DEAD, PHASE_STARTS, PHASE_RUNS, PHASE_EXITED, PHASE_STOPS, PHASE_PAUSES };

struct record {
    enum phase phase;
    bool failed;  /* the last start did, or the run behind it */
    pid_t main;   /* 0: none is known */
    pid_t keeper; /* 0: there is none */
    unsigned restarts;
    time_t since;
};

struct record record_read(const char *name);
/* As systemd calls them: `active`, `failed` and the like; `running`, `dead` and the like. */
const char *record_state(const struct record *record);
const char *record_substate(const struct record *record);
bool record_is_active(const struct record *record);
/* The names of all that were ever started. */
struct list record_names(void);
/* Until the start that is under way has ended, if one is. */
void record_await_start(const char *name);
/* Of one without a keeper: it has not failed. */
void record_forget(const char *name);
const char *record_path(const char *name, const char *ending);

/* --- For keepers --- */

/* Be the service's keeper, and let it be starting. False: there is another one. */
bool record_claim(const char *name);
/* Likewise in place of `keeper`, which is killed. Readers see one of the two at all times. */
bool record_take_over(const char *name, pid_t keeper);
void record_write(const char *name, struct record *record, enum phase phase);

/* --- The log: the last LOG_BYTES to twice as many --- */

void log_add(const char *name, const char *text, size_t bytes);
/* A line of the keeper's own, with the time. */
void log_note(const char *name, const char *sentence);
/* Its last lines, or all (0), to `descriptor`. False: there is no log. */
bool log_print(const char *name, size_t lines, int descriptor);

#endif
