#include "objects/linux/services/systemctl/unit.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "objects/linux/services/places.h"
#include "objects/linux/services/systemctl/limits.h"
#include "objects/linux/services/systemctl/words.h"

#define SCRIPTS "/etc/init.d/"

/* The first that has a name counts. */
static const char *const folders[] = {SERVICES_UNITS,        "/run/systemd/system",
                                      UNIT_GENERATED,        "/usr/local/lib/systemd/system",
                                      "/lib/systemd/system", "/usr/lib/systemd/system"};
#define FOLDERS (sizeof folders / sizeof *folders)

/* --- Names ------------------------------------------------------------------------------------ */

const char *unit_name(const char *name)
{
    size_t bytes =
        strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789:_.@\\-");
    const char *dot = strrchr(name, '.');
    if (bytes == 0 || name[bytes] != 0 || bytes > UNIT_NAME_BYTES_MAX || name[0] == '.')
        return NULL;
    bool has_kind =
        dot != NULL && text_is_one_of(dot + 1, "service target timer socket path mount slice");
    return has_kind ? name : text_of("%s.service", name);
}

static const char *stem_of(const char *name)
{
    return text_of("%.*s", (int)(strrchr(name, '.') - name), name);
}

static const char *instance_of(const char *name)
{
    const char *at = strchr(stem_of(name), '@');
    return at == NULL ? "" : at + 1;
}

/* Of a name with `@`, with another instance; others stay. */
static const char *with_instance(const char *name, const char *instance)
{
    const char *at = strchr(name, '@');
    return at == NULL ? name
                      : text_of("%.*s@%s%s", (int)(at - name), name, instance, strrchr(name, '.'));
}

bool unit_is_service(const struct unit *unit)
{
    return text_ends(unit->name, ".service");
}

bool unit_is_script(const struct unit *unit)
{
    return text_begins(unit->path, SCRIPTS);
}

static int compare_texts(const void *one, const void *other)
{
    return strcmp(*(char *const *)one, *(char *const *)other);
}

/* The names that match in any of the folders, in their order. */
static struct list names_like(const char *pattern)
{
    struct list names = {0};
    for (size_t i = 0; i < FOLDERS; i++) {
        struct list paths = list_of_paths(text_of("%s/%s", folders[i], pattern));
        for (size_t at = 0; at < paths.count; at++) {
            if (!list_has(&names, path_name(paths.items[at])))
                list_add(&names, path_name(paths.items[at]));
        }
    }
    if (names.count > 0)
        qsort(names.items, names.count, sizeof *names.items, compare_texts);
    return names;
}

struct list unit_names(void)
{
    return names_like("*.service");
}

/* --- Files ------------------------------------------------------------------------------------ */

static const char *find_file(const char *name)
{
    for (size_t i = 0; i < FOLDERS; i++) {
        const char *path = text_of("%s/%s", folders[i], name);
        if (access(path, F_OK) == 0)
            return path;
    }
    return NULL;
}

static char *trimmed(char *text)
{
    text += strspn(text, " \t");
    for (size_t bytes = strlen(text); bytes > 0 && strchr(" \t\r", text[bytes - 1]); bytes--)
        text[bytes - 1] = 0;
    return text;
}

static void read_settings(struct unit *unit, const char *path)
{
    char *rest = text_of_file(path), *line, *begun = text_of("%s", "");
    list_add(&unit->files, path);
    while ((line = strsep(&rest, "\n")) != NULL) {
        line = trimmed(line);
        if (*line == '#' || *line == ';')
            continue;
        line = text_of("%s%s", begun, line);
        if (text_ends(line, "\\")) {
            line[strlen(line) - 1] = ' ';
            begun = line;
            continue;
        }
        begun[0] = 0;
        char *key = strsep(&line, "=");
        if (line != NULL)
            list_add(&unit->settings, text_of("%s=%s", trimmed(key), trimmed(line)));
    }
}

static void read_additions(struct unit *unit, const char *name)
{
    struct list names = names_like(text_of("%s.d/*.conf", name));
    for (size_t i = 0; i < names.count; i++) {
        const char *path = find_file(text_of("%s.d/%s", name, names.items[i]));
        if (path != NULL)
            read_settings(unit, path);
    }
}

static void take_script(struct unit *unit)
{
    const char *path = text_of(SCRIPTS "%s", stem_of(unit->name));
    if (!unit_is_service(unit) || access(path, X_OK) != 0)
        return;
    unit->path = path;
    unit->load = UNIT_LOADED;
    words_add(&unit->settings, "Type=forking RemainAfterExit=yes KillMode=process Restart=no");
    list_add(&unit->settings, text_of("Description=%s", path));
    list_add(&unit->settings, text_of("ExecStart=%s start", path));
    list_add(&unit->settings, text_of("ExecStop=%s stop", path));
    list_add(&unit->settings, text_of("ExecReload=%s force-reload", path));
}

struct unit unit_read(const char *name)
{
    char real[PATH_MAX];
    struct unit unit = {.name = name, .path = "", .load = UNIT_NOT_FOUND};
    const char *path = find_file(name);
    path = path == NULL ? find_file(with_instance(name, "")) : path;
    if (path == NULL || realpath(path, real) == NULL) {
        take_script(&unit);
        return unit;
    }
    if (strcmp(real, "/dev/null") == 0)
        return (struct unit){.name = name, .path = path, .load = UNIT_MASKED};
    unit.path = text_of("%s", real);
    unit.load = UNIT_LOADED;
    const char *own = path_name(unit.path);
    if (unit_name(own) == own && find_file(own) != NULL)
        unit.name = with_instance(own, instance_of(name));
    read_settings(&unit, unit.path);
    if (*instance_of(unit.name) != 0)
        read_additions(&unit, with_instance(unit.name, ""));
    read_additions(&unit, unit.name);
    return unit;
}

/* --- Values ----------------------------------------------------------------------------------- */

/* In names a dash stands for a slash, and \xNN for what else they cannot have. */
static const char *unescaped(const char *text)
{
    struct list words = {0};
    char *path = text_of("%s", text);
    for (char *dash = path; (dash = strchr(dash, '-')) != NULL;)
        *dash = '/';
    words_add(&words, path);
    return words.count == 0 ? "" : words.items[0];
}

static const char *specified(const struct unit *unit, char letter)
{
    static const char *const fixed[] = {"%%",    "t/run", "S/var/lib", "C/var/cache", "L/var/log",
                                        "E/etc", "T/tmp", "V/var/tmp", "h/root",      "uroot",
                                        "U0",    "groot", "G0"};
    char host[HOST_NAME_MAX + 1] = "";
    const char *stem = stem_of(unit->name);
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++) {
        if (fixed[i][0] == letter)
            return fixed[i] + 1;
    }
    switch (letter) {
    case 'n':
        return unit->name;
    case 'N':
        return stem;
    case 'p':
        return text_of("%.*s", (int)strcspn(stem, "@"), stem);
    case 'i':
        return instance_of(unit->name);
    case 'I':
        return unescaped(instance_of(unit->name));
    case 'H':
    case 'l':
        (void)gethostname(host, sizeof host - 1);
        return text_of("%s", host);
    default:
        return text_of("%%%c", letter);
    }
}

/* Into `made`, unless that is NULL. Returns its bytes. */
static size_t fill_in(const struct unit *unit, const char *value, char *made)
{
    size_t bytes = 0;
    while (*value != 0) {
        bool is_specifier = value[0] == '%' && value[1] != 0;
        size_t mark = pool_mark();
        const char *piece = is_specifier ? specified(unit, value[1]) : value;
        size_t count = is_specifier ? strlen(piece) : 1;
        for (size_t i = 0; i < count && made != NULL; i++)
            made[bytes + i] = piece[i];
        pool_back_to(mark);
        bytes += count;
        value += is_specifier ? 2 : 1;
    }
    return bytes;
}

struct list unit_values(const struct unit *unit, const char *key)
{
    struct list values = {0};
    size_t bytes = strlen(key);
    for (size_t i = 0; i < unit->settings.count; i++) {
        const char *setting = unit->settings.items[i];
        if (!text_begins(setting, key) || setting[bytes] != '=')
            continue;
        char *value = pool_take(fill_in(unit, setting + bytes + 1, NULL) + 1);
        if (fill_in(unit, setting + bytes + 1, value) == 0)
            values = (struct list){0};
        else
            list_add(&values, value);
    }
    return values;
}

const char *unit_value(const struct unit *unit, const char *key, const char *otherwise)
{
    struct list values = unit_values(unit, key);
    return values.count == 0 ? otherwise : values.items[values.count - 1];
}

bool unit_says_yes(const struct unit *unit, const char *key)
{
    return text_is_one_of(unit_value(unit, key, "no"), "yes true on 1");
}

struct list unit_words(const struct unit *unit, const char *key)
{
    struct list values = unit_values(unit, key), words = {0};
    for (size_t i = 0; i < values.count; i++)
        words_add(&words, values.items[i]);
    return words;
}

struct list unit_others(const struct unit *unit, const char *key, const char *ending)
{
    struct list others = names_like(text_of("%s.%s/*", unit->name, ending));
    struct list named = unit_words(unit, key);
    for (size_t i = 0; i < named.count; i++)
        list_add(&others, named.items[i]);
    return others;
}

/* --- Conditions ------------------------------------------------------------------------------- */

/* Of hardware and kernels a world has nothing, as a container; what is not known holds. */
static bool holds(const char *kind, const char *value)
{
    struct stat facts = {.st_mode = 0};
    bool is_not = *value == '!';
    value += is_not;
    bool is_there = stat(value, &facts) == 0;
    if (strcmp(kind, "PathExists") == 0)
        return is_there != is_not;
    if (strcmp(kind, "PathExistsGlob") == 0)
        return (list_of_paths(value).count > 0) != is_not;
    if (strcmp(kind, "PathIsDirectory") == 0)
        return S_ISDIR(facts.st_mode) != is_not;
    if (strcmp(kind, "DirectoryNotEmpty") == 0)
        return (list_of_paths(text_of("%s/*", value)).count > 0) != is_not;
    if (strcmp(kind, "FileNotEmpty") == 0)
        return (is_there && facts.st_size > 0) != is_not;
    if (strcmp(kind, "FileIsExecutable") == 0)
        return (S_ISREG(facts.st_mode) && (facts.st_mode & 0111) != 0) != is_not;
    if (strcmp(kind, "Capability") == 0)
        return text_is_one_of(value, "CAP_SYS_MODULE CAP_SYS_RAWIO CAP_SYS_TIME") == is_not;
    if (strcmp(kind, "Virtualization") == 0)
        return text_is_one_of(value, "container yes true") != is_not;
    return true;
}

const char *unit_unmet(const struct unit *unit)
{
    const char *unmet_choice = NULL; /* of those behind a bar one must hold */
    bool chosen = false;
    for (size_t i = 0; i < unit->settings.count; i++) {
        const char *setting = unit->settings.items[i];
        const char *key = text_of("%.*s", (int)strcspn(setting, "="), setting);
        size_t before = text_begins(key, "Condition") ? 9 : text_begins(key, "Assert") ? 6 : 0;
        struct list values = before == 0 ? (struct list){0} : unit_values(unit, key);
        for (size_t at = 0; at < values.count; at++) {
            bool is_choice = values.items[at][0] == '|';
            if (holds(key + before, values.items[at] + is_choice))
                chosen = chosen || is_choice;
            else if (is_choice)
                unmet_choice = text_of("%s=%s", key, values.items[at]);
            else
                return text_of("%s=%s", key, values.items[at]);
        }
    }
    return chosen ? NULL : unmet_choice;
}
