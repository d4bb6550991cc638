/* Starts and stops units with their dependencies. Each function waits for completion, prints
 * errors, and returns systemctl's exit code. `name` comes from unit_name. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_JOBS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_JOBS_H

enum { JOB_NO_SUCH_UNIT = 5 };

/* Also starts its Wants= and Requires=, ordered by After= and Before=. */
int job_start(const char *name);
/* Also stops units that are part of it or require it. */
int job_stop(const char *name);
int job_restart(const char *name);
int job_reload(const char *name);
int job_signal(const char *name, int number);

/* Reruns the system's unit generators. */
int job_generate(void);
/* Starts the service or target `name` at boot, unless it is masked. */
int job_boot(const char *name);

#endif
