/* What the files of a unit say (systemd.unit(5)): its own, those in NAME.d, and its template's. A
 * script in /etc/init.d that has no unit counts as one. Sections are not told apart, but those
 * called X-... are ignored. A unit is read whole, or it is UNIT_BAD and does not start. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_H

#include "objects/programs/systemctl/pool.h"

#define UNIT_TYPES "service target timer socket path mount automount swap device slice scope"
#define UNIT_GENERATED "/run/systemd/generator"

enum unit_load { UNIT_LOADED, UNIT_NOT_FOUND, UNIT_MASKED, UNIT_BAD };

struct unit {
    const char *name; /* with its kind behind it; of an alias the name that it stands for */
    const char *path; /* "": there is none */
    enum unit_load load;
    struct list files;    /* all that were read */
    struct list settings; /* KEY=VALUE, in their order */
    struct list warnings; /* sentences about malformed lines */
    const char *fault;    /* a sentence why it is UNIT_BAD */
};

/* `name` with `.service`, if it names no kind. NULL: no unit can be called so. */
const char *unit_name(const char *name);
/* `name`: of unit_name. */
struct unit unit_read(const char *name);
bool unit_is_service(const struct unit *unit);
bool unit_is_script(const struct unit *unit);
/* Is its file below /lib or /usr/lib? */
bool unit_is_packaged(const struct unit *unit);
/* The names of all that have a file. */
struct list unit_names(void);

/* The last value of a key, with specifiers as %i filled in. */
const char *unit_value(const struct unit *unit, const char *key, const char *otherwise);
bool unit_says_yes(const struct unit *unit, const char *key);
/* All values since the last empty one; the words of all these. */
struct list unit_values(const struct unit *unit, const char *key);
struct list unit_words(const struct unit *unit, const char *key);
/* The words of `key`, and the names in the unit's folders NAME.`ending`. */
struct list unit_others(const struct unit *unit, const char *key, const char *ending);

/* The commands of all Exec lines with this key. */
struct list unit_commands(const struct unit *unit, const char *key);
/* Type=, or its default. */
const char *unit_type(const struct unit *unit);
bool unit_can_reload(const struct unit *unit);

/* `text` with its specifiers filled in. */
char *unit_expand(const struct unit *unit, const char *text);
/* The letter of the first specifier that is not filled in, or 0. */
char unit_unknown_specifier(const char *text);

#endif
