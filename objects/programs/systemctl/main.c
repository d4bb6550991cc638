/* The built-in `systemctl` and `journalctl`: argument parsing and dispatch. */
#include <fnmatch.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/systemctl/crontab.h"
#include "objects/programs/systemctl/follow.h"
#include "objects/programs/systemctl/init.h"
#include "objects/programs/systemctl/jobs.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/links.h"
#include "objects/programs/systemctl/login_session.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/report.h"
#include "objects/programs/systemctl/sandbox/requests.h"
#include "objects/programs/systemctl/supervisor.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

static const char help[] =
    "systemctl start|stop|restart|try-restart|reload|reload-or-restart|kill UNIT...\n"
    "systemctl enable|disable [--now] UNIT...      systemctl mask|unmask UNIT...\n"
    "systemctl status|is-active|is-failed|is-enabled|cat|show UNIT...\n"
    "systemctl list-units|list-unit-files [--all] [--type TYPE] [--state STATE] [PATTERN...]\n"
    "systemctl daemon-reload|reset-failed|is-system-running [--wait]\n"
    "systemctl reboot|poweroff|halt [--force]\n"
    "journalctl -u UNIT [-n LINES]\n"
    "journalctl -f [-u UNIT]... [-n LINES]\n"
    "\n" SERVICES_SIGN ", by the units that systemd would read.\n";

static struct {
    struct list properties, units;
    struct selection selection;
    size_t lines;
    int signal;
    bool now, bare, waits, in_background, quiet, has_lines, follows;
} asked;

/* --- Verbs that are made of others -------------------------------------------------------------- */

static bool is_active(const char *name)
{
    struct record record = record_read(unit_read(name).name);
    return record_is_active(&record);
}

static int try_restart(const char *name)
{
    return is_active(name) ? job_restart(name) : 0;
}

static int reload_or_restart(const char *name)
{
    struct unit unit = unit_read(name);
    bool reloads = is_active(name) && unit_can_reload(&unit);
    return reloads ? job_reload(name) : job_restart(name);
}

static int try_reload_or_restart(const char *name)
{
    return is_active(name) ? reload_or_restart(name) : 0;
}

static int enable(const char *name)
{
    int result = links_enable(name);
    return result == 0 && asked.now ? job_start(name) : result;
}

static int disable(const char *name)
{
    int result = links_disable(name);
    return result == 0 && asked.now ? job_stop(name) : result;
}

static int mask(const char *name)
{
    int result = links_mask(name);
    return result == 0 && asked.now ? job_stop(name) : result;
}

static int send_signal(const char *name)
{
    return job_signal(name, asked.signal);
}

static int reset_failed(const char *name)
{
    record_forget(unit_read(name).name);
    return 0;
}

static int show(const char *name)
{
    return report_properties(name, &asked.properties, asked.bare);
}

static int print_log(const char *name)
{
    return report_log(name, asked.has_lines ? asked.lines : SIZE_MAX);
}

static int print_status(const char *name)
{
    return report_status(name, asked.has_lines ? asked.lines : STATUS_LINES);
}

static int list_units(void)
{
    return report_units(&asked.selection);
}

static int list_files(void)
{
    return report_unit_files(&asked.selection);
}

static int list_timers(void)
{
    (void)complain("no timer runs without systemd; those that cron stands in for are in " CRONTAB);
    return 0;
}

static int report_whole(void)
{
    return report_system(asked.waits);
}

static int reset_all(void)
{
    struct list names = record_names();
    for (size_t i = 0; i < names.count; i++)
        record_forget(names.items[i]);
    return 0;
}

enum {
    CHANGES = 1, /* only root may */
    LINKS = 2,   /* it changes which units are enabled, and takes no patterns */
    TESTS = 4,   /* it succeeds if it does for any unit; --quiet leaves only the exit code */
    LISTS = 8,   /* its arguments select the lines */
};

static const struct verb {
    const char *names;
    unsigned traits;
    int (*each)(const char *name); /* NULL: it takes no units */
    int (*alone)(void);            /* NULL: it needs some */
} verbs[] = {
    {"start", CHANGES, job_start, NULL},
    {"stop", CHANGES, job_stop, NULL},
    {"restart", CHANGES, job_restart, NULL},
    {"try-restart condrestart", CHANGES, try_restart, NULL},
    {"reload", CHANGES, job_reload, NULL},
    {"reload-or-restart", CHANGES, reload_or_restart, NULL},
    {"try-reload-or-restart reload-or-try-restart force-reload", CHANGES, try_reload_or_restart,
     NULL},
    {"kill", CHANGES, send_signal, NULL},
    {"enable reenable preset", CHANGES | LINKS, enable, NULL},
    {"disable", CHANGES | LINKS, disable, NULL},
    {"mask", CHANGES | LINKS, mask, NULL},
    {"unmask", CHANGES | LINKS, links_unmask, NULL},
    {"reset-failed", CHANGES, reset_failed, reset_all},
    {"daemon-reload daemon-reexec", CHANGES, NULL, job_generate},
    {"boot", CHANGES, job_boot, NULL},
    {"status", 0, print_status, list_units},
    {"is-active", TESTS, report_is_active, NULL},
    {"is-failed", TESTS, report_is_failed, NULL},
    {"is-enabled", TESTS, report_is_enabled, NULL},
    {"cat", 0, report_files, NULL},
    {"show", 0, show, NULL},
    {"log", 0, print_log, NULL},
    {"list-units", LISTS, NULL, list_units},
    {"list-unit-files", LISTS, NULL, list_files},
    {"list-timers", LISTS, NULL, list_timers},
    {"is-system-running", TESTS, NULL, report_whole},
};

/* --- What was typed ----------------------------------------------------------------------------- */

/* `i`: it changes nothing here. `!`: it asks for what there is not. */
static const struct option options[] = {{"quiet", 0, NULL, 'q'},
                                        {"property", 1, NULL, 'p'},
                                        {"value", 0, NULL, 'v'},
                                        {"signal", 1, NULL, 's'},
                                        {"unit", 1, NULL, 'u'},
                                        {"lines", 1, NULL, 'n'},
                                        {"now", 0, NULL, 'N'},
                                        {"wait", 0, NULL, 'w'},
                                        {"no-block", 0, NULL, 'B'},
                                        {"state", 1, NULL, 'S'},
                                        {"failed", 0, NULL, 'F'},
                                        {"root", 1, NULL, 'R'},
                                        {"help", 0, NULL, 'h'},
                                        {"version", 0, NULL, 'V'},
                                        {"user", 0, NULL, '!'},
                                        {"global", 0, NULL, 'G'},
                                        {"follow", 0, NULL, 'f'},
                                        {"system", 0, NULL, 'i'},
                                        {"no-pager", 0, NULL, 'i'},
                                        {"no-legend", 0, NULL, 'i'},
                                        {"no-reload", 0, NULL, 'i'},
                                        {"no-ask-password", 0, NULL, 'i'},
                                        {"full", 0, NULL, 'i'},
                                        {"all", 0, NULL, 'a'},
                                        {"plain", 0, NULL, 'i'},
                                        {"force", 0, NULL, 'i'},
                                        {"type", 1, NULL, 't'},
                                        {"job-mode", 1, NULL, 'i'},
                                        {"preset-mode", 1, NULL, 'i'},
                                        {"output", 1, NULL, 'o'},
                                        {NULL, 0, NULL, 0}};

/* `allowed` NULL: any value is. */
static void add_values(struct list *list, char *values, const char *option, const char *allowed)
{
    while (values != NULL) {
        const char *value = strsep(&values, ",");
        if (allowed != NULL && !text_is_one_of(value, allowed))
            exit(complain("%s=%s is not known here; these are: %s", option, value, allowed));
        list_add(list, value);
    }
}

static size_t read_lines(const char *text)
{
    if (strcmp(text, "all") == 0)
        return SIZE_MAX;
    if (*text == 0 || text[strspn(text, "0123456789")] != 0)
        exit(complain("--lines takes a number or `all`, not `%s`", text));
    return strtoul(text, NULL, 10);
}

static void take_option(int letter, const char *typed)
{
    switch (letter) {
    case 'q':
        asked.quiet = true;
        break;
    case 't':
        add_values(&asked.selection.types, optarg, "--type", UNIT_TYPES);
        break;
    case 'o':
        add_values(&(struct list){0}, optarg, "--output", "short cat");
        break;
    case 'p':
    case 'P':
        asked.bare = asked.bare || letter == 'P';
        add_values(&asked.properties, optarg, "--property", NULL);
        break;
    case 's':
        if ((asked.signal = words_signal(optarg)) == 0)
            exit(complain("`%s` is no signal", optarg));
        break;
    case 'u':
        list_add(&asked.units, optarg);
        break;
    case 'n':
        asked.lines = read_lines(optarg);
        asked.has_lines = true;
        break;
    case 'S':
        add_values(&asked.selection.states, optarg, "--state", NULL);
        break;
    case 'F':
        list_add(&asked.selection.states, "failed");
        break;
    case 'R':
        if (optarg[strspn(optarg, "/")] != 0)
            exit(complain("--root can only be / here"));
        break;
    case 'V':
        exit(puts("Eidolon's service manager, which is not systemd") < 0);
    case 'h':
        exit(fputs(help, stdout) < 0);
    case 'G': /* packages enable units for users' sessions so, and fail if that does */
        (void)complain("users have no services of their own here: nothing is done");
        exit(0);
    case '!':
    case '?':
        exit(complain("%s is not known here; what is: systemctl --help", typed));
    default:
        asked.bare = asked.bare || letter == 'v';
        asked.selection.with_inactive = asked.selection.with_inactive || letter == 'a';
        asked.follows = asked.follows || letter == 'f';
        asked.now = asked.now || letter == 'N';
        asked.waits = asked.waits || letter == 'w';
        asked.in_background = asked.in_background || letter == 'B';
    }
}

/* systemd forgets a unit that is inactive, unless another one wants it. */
static bool is_in_memory(const char *name)
{
    const struct unit unit = unit_read(name);
    const struct record record = record_read(name);
    return record.supervisor != 0 || record.failed || strcmp(links_state(&unit), "enabled") == 0;
}

/* Each pattern becomes the services that match it, of those that were started. */
static struct list expand_patterns(const struct list *typed, bool with_forgotten)
{
    struct list names = {0};
    for (size_t i = 0; i < typed->count; i++) {
        const bool is_pattern = strpbrk(typed->items[i], "*?[") != NULL;
        const struct list started = is_pattern ? record_names() : (struct list){0};
        if (!is_pattern)
            list_add(&names, typed->items[i]);
        for (size_t at = 0; at < started.count; at++) {
            if (fnmatch(typed->items[i], started.items[at], FNM_NOESCAPE) == 0 &&
                (with_forgotten || is_in_memory(started.items[at])))
                list_add(&names, started.items[at]);
        }
    }
    return names;
}

static int obey_for_each(const struct verb *verb)
{
    const bool takes_patterns = (verb->traits & LINKS) == 0 && verb->each != report_is_enabled;
    const struct list names =
        takes_patterns ? expand_patterns(&asked.units, verb->each == print_log) : asked.units;
    int result = 0;
    bool any_succeeded = false;
    for (size_t i = 0; i < names.count; i++) {
        if (i > 0 && verb->each == show)
            putchar('\n');
        const char *name = unit_name(names.items[i]);
        int one =
            name != NULL ? verb->each(name) : complain("`%s` is no name of a unit", names.items[i]);
        result = result == 0 ? one : result;
        any_succeeded = any_succeeded || one == 0;
    }
    if ((verb->traits & LINKS) != 0)
        crontab_update();
    if ((verb->traits & TESTS) == 0)
        return result;
    if (names.count == 0)
        return verb->each == report_is_active ? REPORT_NOT_ACTIVE : 1;
    return any_succeeded ? 0 : result;
}

static int obey(const struct verb *verb, const char *typed, char *const *words)
{
    const bool changes = (verb->traits & CHANGES) != 0;
    if (changes && geteuid() != 0)
        return complain("only root may %s", typed);
    if (changes)
        requests_forward(words);
    if (asked.waits && verb->alone != report_whole)
        return complain("--wait works only with is-system-running here");
    if (asked.follows && verb->each != print_log)
        return complain("--follow works only with journalctl");
    if (asked.follows)
        return follow_logs(&asked.units, asked.has_lines ? asked.lines : STATUS_LINES);
    if (asked.quiet && (verb->traits & TESTS) != 0)
        (void)!freopen("/dev/null", "w", stdout);
    asked.selection.patterns = asked.units;
    if ((verb->traits & LISTS) != 0 || asked.units.count == 0)
        return verb->alone != NULL ? verb->alone() : complain("%s needs a unit's name", typed);
    if (verb->each == NULL)
        return complain("%s takes no unit's name", typed);
    if (asked.in_background && changes && daemon(0, 0) != 0)
        return complain("the world has too many processes");
    return obey_for_each(verb);
}

int main(int count, char **words)
{
    const char *called = count > 0 ? path_name(words[0]) : "";
    if (strcmp(called, SERVICES_SUPERVISOR) == 0)
        return supervisor_main(count > 1 && strcmp(words[1], SERVICES_HANDOVER_OPTION) == 0);
    if (strcmp(called, SERVICES_LOGIN) == 0 && count > 3)
        return login_session_enter(words[1], words[2], words + 3);
    if (strcmp(called, LOGIN_SESSION_HOLDER) == 0)
        return login_session_hold();
    init_dispatch(count, words);
    asked.signal = words_signal("TERM");
    opterr = 0;
    /* Options such as -p and -t mean something else to journalctl. */
    const char *letters =
        strcmp(called, "journalctl") == 0 ? "qu:n:o:halxebf" : "qp:P:s:u:n:t:o:halxeb";
    for (int letter; (letter = getopt_long(count, words, letters, options, NULL)) > 0;)
        take_option(letter, words[optind - 1]);
    const char *typed = strcmp(called, "journalctl") == 0 ? "log"
                        : optind < count                  ? words[optind++]
                                                          : "list-units";
    while (optind < count)
        list_add(&asked.units, words[optind++]);
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++) {
        if (text_is_one_of(typed, verbs[i].names))
            return obey(&verbs[i], typed, words);
    }
    return complain("`%s` is not known here; what is: systemctl --help", typed);
}
