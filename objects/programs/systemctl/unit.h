/* Loads a unit (systemd.unit(5)) from its file, its drop-ins in NAME.d, and its template. A script
 * in /etc/init.d without a unit counts as one. Sections are not distinguished, but X-... sections
 * are ignored. A unit that cannot be read completely is UNIT_BAD, and does not start. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_UNIT_H

#include "objects/programs/common/pool.h"

#define UNIT_TYPES "service target timer socket path mount automount swap device slice scope"
#define UNIT_GENERATED "/run/systemd/generator"
/* Where systemd stores what `systemctl set-property` and `systemd-run` tell it. */
#define UNIT_PROPERTIES "/etc/systemd/system.control"
#define UNIT_RUNTIME_PROPERTIES "/run/systemd/system.control"
#define UNIT_TRANSIENT "/run/systemd/transient"
/* The generator's drop-in that turns PrivateUsers= off. It is not read here. */
#define UNIT_NO_USERS "00-eidolon-users.conf"

enum unit_load { UNIT_LOADED, UNIT_NOT_FOUND, UNIT_MASKED, UNIT_BAD };

struct unit {
    const char *name; /* with the type suffix; aliases are resolved */
    const char *path; /* "": there is none */
    enum unit_load load;
    struct list files;        /* all that were read */
    struct list settings;     /* KEY=VALUE, in their order */
    struct list own_settings; /* those that no package's file has */
    struct list warnings;     /* about malformed lines */
    const char *fault;        /* why it is UNIT_BAD */
    bool is_incomplete;       /* the fault is that a file cannot be read */
};

/* Appends `.service` if `name` has no type suffix. NULL: the name is invalid. */
const char *unit_name(const char *name);
/* `name` comes from unit_name. */
struct unit unit_read(const char *name);
bool unit_is_service(const struct unit *unit);
bool unit_is_script(const struct unit *unit);
/* Is its file, or that at `path`, below /lib or /usr/lib? */
bool unit_path_is_packaged(const char *path);
bool unit_is_packaged(const struct unit *unit);
/* The names of all units that have a file. */
struct list unit_names(void);

/* The last value of a key, with specifiers such as %i expanded. */
const char *unit_value(const struct unit *unit, const char *key, const char *otherwise);
bool unit_says_yes(const struct unit *unit, const char *key);
/* All values since the last empty assignment. The second splits them into words. */
struct list unit_values(const struct unit *unit, const char *key);
struct list unit_words(const struct unit *unit, const char *key);
/* Dependencies: the words of `key`, and the entries of the directories NAME.`ending`. */
struct list unit_others(const struct unit *unit, const char *key, const char *ending);

/* The commands of all Exec lines with this key. */
struct list unit_commands(const struct unit *unit, const char *key);
/* Type=, or its default. */
const char *unit_type(const struct unit *unit);
bool unit_can_reload(const struct unit *unit);

/* Expands the specifiers in `text`. */
char *unit_expand(const struct unit *unit, const char *text);
/* The character of the first unsupported specifier, or 0. */
char unit_unknown_specifier(const char *text);

#endif
