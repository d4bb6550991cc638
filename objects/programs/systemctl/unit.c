#include "objects/programs/systemctl/unit.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/unit_syntax.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

#define SCRIPTS "/etc/init.d/"
#define YES "1 yes y true t on" /* in any case */
#define NO "0 no n false f off"

/* The first that has a name counts. */
static const char *const folders[] = {SERVICES_UNITS,        SERVICES_RUNTIME_UNITS,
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

/* A name that leads nowhere counts, too: the next directory's unit may name another user. */
static const char *find_file(const char *name)
{
    struct stat facts;
    for (size_t i = 0; i < FOLDERS; i++) {
        const char *path = text_of("%s/%s", folders[i], name);
        if (lstat(path, &facts) == 0 || (errno != ENOENT && errno != ENOTDIR))
            return path;
    }
    return NULL;
}

static bool is_alias(const struct unit *unit, const char *name)
{
    char real[PATH_MAX];
    const char *instance = instance_of(name);
    if (*instance != 0 && strcmp(instance, instance_of(unit->name)) != 0)
        return false;
    const char *path = find_file(name);
    path = path == NULL ? find_file(with_instance(name, "")) : path;
    return path != NULL && realpath(path, real) != NULL && strcmp(real, unit->path) == 0;
}

/* The names of the unit's drop-in directories, the most specific first (systemd.unit(5)): its own,
 * its template's, those of its aliases and of its prefixes up to a dash, and that of its type. */
static const char *name_drop_in_directories(const struct unit *unit, struct list *names)
{
    const char *type = strrchr(unit->name, '.'), *fault = NULL;
    struct list present = {0};
    list_add(names, text_of("%s.d", unit->name));
    if (*instance_of(unit->name) != 0)
        list_add(names, text_of("%s.d", with_instance(unit->name, "")));
    for (size_t i = 0; i < FOLDERS && fault == NULL; i++)
        fault = list_add_entries(&present, folders[i], text_of("%s.d", type));
    for (size_t i = 0; i < present.count; i++) {
        size_t mark = pool_mark();
        bool counts =
            !list_has(names, present.items[i]) && is_alias(unit, stem_of(present.items[i]));
        pool_back_to(mark);
        if (counts)
            list_add(names, present.items[i]);
    }
    for (size_t bytes = strcspn(stem_of(unit->name), "@"); bytes > 1; bytes--) {
        if (unit->name[bytes - 1] == '-')
            list_add(names, text_of("%.*s%s.d", (int)bytes, unit->name, type));
    }
    list_add(names, text_of("%s.d", type + 1));
    return fault;
}

static int compare_file_names(const void *one, const void *other)
{
    return strcmp(path_name(*(char *const *)one), path_name(*(char *const *)other));
}

/* Of several with one file name the first counts. Those of the type yield to all others. */
static const char *read_drop_ins(struct unit *unit)
{
    struct list directories = {0}, names = {0}, paths = {0};
    const char *fault = name_drop_in_directories(unit, &directories);
    const size_t own = directories.count - 1;
    list_add(&names, SERVICES_HANDOVER); /* it is for older programs */
    for (size_t i = 0; i < FOLDERS * (own + 1) && fault == NULL; i++) {
        bool is_own = i < FOLDERS * own;
        const char *directory = text_of("%s/%s", folders[is_own ? i / own : i % FOLDERS],
                                        directories.items[is_own ? i % own : own]);
        size_t known = names.count;
        fault = list_add_entries(&names, directory, ".conf");
        for (; known < names.count; known++)
            list_add(&paths, text_of("%s/%s", directory, names.items[known]));
    }
    if (paths.count > 0)
        qsort(paths.items, paths.count, sizeof *paths.items, compare_file_names);
    for (size_t i = 0; i < paths.count && fault == NULL; i++)
        fault = unit_syntax_read(unit, paths.items[i]);
    return fault;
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

/* Returns NULL, or why it cannot be read. */
static const char *read_main_file(struct unit *unit, const char *path)
{
    char real[PATH_MAX];
    struct stat facts;
    unit->path = path;
    if (realpath(path, real) == NULL || stat(real, &facts) != 0)
        return text_of("cannot read %s: %s", path, strerror(errno));
    if (strcmp(real, "/dev/null") == 0 || (S_ISREG(facts.st_mode) && facts.st_size == 0)) {
        unit->load = UNIT_MASKED;
        return NULL;
    }
    unit->path = text_of("%s", real);
    unit->load = UNIT_LOADED;
    const char *own = path_name(unit->path);
    if (unit_name(own) == own && find_file(own) != NULL)
        unit->name = with_instance(own, instance_of(unit->name));
    return unit_syntax_read(unit, unit->path);
}

/* The last value of a key as it is written. NULL: there is none. */
static const char *written_value(const struct unit *unit, const char *key)
{
    for (size_t i = unit->settings.count; i > 0; i--) {
        const char *setting = unit->settings.items[i - 1];
        if (text_begins(setting, key) && setting[strlen(key)] == '=')
            return setting + strlen(key) + 1;
    }
    return NULL;
}

static bool is_word_of(const char *value, const char *words)
{
    char *lower = text_of("%s", value);
    for (char *at = lower; *at != 0; at++)
        *at = (char)tolower((unsigned char)*at);
    return text_is_one_of(lower, words);
}

/* Returns NULL, or why systemd would refuse the service, too. */
static const char *check_service(const struct unit *unit)
{
    static const char *const keys[] = {"User", "Group"};
    const char *dynamic = written_value(unit, "DynamicUser");
    if (dynamic != NULL && !is_word_of(dynamic, YES " " NO))
        return text_of("DynamicUser=%.80s is neither yes nor no", dynamic);
    bool is_template = strstr(unit->name, "@.") != NULL;
    for (size_t i = 0; i < sizeof keys / sizeof *keys && !is_template; i++) {
        const char *written = written_value(unit, keys[i]);
        if (written != NULL && *written != 0 && unit_value(unit, keys[i], NULL) == NULL)
            return text_of("%s=%.80s names nobody", keys[i], written);
    }
    bool needs_no_start = strcmp(unit_value(unit, "Type", "oneshot"), "oneshot") == 0 &&
                          (unit_value(unit, "ExecStop", NULL) != NULL ||
                           unit_value(unit, "SuccessAction", NULL) != NULL);
    if (!needs_no_start && unit_value(unit, "ExecStart", NULL) == NULL)
        return text_of("%s has no ExecStart=", unit->path);
    return NULL;
}

struct unit unit_read(const char *name)
{
    struct unit unit = {.name = name, .path = "", .load = UNIT_NOT_FOUND};
    const char *path = find_file(name);
    path = path == NULL ? find_file(with_instance(name, "")) : path;
    if (path == NULL)
        take_script(&unit);
    else
        unit.fault = read_main_file(&unit, path);
    if (unit.fault == NULL && unit.load == UNIT_LOADED)
        unit.fault = read_drop_ins(&unit);
    if (unit.fault == NULL && unit.load == UNIT_LOADED && unit_is_service(&unit))
        unit.fault = check_service(&unit);
    if (unit.fault != NULL)
        unit.load = UNIT_BAD;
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
    return is_word_of(unit_value(unit, key, "no"), YES);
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
