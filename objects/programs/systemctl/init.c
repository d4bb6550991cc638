#include "objects/programs/systemctl/init.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/reboot.h>
#include <sys/wait.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/systemctl/boot_files.h"
#include "objects/programs/systemctl/jobs.h"
#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/refused.h"
#include "objects/programs/systemctl/report.h"
#include "objects/programs/systemctl/systemd/check.h"
#include "objects/programs/systemctl/systemd/generator.h"
#include "objects/programs/systemctl/systemd/systemd.h"
#include "objects/programs/systemctl/systemd/watch.h"
#include "objects/programs/systemctl/tls_services.h"
#include "objects/world/services/places.h"

static int ask_world(enum services_request request)
{
    return prctl(SERVICES_CONTROL, (unsigned long)request, 0ul, 0ul, 0ul);
}

void init_before_fork(const char *unit, const char *key)
{
    if (strcmp(unit, SERVICES_MAIN) == 0 && strcmp(key, "ExecStart") == 0)
        (void)ask_world(SERVICES_FORK_INIT);
}

/* --- Booting ---------------------------------------------------------------------------------- */

static void prepare_builtin(bool is_image)
{
    if (ask_world(SERVICES_COUNT_REBOOTS) > 0)
        boot_files_clear(is_image ? SERVICES_STATE : "/run");
    else
        boot_files_allow_services();
    boot_files_for_builtin();
    (void)ask_world(SERVICES_PREPARED);
}

/* BusyBox's `reboot` sends SIGTERM, its `halt` SIGUSR1, and its `poweroff` SIGUSR2. */
static _Noreturn void run_builtin(void)
{
    static const int handled[] = {SIGCHLD, SIGINT, SIGTERM, SIGUSR1, SIGUSR2};
    sigset_t signals;
    sigemptyset(&signals);
    for (size_t i = 0; i < sizeof handled / sizeof *handled; i++)
        sigaddset(&signals, handled[i]);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    prepare_builtin(false);
    const pid_t starter = fork();
    if (starter == 0) {
        launch_leave_caller(STDERR_FILENO + 1);
        exit(job_boot("multi-user.target"));
    }
    if (starter < 0)
        exit(complain("services cannot start: %s", strerror(errno)));
    for (;;) {
        const int number = sigwaitinfo(&signals, NULL);
        while (waitpid(-1, NULL, WNOHANG) > 0) {
        }
        if (number > 0 && number != SIGCHLD)
            (void)ask_world(number == SIGUSR1 || number == SIGUSR2 ? SERVICES_HALT
                                                                   : SERVICES_REBOOT);
    }
}

static int run_systemd(void)
{
    if (ask_world(SERVICES_COUNT_REBOOTS) == 0)
        boot_files_allow_services();
    boot_files_for_systemd();
    systemd_prepare();
    (void)ask_world(SERVICES_PREPARED);
    return systemd_execute();
}

static int await_services(void)
{
    (void)alarm(BOOT_AWAIT_S);
    return systemd_runs() ? systemd_await() : report_system(true);
}

/* --- Shutting down ---------------------------------------------------------------------------- */

static bool starts_after(const char *name, const char *other)
{
    const size_t mark = pool_mark();
    const struct unit unit = unit_read(name), other_unit = unit_read(other);
    const struct list after = unit_words(&unit, "After"),
                      before = unit_words(&other_unit, "Before");
    const bool is_later = list_has(&after, other) || list_has(&before, name);
    pool_back_to(mark);
    return is_later;
}

/* Recursion ends as each name is taken out of the list once. */
static void stop_in_order(struct list *names, size_t index)
{
    const char *name = names->items[index];
    names->items[index] = NULL;
    if (name == NULL || record_read(name).supervisor == 0)
        return;
    for (size_t i = 0; i < names->count; i++) {
        if (names->items[i] != NULL && starts_after(names->items[i], name))
            stop_in_order(names, i);
    }
    const size_t mark = pool_mark();
    (void)job_stop(name);
    pool_back_to(mark);
}

static int stop_services(void)
{
    struct list names = record_names();
    for (size_t i = 0; i < names.count; i++)
        stop_in_order(&names, i);
    return 0;
}

/* `options` ends with NULL. */
static int shut_down(const char *verb, char **options)
{
    const bool reboots = strcmp(verb, "reboot") == 0;
    bool at_once = false;
    for (; *options != NULL; options++) {
        if (text_is_one_of(*options, "-h --help"))
            return printf("%s [-f|--force]\n", verb) < 0;
        if (text_is_one_of(*options, "-f --force"))
            at_once = true;
        else if (!text_is_one_of(*options, "now -n --no-sync --no-wall --no-block -i") &&
                 (reboots || strcmp(*options, "-p") != 0))
            return complain("%s does not know `%s`; it takes --force", verb, *options);
    }
    if (at_once ? reboot(reboots ? RB_AUTOBOOT : RB_POWER_OFF) == 0
                : ask_world(reboots ? SERVICES_REBOOT : SERVICES_HALT) == 0)
        return 0;
    return complain("cannot %s: %s", verb, errno == EPERM ? "only root may" : strerror(errno));
}

/* shutdown(8), without a delay. */
static int shut_down_now(char **options)
{
    const char *verb = "poweroff";
    for (; *options != NULL && text_is_one_of(*options, "-r -h -H -P"); options++)
        verb = strcmp(*options, "-r") == 0 ? "reboot" : verb;
    if (*options == NULL || !text_is_one_of(*options, "now 0 +0"))
        return complain("without systemd there is only: shutdown [-r] now");
    return shut_down(verb, (char *[]){NULL});
}

/* --- What it was called as -------------------------------------------------------------------- */

static int run_init(const char *word)
{
    if (getpid() == 1 && strcmp(word, "builtin") == 0)
        run_builtin();
    if (getpid() == 1 && strcmp(word, "systemd") == 0)
        return run_systemd();
    if (access(SERVICES_STARTING, W_OK) == 0 && strcmp(word, "image") == 0) {
        prepare_builtin(true);
        return job_boot(SERVICES_MAIN);
    }
    if (strcmp(word, "stop") == 0)
        return stop_services();
    if (strcmp(word, "watch") == 0)
        return systemd_watch();
    if (strcmp(word, "await") == 0)
        return await_services();
    if (text_is_one_of(word, "0 6"))
        return shut_down(*word == '6' ? "reboot" : "poweroff", (char *[]){NULL});
    return complain("init takes 0 to power off, or 6 to reboot");
}

/* `eidolon log --service` also takes the names of a Compose file. */
static char *unit_of_service(char *name)
{
    char *unit = text_of(CONTAINER_UNIT_PREFIX "%s.service", name);
    return access(text_of(SERVICES_UNITS "/%s", unit), F_OK) == 0 ? unit : name;
}

/* For `eidolon log --service` with --tail or --follow. */
static int print_tail(const char *name, const char *lines, bool follows)
{
    if (systemd_runs())
        return systemd_print_log(name, lines, follows);
    execl(SERVICES_PROGRAM, "journalctl", follows ? "-fn" : "-n", lines, "-u", name, (char *)NULL);
    return complain("cannot run " SERVICES_PROGRAM ": %s", strerror(errno));
}

void init_dispatch(int count, char **words)
{
    const char *called = count > 0 ? path_name(words[0]) : "", *first = count > 1 ? words[1] : "";
    if (strcmp(called, "init") == 0 && count == 3 && strcmp(first, CHECK_FILTER) == 0)
        exit(systemd_check_filter(words[2]));
    if (strcmp(called, "init") == 0 && count == 3 && strcmp(first, CHECK_START) == 0)
        exit(systemd_check_start(words[2]));
    if (text_is_one_of(called, "init telinit"))
        exit(run_init(first));
    if (strcmp(called, "runlevel") == 0)
        exit(puts("N 5") < 0);
    if (strcmp(called, "shutdown") == 0)
        exit(shut_down_now(words + 1));
    if (text_is_one_of(called, "reboot poweroff halt"))
        exit(shut_down(called, words + 1));
    if (strcmp(called, GENERATOR_OF_VARIABLES) == 0)
        exit(generator_print_variables());
    if (strcmp(called, GENERATOR_OF_UNITS) == 0 && count == 4)
        exit(generator_write_units(first, words[3]));
    if (strcmp(called, "systemctl") == 0 && text_is_one_of(first, "reboot poweroff halt"))
        exit(shut_down(first, words + 2));
    if (strcmp(first, SERVICES_LIST_TLS) == 0)
        exit(tls_services_print());
    if (strcmp(first, SERVICES_LIST_REFUSED) == 0)
        exit(refused_print());
    if (strcmp(first, "log") == 0 && count > 2)
        words[count - 1] = unit_of_service(words[count - 1]);
    if (strcmp(first, "log") == 0 && count > 2 && systemd_runs())
        exit(systemd_print_log(words[count - 1], "all", false));
    if (text_is_one_of(first, "log-tail log-follow") && count == 5)
        exit(print_tail(unit_of_service(words[4]), words[3], text_ends(first, "follow")));
}
