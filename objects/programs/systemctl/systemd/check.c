#include "objects/programs/systemctl/systemd/check.h"

#include <fcntl.h>
#include <sched.h>
#include <string.h>

#include "objects/programs/common/base.h"
#include "objects/programs/common/isolation.h"
#include "objects/programs/systemctl/sandbox/addresses.h"
#include "objects/programs/systemctl/sandbox/unenforced.h"

/* The unit's own mounts, which the prefix `+` does not all undo, may hide its files. */
static void see_files_of_systemd(void)
{
    must(setns(open("/proc/1/ns/mnt", O_RDONLY | O_CLOEXEC), CLONE_NEWNS), "read the unit's files");
}

/* Each component of the caller's control group is named after a unit. systemd puts `_` before some
 * names, such as that of cpu.service. */
static const char *apply_addresses(const char *name)
{
    const struct unit own = unit_read(name);
    char *rest = text_of_file("/proc/self/cgroup");
    const char *directory = CGROUPS;
    (void)strsep(&rest, "/");
    while (rest != NULL && *rest != 0) {
        const char *part = strsep(&rest, "/\n"), *owner = part + (*part == '_');
        directory = text_of("%s/%s", directory, part);
        if (strcmp(owner, name) == 0)
            return addresses_apply(&own, directory);
        const char *fault = text_ends(owner, ".slice")
                                ? addresses_apply((struct unit[]){unit_read(owner)}, directory)
                                : NULL;
        if (fault != NULL)
            return text_of("%s: %s", owner, fault);
    }
    return addresses_are_denied(&own) ? "IPAddressDeny= needs a control group of its own" : NULL;
}

const char *systemd_check_refusal(const struct unit *unit)
{
    const struct list denied = unit_values(unit, "IPAddressDeny"),
                      allowed = unit_values(unit, "IPAddressAllow");
    if (unit->is_incomplete)
        return unit->fault;
    if (!addresses_is_list(text_of("%s %s", list_join(&denied, " "), list_join(&allowed, " "))))
        return "IPAddressAllow= or IPAddressDeny= has a word that is no IP address";
    return unenforced_refusal(unit);
}

int systemd_check_filter(const char *name)
{
    see_files_of_systemd();
    return apply_addresses(name) != NULL;
}

int systemd_check_start(const char *name)
{
    see_files_of_systemd();
    const char *fault = systemd_check_refusal((struct unit[]){unit_read(name)});
    if (fault == NULL && text_ends(name, ".service"))
        fault = apply_addresses(name);
    return fault == NULL ? 0 : complain("%s is refused: %s", name, fault);
}
