#include "objects/programs/systemctl/refused.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/systemd/check.h"
#include "objects/programs/systemctl/systemd/generator.h"
#include "objects/programs/systemctl/systemd/systemd.h"
#include "objects/world/services/places.h"

static void add_names(struct list *names, const char *pattern)
{
    const struct list paths = list_of_paths(pattern);
    for (size_t i = 0; i < paths.count; i++) {
        const char *name = path_name(paths.items[i]);
        if (unit_name(name) == name && !list_has(names, name))
            list_add(names, name);
    }
}

static struct list names_in_use(void)
{
    const struct list started = systemd_runs() ? (struct list){0} : record_names();
    struct list names = {0};
    for (size_t i = 0; i < started.count; i++) {
        if (record_read(started.items[i]).supervisor != 0)
            list_add(&names, started.items[i]);
    }
    add_names(&names, "/sys/fs/cgroup/*.slice/*.service");
    add_names(&names, "/sys/fs/cgroup/*.slice/*.slice/*.service");
    add_names(&names, SERVICES_UNITS "/*.wants/*");
    add_names(&names, SERVICES_UNITS "/*.requires/*");
    return names;
}

/* A timer or path unit starts the service of its name, unless it says otherwise. */
static struct unit started_by(const char *name)
{
    const struct unit unit = unit_read(name);
    if (!text_ends(name, ".timer") && !text_ends(name, ".path"))
        return unit;
    const char *stem = text_of("%.*s.service", (int)(strrchr(name, '.') - name), name);
    const char *other = unit_name(unit_value(&unit, "Unit", stem));
    return other == NULL ? unit : unit_read(other);
}

int refused_print(void)
{
    if (systemd_runs() && generator_renew() != 0)
        return 1;
    const struct list names = names_in_use();
    for (size_t i = 0, mark = pool_mark(); i < names.count; i++, pool_back_to(mark)) {
        const struct unit unit = started_by(names.items[i]);
        const char *fault = systemd_runs() ? systemd_check_refusal(&unit) : unit.fault;
        if (fault != NULL)
            printf("%s: %s\n", unit.name, fault);
    }
    return fflush(stdout) != 0;
}
