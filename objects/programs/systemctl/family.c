#include "objects/programs/systemctl/family.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "objects/programs/common/pool.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/world/services/places.h"

static struct walk {
    pid_t seen[FAMILY_MAX], members[FAMILY_MAX];
    size_t seen_count, count;
} walk;

/* Any process can take a supervisor's name. */
static bool is_supervisor(pid_t process, const char *facts)
{
    if (strstr(facts, " (" SERVICES_SUPERVISOR ") ") == NULL)
        return false;
    const char *status = text_of_file(text_of("/proc/%d/status", process));
    return status == NULL || strstr(status, "\nUid:\t0\t") != NULL;
}

static void visit(pid_t process)
{
    for (size_t at = 0; at < walk.seen_count; at++) {
        if (walk.seen[at] == process)
            return;
    }
    if (walk.seen_count == FAMILY_MAX)
        return;
    walk.seen[walk.seen_count++] = process;
    const char *facts = text_of_file(text_of("/proc/%d/stat", process));
    const char *end = facts == NULL ? NULL : strrchr(facts, ')');
    if (end != NULL && !text_begins(end, ") Z") && !is_supervisor(process, facts))
        walk.members[walk.count++] = process;
}

/* True: one of them was not seen before. */
static bool visit_children(pid_t parent)
{
    const size_t mark = pool_mark(), before = walk.seen_count;
    const struct list paths = list_of_paths(text_of("/proc/%d/task/*/children", parent));
    for (size_t i = 0; i < paths.count; i++) {
        char *rest = text_of_file(paths.items[i]);
        for (pid_t child; rest != NULL && (child = (pid_t)strtol(rest, &rest, 10)) > 0;)
            visit(child);
    }
    pool_back_to(mark);
    return walk.seen_count > before;
}

/* A member that ends meanwhile leaves its children to the supervisor, which is thus read last. */
const pid_t *family_of(pid_t supervisor, size_t *count)
{
    walk.seen_count = walk.count = 0;
    for (size_t at = 0; visit_children(supervisor);) {
        while (at < walk.count)
            (void)visit_children(walk.members[at++]);
    }
    *count = walk.count;
    return walk.members;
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
