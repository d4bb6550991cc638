#include "objects/programs/systemctl/links.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "objects/world/services/places.h"

static void add_paths(struct list *paths, const struct unit *unit, const char *key,
                      const char *ending)
{
    struct list names = unit_words(unit, key);
    for (size_t i = 0; i < names.count; i++) {
        if (unit_name(names.items[i]) == NULL)
            continue;
        const char *path = text_of(SERVICES_UNITS "/%s", names.items[i]);
        list_add(paths, ending == NULL ? path : text_of("%s.%s/%s", path, ending, unit->name));
    }
}

/* The links that it has when it is enabled. */
static struct list paths_of(const struct unit *unit)
{
    struct list paths = {0};
    if (strstr(unit->name, "@.") != NULL) /* a template starts by its instances only */
        return paths;
    add_paths(&paths, unit, "WantedBy", "wants");
    add_paths(&paths, unit, "RequiredBy", "requires");
    add_paths(&paths, unit, "Alias", NULL);
    if (unit_is_script(unit))
        list_add(&paths, text_of(SERVICES_UNITS "/multi-user.target.wants/%s", unit->name));
    return paths;
}

static bool is_link(const char *path)
{
    struct stat facts;
    return lstat(path, &facts) == 0 && S_ISLNK(facts.st_mode);
}

static int make_link(const char *to, const char *path)
{
    path_make_directories(text_of("%.*s", (int)(path_name(path) - path), path));
    if (is_link(path))
        (void)unlink(path);
    return symlink(to, path) == 0 ? 0 : complain("cannot make %s: %s", path, strerror(errno));
}

static int enable_alone(const char *name)
{
    struct unit unit = unit_read(name);
    if (unit.load == UNIT_MASKED || unit.load == UNIT_NOT_FOUND)
        return complain("%s cannot be enabled: it is %s", name, links_state(&unit));
    struct list paths = paths_of(&unit);
    /* As with systemd, its [Install] is enough: a package may enable it before it is complete. */
    if (unit.load == UNIT_BAD)
        (void)complain("%s cannot start: %s", name, unit.fault);
    if (unit.load == UNIT_BAD && paths.count == 0)
        return 1;
    int result = 0;
    for (size_t i = 0; i < paths.count && result == 0; i++)
        result = make_link(unit.path, paths.items[i]);
    return result;
}

static int disable_alone(const char *name)
{
    struct unit unit = unit_read(name);
    struct list paths = paths_of(&unit);
    if (unit.load == UNIT_NOT_FOUND)
        return complain("there is no unit %s", name);
    for (size_t i = 0; i < paths.count; i++) {
        if (is_link(paths.items[i]) && unlink(paths.items[i]) != 0)
            return complain("cannot remove %s: %s", paths.items[i], strerror(errno));
    }
    return 0;
}

/* Change the unit, and those of its Also=. */
static int change_all(const char *name, int (*change)(const char *name))
{
    struct unit unit = unit_read(name);
    struct list also = unit_words(&unit, "Also");
    for (size_t i = 0; i < also.count; i++) {
        if (unit_name(also.items[i]) != NULL)
            (void)change(unit_name(also.items[i]));
    }
    return change(name);
}

int links_enable(const char *name)
{
    return change_all(name, enable_alone);
}

int links_disable(const char *name)
{
    return change_all(name, disable_alone);
}

int links_mask(const char *name)
{
    return make_link("/dev/null", text_of(SERVICES_UNITS "/%s", name));
}

int links_unmask(const char *name)
{
    struct unit unit = unit_read(name);
    return unit.load != UNIT_MASKED || unlink(unit.path) == 0
               ? 0
               : complain("cannot remove %s: %s", unit.path, strerror(errno));
}

const char *links_state(const struct unit *unit)
{
    if (unit->load == UNIT_MASKED || unit->load == UNIT_NOT_FOUND)
        return unit->load == UNIT_MASKED ? "masked" : "not-found";
    struct list paths = paths_of(unit);
    for (size_t i = 0; i < paths.count; i++) {
        if (is_link(paths.items[i]))
            return "enabled";
    }
    return paths.count > 0 ? "disabled" : unit->load == UNIT_BAD ? "bad" : "static";
}
