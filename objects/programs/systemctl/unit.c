#include "objects/programs/systemctl/unit.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/unit_support.h"
#include "objects/programs/systemctl/unit_syntax.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

#define SCRIPTS "/etc/init.d/"

/* The first that has a name counts. */
static const char *const search_path[] = {UNIT_PROPERTIES,
                                          UNIT_RUNTIME_PROPERTIES,
                                          UNIT_TRANSIENT,
                                          SERVICES_UNITS,
                                          SERVICES_RUNTIME_UNITS,
                                          UNIT_GENERATED,
                                          "/usr/local/lib/systemd/system",
                                          "/lib/systemd/system",
                                          "/usr/lib/systemd/system"};
#define DIRECTORIES (sizeof search_path / sizeof *search_path)

/* --- Names ------------------------------------------------------------------------------------ */

const char *unit_name(const char *name)
{
    size_t bytes =
        strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789:_.@\\-");
    const char *dot = strrchr(name, '.');
    if (bytes == 0 || name[bytes] != 0 || bytes > UNIT_NAME_BYTES_MAX || name[0] == '.')
        return NULL;
    bool has_kind = dot != NULL && text_is_one_of(dot + 1, UNIT_TYPES);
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

bool unit_path_is_packaged(const char *path)
{
    return text_begins(path, "/lib/") || text_begins(path, "/usr/lib/");
}

bool unit_is_packaged(const struct unit *unit)
{
    return unit_path_is_packaged(unit->path);
}

static int compare_texts(const void *one, const void *other)
{
    return strcmp(*(char *const *)one, *(char *const *)other);
}

/* The sorted names that match in any unit directory. */
static struct list names_like(const char *pattern)
{
    struct list names = {0};
    for (size_t i = 0; i < DIRECTORIES; i++) {
        struct list paths = list_of_paths(text_of("%s/%s", search_path[i], pattern));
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
    struct list files = names_like("*.*"), names = {0};
    for (size_t i = 0; i < files.count; i++) {
        if (unit_name(files.items[i]) == files.items[i])
            list_add(&names, files.items[i]);
    }
    return names;
}

/* --- Files ------------------------------------------------------------------------------------ */

/* A name that leads nowhere counts, too: the next directory's unit may name another user. */
static const char *find_file(const char *name)
{
    struct stat facts;
    for (size_t i = 0; i < DIRECTORIES; i++) {
        const char *path = text_of("%s/%s", search_path[i], name);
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
    for (size_t i = 0; i < DIRECTORIES && fault == NULL; i++)
        fault = list_add_entries(&present, search_path[i], text_of("%s.d", type));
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

/* Of several with one file name the first counts. Those of the type yield to all others. */
static const char *read_drop_ins(struct unit *unit)
{
    struct list directories = {0}, names = {0}, paths = {0};
    const char *fault = name_drop_in_directories(unit, &directories);
    const size_t own = directories.count - 1;
    list_add(&names, SERVICES_HANDOVER); /* it is for older programs */
    list_add(&names, UNIT_NO_USERS);
    for (size_t i = 0; i < DIRECTORIES * (own + 1) && fault == NULL; i++) {
        bool is_own = i < DIRECTORIES * own;
        const char *directory = text_of("%s/%s", search_path[is_own ? i / own : i % DIRECTORIES],
                                        directories.items[is_own ? i % own : own]);
        size_t known = names.count;
        fault = list_add_entries(&names, directory, ".conf");
        for (; known < names.count; known++)
            list_add(&paths, text_of("%s/%s", directory, names.items[known]));
    }
    list_sort_by_name(&paths);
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

/* Returns NULL, or why the service is refused. */
static const char *check_service(const struct unit *unit)
{
    static const char *const keys[] = {"User", "Group"};
    const char *dynamic = written_value(unit, "DynamicUser");
    if (dynamic != NULL && !words_say_yes(dynamic) && !words_say_no(dynamic))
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
    const size_t commands = unit_commands(unit, "ExecStart").count;
    if (!needs_no_start && commands == 0)
        return text_of("%s has no ExecStart=", unit->path);
    if (commands > 1 && strcmp(unit_type(unit), "oneshot") != 0)
        return "only Type=oneshot may have several ExecStart= commands; to replace the command in "
               "a "
               "drop-in, put an empty ExecStart= before it";
    return unit_refusal(unit);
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
    if (unit.fault == NULL && (unit.load == UNIT_LOADED || text_ends(name, ".slice")))
        unit.fault = read_drop_ins(&unit);
    unit.is_incomplete = unit.fault != NULL;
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

/* The hexadecimal digits of a file that holds an id. */
static const char *id_in(const char *path)
{
    char *text = text_of_file(path), *to = text;
    if (text == NULL)
        return "";
    for (const char *from = text; *from != 0; from++) {
        if (isxdigit((unsigned char)*from))
            *to++ = *from;
    }
    *to = 0;
    return text;
}

/* NULL: not a specifier that depends only on the machine. */
static const char *specified_by_machine(char letter)
{
    static const char *const fixed[] = {"%%",    "t/run", "S/var/lib", "C/var/cache", "L/var/log",
                                        "E/etc", "T/tmp", "V/var/tmp", "h/root",      "uroot",
                                        "U0",    "groot", "G0",        "s/bin/sh",    "ax86-64"};
    struct utsname system = {0};
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++) {
        if (fixed[i][0] == letter)
            return fixed[i] + 1;
    }
    (void)uname(&system);
    switch (letter) {
    case 'H':
        return text_of("%s", system.nodename);
    case 'l':
        return text_of("%.*s", (int)strcspn(system.nodename, "."), system.nodename);
    case 'v':
        return text_of("%s", system.release);
    case 'm':
        return id_in("/etc/machine-id");
    case 'b':
        return id_in("/proc/sys/kernel/random/boot_id");
    default:
        return NULL;
    }
}

/* NULL: not a specifier. */
static const char *specified(const struct unit *unit, char letter)
{
    const char *stem = stem_of(unit->name), *instance = instance_of(unit->name);
    const char *prefix = text_of("%.*s", (int)strcspn(stem, "@"), stem);
    const char *dash = strrchr(prefix, '-'), *last = dash == NULL ? prefix : dash + 1;
    switch (letter) {
    case 'n':
        return unit->name;
    case 'N':
        return stem;
    case 'p':
        return prefix;
    case 'P':
        return unescaped(prefix);
    case 'i':
        return instance;
    case 'I':
        return unescaped(instance);
    case 'j':
        return last;
    case 'J':
        return unescaped(last);
    case 'f':
        return strcmp(instance, "-") == 0
                   ? "/"
                   : text_of("/%s", unescaped(*instance != 0 ? instance : prefix));
    case 'd':
        return text_of("/run/credentials/%s", unit->name);
    case 'y':
        return unit->path;
    case 'Y':
        return text_of("%.*s", (int)(path_name(unit->path) - unit->path) - 1, unit->path);
    default:
        return specified_by_machine(letter);
    }
}

char unit_unknown_specifier(const char *text)
{
    static const struct unit any = {.name = "any.service", .path = "/any.service"};
    const size_t mark = pool_mark();
    for (; (text = strchr(text, '%')) != NULL && text[1] != 0; text += 2, pool_back_to(mark)) {
        if (isalnum((unsigned char)text[1]) && specified(&any, text[1]) == NULL)
            return text[1];
    }
    return 0;
}

/* Into `made`, unless that is NULL. Returns its bytes. */
static size_t fill_in(const struct unit *unit, const char *value, char *made)
{
    size_t bytes = 0;
    while (*value != 0) {
        size_t mark = pool_mark();
        const char *meant = value[0] == '%' ? specified(unit, value[1]) : NULL;
        bool is_specifier = meant != NULL;
        const char *piece = is_specifier ? meant : value;
        size_t count = is_specifier ? strlen(piece) : 1;
        for (size_t i = 0; i < count && made != NULL; i++)
            made[bytes + i] = piece[i];
        pool_back_to(mark);
        bytes += count;
        value += is_specifier ? 2 : 1;
    }
    return bytes;
}

char *unit_expand(const struct unit *unit, const char *text)
{
    char *made = pool_take(fill_in(unit, text, NULL) + 1);
    (void)fill_in(unit, text, made);
    return made;
}

struct list unit_values(const struct unit *unit, const char *key)
{
    struct list values = {0};
    size_t bytes = strlen(key);
    for (size_t i = 0; i < unit->settings.count; i++) {
        const char *setting = unit->settings.items[i];
        if (!text_begins(setting, key) || setting[bytes] != '=')
            continue;
        const char *value = unit_expand(unit, setting + bytes + 1);
        if (*value == 0)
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
    return words_say_yes(unit_value(unit, key, "no"));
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

struct list unit_commands(const struct unit *unit, const char *key)
{
    struct list lines = unit_values(unit, key), commands = {0};
    for (size_t i = 0; i < lines.count; i++)
        words_add_commands(&commands, lines.items[i]);
    return commands;
}

const char *unit_type(const struct unit *unit)
{
    return unit_value(unit, "Type",
                      unit_commands(unit, "ExecStart").count > 0 ? "simple" : "oneshot");
}

bool unit_can_reload(const struct unit *unit)
{
    return unit_values(unit, "ExecReload").count > 0 ||
           strcmp(unit_type(unit), "notify-reload") == 0;
}
