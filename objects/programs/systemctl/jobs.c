#include "objects/programs/systemctl/jobs.h"

#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/systemctl/boot_sysctl.h"
#include "objects/programs/systemctl/conditions.h"
#include "objects/programs/systemctl/crontab.h"
#include "objects/programs/systemctl/directories.h"
#include "objects/programs/systemctl/family.h"
#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/supervisor.h"
#include "objects/programs/systemctl/unit_support.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

/* Units that start together. Recursion ends as each is entered once. */
struct plan {
    struct step {
        struct unit unit;
        struct list after, before, required;
        bool entered;
        int result;
    } steps[JOB_UNITS_MAX];
    size_t count;
};

static int refuse(const struct unit *unit)
{
    if (unit->load == UNIT_MASKED)
        return complain("%s is masked; to undo that: systemctl unmask %s", unit->name, unit->name);
    if (unit->load == UNIT_BAD) {
        path_make_directories(SERVICES_LOGS);
        log_note(unit->name, text_of("is refused: %s", unit->fault));
        return complain("%s is refused: %s", unit->name, unit->fault);
    }
    if (unit->load == UNIT_NOT_FOUND) {
        (void)complain("there is no unit %s; all are listed by: systemctl list-unit-files",
                       unit->name);
        return JOB_NO_SUCH_UNIT;
    }
    if (text_ends(unit->name, ".timer") && unit_is_packaged(unit))
        return complain("%s cannot run without systemd; while it is enabled, cron starts its "
                        "service if cron is installed: see " CRONTAB,
                        unit->name);
    return complain("%s is no service, and only services run here", unit->name);
}

/* Each alias becomes the name of its unit. */
static struct list resolved(struct list names)
{
    for (size_t i = 0; i < names.count; i++) {
        if (text_ends(names.items[i], ".service") && unit_name(names.items[i]) != NULL)
            names.items[i] = text_of("%s", unit_read(names.items[i]).name);
    }
    return names;
}

/* --- Starting ----------------------------------------------------------------------------------- */

/* What systemd brings for a machine's kernel, devices and consoles has nothing to do in a world. */
static bool is_for_machines(const char *name)
{
    return text_begins(name, "systemd-") || strstr(name, "getty") != NULL;
}

static void plan_unit(struct plan *plan, const struct unit *unit);

static void plan_others(struct plan *plan, const struct list *names)
{
    for (size_t i = 0; i < names->count; i++) {
        const char *name = unit_name(names->items[i]);
        if (name == NULL || is_for_machines(name) || record_is_boot_target(name))
            continue;
        struct unit unit = unit_read(name);
        bool runs = unit_is_service(&unit) || text_ends(name, ".target");
        if (runs && (unit.load == UNIT_LOADED || unit.load == UNIT_BAD))
            plan_unit(plan, &unit);
    }
}

/* Fails if a service that the step requires is missing or masked. */
static int check_required(const struct step *step)
{
    for (size_t i = 0; i < step->required.count; i++) {
        const char *name = unit_name(step->required.items[i]);
        if (name == NULL || !text_ends(name, ".service") || is_for_machines(name))
            continue;
        struct unit unit = unit_read(name);
        if (unit.load == UNIT_NOT_FOUND || unit.load == UNIT_MASKED) {
            (void)complain("%s is not started: it requires %s", step->unit.name, name);
            return refuse(&unit);
        }
    }
    return 0;
}

static void plan_unit(struct plan *plan, const struct unit *unit)
{
    for (size_t i = 0; i < plan->count; i++) {
        if (strcmp(plan->steps[i].unit.name, unit->name) == 0)
            return;
    }
    if (plan->count == JOB_UNITS_MAX) {
        (void)complain("%s is left out: more than %d would start", unit->name, JOB_UNITS_MAX);
        return;
    }
    struct step *step = &plan->steps[plan->count++];
    struct list wanted = unit_others(unit, "Wants", "wants");
    *step = (struct step){.unit = *unit,
                          .after = resolved(unit_words(unit, "After")),
                          .before = resolved(unit_words(unit, "Before")),
                          .required = resolved(unit_others(unit, "Requires", "requires"))};
    step->result = check_required(step);
    plan_others(plan, &step->required);
    plan_others(plan, &wanted);
}

static int start_service(const struct unit *unit)
{
    if (unit->load == UNIT_BAD)
        return refuse(unit);
    const char *unmet = conditions_unmet(unit);
    struct record record = record_read(unit->name);
    if (record_is_active(&record))
        return 0;
    if (unmet != NULL) {
        (void)complain("%s is not started, as this does not hold: %s", unit->name, unmet);
        return text_begins(unmet, "Assert");
    }
    if (record.phase != PHASE_STARTS)
        keeper_end(unit->name);
    if (record.phase != PHASE_STARTS && !keeper_begin(unit->name))
        return complain("%s cannot start: the world has too many processes, or no memory",
                        unit->name);
    record_await_start(unit->name);
    const struct list warnings = unit_warnings(unit);
    for (size_t i = 0; i < warnings.count; i++)
        (void)complain("warning: %s", warnings.items[i]);
    if (!record_read(unit->name).failed)
        return 0;
    (void)complain("%s has failed; its last output:", unit->name);
    (void)log_print(unit->name, STATUS_LINES, STDERR_FILENO);
    return 1;
}

static void take_step(struct plan *plan, struct step *step)
{
    if (step->entered)
        return;
    step->entered = true;
    for (struct step *other = plan->steps; other < plan->steps + plan->count; other++) {
        bool is_required = list_has(&step->required, other->unit.name);
        if (list_has(&step->after, other->unit.name) || list_has(&other->before, step->unit.name) ||
            (is_required && !list_has(&other->after, step->unit.name)))
            take_step(plan, other);
        if (is_required && other->result != 0)
            step->result =
                complain("%s is not started: it requires %s", step->unit.name, other->unit.name);
    }
    if (step->result == 0 && unit_is_service(&step->unit))
        step->result = start_service(&step->unit);
    else if (step->result == 0)
        record_set_target(step->unit.name, true);
}

static int start_with(const char *name, const struct list *more)
{
    static struct plan plan;
    struct unit unit = unit_read(name);
    const bool exists =
        unit.load == UNIT_LOADED || (unit.load != UNIT_BAD && record_is_boot_target(name));
    if (!exists || (!unit_is_service(&unit) && !text_ends(name, ".target")))
        return refuse(&unit);
    plan.count = 0;
    plan_unit(&plan, &unit);
    plan_others(&plan, more);
    for (size_t i = 0; i < plan.count; i++)
        take_step(&plan, &plan.steps[i]);
    return plan.steps[0].result;
}

int job_start(const char *name)
{
    return start_with(name, &(struct list){0});
}

/* --- Stopping ----------------------------------------------------------------------------------- */

/* The supervised services that list `name` in one of the settings `keys`, which end with NULL. */
static struct list that_name(const char *name, const char *const *keys)
{
    struct list names = record_names(), found = {0};
    for (size_t i = 0; i < names.count; i++) {
        if (record_read(names.items[i]).supervisor == 0)
            continue;
        struct unit unit = unit_read(names.items[i]);
        bool is_named = false;
        for (const char *const *key = keys; *key != NULL && !is_named; key++) {
            struct list named = resolved(unit_words(&unit, *key));
            is_named = list_has(&named, name);
        }
        if (is_named)
            list_add(&found, names.items[i]);
    }
    return found;
}

/* Recursion ends as each is added to `stopped` once. */
static void stop_with_parts(const char *name, struct list *stopped)
{
    static const char *const keys[] = {"PartOf", "Requires", "BindsTo", NULL};
    if (list_has(stopped, name))
        return;
    list_add(stopped, name);
    const struct list parts = that_name(name, keys);
    for (size_t i = 0; i < parts.count; i++)
        stop_with_parts(parts.items[i], stopped);
    keeper_end(name);
    record_set_target(name, false);
}

int job_stop(const char *name)
{
    struct list stopped = {0};
    struct unit unit = unit_read(name);
    if (unit.load == UNIT_NOT_FOUND && record_read(name).supervisor == 0)
        return refuse(&unit);
    const bool ran = record_read(unit.name).supervisor != 0;
    stop_with_parts(unit.name, &stopped);
    /* A supervisor cannot distinguish a stop from a restart. */
    for (size_t i = ran ? 0 : 1; i < stopped.count; i++) {
        struct unit part = unit_read(stopped.items[i]);
        if (strcmp(unit_value(&part, "RuntimeDirectoryPreserve", ""), "restart") == 0)
            directories_remove(&part, false);
    }
    return 0;
}

int job_restart(const char *name)
{
    struct list stopped = {0};
    struct unit unit = unit_read(name);
    if (unit.load == UNIT_LOADED)
        stop_with_parts(unit.name, &stopped);
    return start_with(name, &stopped);
}

/* --- Others ------------------------------------------------------------------------------------- */

static bool ends_well(pid_t process)
{
    int status = 1;
    return process > 0 && waitpid(process, &status, 0) == process && status == 0;
}

static void report(const char *sentence)
{
    (void)complain("%s", sentence);
}

static int reload_service(const struct unit *unit)
{
    struct record record = record_read(unit->name);
    struct list lines = unit_commands(unit, "ExecReload");
    if (unit->load == UNIT_BAD)
        return refuse(unit);
    if (!record_is_active(&record))
        return complain("%s is not active, so it cannot reload", unit->name);
    if (!unit_can_reload(unit))
        return complain("%s has no ExecReload=; try: systemctl restart %s", unit->name, unit->name);
    const int number = words_signal(unit_value(unit, "ReloadSignal", ""));
    if (strcmp(unit_type(unit), "notify-reload") == 0 && record.main != 0)
        (void)kill(record.main, number == 0 ? SIGHUP : number);
    for (size_t i = 0; i < lines.count; i++) {
        const struct launch wish = {.unit = unit,
                                    .key = "ExecReload",
                                    .line = lines.items[i],
                                    .main = record.main,
                                    .supervisor = record.supervisor,
                                    .output = STDERR_FILENO,
                                    .report = report};
        pid_t process = launch_command(&wish);
        if (process == 0 || (!ends_well(process) && !launch_may_fail(lines.items[i])))
            return complain("%s could not reload, and continues unchanged", unit->name);
    }
    return 0;
}

int job_reload(const char *name)
{
    struct unit unit = unit_read(name);
    if (unit.load != UNIT_LOADED)
        return refuse(&unit);
    int result = reload_service(&unit);
    struct list parts = that_name(unit.name, (const char *[]){"ReloadPropagatedFrom", NULL});
    for (size_t i = 0; i < parts.count && result == 0; i++) {
        struct unit part = unit_read(parts.items[i]);
        result = reload_service(&part);
    }
    return result;
}

int job_signal(const char *name, int number)
{
    struct record record = record_read(unit_read(name).name);
    return record.supervisor != 0 && family_signal(record.supervisor, number) > 0
               ? 0
               : complain("%s has no process", name);
}

static void run_program(const char *program, const char *argument)
{
    pid_t process = fork();
    if (process == 0) {
        execle(program, program, argument, argument, argument, (char *)NULL,
               (const char *[]){LAUNCH_PATH, NULL});
        _exit(LAUNCH_FAILED);
    }
    if (!ends_well(process))
        (void)complain("%s has failed", program);
}

static int remove_file(const char *path, const struct stat *facts, int kind, struct FTW *place)
{
    (void)facts, (void)kind, (void)place;
    return remove(path);
}

/* systemd.generator(7) */
int job_generate(void)
{
    struct list generators = list_of_paths("/lib/systemd/system-generators/*");
    (void)nftw(UNIT_GENERATED, remove_file, 8, FTW_DEPTH | FTW_PHYS);
    path_make_directories(UNIT_GENERATED);
    for (size_t i = 0; i < generators.count; i++) {
        if (!is_for_machines(path_name(generators.items[i])))
            run_program(generators.items[i], UNIT_GENERATED);
    }
    crontab_update();
    return 0;
}

int job_boot(const char *name)
{
    struct list scripts = {0}, links = list_of_paths("/etc/rc2.d/S[0-9][0-9]*");
    if (unit_read(name).load == UNIT_MASKED)
        return unlink(SERVICES_STARTING) != 0;
    if (text_ends(name, ".target")) {
        boot_sysctl_apply();
        (void)job_generate();
        if (access("/bin/systemd-tmpfiles", X_OK) == 0)
            run_program("/bin/systemd-tmpfiles", "--create");
        for (size_t i = 0; i < links.count; i++) {
            const char *script = unit_name(path_name(links.items[i]) + strlen("S01"));
            struct unit unit = script == NULL ? (struct unit){.path = ""} : unit_read(script);
            if (unit_is_script(&unit))
                list_add(&scripts, script);
        }
    } else {
        crontab_update(); /* an image's program may run cron */
    }
    int result = start_with(name, &scripts);
    (void)unlink(SERVICES_STARTING);
    return result;
}
