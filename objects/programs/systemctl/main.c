/* `systemctl` and `journalctl` of a world: what was typed, and who does it. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/systemctl/jobs.h"
#include "objects/programs/systemctl/keeper.h"
#include "objects/programs/systemctl/links.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/tell.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

static const char help[] =
    "systemctl start|stop|restart|try-restart|reload|reload-or-restart|kill UNIT...\n"
    "systemctl enable|disable [--now] UNIT...      systemctl mask|unmask UNIT...\n"
    "systemctl status|is-active|is-failed|is-enabled|cat|show UNIT...\n"
    "systemctl list-units|list-unit-files|daemon-reload|reset-failed|is-system-running [--wait]\n"
    "journalctl -u UNIT [-n LINES]\n"
    "\n" SERVICES_SIGN ", by the units that systemd would read.\n";

static struct {
    struct list properties, units;
    const char *state;
    size_t lines;
    int signal;
    bool now, bare, waits, in_background;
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
    bool reloads = is_active(name) && unit_values(&unit, "ExecReload").count > 0;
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
    return tell_properties(name, &asked.properties, asked.bare);
}

static int print_log(const char *name)
{
    return tell_log(name, asked.lines);
}

static int list_services(void)
{
    return tell_services(asked.state);
}

static int tell_whole(void)
{
    return tell_system(asked.waits);
}

static int reset_all(void)
{
    struct list names = record_names();
    for (size_t i = 0; i < names.count; i++)
        record_forget(names.items[i]);
    return 0;
}

static const struct verb {
    const char *names;
    bool changes;                  /* only root may */
    int (*each)(const char *name); /* NULL: it takes no units */
    int (*alone)(void);            /* NULL: it needs some */
} verbs[] = {
    {"start", true, job_start, NULL},
    {"stop", true, job_stop, NULL},
    {"restart", true, job_restart, NULL},
    {"try-restart condrestart", true, try_restart, NULL},
    {"reload", true, job_reload, NULL},
    {"reload-or-restart", true, reload_or_restart, NULL},
    {"try-reload-or-restart reload-or-try-restart force-reload", true, try_reload_or_restart, NULL},
    {"kill", true, send_signal, NULL},
    {"enable reenable preset", true, enable, NULL},
    {"disable", true, disable, NULL},
    {"mask", true, mask, NULL},
    {"unmask", true, links_unmask, NULL},
    {"reset-failed", true, reset_failed, reset_all},
    {"daemon-reload daemon-reexec", true, NULL, job_generate},
    {"boot", true, job_boot, NULL},
    {"status", false, tell_status, list_services},
    {"is-active", false, tell_is_active, NULL},
    {"is-failed", false, tell_is_failed, NULL},
    {"is-enabled", false, tell_is_enabled, NULL},
    {"cat", false, tell_files, NULL},
    {"show", false, show, NULL},
    {"log", false, print_log, NULL},
    {"list-units", false, NULL, list_services},
    {"list-unit-files", false, NULL, tell_unit_files},
    {"is-system-running", false, NULL, tell_whole},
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
                                        {"follow", 0, NULL, '!'},
                                        {"system", 0, NULL, 'i'},
                                        {"no-pager", 0, NULL, 'i'},
                                        {"no-legend", 0, NULL, 'i'},
                                        {"no-reload", 0, NULL, 'i'},
                                        {"no-ask-password", 0, NULL, 'i'},
                                        {"full", 0, NULL, 'i'},
                                        {"all", 0, NULL, 'i'},
                                        {"plain", 0, NULL, 'i'},
                                        {"force", 0, NULL, 'i'},
                                        {"type", 1, NULL, 'i'},
                                        {"job-mode", 1, NULL, 'i'},
                                        {"preset-mode", 1, NULL, 'i'},
                                        {"output", 1, NULL, 'i'},
                                        {NULL, 0, NULL, 0}};

static void take_option(int letter, const char *typed)
{
    switch (letter) {
    case 'q':
        (void)!freopen("/dev/null", "w", stdout);
        break;
    case 'p':
    case 'P':
        asked.bare = asked.bare || letter == 'P';
        for (char *rest = optarg; rest != NULL;)
            list_add(&asked.properties, strsep(&rest, ","));
        break;
    case 's':
        if ((asked.signal = words_signal(optarg)) == 0)
            exit(complain("`%s` is no signal", optarg));
        break;
    case 'u':
        list_add(&asked.units, optarg);
        break;
    case 'n':
        asked.lines = strtoul(optarg, NULL, 10);
        break;
    case 'S':
    case 'F':
        asked.state = letter == 'F' ? "failed" : optarg;
        break;
    case 'R':
        if (optarg[strspn(optarg, "/")] != 0)
            exit(complain("--root can only be / here"));
        break;
    case 'h':
    case 'V':
        exit(fputs(help, stdout) < 0);
    case 'G': /* packages enable units for users' sessions so, and fail if that does */
        (void)complain("users have no services of their own here: nothing is done");
        exit(0);
    case '!':
    case '?':
        exit(complain("%s is not known here; what is: systemctl --help", typed));
    default:
        asked.bare = asked.bare || letter == 'v';
        asked.now = asked.now || letter == 'N';
        asked.waits = asked.waits || letter == 'w';
        asked.in_background = asked.in_background || letter == 'B';
    }
}

static int obey(const struct verb *verb, const char *typed)
{
    int result = 0;
    if (verb->changes && geteuid() != 0)
        return complain("only root may %s", typed);
    if (verb->each == NULL || asked.units.count == 0)
        return verb->alone != NULL ? verb->alone() : complain("%s needs a unit's name", typed);
    if (asked.in_background && verb->changes && daemon(0, 0) != 0)
        return complain("the world has too many processes");
    for (size_t i = 0; i < asked.units.count; i++) {
        const char *name = unit_name(asked.units.items[i]);
        int one = name != NULL ? verb->each(name)
                               : complain("`%s` is no name of a unit", asked.units.items[i]);
        result = result == 0 ? one : result;
    }
    return result;
}

int main(int count, char **words)
{
    const char *called = count > 0 ? path_name(words[0]) : "";
    if (strcmp(called, SERVICES_KEEPER) == 0)
        return keeper_main(count > 1 && strcmp(words[1], SERVICES_HANDOVER_OPTION) == 0);
    asked.signal = words_signal("TERM");
    opterr = 0;
    for (int letter;
         (letter = getopt_long(count, words, "qp:P:s:u:n:t:o:halxeb", options, NULL)) > 0;)
        take_option(letter, words[optind - 1]);
    const char *typed = strcmp(called, "journalctl") == 0 ? "log"
                        : optind < count                  ? words[optind++]
                                                          : "list-units";
    while (optind < count)
        list_add(&asked.units, words[optind++]);
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++) {
        if (text_is_one_of(typed, verbs[i].names))
            return obey(&verbs[i], typed);
    }
    return complain("`%s` is not known here; what is: systemctl --help", typed);
}
