#include "objects/programs/container/application.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/control.h"
#include "objects/programs/container/edits.h"
#include "objects/programs/container/network/names.h"
#include "objects/programs/container/network/network.h"
#include "objects/programs/container/one_off.h"
#include "objects/programs/container/outdated.h"
#include "objects/programs/container/report.h"
#include "objects/programs/container/state.h"
#include "objects/programs/container/store.h"
#include "objects/programs/container/tags.h"
#include "objects/programs/container/unit.h"

int application_prepare(void)
{
    control_begin();
    must(chmod(".", 0700), "protect " CONTAINER_STORE);
    tree_remove("incoming");
    one_offs_collect();
    report_services(false);
    report_store();
    return 0;
}

static bool differs(const struct spec *old, const struct spec *next, const char *key)
{
    return old == NULL || strcmp(spec_text(old, key, ""), spec_text(next, key, "")) != 0;
}

/* Returns the names of the services that get a new container. */
static struct list build(const struct specs *installed, const struct specs *incoming,
                         const struct list *words)
{
    struct list changed = {0};
    for (size_t at = 0; at < incoming->count; at++) {
        const struct spec *spec = &incoming->all[at];
        const bool is_forced = list_has(words, text_of("recreate=%s", spec->name));
        if (!is_forced && !differs(specs_find(installed, spec->name), spec, "digest") &&
            file_exists(spec_path(spec, "rootfs")))
            continue;
        if (!is_forced && outdated_only_restarts(specs_find(installed, spec->name), spec))
            continue;
        say("%s: creating its container", spec->name);
        list_add(&changed, spec->name);
        store_build(specs_find(installed, spec->name), spec, list_has(words, "renew="));
    }
    outdated_announce(installed, incoming, &changed);
    return changed;
}

static void install(const struct spec *old, const struct spec *spec, bool is_changed)
{
    if (is_changed)
        store_switch(spec);
    file_move(text_of("incoming/services/%s", spec->name), spec_path(spec, "spec"));
    if (differs(old, spec, "hosts"))
        file_overwrite(spec_path(spec, "hosts"), spec_text(spec, "hosts", ""));
    if (spec->is_one_off)
        return;
    network_confine(spec);
    unit_write(spec);
}

static bool is_replaced(const struct spec *old, const struct specs *incoming)
{
    return incoming->count > 0 && differs(old, incoming->all, "project");
}

/* Those of another project leave even if the new one has their names. */
static struct list find_leaving(const struct specs *installed, const struct specs *incoming,
                                const struct list *words)
{
    struct list leaving = {0};
    for (const struct spec *old = installed->all; old < installed->all + installed->count; old++) {
        if (is_replaced(old, incoming) ||
            (specs_find(incoming, old->name) == NULL && !list_has(words, old->name)))
            list_add(&leaving, old->name);
    }
    return leaving;
}

static void remove_service(const struct spec *old, const struct specs *incoming)
{
    say("%s: removed, since %s; its volumes stay", old->name,
        is_replaced(old, incoming) ? "its project is replaced" : "the file no longer has it");
    unit_remove(old);
    tree_remove(text_of("services/%s", old->name));
}

static struct list find_starting(const struct specs *incoming, const struct list *words)
{
    struct list names = {0};
    for (size_t at = 0; at < incoming->count; at++)
        list_add(&names, incoming->all[at].name);
    for (size_t at = 0; at < words->count; at++) {
        if (text_begins(words->items[at], "start="))
            list_add(&names, words->items[at] + strlen("start="));
    }
    return names;
}

int application_apply(int64_t timeout_s, const char *undo, const struct list *words)
{
    control_begin();
    const struct specs installed = specs_installed(), incoming = specs_incoming();
    struct list stopping = {0}, repeating = {0}, resuming = {0};
    const struct list starting = find_starting(&incoming, words);
    if (!file_exists("incoming/projects") && incoming.count == 0)
        die("the new services have not arrived; another `up` may be at work");
    store_take_incoming();
    tags_take_incoming();
    const struct list changed = build(&installed, &incoming, words);
    const struct list leaving = find_leaving(&installed, &incoming, words);
    edits_find_users(&installed, &stopping, &repeating);
    for (size_t at = 0; at < installed.count; at++) {
        const char *name = installed.all[at].name;
        const struct spec *next = specs_find(&incoming, name);
        const struct state state = state_read(&installed.all[at]);
        if (list_has(&leaving, name) || outdated_only_restarts(&installed.all[at], next) ||
            (next != NULL &&
             (list_has(&changed, name) || control_restarts_with(next, &changed) ||
              control_restarts_with(next, &repeating) || state.phase == RESTARTING)))
            list_add(&stopping, name);
        if ((next == NULL || list_has(words, "until=created")) && !list_has(&leaving, name) &&
            !list_has(&changed, name) && list_has(&stopping, name) && state_is_active(&state))
            list_add(&resuming, name);
    }
    if (*undo != 0)
        file_replace("undo", undo);
    one_offs_remove(&(struct list){0}, &leaving, -1);
    one_off_take_service();
    control_halt(&installed, &stopping, words);
    store_renew_volumes();
    edits_apply(&installed, &stopping);
    for (size_t at = 0; at < leaving.count; at++)
        remove_service(specs_find(&installed, leaving.items[at]), &incoming);
    for (const struct spec *spec = incoming.all; spec < incoming.all + incoming.count; spec++) {
        install(list_has(&leaving, spec->name) ? NULL : specs_find(&installed, spec->name), spec,
                list_has(&changed, spec->name));
        if (list_has(&repeating, spec->name)) /* a job runs again for a file that it names */
            tree_remove(spec_path(spec, "state"));
    }
    must(names_publish(), "write the names of the services");
    units_reload();
    for (size_t at = 0; at < resuming.count; at++)
        unit_start(specs_find(&installed, resuming.items[at]));
    const int code = control_roll_out(&starting, timeout_s, words);
    const char *one_off = control_option(words, "unstarted");
    if (one_off != NULL)
        one_off_hand_over(one_off, code == 0);
    tree_remove(code == 0 && (one_off == NULL || *undo != 0) ? "undo" : "incoming");
    if (code == 0) /* otherwise the user may go back to the old file, with its images and copies */
        store_collect();
    return code;
}

int application_down(const struct list *chosen, bool with_volumes)
{
    control_begin();
    const struct specs installed = specs_installed(), all = specs_with_one_offs();
    struct list names = {0};
    for (size_t at = 0; at < chosen->count; at++) {
        if (strchr(chosen->items[at], '=') == NULL && specs_find(&all, chosen->items[at]) == NULL)
            die("there is no service `%s`; nothing was changed", chosen->items[at]);
    }
    for (size_t at = 0; at < installed.count; at++) {
        if (chosen->count == 0 || list_has(chosen, installed.all[at].name))
            list_add(&names, installed.all[at].name);
    }
    one_offs_remove(chosen, chosen->count == 0 ? &names : &(struct list){0}, control_grace(chosen));
    control_halt(&installed, &names, chosen);
    store_collect();
    for (size_t at = 0; at < names.count; at++) {
        unit_remove(specs_find(&installed, names.items[at]));
        store_switch(specs_find(&installed, names.items[at]));
    }
    units_reload();
    if (names.count == installed.count)
        tree_remove("undo");
    if (with_volumes)
        store_remove_volumes(&names, chosen);
    if (control_option(chosen, "image") != NULL)
        tags_remove(chosen);
    if (names_publish() != 0) /* `down` must work in a full world */
        say("their names stay in the DNS until the next `up`: %s", strerror(errno));
    return 0;
}
