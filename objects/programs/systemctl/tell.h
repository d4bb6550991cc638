/* What people and scripts ask about services, in systemd's words and with its exit codes. `name`: of
 * unit_name. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_TELL_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_TELL_H

#include "objects/programs/systemctl/pool.h"

/* As `eidolon log --service` ends for a name that is none. */
enum { TELL_NO_SUCH_SERVICE = 6 };

int tell_status(const char *name);
int tell_is_active(const char *name);
int tell_is_failed(const char *name);
int tell_is_enabled(const char *name);
int tell_files(const char *name);
/* All properties if none is wanted; `bare`: values without their names. */
int tell_properties(const char *name, const struct list *wanted, bool bare);
/* Its last lines; 0: all. */
int tell_log(const char *name, size_t lines);

/* `state`: only those in it; NULL: all. */
int tell_services(const char *state);
int tell_unit_files(void);
/* `waits`: until the services of the birth have started. */
int tell_system(bool waits);

#endif
