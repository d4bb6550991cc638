#include "objects/programs/systemctl/family.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/programs/common/pool.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/world/services/places.h"

static struct {
    pid_t id, parent;
} all[FAMILY_MAX];

/* Any process can take a supervisor's name. */
static bool is_supervisor(const char *directory, const char *facts)
{
    if (strstr(facts, " (" SERVICES_SUPERVISOR ") ") == NULL)
        return false;
    const char *status = text_of_file(text_of("%s/status", directory));
    return status == NULL || strstr(status, "\nUid:\t0\t") != NULL;
}

static size_t read_all(void)
{
    size_t count = 0, mark = pool_mark();
    struct list paths = list_of_paths("/proc/[0-9]*");
    for (size_t i = 0; i < paths.count && count < FAMILY_MAX; i++) {
        const char *text = text_of_file(text_of("%s/stat", paths.items[i]));
        const char *end = text == NULL ? NULL : strrchr(text, ')');
        char state;
        if (end != NULL && sscanf(end, ") %c %d", &state, &all[count].parent) == 2 &&
            state != 'Z' && !is_supervisor(paths.items[i], text))
            all[count++].id = (pid_t)strtol(text, NULL, 10);
    }
    pool_back_to(mark);
    return count;
}

const pid_t *family_of(pid_t supervisor, size_t *count)
{
    static pid_t found[FAMILY_MAX + 1];
    size_t known = read_all(), filled = 1;
    found[0] = supervisor;
    for (size_t at = 0; at < filled; at++) {
        for (size_t i = 0; i < known && filled <= FAMILY_MAX; i++) {
            if (all[i].parent == found[at])
                found[filled++] = all[i].id;
        }
    }
    *count = filled - 1;
    return found + 1;
}

bool family_has(pid_t supervisor, pid_t process)
{
    size_t count;
    const pid_t *family = family_of(supervisor, &count);
    while (count > 0 && family[count - 1] != process)
        count--;
    return count > 0;
}

size_t family_signal(pid_t supervisor, int number)
{
    size_t count;
    const pid_t *family = family_of(supervisor, &count);
    for (size_t i = 0; i < count && number != 0; i++)
        (void)kill(family[i], number);
    return count;
}
