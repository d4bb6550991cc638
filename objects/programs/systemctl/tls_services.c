#include "objects/programs/systemctl/tls_services.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/programs/common/pool.h"
#include "objects/programs/systemctl/family.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/systemd/systemd.h"

/* "libssl" also matches NSS, and the copies that Python's wheels bring. libcrypto alone does not
 * count: most programs map it only for hashes, as systemd does. */
static bool is_tls_library(const char *name)
{
    static const char *const libraries[] = {"libssl", "libgnutls", "libmbedtls", "libwolfssl"};
    for (size_t i = 0; i < sizeof libraries / sizeof *libraries; i++) {
        if (text_begins(name, libraries[i]))
            return strstr(name, ".so") != NULL;
    }
    return false;
}

static bool maps_tls(pid_t process)
{
    static char *line;
    static size_t room;
    bool found = false;
    FILE *maps = fopen(text_of("/proc/%d/maps", process), "re");
    if (maps == NULL) /* it has ended */
        return false;
    while (!found && getline(&line, &room, maps) > 0)
        found = is_tls_library(path_name(line));
    (void)fclose(maps);
    return found;
}

/* The outermost service in the path of its control group. NULL: there is none. */
static const char *systemd_service_of(pid_t process)
{
    char *path = text_of_file(text_of("/proc/%d/cgroup", process));
    while (path != NULL) {
        const char *name = strsep(&path, "/\n");
        if (text_ends(name, ".service"))
            return name;
    }
    return NULL;
}

static void find_under_systemd(struct list *found)
{
    const struct list paths = list_of_paths("/proc/[0-9]*");
    for (size_t i = 0; i < paths.count; i++) {
        const pid_t process = (pid_t)strtol(path_name(paths.items[i]), NULL, 10);
        const char *name = maps_tls(process) ? systemd_service_of(process) : NULL;
        if (name != NULL && !list_has(found, name))
            list_add(found, name);
    }
}

static void find_under_supervisors(struct list *found)
{
    const struct list names = record_names();
    for (size_t i = 0; i < names.count; i++) {
        const pid_t supervisor = record_read(names.items[i]).supervisor;
        size_t count = 0;
        const pid_t *family = supervisor == 0 ? NULL : family_of(supervisor, &count);
        while (count > 0 && !maps_tls(family[count - 1]))
            count--;
        if (count > 0)
            list_add(found, names.items[i]);
    }
}

int tls_services_print(void)
{
    struct list found = {0};
    if (systemd_runs())
        find_under_systemd(&found);
    else
        find_under_supervisors(&found);
    list_sort_by_name(&found);
    for (size_t i = 0; i < found.count; i++)
        (void)puts(found.items[i]);
    return fflush(stdout) != 0;
}
