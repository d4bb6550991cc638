#include "objects/programs/systemctl/conditions.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "objects/programs/systemctl/words.h"

#define KINDS                                                                        \
    "PathExists PathExistsGlob PathIsDirectory PathIsSymbolicLink PathIsMountPoint " \
    "PathIsReadWrite "                                                               \
    "DirectoryNotEmpty FileNotEmpty FileIsExecutable Capability Virtualization"

bool condition_is_known(const char *key)
{
    return (text_begins(key, "Condition") && text_is_one_of(key + strlen("Condition"), KINDS)) ||
           (text_begins(key, "Assert") && text_is_one_of(key + strlen("Assert"), KINDS));
}

static bool is_mount_point(const char *path)
{
    char real[PATH_MAX];
    char *rest = realpath(path, real) == NULL ? NULL : text_of_file("/proc/self/mounts");
    while (rest != NULL) {
        struct list fields = {0};
        words_add(&fields, strsep(&rest, "\n"));
        if (fields.count > 1 && strcmp(fields.items[1], real) == 0)
            return true;
    }
    return false;
}

/* Like a container, a world has no hardware and no kernel modules. */
static bool holds(const char *kind, const char *value)
{
    struct stat facts;
    struct statvfs volume;
    struct list names = {0};
    if (strcmp(kind, "Capability") == 0)
        return !text_is_one_of(value, "CAP_SYS_MODULE CAP_SYS_RAWIO CAP_SYS_TIME");
    if (strcmp(kind, "Virtualization") == 0)
        return strcmp(value, "container") == 0 || words_say_yes(value);
    if (strcmp(kind, "PathExistsGlob") == 0)
        return list_of_paths(value).count > 0;
    if (strcmp(kind, "PathIsSymbolicLink") == 0)
        return lstat(value, &facts) == 0 && S_ISLNK(facts.st_mode);
    if (stat(value, &facts) != 0)
        return false;
    if (strcmp(kind, "PathIsDirectory") == 0)
        return S_ISDIR(facts.st_mode);
    if (strcmp(kind, "PathIsMountPoint") == 0)
        return is_mount_point(value);
    if (strcmp(kind, "PathIsReadWrite") == 0)
        return statvfs(value, &volume) == 0 && (volume.f_flag & ST_RDONLY) == 0;
    if (strcmp(kind, "DirectoryNotEmpty") == 0)
        return list_add_entries(&names, value, "") == NULL && names.count > 0;
    if (strcmp(kind, "FileNotEmpty") == 0)
        return S_ISREG(facts.st_mode) && facts.st_size > 0;
    if (strcmp(kind, "FileIsExecutable") == 0)
        return S_ISREG(facts.st_mode) && (facts.st_mode & 0111) != 0;
    return true;
}

/* `family`: Condition or Assert. An empty value resets all earlier lines of the family. Of those
 * behind a bar, one must hold. */
static const char *first_unmet(const struct unit *unit, const char *family)
{
    const char *unmet = NULL, *unmet_choice = NULL;
    bool chosen = false;
    for (size_t i = unit->settings.count; i > 0; i--) {
        if (!text_begins(unit->settings.items[i - 1], family))
            continue;
        const char *setting = unit_expand(unit, unit->settings.items[i - 1]);
        char *value = text_of("%s", setting);
        const char *key = strsep(&value, "=");
        if (value == NULL || *value == 0)
            break;
        const bool is_choice = *value == '|';
        value += strspn(value, "| \t");
        const bool is_negated = *value == '!';
        value += strspn(value, "! \t");
        if (!condition_is_known(key) || holds(key + strlen(family), value) != is_negated)
            chosen = chosen || is_choice;
        else if (is_choice)
            unmet_choice = setting;
        else
            unmet = setting;
    }
    return unmet != NULL || chosen ? unmet : unmet_choice;
}

const char *conditions_unmet(const struct unit *unit)
{
    const char *unmet = first_unmet(unit, "Condition");
    return unmet != NULL ? unmet : first_unmet(unit, "Assert");
}
