#include "objects/programs/systemctl/login_session.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utmpx.h>

#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/systemd/systemd.h"
#include "objects/world/services/places.h"

/* The descriptors after standard error, in the order in which they are opened. */
enum {
    LOGIN_FD = 3, /* a pidfd of the login */
    MESSAGES_FD,  /* runuser's output, which is shown if it fails */
    REPORT_READ_FD,
    REPORT_WRITE_FD,
    FREE_FD,
};
enum { NOT_RUN = 126, UTMP_BYTES = 384 /* glibc's record; musl's is longer */ };

struct session_report {
    pid_t runuser;                          /* written by root, before runuser is executed */
    char variables[LOGIN_REPORT_BYTES_MAX]; /* written by the holder; an empty one ends them */
};

/* --- Beside the login ------------------------------------------------------------------------- */

static int await_login_end(void)
{
    return poll(&(struct pollfd){.fd = LOGIN_FD, .events = POLLIN}, 1, -1) < 0;
}

int login_session_hold(void)
{
    for (char **variable = environ; *variable != NULL; variable++)
        (void)!write(REPORT_WRITE_FD, *variable, strlen(*variable) + 1);
    (void)!write(REPORT_WRITE_FD, "", 1);
    return await_login_end();
}

/* Nothing of the client's environment reaches a program that runs as root. */
static int execute_runuser(const char *user)
{
    const char *const variables[] = {LAUNCH_PATH, "XDG_SESSION_CLASS=user", "XDG_SESSION_TYPE=tty",
                                     NULL};
    const char *path =
        access(SERVICES_RUNUSER, F_OK) == 0 ? SERVICES_RUNUSER : "/usr" SERVICES_RUNUSER;
    const pid_t self = getpid();
    if (write(REPORT_WRITE_FD, &self, sizeof self) < 0 || clearenv() != 0)
        return 1;
    /* Early in a boot, pam_systemd would find no logind, and leave the login outside its slice. */
    if (systemd_runs() && access("/run/systemd/inhibit", F_OK) != 0)
        (void)systemd_call((const char *[]){"systemctl", "-q", "start", "systemd-logind", NULL},
                           STDOUT_FILENO);
    execle(path, "runuser", "-l", "-s", SERVICES_PROGRAM, "-c", user, "--", user, (char *)NULL,
           variables);
    return complain("cannot run %s: %s", path, strerror(errno));
}

/* The shell must inherit no child, so runuser is a grandchild. This parent does not reap it, so its
 * id is not reused while the login reads its settings. A terminal stays, for PAM to name it. */
static int start_runuser(const char *user)
{
    if (setresuid(0, 0, 0) != 0 || setgid(0) != 0 || setgroups(0, NULL) != 0 || chdir("/") != 0 ||
        (!isatty(STDIN_FILENO) && dup2(open("/dev/null", O_RDONLY), STDIN_FILENO) < 0) ||
        dup2(MESSAGES_FD, STDOUT_FILENO) < 0 || dup2(MESSAGES_FD, STDERR_FILENO) < 0)
        return complain("cannot become root: %s", strerror(errno));
    launch_leave_caller(FREE_FD);
    close(REPORT_READ_FD);
    const pid_t runuser = fork();
    if (runuser == 0)
        return execute_runuser(user);
    if (runuser < 0)
        return complain("cannot fork: %s", strerror(errno));
    close(REPORT_WRITE_FD);
    return await_login_end();
}

/* --- The login -------------------------------------------------------------------------------- */

/* The world has recorded a login at a terminal already, and `maxlogins` must not count it twice. */
static void set_utmp_type(int16_t from, int16_t to)
{
    struct utmpx record;
    const int file = isatty(STDIN_FILENO) ? open(SERVICES_UTMP, O_RDWR | O_CLOEXEC) : -1;
    if (file < 0)
        return;
    for (off_t at = 0; pread(file, &record, UTMP_BYTES, at) == UTMP_BYTES; at += UTMP_BYTES) {
        if (record.ut_type == from && record.ut_pid == getpid())
            (void)!pwrite(file, &to, sizeof to, at);
    }
    close(file);
}

/* The fork is the user's, so that logins do not use up root's reserve of processes. -1: errno. */
static pid_t start_session(const char *user)
{
    int ends[2];
    if (syscall(SYS_pidfd_open, getpid(), 0) != LOGIN_FD || fcntl(LOGIN_FD, F_SETFD, 0) != 0 ||
        memfd_create("messages", 0) != MESSAGES_FD || pipe(ends) != 0 || seteuid(getuid()) != 0)
        return -1;
    const pid_t starter = fork();
    if (starter == 0)
        _exit(start_runuser(user));
    close(REPORT_WRITE_FD);
    return starter > 0 && seteuid(0) == 0 ? starter : -1;
}

/* Returns NULL, or why there is no session. */
static const char *read_report(struct session_report *report)
{
    const char *const all = (const char *)report;
    struct pollfd readable = {.fd = REPORT_READ_FD, .events = POLLIN};
    size_t bytes = 0;
    while (bytes < sizeof report->runuser + 2 || all[bytes - 1] != 0 || all[bytes - 2] != 0) {
        if (bytes == sizeof *report)
            return "PAM sets more than 64 KiB of variables";
        if (poll(&readable, 1, LOGIN_SESSION_S * 1000) != 1)
            return "runuser does not answer";
        const ssize_t got = read(REPORT_READ_FD, (char *)report + bytes, sizeof *report - bytes);
        if (got <= 0)
            return "runuser has failed; see /etc/pam.d/runuser-l and /etc/security/limits.conf";
        bytes += (size_t)got;
    }
    return NULL;
}

/* The rest of the line after `label` in a file of /proc/PID. NULL: there is none. */
static const char *read_proc(pid_t process, const char *file, const char *label)
{
    const char *text = text_of_file(text_of("/proc/%d/%s", process, file));
    const char *at = text == NULL ? NULL : strstr(text, label);
    return at == NULL ? NULL
                      : text_of("%.*s", (int)strcspn(at + strlen(label), "\n"), at + strlen(label));
}

static bool join_cgroup(const char *cgroup)
{
    if (strcmp(cgroup, "/") == 0)
        return true;
    const int file = open(text_of("/sys/fs/cgroup%s/cgroup.procs", cgroup), O_WRONLY | O_CLOEXEC);
    return file >= 0 && write(file, "0", 1) == 1;
}

/* They are read from runuser, because the user can tamper with the holder. False: errno. */
static bool take_settings(pid_t runuser)
{
    const char *cgroup = read_proc(runuser, "cgroup", "0::"),
               *mask = read_proc(runuser, "status", "\nUmask:\t"),
               *no_new_privs = read_proc(runuser, "status", "\nNoNewPrivs:\t");
    if (cgroup == NULL || mask == NULL || no_new_privs == NULL || !join_cgroup(cgroup))
        return false;
    (void)umask((mode_t)strtoul(mask, NULL, 8));
    if (*no_new_privs == '1' && prctl(PR_SET_NO_NEW_PRIVS, 1ul, 0ul, 0ul, 0ul) != 0)
        return false;
    if (setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, (id_t)runuser)) != 0)
        return false;
    set_utmp_type(LOGIN_PROCESS, USER_PROCESS); /* before RLIMIT_FSIZE applies */
    for (int resource = 0; resource < RLIM_NLIMITS; resource++) {
        struct rlimit limit;
        if (syscall(SYS_prlimit64, runuser, resource, NULL, &limit) != 0 ||
            syscall(SYS_prlimit64, 0, resource, &limit, NULL) != 0)
            return false;
    }
    return true;
}

/* Without those that runuser itself sets. */
static void take_variables(char *variables)
{
    for (char *at = variables; *at != 0; at += strlen(at) + 1) {
        if (!text_is_one_of(text_of("%.*s", (int)strcspn(at, "="), at),
                            "HOME LOGNAME PATH SHELL USER"))
            (void)putenv(at);
    }
}

static int refuse(const char *user, const char *reason)
{
    char messages[1024];
    const ssize_t bytes = pread(MESSAGES_FD, messages, sizeof messages, 0);
    (void)fprintf(stderr, "%.*seidolon: cannot open a session for %s: %s\n",
                  bytes < 0 ? 0 : (int)bytes, messages, user, reason);
    return NOT_RUN;
}

int login_session_enter(const char *user, const char *shell, char **words)
{
    static struct session_report report;
    set_utmp_type(USER_PROCESS, LOGIN_PROCESS);
    const pid_t starter = start_session(user);
    const char *fault = starter < 0 ? strerror(errno) : read_report(&report);
    if (fault != NULL)
        return refuse(user, fault);
    if (!take_settings(report.runuser) || kill(starter, SIGKILL) != 0 ||
        waitpid(starter, NULL, 0) != starter || setuid(getuid()) != 0)
        return refuse(user, strerror(errno));
    take_variables(report.variables);
    (void)syscall(SYS_close_range, LOGIN_FD, ~0u, 0);
    execv(shell, words);
    (void)fprintf(stderr, "%s cannot be run: %s\n", shell, strerror(errno));
    return NOT_RUN;
}
