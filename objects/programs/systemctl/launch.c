#include "objects/programs/systemctl/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/systemctl/directories.h"
#include "objects/programs/systemctl/init.h"
#include "objects/programs/systemctl/notify.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/resources.h"
#include "objects/programs/systemctl/sandbox/calls.h"
#include "objects/programs/systemctl/sandbox/requests.h"
#include "objects/programs/systemctl/sandbox/sandbox.h"
#include "objects/programs/systemctl/unit_support.h"
#include "objects/programs/systemctl/user.h"
#include "objects/programs/systemctl/variables.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

#define PREFIXES "-@+!:"

static int failure_pipe; /* in the new process: launch.failure */

static _Noreturn void fail(void)
{
    if (failure_pipe != 0)
        (void)!write(failure_pipe, "", 1);
    _exit(LAUNCH_FAILED);
}

static _Noreturn void give_up(const char *what, const char *which)
{
    (void)complain("cannot %s %s: %s", what, which, strerror(errno));
    fail();
}

bool launch_prepare(const struct unit *unit, int output, void (*report)(const char *sentence))
{
    struct user user;
    const struct list warnings = unit_warnings(unit);
    for (size_t i = 0; i < warnings.count; i++)
        report(warnings.items[i]);
    const char *fault = user_of(unit, &user);
    fault = fault != NULL ? fault : directories_make(unit, &user);
    fault = fault != NULL ? fault : sandbox_begin(unit);
    if (fault != NULL) {
        report(fault);
        return false;
    }
    (void)!fchown(output, user.id, user.group);
    return true;
}

/* --- Variables ---------------------------------------------------------------------------------- */

/* Those that a command has before any file or Environment= is read. */
static struct list first_variables(const struct launch *launch, const struct user *user)
{
    const struct unit *unit = launch->unit;
    struct list environment = {0};
    char host[256] = "";
    list_add(&environment, LAUNCH_PATH);
    list_add(&environment, text_of("HOME=%s", user->home));
    if (strcmp(unit->name, SERVICES_MAIN) == 0 && gethostname(host, sizeof host - 1) == 0) {
        list_add(&environment, text_of("HOSTNAME=%s", host)); /* and no more, as in a container */
    } else if (user->name != NULL) {
        list_add(&environment, "LANG=C.UTF-8");
        list_add(&environment, text_of("USER=%s", user->name));
        list_add(&environment, text_of("LOGNAME=%s", user->name));
        list_add(&environment, text_of("SHELL=%s", user->shell));
    }
    /* Debian's init scripts otherwise call systemctl, and so wait for their own start. */
    if (strcmp(unit->name, SERVICES_MAIN) != 0)
        list_add(&environment, "SYSTEMCTL_SKIP_REDIRECT=1");
    for (size_t i = 0; i < launch->variables.count; i++)
        list_add(&environment, launch->variables.items[i]);
    if (launch->main != 0)
        list_add(&environment, text_of("MAINPID=%d", launch->main));
    if (launch->supervisor != 0)
        list_add(&environment, text_of(REQUESTS_VARIABLE "=%d", launch->supervisor));
    if (notify_access(unit) != NULL)
        list_add(&environment, text_of("NOTIFY_SOCKET=%s", record_path(unit->name, "notify")));
    directories_add_variables(unit, &environment);
    return environment;
}

/* Returns NULL, or why the command cannot have them. */
static const char *add_variables(const struct launch *launch, struct list *environment)
{
    struct list own = unit_words(launch->unit, "Environment"), warnings = {0};
    struct list files = unit_values(launch->unit, "EnvironmentFile");
    const char *fault = variables_add_system(environment);
    for (size_t i = 0; i < own.count; i++)
        environment_set(environment, own.items[i]);
    for (size_t i = 0; i < files.count && fault == NULL; i++)
        fault = variables_add_files(environment, files.items[i], &warnings);
    for (size_t i = 0; i < warnings.count; i++)
        launch->report(warnings.items[i]);
    return fault;
}

/* --- The process -------------------------------------------------------------------------------- */

void launch_leave_caller(int first)
{
    sigset_t none;
    for (int number = 1; number < NSIG; number++)
        (void)signal(number, SIG_DFL);
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)syscall(SYS_close_range, first, ~0u, 0);
    (void)syscall(SYS_sched_setscheduler, 0, SCHED_OTHER, &(int){0});
    (void)setsid();
}

/* `descriptor` leads to the log so far. `inherit` means the descriptor before it. */
static void direct(const char *where, int descriptor)
{
    const char *colon = strchr(where, ':');
    int file = strcmp(where, "inherit") == 0 ? descriptor - 1 : descriptor;
    int how = text_begins(where, "truncate:") ? O_TRUNC
              : text_begins(where, "append:") ? O_APPEND
                                              : 0;
    if (strcmp(where, "null") == 0 || file == STDIN_FILENO)
        file = open("/dev/null", O_WRONLY | O_CLOEXEC);
    else if (colon != NULL && colon[1] == '/')
        file = open(colon + 1, O_WRONLY | O_CREAT | O_CLOEXEC | how, 0644);
    if (file < 0 || dup2(file, descriptor) < 0)
        give_up("write to", where);
}

static void set_descriptors(const struct launch *launch)
{
    const char *output = unit_value(launch->unit, "StandardOutput", "journal");
    const char *errors = unit_value(launch->unit, "StandardError", "inherit");
    int unused = STDERR_FILENO + 1;
    (void)dup2(launch->output, STDERR_FILENO);
    (void)dup2(launch->output, STDOUT_FILENO);
    if (launch->failure != 0) {
        failure_pipe = dup2(launch->failure, unused++);
        (void)fcntl(failure_pipe, F_SETFD, FD_CLOEXEC);
    }
    launch_leave_caller(unused); /* first, as opening a file may wait until a stop */
    direct(output, STDOUT_FILENO);
    direct(strcmp(errors, output) == 0 ? "inherit" : errors, STDERR_FILENO);
}

static bool has_prefix(const char *line, char prefix)
{
    return memchr(line, prefix, strspn(line, PREFIXES)) != NULL;
}

bool launch_may_fail(const char *line)
{
    return has_prefix(line, '-');
}

/* `!!` keeps root only on a system without ambient capabilities, and a world has them. */
bool launch_stays_root(const char *line)
{
    const char *prefixes = text_of("%.*s", (int)strspn(line, PREFIXES), line);
    return has_prefix(line, '+') ||
           (has_prefix(line, '!') && strchr(prefixes, '!') == strrchr(prefixes, '!'));
}

static _Noreturn void run(const struct launch *launch, const struct user *user,
                          const struct list *environment)
{
    const struct unit *unit = launch->unit;
    const char *line = launch->line;
    set_descriptors(launch);
    before_failure = fail;
    struct list words = {0};
    words_add(&words, line + strspn(line, PREFIXES));
    if (!has_prefix(line, ':'))
        words = words_expand(&words, environment);
    bool is_exempt = has_prefix(line, '+') || (unit_says_yes(unit, "PermissionsStartOnly") &&
                                               strcmp(launch->key, "ExecStart") != 0);
    umask(022); /* for the sandbox's mount points */
    sandbox_join(unit, launch->supervisor);
    if (!is_exempt)
        sandbox_enter(unit);
    resources_set_limits(unit);
    if (!resources_set_scheduling(unit))
        give_up("apply", "CPUSchedulingPolicy=");
    umask((mode_t)strtoul(unit_value(unit, "UMask", "022"), NULL, 8));
    if (!is_exempt && !launch_stays_root(line) && !user_become(unit, user))
        give_up("become the user", text_of("%u", user->id));
    const char *directory = unit_value(unit, "WorkingDirectory", "/");
    bool may_miss = *directory == '-';
    if (chdir(strcmp(directory + may_miss, "~") == 0 ? user->home : directory + may_miss) != 0 &&
        !may_miss)
        give_up("work in", directory);
    if (!is_exempt && (user->is_dynamic || unit_says_yes(unit, "NoNewPrivileges")) &&
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        give_up("apply", "NoNewPrivileges=");
    size_t skipped = has_prefix(line, '@');
    errno = EINVAL;
    if (words.count <= skipped)
        give_up("run", line);
    environ = environment->items;
    if (!is_exempt)
        calls_restrict(unit);
    execvp(words.items[0], words.items + skipped);
    give_up("run", words.items[0]);
}

/* As fork(2), but the child has shed the supervisor's name on return: under that name it would be
 * no member of the service's family, and a stop would miss it. */
static pid_t fork_member(void)
{
    int renamed[2];
    char nothing;
    if (pipe2(renamed, O_CLOEXEC) != 0)
        return -1;
    pid_t process = fork();
    if (process == 0)
        (void)prctl(PR_SET_NAME, "(starting)");
    close(renamed[1]);
    if (process > 0)
        (void)!read(renamed[0], &nothing, 1);
    close(renamed[0]);
    return process;
}

pid_t launch_command(const struct launch *launch)
{
    size_t mark = pool_mark();
    struct user user;
    const char *fault = user_of(launch->unit, &user);
    struct list environment = first_variables(launch, &user);
    fault = fault != NULL ? fault : add_variables(launch, &environment);
    if (fault == NULL)
        init_before_fork(launch->unit->name, launch->key);
    pid_t process = fault == NULL ? fork_member() : -1;
    if (process == 0)
        run(launch, &user, &environment);
    if (process < 0)
        launch->report(
            fault != NULL ? fault : "cannot get a process: the world has too many, or no memory");
    pool_back_to(mark);
    return process < 0 ? 0 : process;
}
