#include "objects/programs/container/outdated.h"

#include <string.h>

#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/state.h"

static bool is_outdated(const struct spec *old, const struct spec *next)
{
    return old != NULL && next != NULL && !spec_has(old, "version") && spec_has(next, "version") &&
           strcmp(spec_text(old, "project", ""), spec_text(next, "project", "")) == 0 &&
           file_exists(spec_path(old, "rootfs"));
}

bool outdated_only_restarts(const struct spec *old, const struct spec *next)
{
    return is_outdated(old, next) &&
           strcmp(spec_text(old, "digest", ""), spec_text(next, "base_digest", "-")) == 0;
}

void outdated_announce(const struct specs *installed, const struct specs *incoming,
                       const struct list *changed)
{
    struct list restarted = {0}, replaced = {0};
    for (const struct spec *old = installed->all; old < installed->all + installed->count; old++) {
        if (!is_outdated(old, specs_find(incoming, old->name)))
            continue;
        const struct state state = state_read(old);
        if (list_has(changed, old->name))
            list_add(&replaced, old->name);
        else if (state_is_active(&state))
            list_add(&restarted, old->name);
    }
    if (restarted.count + replaced.count > 0)
        say("the containers of an earlier release now get what Docker gives them: a DNS server, "
            "isolated networks, `tty` and /.dockerenv");
    if (restarted.count > 0)
        say("  restarted, with their files: %s", list_join(&restarted, ", "));
    if (replaced.count > 0)
        say("  replaced, since more has changed: %s. What they wrote outside of volumes and bind "
            "mounts stays only in the restore point; `get --at` reads it",
            list_join(&replaced, ", "));
}
