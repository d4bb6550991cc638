#include "objects/programs/systemctl/tell.h"

#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "objects/programs/systemctl/family.h"
#include "objects/programs/systemctl/handover.h"
#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/links.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/user.h"
#include "objects/world/services/places.h"

enum { NOT_ACTIVE = 3, NOT_KNOWN = 4 };

static const char *const loads[] = {[UNIT_LOADED] = "loaded",
                                    [UNIT_NOT_FOUND] = "not-found",
                                    [UNIT_MASKED] = "masked",
                                    [UNIT_BAD] = "bad-setting"};

/* Targets are where a machine has got to, and a world is past them. */
static struct record record_of(const struct unit *unit)
{
    return text_ends(unit->name, ".target") ? (struct record){.phase = PHASE_EXITED}
                                            : record_read(unit->name);
}

static void print_processes(pid_t keeper)
{
    size_t count;
    const pid_t *family = family_of(keeper, &count);
    for (size_t i = 0; i < count; i++) {
        const char *name = text_of_file(text_of("/proc/%d/comm", family[i]));
        printf("%11s %d %s", i == 0 ? "Processes:" : "", family[i], name == NULL ? "\n" : name);
    }
}

static bool has_process_of_root(pid_t keeper)
{
    size_t count, mark = pool_mark();
    const pid_t *family = family_of(keeper, &count);
    bool has = false;
    for (size_t i = 0; i < count && !has; i++, pool_back_to(mark)) {
        const char *status = text_of_file(text_of("/proc/%d/status", family[i]));
        has = status != NULL && strstr(status, "\nUid:\t0\t") != NULL;
    }
    return has;
}

/* Of a service that an older `systemctl` started: a sentence if it is root against its unit. */
static const char *wrongly_root(const struct unit *unit, const struct record *record)
{
    if (record->keeper == 0 || !handover_is_due(unit->name))
        return NULL;
    bool is_asked =
        user_is_asked_for(unit) && !launch_stays_root(unit_value(unit, "ExecStart", ""));
    if ((!is_asked && unit->load != UNIT_BAD) || !has_process_of_root(record->keeper))
        return NULL;
    return text_of("%s runs as root, as it was started before the upgrade, but %s: systemctl "
                   "restart %s",
                   unit->name,
                   unit->load == UNIT_BAD ? "its unit is refused now; correct that, then"
                                          : "its unit asks for another user; to apply that",
                   unit->name);
}

static void print_warnings(const struct unit *unit, const struct record *record)
{
    const char *root = wrongly_root(unit, record);
    if (unit->load == UNIT_BAD)
        printf("      Error: %s\n", unit->fault);
    if (root != NULL)
        printf("    Warning: %s\n", root);
    else if (record->keeper != 0 && handover_is_due(unit->name))
        printf("     Notice: started before the upgrade, whose fixes apply from its next start\n");
    for (size_t i = 0; i < unit->warnings.count; i++)
        printf("    Warning: %s\n", unit->warnings.items[i]);
}

int tell_status(const char *name)
{
    char when[48];
    struct tm parts;
    struct unit unit = unit_read(name);
    struct record record = record_of(&unit);
    if (unit.load == UNIT_NOT_FOUND && record.keeper == 0) {
        (void)complain("there is no unit %s", name);
        return NOT_KNOWN;
    }
    (void)strftime(when, sizeof when, " since %a %F %T %Z", localtime_r(&record.since, &parts));
    printf("* %s - %s\n", unit.name, unit_value(&unit, "Description", unit.name));
    printf("     Loaded: %s (%s; %s)\n", loads[unit.load], unit.path, links_state(&unit));
    printf("     Active: %s (%s)%s\n", record_state(&record), record_substate(&record),
           record.since == 0 ? "" : when);
    print_warnings(&unit, &record);
    if (record.main != 0)
        printf("   Main PID: %d\n", record.main);
    if (record.restarts != 0)
        printf("   Restarts: %u\n", record.restarts);
    if (record.keeper != 0)
        print_processes(record.keeper);
    printf("\n");
    (void)log_print(unit.name, STATUS_LINES, STDOUT_FILENO);
    return record_is_active(&record) ? 0 : NOT_ACTIVE;
}

int tell_is_active(const char *name)
{
    struct unit unit = unit_read(name);
    struct record record = record_of(&unit);
    puts(record_state(&record));
    return record_is_active(&record) ? 0 : NOT_ACTIVE;
}

int tell_is_failed(const char *name)
{
    struct unit unit = unit_read(name);
    struct record record = record_of(&unit);
    puts(record_state(&record));
    return strcmp(record_state(&record), "failed") == 0 ? 0 : 1;
}

int tell_is_enabled(const char *name)
{
    struct unit unit = unit_read(name);
    puts(links_state(&unit));
    return text_is_one_of(links_state(&unit), "enabled static") ? 0 : 1;
}

int tell_files(const char *name)
{
    struct unit unit = unit_read(name);
    for (size_t i = 0; i < unit.files.count; i++) {
        const char *text = text_of_file(unit.files.items[i]);
        printf("%s# %s\n%s", i == 0 ? "" : "\n", unit.files.items[i], text == NULL ? "" : text);
    }
    if (unit.load == UNIT_BAD)
        return complain("%s is refused: %s", unit.name, unit.fault);
    return unit.files.count > 0 ? 0 : complain("%s has no file", name);
}

int tell_properties(const char *name, const struct list *wanted, bool bare)
{
    struct unit unit = unit_read(name);
    struct record record = record_of(&unit);
    const char *const properties[][2] = {
        {"Id", unit.name},
        {"Description", unit_value(&unit, "Description", unit.name)},
        {"LoadState", loads[unit.load]},
        {"ActiveState", record_state(&record)},
        {"SubState", record_substate(&record)},
        {"UnitFileState", links_state(&unit)},
        {"FragmentPath", unit.path},
        {"SourcePath", unit_is_script(&unit) ? unit.path : ""},
        {"Type", unit_value(&unit, "Type", "simple")},
        {"User", unit_value(&unit, "User", "")},
        {"DynamicUser", unit_says_yes(&unit, "DynamicUser") ? "yes" : "no"},
        {"MainPID", text_of("%d", record.main)},
        {"NRestarts", text_of("%u", record.restarts)},
        {"Result", record.failed ? "exit-code" : "success"},
        {"CanReload", unit_values(&unit, "ExecReload").count > 0 ? "yes" : "no"}};
    for (size_t i = 0; i < sizeof properties / sizeof *properties; i++) {
        if (wanted->count == 0 || list_has(wanted, properties[i][0]))
            printf("%s%s%s\n", bare ? "" : properties[i][0], bare ? "" : "=", properties[i][1]);
    }
    return 0;
}

int tell_log(const char *name, size_t lines)
{
    struct unit unit = unit_read(name);
    if (log_print(unit.name, lines, STDOUT_FILENO))
        return 0;
    if (unit.load != UNIT_NOT_FOUND) {
        (void)fprintf(stderr, "%s has said nothing%s\n", unit.name,
                      geteuid() == 0 ? " yet" : " that others than root may read");
        return 0;
    }
    struct list names = record_names();
    (void)fprintf(stderr, "this world has no service %s; %s", name,
                  names.count == 0 ? "none was started" : "these were started:");
    for (size_t i = 0; i < names.count; i++)
        (void)fprintf(stderr, " %.*s", (int)(strlen(names.items[i]) - strlen(".service")),
                      names.items[i]);
    (void)fputc('\n', stderr);
    return TELL_NO_SUCH_SERVICE;
}

int tell_services(const char *state)
{
    struct list names = record_names();
    for (size_t i = 0; i < names.count; i++) {
        struct unit unit = unit_read(names.items[i]);
        struct record record = record_read(names.items[i]);
        if (state == NULL || strcmp(state, record_state(&record)) == 0 ||
            strcmp(state, record_substate(&record)) == 0)
            printf("%-32s %-9s %-10s %-8s %s\n", names.items[i], loads[unit.load],
                   record_state(&record), record_substate(&record),
                   unit_value(&unit, "Description", ""));
        const char *root = wrongly_root(&unit, &record);
        if (root != NULL)
            (void)complain("warning: %s", root);
    }
    return 0;
}

int tell_unit_files(void)
{
    struct list names = unit_names();
    for (size_t i = 0, mark = pool_mark(); i < names.count; i++, pool_back_to(mark)) {
        struct unit unit = unit_read(names.items[i]);
        bool is_alias = strcmp(unit.name, names.items[i]) != 0;
        printf("%-40s %s\n", names.items[i], is_alias ? "alias" : links_state(&unit));
    }
    return 0;
}

int tell_system(bool waits)
{
    char events[4096];
    int changes = waits ? inotify_init1(IN_CLOEXEC) : -1;
    if (changes >= 0 && inotify_add_watch(changes, SERVICES_STATE, IN_DELETE) >= 0) {
        while (access(SERVICES_STARTING, F_OK) == 0 && read(changes, events, sizeof events) > 0) {
        }
    }
    const char *state = access(SERVICES_STARTING, F_OK) == 0 ? "starting" : "running";
    struct list names = record_names();
    for (size_t i = 0; i < names.count && strcmp(state, "running") == 0; i++) {
        struct record record = record_read(names.items[i]);
        state = strcmp(record_state(&record), "failed") == 0 ? "degraded" : state;
    }
    puts(state);
    return strcmp(state, "running") == 0 ? 0 : 1;
}
