/* The query subcommands (status, show, cat, list-units, ...), with systemd's wording and exit
 * codes. `name` comes from unit_name. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_REPORT_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_REPORT_H

#include "objects/programs/common/pool.h"

enum { REPORT_NOT_ACTIVE = 3 };
/* The exit code of `eidolon log --service` for an unknown service. */
enum { REPORT_NO_SUCH_SERVICE = 6 };

/* A filter for unit listings. An empty member selects all. */
struct selection {
    struct list patterns, types, states;
    bool with_inactive;
};

/* Prints the status, and the last `lines` of the log. */
int report_status(const char *name, size_t lines);
int report_is_active(const char *name);
int report_is_failed(const char *name);
int report_is_enabled(const char *name);
int report_files(const char *name);
/* Prints the `wanted` properties, or all if that is empty. `bare`: values only. Fails on an unknown
 * property. */
int report_properties(const char *name, const struct list *wanted, bool bare);
/* Prints the last `lines`; SIZE_MAX: all. */
int report_log(const char *name, size_t lines);

int report_units(const struct selection *selection);
/* Fails if there are patterns, and none matches. */
int report_unit_files(const struct selection *selection);
/* `is-system-running`. `waits`: until the boot's services have started. */
int report_system(bool waits);

#endif
