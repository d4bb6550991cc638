/* What is known of a service: how it is, in SERVICES_STATE, and what it said, in SERVICES_LOGS.
 *
 * Its keeper writes both; the world adds syslog messages to the log.
 * A keeper holds a lock for as long as it lives, and a second one while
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

/* How a start, or the run behind it, ended. The numbers are stored. */
enum end {
    END_WELL,
    END_CODE,
    END_ASKED_SIGNAL,
    END_SIGNAL,
    END_TIMEOUT,
    END_PROTOCOL,
    END_SKIPPED
};

struct record {
    enum phase phase;
    bool failed;  /* the last start did, or the run behind it */
    pid_t main;   /* 0: none is known */
    pid_t keeper; /* 0: there is none */
    unsigned restarts;
    time_t since;
    time_t active_since; /* when it last became active; 0: never */
    enum end end;
    int main_status; /* of the last main process, as waitpid tells it */
};

struct record record_read(const char *name);
/* As systemd calls them: `active`, `failed` and the like; `running`, `dead` and the like. */
const char *record_state(const struct record *record);
const char *record_substate(const struct record *record);
/* `success`, `exit-code`, `timeout` and the like. */
const char *record_result(const struct record *record);
bool record_is_active(const struct record *record);
/* The names of all that were ever started. */
struct list record_names(void);
/* Until the start that is under way has ended, if one is. */
void record_await_start(const char *name);
/* Of one without a keeper: it has not failed. */
void record_forget(const char *name);
const char *record_path(const char *name, const char *ending);

/* A target has no keeper. Those that a machine passes while it boots are always active. */
bool record_is_boot_target(const char *name);
void record_set_target(const char *name, bool is_active);

/* --- For keepers --- */

/* Be the service's keeper, and let it be starting. False: there is another one. */
bool record_claim(const char *name);
/* Likewise in place of `keeper`, which is killed. Readers see one of the two at all times. */
bool record_take_over(const char *name, pid_t keeper);
void record_write(const char *name, struct record *record, enum phase phase);

/* --- The log: the last SERVICES_LOG_BYTES to twice as many --- */

void log_add(const char *name, const char *text, size_t bytes);
/* A line of the keeper's own, with the time. */
void log_note(const char *name, const char *sentence);
/* Its last lines, or all (SIZE_MAX), to `descriptor`. False: there is no log. */
bool log_print(const char *name, size_t lines, int descriptor);

#endif
