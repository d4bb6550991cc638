/* What people and scripts ask about services, in systemd's words and with its exit codes. `name`: of
 * unit_name. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_TELL_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_TELL_H

#include "objects/programs/systemctl/pool.h"

enum { TELL_NOT_ACTIVE = 3 };
/* As `eidolon log --service` ends for a name that is none. */
enum { TELL_NO_SUCH_SERVICE = 6 };

/* Which units a list has. An empty member selects all. */
struct selection {
    struct list patterns, types, states;
    bool with_inactive;
};

/* With the last `lines` of its log. */
int tell_status(const char *name, size_t lines);
int tell_is_active(const char *name);
int tell_is_failed(const char *name);
int tell_is_enabled(const char *name);
int tell_files(const char *name);
/* All properties if none is wanted; `bare`: values without their names. Fails if a wanted one is
 * not known. */
int tell_properties(const char *name, const struct list *wanted, bool bare);
/* Its last lines; SIZE_MAX: all. */
int tell_log(const char *name, size_t lines);

int tell_units(const struct selection *selection);
/* Fails if there are patterns, and none matches. */
int tell_unit_files(const struct selection *selection);
/* `waits`: until the services of the birth have started. */
int tell_system(bool waits);

#endif
