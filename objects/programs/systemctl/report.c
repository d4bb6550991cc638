#include "objects/programs/systemctl/report.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/systemctl/family.h"
#include "objects/programs/systemctl/handover.h"
#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/links.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/unit_support.h"
#include "objects/programs/systemctl/user.h"
#include "objects/world/services/places.h"

enum { NOT_KNOWN = 4 };

static const char *const loads[] = {[UNIT_LOADED] = "loaded",
                                    [UNIT_NOT_FOUND] = "not-found",
                                    [UNIT_MASKED] = "masked",
                                    [UNIT_BAD] = "bad-setting"};

static const char *timestamp(time_t when)
{
    char text[48] = "";
    struct tm parts;
    if (when != 0)
        (void)strftime(text, sizeof text, "%a %F %T %Z", localtime_r(&when, &parts));
    return text_of("%s", text);
}

static const char *joined(struct list words)
{
    return list_join(&words, " ");
}

static void print_processes(pid_t supervisor)
{
    size_t count;
    const pid_t *family = family_of(supervisor, &count);
    for (size_t i = 0; i < count; i++) {
        const char *name = text_of_file(text_of("/proc/%d/comm", family[i]));
        printf("%11s %d %s", i == 0 ? "Processes:" : "", family[i], name == NULL ? "\n" : name);
    }
}

static bool has_process_of_root(pid_t supervisor)
{
    size_t count, mark = pool_mark();
    const pid_t *family = family_of(supervisor, &count);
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
    if (record->supervisor == 0 || !handover_is_due(unit->name))
        return NULL;
    bool is_asked =
        user_is_asked_for(unit) && !launch_stays_root(unit_value(unit, "ExecStart", ""));
    if ((!is_asked && unit->load != UNIT_BAD) || !has_process_of_root(record->supervisor))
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
    else if (record->supervisor != 0 && handover_is_due(unit->name))
        printf("     Notice: started before the upgrade, whose fixes apply from its next start\n");
    const struct list warnings = unit_warnings(unit);
    for (size_t i = 0; i < warnings.count; i++)
        printf("    Warning: %s\n", warnings.items[i]);
}

int report_status(const char *name, size_t lines)
{
    struct unit unit = unit_read(name);
    struct record record = record_read(unit.name);
    if (unit.load == UNIT_NOT_FOUND && record.supervisor == 0) {
        (void)complain("there is no unit %s", name);
        return NOT_KNOWN;
    }
    printf("* %s - %s\n", unit.name, unit_value(&unit, "Description", unit.name));
    printf("     Loaded: %s (%s; %s)\n", loads[unit.load], unit.path, links_state(&unit));
    printf("     Active: %s (%s)%s\n", record_state(&record), record_substate(&record),
           record.since == 0 ? "" : text_of(" since %s", timestamp(record.since)));
    print_warnings(&unit, &record);
    if (record.main != 0)
        printf("   Main PID: %d\n", record.main);
    if (record.restarts != 0)
        printf("   Restarts: %u\n", record.restarts);
    if (record.supervisor != 0)
        print_processes(record.supervisor);
    printf("\n");
    (void)log_print(unit.name, lines, STDOUT_FILENO);
    return record_is_active(&record) ? 0 : REPORT_NOT_ACTIVE;
}

int report_is_active(const char *name)
{
    struct unit unit = unit_read(name);
    struct record record = record_read(unit.name);
    puts(record_state(&record));
    return record_is_active(&record) ? 0 : REPORT_NOT_ACTIVE;
}

int report_is_failed(const char *name)
{
    struct unit unit = unit_read(name);
    struct record record = record_read(unit.name);
    puts(record_state(&record));
    return strcmp(record_state(&record), "failed") == 0 ? 0 : 1;
}

int report_is_enabled(const char *name)
{
    struct unit unit = unit_read(name);
    puts(links_state(&unit));
    return text_is_one_of(links_state(&unit), "enabled static") ? 0 : 1;
}

int report_files(const char *name)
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

int report_properties(const char *name, const struct list *wanted, bool bare)
{
    struct unit unit = unit_read(name);
    struct record record = record_read(unit.name);
    const int status = record.main_status;
    struct list known = {0};
    int result = 0;
    const char *const properties[][2] = {
        {"Id", unit.name},
        {"Description", unit_value(&unit, "Description", unit.name)},
        {"LoadState", loads[unit.load]},
        {"ActiveState", record_state(&record)},
        {"SubState", record_substate(&record)},
        {"UnitFileState", links_state(&unit)},
        {"FragmentPath", unit.path},
        {"SourcePath", unit_is_script(&unit) ? unit.path : ""},
        {"Type", unit_type(&unit)},
        {"User", unit_value(&unit, "User", "")},
        {"DynamicUser", unit_says_yes(&unit, "DynamicUser") ? "yes" : "no"},
        {"MainPID", text_of("%d", record.main)},
        {"NRestarts", text_of("%u", record.restarts)},
        {"Result", record_result(&record)},
        {"CanReload", unit_can_reload(&unit) ? "yes" : "no"},
        {"ExecMainStatus",
         text_of("%d", WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status))},
        {"ActiveEnterTimestamp", timestamp(record.active_since)},
        {"StateChangeTimestamp", timestamp(record.since)},
        {"Restart", unit_value(&unit, "Restart", "no")},
        {"RemainAfterExit", unit_says_yes(&unit, "RemainAfterExit") ? "yes" : "no"},
        {"Group", unit_value(&unit, "Group", "")},
        {"PIDFile", unit_value(&unit, "PIDFile", "")},
        {"WorkingDirectory", unit_value(&unit, "WorkingDirectory", "")},
        {"KillMode", unit_value(&unit, "KillMode", "control-group")},
        {"Environment", joined(unit_values(&unit, "Environment"))},
        {"Wants", joined(unit_others(&unit, "Wants", "wants"))},
        {"Requires", joined(unit_others(&unit, "Requires", "requires"))},
        {"Triggers", ""},            /* no unit that could trigger another one runs */
        {"NeedDaemonReload", "no"}}; /* units are read at each use */
    for (size_t i = 0; i < sizeof properties / sizeof *properties; i++) {
        list_add(&known, properties[i][0]);
        if (wanted->count == 0 || list_has(wanted, properties[i][0]))
            printf("%s%s%s\n", bare ? "" : properties[i][0], bare ? "" : "=", properties[i][1]);
    }
    for (size_t i = 0; i < wanted->count; i++) {
        if (!list_has(&known, wanted->items[i]))
            result = complain("the property %s is not known without systemd; to list those that "
                              "are: systemctl show %s",
                              wanted->items[i], name);
    }
    return result;
}

int report_log(const char *name, size_t lines)
{
    struct unit unit = unit_read(name);
    if (log_print(unit.name, lines, STDOUT_FILENO))
        return 0;
    if (unit.load != UNIT_NOT_FOUND) {
        (void)fprintf(stderr, "%s has logged nothing%s\n", unit.name,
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
    return REPORT_NO_SUCH_SERVICE;
}

static bool selects_name(const struct selection *selection, const char *name)
{
    bool matches = selection->patterns.count == 0;
    for (size_t i = 0; i < selection->patterns.count && !matches; i++)
        matches = fnmatch(selection->patterns.items[i], name, FNM_NOESCAPE) == 0;
    return matches &&
           (selection->types.count == 0 || list_has(&selection->types, strrchr(name, '.') + 1));
}

static bool selects_state(const struct selection *selection, const struct unit *unit,
                          const struct record *record)
{
    const struct list *states = &selection->states;
    if (states->count == 0)
        return selection->with_inactive || strcmp(record_state(record), "inactive") != 0;
    return list_has(states, loads[unit->load]) || list_has(states, record_state(record)) ||
           list_has(states, record_substate(record));
}

int report_units(const struct selection *selection)
{
    struct list names = record_names(), files = unit_names();
    const size_t started = names.count;
    for (size_t i = 0; i < files.count; i++) {
        if (strstr(files.items[i], "@.") == NULL && !list_has(&names, files.items[i]))
            list_add(&names, files.items[i]);
    }
    for (size_t i = 0, mark = pool_mark(); i < names.count; i++, pool_back_to(mark)) {
        if (!selects_name(selection, names.items[i]))
            continue;
        struct unit unit = unit_read(names.items[i]);
        struct record record = record_read(names.items[i]);
        const bool is_alias = i >= started && strcmp(unit.name, names.items[i]) != 0;
        if (!is_alias && selects_state(selection, &unit, &record))
            printf("%-32s %-9s %-10s %-8s %s\n", names.items[i], loads[unit.load],
                   record_state(&record), record_substate(&record),
                   unit_value(&unit, "Description", ""));
        const char *root = wrongly_root(&unit, &record);
        if (root != NULL)
            (void)complain("warning: %s", root);
    }
    return 0;
}

int report_unit_files(const struct selection *selection)
{
    struct list names = unit_names();
    bool has_listed = false;
    for (size_t i = 0, mark = pool_mark(); i < names.count; i++, pool_back_to(mark)) {
        if (!selects_name(selection, names.items[i]))
            continue;
        struct unit unit = unit_read(names.items[i]);
        const char *state = strcmp(unit.name, names.items[i]) != 0 ? "alias" : links_state(&unit);
        if (selection->states.count == 0 || list_has(&selection->states, state)) {
            printf("%-40s %s\n", names.items[i], state);
            has_listed = true;
        }
    }
    return has_listed || selection->patterns.count == 0 ? 0 : 1;
}

int report_system(bool waits)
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
