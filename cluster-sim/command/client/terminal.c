#include "cluster-sim/command/client/terminal.h"

#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "cluster-sim/command/base/deadline.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/status/status.h"

/* The last words of a session that its own program ended: objects/session/session.c. */
#define SESSION_ENDED "(session ended)\r\n"
/* What stands before them if that was a Linux program and failed:
 * objects/world/run/sessions.c. */
#define EXIT_STATUS "(exit status "

/* How the world says, first of all, that it takes sizes amid the keys: objects/session/port_viewer.c. */
#define TAKES_SIZES "\x1b[?7000l"
#define ALTERNATE "\x1b[?1049"

/* What a full-screen program may have left behind: keys, mouse, pasting, the cursor, colours. */
#define RESTORE "\x1b[?1l\x1b>\x1b[?1000l\x1b[?1002l\x1b[?1003l\x1b[?1006l\x1b[?2004l\x1b[?7h\x1b[?25h\x1b[m"

enum {
    DETACH_KEY = 0x1d,               /* Ctrl-] */
    LOOK_IDLE_MS = 5000,             /* look after the cluster so often while nothing comes */
    LOOK_UNANSWERED_MS = 1500,       /* and so soon after a key that nothing answers */
};

static struct cluster_status status;
static volatile sig_atomic_t ended_by_signal, size_changed;

static void on_signal(int signal_number)
{
    ended_by_signal = 1;
    deadline_after_signal(signal_number, DEADLINE_CLIENT_S);
}

static void on_resize(int signal_number)
{
    (void)signal_number;
    size_changed = 1;
}

enum outcome terminal_check_session(const char **session)
{
    if (*session == NULL) {
        *session = "main";
    }
    size_t bytes = strlen(*session);
    bool well = bytes >= 1 && bytes <= COMMAND_SESSION_NAME_BYTES_MAX;
    for (size_t at = 0; at < bytes && well; at++) {
        char byte = (*session)[at];
        well = isalnum((unsigned char)byte) || byte == '-' || byte == '_' || byte == '.';
    }
    return well ? OUTCOME_OK : outcome_fail(OUTCOME_USAGE, "a session's name has 1 to %d letters, digits, -, _ or .; `%s` has not",
                                            COMMAND_SESSION_NAME_BYTES_MAX, *session);
}

enum outcome terminal_connect(const struct cluster *cluster, const char *what, uint64_t deadline_ms, int *descriptor)
{
    enum outcome outcome = status_reach_world(cluster, &status, what, deadline_ms);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    int opened = status.attach_port == 0 ? -ECONNREFUSED : local_connect((uint16_t)status.attach_port);
    if (opened < 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s failed: cannot connect to the world: %s; fix it with: %s start %s",
                            what, strerror(-opened), command_name(), cluster->shown);
    }
    *descriptor = opened;
    return OUTCOME_OK;
}

/* --- Attach --- */

struct attachment {
    const struct cluster *cluster;
    const char *session;
    const char *verb;                /* of the command that leads here */
    int descriptor;
    uint64_t heard_ms;               /* from the world */
    uint64_t typed_ms;               /* the first key since then; 0: none */
    uint64_t look_ms;                /* when the cluster was looked at last */
    bool waiting_told;
    char last[sizeof EXIT_STATUS "255) " SESSION_ENDED - 1];   /* what the world said last */
    size_t takes_sizes;              /* so much of TAKES_SIZES came, and nothing else */
    size_t alternate_bytes;          /* so much of ALTERNATE came last */
    bool alternate;                  /* the terminal shows its other screen */
};

enum attach_end { ATTACH_GOES_ON, ATTACH_DETACHED, ATTACH_CLOSED, ATTACH_STOPPED };

static void handle_end_signals(void)
{
    struct sigaction action = {.sa_handler = on_signal};
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGQUIT, &action, NULL);
    action.sa_handler = on_resize;
    sigaction(SIGWINCH, &action, NULL);
}

static struct winsize window_size(void)
{
    struct winsize size;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0) {
        size.ws_col = 80;
        size.ws_row = 24;
    }
    return size;
}

static enum attach_end tell_size(struct attachment *attachment)
{
    if (!size_changed || attachment->takes_sizes != sizeof TAKES_SIZES - 1) {
        return ATTACH_GOES_ON;
    }
    size_changed = 0;
    struct winsize size = window_size();
    char line[16];
    int length = snprintf(line, sizeof line, "\xff%ux%u\n", size.ws_col % 10000u, size.ws_row % 10000u);
    return descriptor_write(attachment->descriptor, line, (size_t)length, &ended_by_signal) == 0 ? ATTACH_GOES_ON : ATTACH_CLOSED;
}

/* What the world's output means for this end. */
static void read_output(struct attachment *attachment, const char *bytes, size_t count)
{
    for (size_t at = 0; at < count; at++) {
        if (attachment->takes_sizes < sizeof TAKES_SIZES - 1) {
            bool fits = bytes[at] == TAKES_SIZES[attachment->takes_sizes];
            attachment->takes_sizes = fits ? attachment->takes_sizes + 1 : sizeof TAKES_SIZES;
        }
        if (attachment->alternate_bytes == sizeof ALTERNATE - 1) {
            attachment->alternate = bytes[at] == 'h' || (bytes[at] != 'l' && attachment->alternate);
            attachment->alternate_bytes = 0;
        } else if (bytes[at] == ALTERNATE[attachment->alternate_bytes]) {
            attachment->alternate_bytes++;
        } else {
            attachment->alternate_bytes = bytes[at] == ALTERNATE[0];
        }
    }
}

/* A terminal that takes nothing any more has nothing to restore. */
static bool restore_terminal(const struct attachment *attachment)
{
    bool back = !attachment->alternate || file_write_all(STDOUT_FILENO, ALTERNATE "l", sizeof ALTERNATE) == 0;
    return back && file_write_all(STDOUT_FILENO, RESTORE, sizeof RESTORE - 1) == 0;
}

static enum attach_end copy_keys(struct attachment *attachment)
{
    char keys[1024];
    ssize_t got = read(STDIN_FILENO, keys, sizeof keys);
    if (got < 0 && (errno == EINTR || errno == EAGAIN)) {
        return ATTACH_GOES_ON;
    }
    if (got <= 0) {
        return ATTACH_DETACHED;
    }
    const char *detach = memchr(keys, DETACH_KEY, (size_t)got);
    size_t count = detach == NULL ? (size_t)got : (size_t)(detach - keys);
    if (count > 0 && attachment->typed_ms == 0) {
        attachment->typed_ms = clock_ms();
    }
    /* Keys that the connection does not take now are lost rather than letting Ctrl-] wait behind them. */
    ssize_t put = count == 0 ? 0 : write(attachment->descriptor, keys, count);
    if (put < 0 && errno != EAGAIN && errno != EINTR) {
        return ATTACH_CLOSED;
    }
    return detach == NULL ? ATTACH_GOES_ON : ATTACH_DETACHED;
}

static enum attach_end copy_output(struct attachment *attachment)
{
    char bytes[16384];
    ssize_t got = read(attachment->descriptor, bytes, sizeof bytes);
    if (got < 0 && (errno == EINTR || errno == EAGAIN)) {
        return ATTACH_GOES_ON;
    }
    if (got <= 0) {
        return ATTACH_CLOSED;
    }
    size_t fresh = (size_t)got < sizeof attachment->last ? (size_t)got : sizeof attachment->last;
    memmove(attachment->last, attachment->last + fresh, sizeof attachment->last - fresh);
    memcpy(attachment->last + sizeof attachment->last - fresh, bytes + got - fresh, fresh);
    read_output(attachment, bytes, (size_t)got);
    attachment->heard_ms = clock_ms();
    attachment->typed_ms = 0;
    if (attachment->waiting_told) {
        progress("\r\n[the world has resumed]\r");
        attachment->waiting_told = false;
    }
    return file_write_all(STDOUT_FILENO, bytes, (size_t)got) == 0 ? ATTACH_GOES_ON : ATTACH_DETACHED;
}

/* The connection alone cannot tell a world that thinks from one that is stopped or has no quorum: the management ports can. */
static enum attach_end look_after_cluster(struct attachment *attachment)
{
    uint64_t now_ms = clock_ms();
    uint64_t since = attachment->heard_ms > attachment->look_ms ? attachment->heard_ms : attachment->look_ms;
    bool unanswered = attachment->typed_ms > attachment->look_ms && now_ms >= attachment->typed_ms + LOOK_UNANSWERED_MS;
    if (!unanswered && now_ms < since + LOOK_IDLE_MS) {
        return ATTACH_GOES_ON;
    }
    attachment->look_ms = now_ms;
    status_collect(attachment->cluster, &status);
    if (status_stays_stopped(&status)) {
        return ATTACH_STOPPED;
    }
    bool no_quorum = status.state == CLUSTER_NO_QUORUM || status.state == CLUSTER_STOPPED;
    if (no_quorum && !attachment->waiting_told) {
        progress("\r\n[%s: the world waits; Ctrl-] detaches, `%s status %s` says why]\r", cluster_state_name(status.state), command_name(),
                 attachment->cluster->shown);
        attachment->waiting_told = true;
    }
    return ATTACH_GOES_ON;
}

static enum attach_end copy_both_ways(struct attachment *attachment)
{
    enum attach_end end = ATTACH_GOES_ON;
    while (end == ATTACH_GOES_ON && !ended_by_signal) {
        end = tell_size(attachment);
        struct pollfd waits[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.fd = attachment->descriptor, .events = POLLIN}};
        if (poll(waits, 2, 500) < 0) {
            continue;
        }
        if (end == ATTACH_GOES_ON && waits[1].revents != 0) {
            end = copy_output(attachment);
        }
        if (end == ATTACH_GOES_ON && waits[0].revents != 0) {
            end = copy_keys(attachment);
        }
        if (end == ATTACH_GOES_ON) {
            end = look_after_cluster(attachment);
        }
    }
    return end == ATTACH_GOES_ON ? ATTACH_DETACHED : end;
}

static bool has_ended(const struct attachment *attachment)
{
    size_t bytes = sizeof SESSION_ENDED - 1;
    return memcmp(attachment->last + sizeof attachment->last - bytes, SESSION_ENDED, bytes) == 0;
}

static enum outcome tell_end(const struct attachment *attachment, enum attach_end end)
{
    const char *shown = attachment->cluster->shown, *verb = attachment->verb;
    if (end == ATTACH_DETACHED) {
        const char *name = command_name();
        progress("\n"
                 "[detached from session %s; it keeps running]\n"
                 "  come back:       %s %s %s --session %s\n"
                 "  kill a node:     %s node kill %s 1\n"
                 "  start it again:  %s node start %s 1\n"
                 "  look at it:      %s status %s\n"
                 "  stop everything: %s stop %s",
                 attachment->session, name, verb, shown, attachment->session, name, shown, name,
                 shown, name, shown, name, shown);
        return OUTCOME_OK;
    }
    if (end == ATTACH_CLOSED && has_ended(attachment)) {
        progress("[session %s ended by itself; a fresh one: %s %s %s --session %s]", attachment->session, command_name(), verb, shown, attachment->session);
        return OUTCOME_OK;
    }
    status_collect(attachment->cluster, &status);
    enum outcome outcome = status_require_world(attachment->cluster, &status, verb);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    return outcome_fail(OUTCOME_FAILED, "the connection to session %s ended; come back with: %s %s %s --session %s",
                        attachment->session, command_name(), verb,
                        shown, attachment->session);
}

/* The first line of the connection, with the terminal's size. */
static int send_first_line(const struct attachment *attachment)
{
    struct winsize size = window_size();
    char line[96];
    int length = snprintf(line, sizeof line, "terminal %s %ux%u\n", attachment->session, size.ws_col, size.ws_row);
    return descriptor_write(attachment->descriptor, line, (size_t)length, &ended_by_signal);
}

static enum outcome attach(struct attachment *attachment)
{
    const struct cluster *cluster = attachment->cluster;
    enum outcome outcome = terminal_check_session(&attachment->session);
    struct termios before;
    if (outcome == OUTCOME_OK && (!isatty(STDIN_FILENO) || tcgetattr(STDIN_FILENO, &before) != 0)) {
        outcome = outcome_fail(OUTCOME_FAILED, "attach needs a terminal on standard input; without one use: %s exec %s SOURCE",
                               command_name(), cluster->shown);
    }
    if (outcome == OUTCOME_OK) {
        outcome = terminal_connect(cluster, attachment->verb, 0, &attachment->descriptor);
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    progress("[session %s; Ctrl-] detaches]", attachment->session);
    handle_end_signals();
    deadline_restore_terminal(&before);
    struct termios raw = before;
    cfmakeraw(&raw);
    tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
    attachment->heard_ms = clock_ms();
    enum attach_end end = send_first_line(attachment) == 0 ? copy_both_ways(attachment) : ATTACH_CLOSED;
    (void)restore_terminal(attachment);
    tcsetattr(STDIN_FILENO, TCSADRAIN, &before);
    deadline_restore_terminal(NULL);
    close(attachment->descriptor);
    return tell_end(attachment, end);
}

enum outcome terminal_attach(const struct cluster *cluster, const char *session)
{
    struct attachment attachment = {.cluster = cluster, .session = session, .verb = "attach", .descriptor = -1};
    return attach(&attachment);
}

enum outcome terminal_attach_program(const struct cluster *cluster, const char *session, int *exit_status)
{
    struct attachment attachment = {.cluster = cluster, .session = session, .verb = "shell", .descriptor = -1};
    enum outcome outcome = attach(&attachment);
    const char *told = memmem(attachment.last, sizeof attachment.last, EXIT_STATUS, sizeof EXIT_STATUS - 1);
    *exit_status = has_ended(&attachment) && told != NULL ? (int)strtol(told + sizeof EXIT_STATUS - 1, NULL, 10) : 0;
    return outcome;
}
