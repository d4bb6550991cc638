/* Starting and stopping units, with those that belong to them. Each returns when it is done, with
 * the exit code of systemctl, and says what went wrong. `name`: of unit_name. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_JOBS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_JOBS_H

enum { JOB_NO_SUCH_UNIT = 5 };

/* With the services that it wants or requires, in the order of After= and Before=. */
int job_start(const char *name);
/* With those that are part of it, or require it. */
int job_stop(const char *name);
int job_restart(const char *name);
int job_reload(const char *name);
int job_signal(const char *name, int number);

/* Let the system's generators write their units anew. */
int job_generate(void);
/* At the world's birth: `name`, a service or a target; nothing if that is masked. */
int job_boot(const char *name);

#endif
