#include "objects/programs/systemctl/systemd/generator.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/systemctl/boot_files.h"
#include "objects/programs/systemctl/restart_default.h"
#include "objects/programs/systemctl/sandbox/addresses.h"
#include "objects/programs/systemctl/systemd/check.h"
#include "objects/programs/systemctl/systemd/systemd.h"
#include "objects/programs/systemctl/unit.h"
#include "objects/programs/systemctl/variables.h"
#include "objects/world/services/places.h"

#define WATCHER "eidolon-status.service"
#define CHECKS "zz-eidolon-restrictions.conf" /* last, so that no other drop-in resets it */
#define CHECK_LINE "ExecStartPre=+" SERVICES_INIT " " CHECK_START " %n\n"
#define UNCHECKED "# This unit needs no check of its restrictions.\n"

static const char *const masked[] = {
    /* The console is the node's log, and no terminal. */
    "console-getty.service", "getty@.service", "getty-static.service",
    /* There are no modules or disks. */
    "modprobe@.service", "systemd-modules-load.service", "systemd-remount-fs.service",
    "systemd-journald-audit.socket", "e2scrub_reap.service", "e2scrub_all.timer",
    /* The world configures its network itself. */
    "systemd-networkd.service", "systemd-networkd.socket", "systemd-networkd-wait-online.service",
    "networking.service",
    /* It would hide the files that are there. */
    "tmp.mount"};

static const char *const files[][2] = {
    {"service.d/" UNIT_NO_USERS, "# A world has no user namespaces.\n[Service]\nPrivateUsers=no\n"},
    /* The filter precedes the unit's own ExecStartPre=. It cannot refuse: a condition that fails,
     * also for a wrong User=, would be no error. */
    {"service.d/" CHECKS, "# A restriction is enforced, or the unit does not start.\n[Service]\n"
                          "ExecCondition=-+" SERVICES_INIT " " CHECK_FILTER " %n\n" CHECK_LINE},
    {"socket.d/" CHECKS, "[Socket]\n" CHECK_LINE},
    {"systemd-.service.d/" CHECKS, UNCHECKED},
    {"systemd-.socket.d/" CHECKS, UNCHECKED},
    {WATCHER ".d/" CHECKS, UNCHECKED},
    {"systemd-.service.d/00-eidolon-watchdog.conf",
     "# Each ping would wake an idle world.\n[Service]\nWatchdogSec=0\n"},
    {"systemd-sysctl.service.d/00-eidolon-refused.conf",
     "# A refused setting is logged, and is no failure. Releases before 252 lack --strict.\n"
     "[Service]\nExecStart=\nExecStart=-/bin/sh -c 'PATH=/lib/systemd:/usr/lib/systemd; "
     "systemd-sysctl --strict || SYSTEMD_LOG_LEVEL=crit systemd-sysctl'\n"
     "# The journal cannot tell the unit of a datagram whose sender has exited.\n"
     "Environment=SYSTEMD_LOG_TARGET=console\nSyslogLevel=warning\n"
     "SyslogIdentifier=systemd-sysctl\n"},
    {WATCHER, "[Unit]\nDescription=List of failed units for `eidolon status`\n"
              "DefaultDependencies=no\nIgnoreOnIsolate=yes\nStartLimitIntervalSec=0\n"
              "Conflicts=shutdown.target\nBefore=shutdown.target\n"
              "[Service]\nExecStart=" SERVICES_INIT " watch\nRestart=always\nRestartSec=1\n"}};

/* --- Restarts --------------------------------------------------------------------------------- */

/* With one of these the unit's author has decided what its end means. */
static bool plans_its_end(const struct unit *unit)
{
    static const char *const keys[] = {"Restart",       "OnFailure",     "OnSuccess",
                                       "FailureAction", "SuccessAction", "WatchdogSec",
                                       "MemoryMax",     "MemoryLimit",   "RuntimeMaxSec",
                                       "TasksMax",      "BusName",       "StandardInput"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (unit_value(unit, keys[i], NULL) != NULL)
            return true;
    }
    return unit_says_yes(unit, "RemainAfterExit");
}

static bool starts_on_demand(const char *name, const struct list *names)
{
    static const char *const kinds[] = {"socket", "timer", "path"};
    const int stem = (int)(strlen(name) - strlen(".service") - text_ends(name, "@.service"));
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (list_has(names, text_of("%.*s.%s", stem, name, kinds[i])))
            return true;
    }
    return false;
}

/* NULL: the unit stays as it is. A package's unit that cannot be enabled is a helper of others. */
static const char *restart_lines(const char *directory, const char *name)
{
    const char *text = text_of_file(text_of("%s/%s", directory, name));
    if (text == NULL || strstr(text, "\nType=oneshot") != NULL ||
        (strstr(text, "WantedBy") == NULL && strcmp(directory, SERVICES_UNITS) != 0))
        return NULL;
    const struct unit unit = unit_read(name);
    if (unit.load == UNIT_MASKED || strcmp(unit.name, name) != 0 || plans_its_end(&unit) ||
        unit_values(&unit, "ExecStart").count == 0)
        return NULL;
    if (!text_is_one_of(unit_type(&unit), "simple exec idle forking notify notify-reload"))
        return NULL;
    /* To systemd, a kill for lack of memory is no abort. */
    return text_of("Restart=%s\nRestartForceExitStatus=SIGKILL", restart_default(&unit));
}

/* --- Drop-ins of single units ----------------------------------------------------------------- */

/* The checks cannot run in another root directory. So such a unit starts only if it needs none. */
static bool must_skip_checks(const char *directory, const char *name, const struct list *names)
{
    const char *text = text_of_file(text_of("%s/%s", directory, name));
    if (text == NULL ||
        (strstr(text, "RootDirectory") == NULL && strstr(text, "TemporaryFileSystem") == NULL &&
         !list_has(names, text_of("%s.d", name))))
        return false;
    const struct unit unit = unit_read(name);
    return (unit_value(&unit, "RootDirectory", NULL) != NULL ||
            unit_value(&unit, "TemporaryFileSystem", NULL) != NULL) &&
           !addresses_are_denied(&unit) && systemd_check_refusal(&unit) == NULL;
}

static void write_drop_ins(const char *output)
{
    static const char *const directories[] = {SERVICES_UNITS, "/usr/local/lib/systemd/system",
                                              "/lib/systemd/system", "/usr/lib/systemd/system"};
    enum { DIRECTORIES = sizeof directories / sizeof *directories };
    struct list names = {0};
    size_t ends[DIRECTORIES];
    for (size_t i = 0; i < DIRECTORIES; i++) {
        (void)list_add_entries(&names, directories[i], "");
        ends[i] = names.count;
    }
    for (size_t at = 0, i = 0, mark = pool_mark(); at < names.count; at++, pool_back_to(mark)) {
        const char *name = names.items[at];
        while (i + 1 < DIRECTORIES && at >= ends[i])
            i++;
        if (!text_ends(name, ".service") || text_begins(name, "systemd-") ||
            unit_name(name) == NULL)
            continue;
        if (must_skip_checks(directories[i], name, &names))
            boot_files_write(text_of("%s/%s.d/" CHECKS, output, name), UNCHECKED);
        const char *lines =
            starts_on_demand(name, &names) ? NULL : restart_lines(directories[i], name);
        if (lines != NULL)
            boot_files_write(
                text_of("%s/%s.d/00-eidolon-restart.conf", output, name),
                text_of("# The unit has no Restart= of its own.\n[Service]\n%s\n", lines));
    }
}

/* --- The generators --------------------------------------------------------------------------- */

/* From this release on, systemd mounts credentials only by fsopen(2), which a world lacks. */
static bool needs_fsopen(void)
{
    static const char *const directories[] = {"/usr/lib/*", "/usr/lib", "/usr/lib64"};
    static const char stem[] = "libsystemd-shared-";
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++) {
        const struct list paths = list_of_paths(text_of("%s/systemd/%s*", directories[i], stem));
        if (paths.count > 0)
            return strtoul(path_name(paths.items[paths.count - 1]) + strlen(stem), NULL, 10) >= 259;
    }
    return false;
}

int generator_write_units(const char *normal, const char *late)
{
    for (size_t i = 0; i < sizeof masked / sizeof *masked; i++)
        boot_files_link(text_of("%s/%s", normal, masked[i]), "/dev/null");
    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        boot_files_write(text_of("%s/%s", normal, files[i][0]), files[i][1]);
    if (needs_fsopen())
        boot_files_write(text_of("%s/systemd-.service.d/00-eidolon-credentials.conf", normal),
                         "# A world has no fsopen(2).\n[Service]\nImportCredential=\n");
    boot_files_link(text_of("%s/sysinit.target.wants/" WATCHER, normal), "../" WATCHER);
    write_drop_ins(late);
    return 0;
}

int generator_renew(void)
{
    if (access(UNIT_GENERATED "/service.d/" CHECKS, F_OK) == 0)
        return 0;
    const int result =
        systemd_call((const char *[]){"systemctl", "daemon-reload", NULL}, STDERR_FILENO);
    return result != 0 ? result
                       : systemd_call((const char *[]){"systemctl", "try-restart", WATCHER, NULL},
                                      STDERR_FILENO);
}

int generator_print_variables(void)
{
    struct list variables = {0};
    const char *fault = variables_add_system(&variables);
    if (fault != NULL)
        return complain("%s", fault);
    for (size_t i = 0; i < variables.count; i++) {
        const char *name = variables.items[i], *value = name + strcspn(name, "=") + 1;
        printf("%.*s\"", (int)(value - name), name);
        for (; *value != 0; value++)
            printf("%s%c", strchr("\"\\$`", *value) != NULL ? "\\" : "", *value);
        puts("\"");
    }
    return fflush(stdout) != 0;
}
