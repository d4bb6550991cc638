/* Job control, hangups, flow control and line editing at a pseudo-terminal. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <sys/ioctl.h>
#include <termios.h>

#include "apart.h"

#define IN_BACKGROUND(call)            \
    if (fork_job(#call)) {             \
        _exit((call) < 0 ? errno : 0); \
    }

static int master, slave;
static struct termios modes;
static char text[100];

/* In a new session, as its controlling terminal. */
static void open_terminal(void)
{
    setsid();
    master = posix_openpt(O_RDWR | O_NOCTTY);
    unlockpt(master);
    slave = open(ptsname(master), O_RDWR);
    if (tcgetsid(slave) != getpid())
        err(1, "no controlling terminal");
    tcgetattr(slave, &modes);
}

/* True in the job. The parent prints how that has ended or stopped. */
static bool fork_job(const char *name)
{
    int status;
    pid_t job = fork();
    if (job == 0)
        return setpgid(0, 0) == 0;
    waitpid(job, &status, WUNTRACED);
    printf("%s: status %x\n", name, status);
    if (WIFSTOPPED(status) && kill(job, SIGKILL) == 0)
        waitpid(job, NULL, 0);
    return false;
}

static void background(void)
{
    open_terminal();
    for (int round = 0; round < 2; round++) {
        (void)signal(SIGTTIN, round == 0 ? SIG_DFL : SIG_IGN);
        (void)signal(SIGTTOU, round == 0 ? SIG_DFL : SIG_IGN);
        IN_BACKGROUND(read(slave, text, 1))
        IN_BACKGROUND(write(slave, "x", 1))
        IN_BACKGROUND(tcsetattr(slave, TCSANOW, &modes))
        IN_BACKGROUND(tcflush(slave, TCIFLUSH))
        modes.c_lflag |= TOSTOP;
        tcsetattr(slave, TCSANOW, &modes);
        IN_BACKGROUND(write(slave, "x", 1))
        IN_BACKGROUND(ioctl(slave, TIOCNOTTY) != 0 ? -1 : open("/dev/tty", O_RDWR))
    }
    IN_BACKGROUND(tcsetpgrp(slave, getpid()))
    (void)signal(SIGTTIN, SIG_DFL);
    (void)signal(SIGTTOU, SIG_DFL);
    SAY(read(slave, text, 1)); /* a leader's group is orphaned */
    SAY(write(slave, "x", 1));
    SAY(tcsetpgrp(slave, getpid()));
}

static bool has_sighup(void)
{
    sigset_t pending;
    sigpending(&pending);
    return sigismember(&pending, SIGHUP) == 1;
}

static void leave_stopped_job(void)
{
    setsid();
    if (fork() != 0) {
        waitpid(-1, NULL, WUNTRACED);
        return;
    }
    setpgid(0, 0);
    (void)raise(SIGSTOP);
    SAY(has_sighup());
}

static void orphan(void)
{
    int ends[2];
    SAY(pipe(ends));
    in_child(leave_stopped_job);
    close(ends[1]);
    SAY(read(ends[0], text, 1));
}

static void say_hung_up(void)
{
    struct pollfd watched = {slave, POLLIN, 0};
    SAY(has_sighup());
    SAY(read(slave, text, 1));
    SAY(write(slave, "x", 1));
    SAY(tcgetattr(slave, &modes));
    SAY(poll(&watched, 1, 0) * watched.revents);
    SAY(open("/dev/tty", O_RDWR));
}

static void close_master(void)
{
    open_terminal();
    (void)signal(SIGTTOU, SIG_IGN);
    IN_BACKGROUND(tcsetpgrp(slave, getpid()))
    close(master);
    say_hung_up();
}

/* Without the capability, closing the master gives the same output. */
static void revoke_terminal(void)
{
    open_terminal();
    const bool is_revoked = vhangup() == 0;
    if (!is_revoked && errno == EPERM)
        close(master);
    say_hung_up();
    if (is_revoked && write(open(ptsname(master), O_RDWR), "x", 1) != 1)
        puts("it cannot be opened again");
}

static void show_line(int from, char last)
{
    for (char byte = 0; byte != last && read(from, &byte, 1) == 1;)
        printf(byte >= ' ' && byte < 127 ? "%c" : "<%d>", byte);
    puts("");
}

static void type(const char *keys)
{
    if (write(master, keys, strlen(keys)) < 0)
        err(1, "write");
}

static void edit(tcflag_t toggled, const char *keys)
{
    struct termios changed = modes;
    changed.c_lflag ^= toggled;
    changed.c_oflag |= XTABS;
    tcsetattr(slave, TCSANOW, &changed);
    type(keys);
    show_line(slave, '\n');
    if (write(slave, "a\t$", 3) == 3 && write(slave, "\r#", 2) == 2)
        show_line(master, '#');
}

static void editing(void)
{
    open_terminal();
    (void)signal(SIGINT, SIG_IGN);
    edit(0, "a\026\003b\001\177\022\n");
    edit(ECHOE, "ab\177c\025d\n");
    edit(IEXTEN, "a\027\026\n");
    edit(ECHO | ECHONL, "secret\n");
    edit(ECHO, "lost\003kept\n");
    edit(ECHO | NOFLSH, "kept\003too\n");
}

static void flow_and_timers(void)
{
    open_terminal();
    int eager = open(ptsname(master), O_RDWR | O_NONBLOCK);
    for (int round = 0; round < 2; round++) {
        type(round == 0 ? "\023\n" : "\021\n");
        show_line(slave, '\n');
        SAY(write(eager, "x", 1));
    }
    for (int action = TCOOFF; action <= TCION + 1; action++) {
        SAY(tcflow(slave, action));
        SAY(write(eager, "x", 1));
    }
    cfmakeraw(&modes);
    modes.c_cc[VMIN] = 0;
    modes.c_cc[VTIME] = 1;
    tcsetattr(slave, TCSANOW, &modes);
    SAY(read(eager, text, sizeof text));
    SAY(read(slave, text, sizeof text));
    modes.c_cc[VMIN] = 3;
    tcsetattr(slave, TCSANOW, &modes);
    type("a");
    SAY(read(slave, text, sizeof text));
    modes.c_cc[VTIME] = 0;
    tcsetattr(slave, TCSANOW, &modes);
    type("ab");
    SAY(poll(&(struct pollfd){slave, POLLIN, 0}, 1, 0));
    type("c");
    SAY(read(slave, text, sizeof text));
    SAY(open(ptsname(posix_openpt(O_RDWR)), O_RDWR));
}

int main(void)
{
    sigset_t hangup;
    sigemptyset(&hangup);
    sigaddset(&hangup, SIGHUP);
    sigprocmask(SIG_SETMASK, &hangup, NULL);
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    in_child(background);
    in_child(orphan);
    in_child(close_master);
    in_child(revoke_terminal);
    in_child(editing);
    in_child(flow_and_timers);
    return 0;
}
