/* A service's state file (in SERVICES_STATE) and log (in SERVICES_LOGS).
 *
 * Its supervisor writes both; the world adds syslog messages to the log. A supervisor holds one
 * lock for its lifetime, and a second while the service starts. So stale state is detected, and
 * waiting needs no polling. Only root can open the locks, as a reader could hold them; other users
 * check the supervisor's pid. Supervisors of earlier releases keep running after `upgrade`, so
 * files and locks must stay compatible. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_RECORD_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>
#include <time.h>

#include "objects/programs/common/pool.h"

enum phase { PHASE_DEAD, PHASE_STARTS, PHASE_RUNS, PHASE_EXITED, PHASE_STOPS, PHASE_PAUSES };

/* The result of a start or the following run. The numbers are stored. */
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
    bool failed;      /* the last start or run failed */
    pid_t main;       /* 0: none is known */
    pid_t supervisor; /* 0: there is none */
    unsigned restarts;
    time_t since;
    time_t active_since; /* when it last became active; 0: never */
    enum end end;
    int main_status; /* the wait status of the last main process */
};

struct record record_read(const char *name);
/* systemd's ActiveState (`active`, `failed`, ...) and SubState (`running`, `dead`, ...). */
const char *record_state(const struct record *record);
const char *record_substate(const struct record *record);
/* systemd's Result (`success`, `exit-code`, `timeout`, ...). */
const char *record_result(const struct record *record);
bool record_is_active(const struct record *record);
/* The names of all units that were ever started. */
struct list record_names(void);
/* Waits for a start in progress, if any, to finish. */
void record_await_start(const char *name);
/* Clears the state of a unit without a supervisor, as `reset-failed`. */
void record_forget(const char *name);
const char *record_path(const char *name, const char *ending);

/* A target has no supervisor. Those reached during boot are always active. */
bool record_is_boot_target(const char *name);
void record_set_target(const char *name, bool is_active);

/* --- For supervisors --- */

/* Takes the supervisor's lock and the start lock. False: there is another supervisor. */
bool record_claim(const char *name);
/* Kills `keeper` and takes its locks. Readers always see one of the two supervisors. */
bool record_take_over(const char *name, pid_t supervisor);
void record_write(const char *name, struct record *record, enum phase phase);

/* --- The log: the last SERVICES_LOG_BYTES to twice as many --- */

void log_add(const char *name, const char *text, size_t bytes);
/* Logs a timestamped message from the supervisor. */
void log_note(const char *name, const char *sentence);
/* Prints the last `lines` (SIZE_MAX: all) to `descriptor`. False: there is no log. */
bool log_print(const char *name, size_t lines, int descriptor);

/* Have the world count the failed units again. */
void record_note_failures(void);

#endif
