#include "objects/programs/container/application.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "include/container_store.h"
#include "objects/programs/container/base.h"
#include "objects/programs/container/files.h"
#include "objects/programs/container/report.h"
#include "objects/programs/container/rollout.h"
#include "objects/programs/container/state.h"
#include "objects/programs/container/store.h"
#include "objects/programs/container/unit.h"

/* An earlier verb, whose client has gone, finishes its changes but stops waiting for services. */
static void begin_change(void)
{
    const pid_t earlier = file_lock_holder("lock");
    if (earlier != 0) {
        say("waiting for an earlier `up` or `down` to end");
        (void)kill(earlier, SIGTERM);
    }
    file_lock("lock");
    mask_all_signals(SIG_BLOCK);
}

int application_prepare(void)
{
    if (unshare(CLONE_NEWPID | CLONE_NEWNET) != 0 && errno == EPERM)
        return CONTAINER_WORLD_IS_OLD;
    begin_change();
    must(chmod(".", 0700), "protect " CONTAINER_STORE);
    tree_remove("incoming");
    report_services(false);
    report_store();
    return 0;
}

static bool restarts_with(const struct spec *spec, const struct list *names)
{
    const char *name;
    for (size_t i = 0; (name = spec_at(spec, "needs.service", i)) != NULL; i++) {
        if (list_has(names, name) && text_is_one_of("restart", spec_field(spec, "needs.flags", i)))
            return true;
    }
    return false;
}

/* In the reverse order of the start; together as far as dependencies allow. */
static void stop(const struct specs *installed, const struct list *names)
{
    struct list batch = {0}, needed = {0};
    for (size_t at = installed->count; at-- > 0;) {
        const struct spec *spec = &installed->all[at];
        const struct state state = state_read(spec);
        const char *name;
        const bool stops = list_has(names, spec->name) && state_is_active(&state);
        if (stops && list_has(&needed, spec->name)) {
            units_stop(&batch);
            batch.count = needed.count = 0;
        }
        if (stops) {
            say("%s: stopping", spec->name);
            list_add(&batch, spec->name);
        }
        for (size_t i = 0; (name = spec_at(spec, "needs.service", i)) != NULL; i++)
            list_add(&needed, name);
    }
    units_stop(&batch);
}

static bool differs(const struct spec *old, const struct spec *next, const char *key)
{
    return old == NULL || strcmp(spec_text(old, key, ""), spec_text(next, key, "")) != 0;
}

/* Returns the names of the services that get a new container. */
static struct list build(const struct specs *installed, const struct specs *incoming)
{
    struct list changed = {0};
    for (size_t at = 0; at < incoming->count; at++) {
        const struct spec *spec = &incoming->all[at];
        if (!differs(specs_find(installed, spec->name), spec, "digest") &&
            file_exists(spec_path(spec, "rootfs")))
            continue;
        say("%s: creating its container", spec->name);
        list_add(&changed, spec->name);
        store_build(specs_find(installed, spec->name), spec);
    }
    return changed;
}

static void install(const struct spec *old, const struct spec *spec, bool is_changed)
{
    if (is_changed)
        store_switch(spec);
    file_move(text_of("incoming/services/%s", spec->name), spec_path(spec, "spec"));
    if (differs(old, spec, "hosts"))
        file_overwrite(spec_path(spec, "hosts"), spec_text(spec, "hosts", ""));
    unit_write(spec);
}

int application_apply(int64_t timeout_s, const char *undo, const struct list *kept)
{
    begin_change();
    const struct specs installed = specs_installed(), incoming = specs_incoming();
    struct list leaving = {0}, stopping = {0};
    if (incoming.count == 0)
        die("the new services have not arrived; another `up` may be at work");
    store_take_incoming();
    const struct list changed = build(&installed, &incoming);
    for (size_t at = 0; at < installed.count; at++) {
        const char *name = installed.all[at].name;
        const struct spec *next = specs_find(&incoming, name);
        if (next == NULL && !list_has(kept, name))
            list_add(&leaving, name);
        if (next == NULL ? !list_has(kept, name)
                         : list_has(&changed, name) || restarts_with(next, &changed) ||
                               state_read(next).phase == RESTARTING)
            list_add(&stopping, name);
    }
    if (*undo != 0)
        file_replace("undo", undo);
    stop(&installed, &stopping);
    for (size_t at = 0; at < leaving.count; at++) {
        say("%s: removed, since the file no longer has it; its volumes stay", leaving.items[at]);
        unit_remove(specs_find(&installed, leaving.items[at]));
        tree_remove(text_of("services/%s", leaving.items[at]));
    }
    for (const struct spec *spec = incoming.all; spec < incoming.all + incoming.count; spec++)
        install(specs_find(&installed, spec->name), spec, list_has(&changed, spec->name));
    units_reload();
    const int code = rollout_run(&incoming, timeout_s);
    tree_remove(code == 0 ? "undo" : "incoming");
    if (code == 0) /* otherwise the user may go back to the old file, with its images and copies */
        store_collect();
    return code;
}

int application_down(bool with_volumes)
{
    begin_change();
    const struct specs installed = specs_installed();
    const struct list names = directory_names("services");
    stop(&installed, &names);
    store_collect();
    for (size_t at = 0; at < installed.count; at++) {
        unit_remove(&installed.all[at]);
        store_switch(&installed.all[at]);
    }
    units_reload();
    tree_remove("undo");
    if (with_volumes)
        store_remove_volumes();
    return 0;
}
