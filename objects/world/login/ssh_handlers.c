#include "objects/world/login/ssh_handlers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/language.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/process/census.h"
#include "objects/linux/terminals/terminal.h"
#include "objects/session/port.h"
#include "objects/session/session.h"
#include "objects/ssh/authorized.h"
#include "objects/ssh/port_ssh.h"
#include "objects/world/boot/system.h"
#include "objects/world/login/file_server.h"
#include "objects/world/login/limits.h"
#include "objects/world/login/ssh_listeners.h"
#include "objects/world/login/ssh_terminal.h"
#include "objects/world/python/python.h"
#include "objects/world/run/limits.h"
#include "objects/world/run/run.h"
#include "objects/world/run/users.h"
#include "objects/world/services/own_text.h"

#define INTERNAL "internal-"
#define REQUEST_BYTES_MORE \
    640u /* besides commands and variables: a user, addresses, paths, a size */

enum asked { ASKED_SHELL, ASKED_COMMAND, ASKED_FILES };

/* What a channel keeps. */
struct login {
    struct run *run;
    bool takes_signals;
};

/* Those that ssh has names for (RFC 4254, 6.10), by their numbers. */
static const char signals[][5] = {"",    "HUP",  "INT",  "QUIT", "ILL",  "",     "ABRT", "",
                                  "FPE", "KILL", "USR1", "SEGV", "USR2", "PIPE", "ALRM", "TERM"};
enum { NAMED_SIGNALS = sizeof signals / sizeof signals[0] };

static struct login *login_of(struct ssh_channel *channel)
{
    return ssh_channel_state(channel);
}

/* --- What the program does -------------------------------------------------------------------- */

static size_t output(void *channel, bool errors, const char *text, size_t bytes)
{
    return ssh_channel_write(channel, errors ? SSH_ERRORS : SSH_OUTPUT, text, bytes);
}

static bool ended(void *channel, int status)
{
    unsigned signal = (unsigned)status & 127;
    if (signal == 0)
        ssh_channel_close(channel, (unsigned)status >> 8 & 255);
    else
        ssh_channel_close_by_signal(channel, signal < NAMED_SIGNALS && signals[signal][0] != 0
                                                 ? signals[signal]
                                                 : "SIG@openssh.com");
    return true;
}

/* What finds no room stays with the channel, until the program asks. */
static void arrived(struct ssh_channel *channel)
{
    struct run *run = login_of(channel)->run;
    char input[PORT_PIECE_BYTES];
    size_t bytes;
    while ((bytes = ssh_channel_peek(channel, 0, input, sizeof input)) > 0) {
        size_t taken = run_room(run) == 0 ? 0 : run_type(run, input, bytes);
        if (taken == 0)
            return;
        ssh_channel_take(channel, taken);
        if (taken == sizeof input && run_terminal(run) == NULL)
            ssh_channel_widen(channel);
        runs_note_due(); /* a terminal echoes */
    }
    if (ssh_channel_input_ended(channel))
        run_end_input(run);
}

static void ask(void *channel, size_t bytes_max)
{
    (void)bytes_max;
    arrived(channel);
}

KEPT(155)
static const struct run_handler handler = {
    .as_sshd = true, .output = output, .ended = ended, .ask = ask};

/* --- What it shall be ------------------------------------------------------------------------- */

struct wishing {
    char *launch_request;
    size_t bytes;
};

/* Append `head` and `text` as one string of the launch request, which has room. */
static void add_part(struct wishing *wishing, const char *head, const char *text, size_t bytes)
{
    memcpy(wishing->launch_request + wishing->bytes, head, strlen(head));
    wishing->bytes += strlen(head);
    memcpy(wishing->launch_request + wishing->bytes, text, bytes);
    wishing->bytes += bytes;
    wishing->launch_request[wishing->bytes++] = 0;
}

static void add(struct wishing *wishing, const char *head, const char *text)
{
    add_part(wishing, head, text, strlen(text));
}

static void add_surroundings(struct wishing *wishing, const struct ssh_channel *channel)
{
    char text[CONNECTION_ENDS_BYTES];
    size_t bytes;
    unsigned columns, rows;
    const char *variables = ssh_channel_variables(channel, &bytes);
    for (const char *at = variables; at < variables + bytes; at += strlen(at) + 1)
        add(wishing, "e", at);
    connection_report_ends(connection_of_state(ssh_channel_owner(channel)), text);
    add(wishing, "eSSH_CONNECTION=", text);
    char *here = strchr(strchr(text, ' ') + 1, ' '), *port = strrchr(text, ' ');
    memmove(here, port, strlen(port) + 1);
    add(wishing, "eSSH_CLIENT=", text);
    if (ssh_channel_terminal(channel, &columns, &rows)) {
        (void)snprintf(text, sizeof text, "%ux%u", columns == 0 ? SESSION_COLUMNS : columns,
                       rows == 0 ? SESSION_ROWS : rows);
        add(wishing, "t", text);
        add(wishing, "n", "SSH_TTY");
    }
}

static void add_agent(struct wishing *wishing, struct ssh_channel *channel, const struct user *user)
{
    static const char failure[] = "Agent forwarding is off: no socket can be made in /tmp.\r\n";
    struct ssh *ssh = ssh_channel_agent(channel);
    const char *path = ssh == NULL ? NULL : ssh_listeners_agent(ssh, user);
    if (path != NULL)
        add(wishing, "eSSH_AUTH_SOCK=", path);
    else if (ssh != NULL)
        (void)ssh_channel_write(channel, SSH_ERRORS, failure, sizeof failure - 1);
}

/* By the user's shell, so that one which allows little allows no files either. Root needs none, but
 * scp's wildcards do. False: there is no memory. */
static bool add_file_server(struct wishing *wishing, const struct user *user, bool wants_shell,
                            const char *line, size_t bytes)
{
    if (user->id != 0 || (wants_shell && own_inode(user->shell, true) != NULL)) {
        add_part(wishing, "c" FILE_SERVER_PATH " ", line, bytes);
    } else {
        add(wishing, "a", FILE_SERVER_PATH);
        add(wishing, "a", "-c");
        add_part(wishing, "a", line, bytes);
    }
    return file_server_provide();
}

static bool system_has_scp(const struct user *user)
{
    return own_inode(user->shell, true) != NULL &&
           (own_inode("/usr/bin/scp", true) != NULL || own_inode("/bin/scp", true) != NULL ||
            own_inode("/usr/local/bin/scp", true) != NULL);
}

/* False: there is no memory. */
static bool add_program(struct wishing *wishing, const struct ssh_grant *grant,
                        const struct user *user, enum asked asked, const char *command,
                        size_t bytes)
{
    if (grant->has_command) {
        asked = ASKED_COMMAND;
        command = grant->command;
        if (word_is((struct word){command, strcspn(command, " \t")}, INTERNAL "sftp")) {
            asked = ASKED_FILES;
            command += strlen(INTERNAL);
        }
        bytes = strlen(command);
    }
    if (asked == ASKED_FILES || (file_server_is_scp(command, bytes) && !system_has_scp(user)))
        return add_file_server(wishing, user, asked != ASKED_FILES, command, bytes);
    add_part(wishing, asked == ASKED_COMMAND ? "c" : "l", command, bytes);
    return true;
}

/* Is the login's name that of a session of Python, which may still have to be made? */
static bool speaks_python(const struct ssh_channel *channel)
{
    const char *name = ssh_channel_login(channel);
    return python_is_there() && ssh_channel_grant(channel)->user_shell == NULL &&
           session_language(session_find(name, strlen(name))) == session_language(NULL);
}

/* From malloc; NULL: there is no memory. */
static struct wishing write_request(struct ssh_channel *channel, const struct user *user,
                                    enum asked asked, const char *command, size_t bytes)
{
    const struct ssh_grant *grant = ssh_channel_grant(channel);
    size_t most =
        bytes + SSH_COMMAND_BYTES_MAX + 2 * (size_t)SSH_VARIABLES_BYTES + REQUEST_BYTES_MORE;
    struct wishing wishing = {.launch_request = malloc(most)};
    if (wishing.launch_request == NULL)
        return wishing;
    add(&wishing, "u", user->name);
    add(&wishing, "p", "");
    add_surroundings(&wishing, channel);
    add_agent(&wishing, channel, user);
    if (speaks_python(channel))
        add(&wishing, "d", "/"); /* `root` */
    if (grant->has_command && asked == ASKED_COMMAND)
        add_part(&wishing, "eSSH_ORIGINAL_COMMAND=", command, bytes);
    if (!add_program(&wishing, grant, user, asked, command, bytes)) {
        free(wishing.launch_request);
        wishing.launch_request = NULL;
    }
    return wishing;
}

/* --- Root's reserve --------------------------------------------------------------------------- */

/* The Linux layer serves a login as root, so shortage_admits would let it take everything. As
 * there, a user who has `held` entries must leave as many free. */
static bool is_short(struct table_use use, uint64_t held)
{
    return use.used + held >= use.limit - use.limit / LOGIN_RESERVED_SHARE;
}

bool authorized_has_memory(void)
{
    return !frames_are_exhausted() || !is_short(budget_arena_use(), 0);
}

/* Returns why an ordinary user's program cannot start now, or NULL. */
static const char *find_shortage(const struct ssh_channel *channel, uint32_t user)
{
    const unsigned held = runs_count_of(user);
    unsigned columns, rows;
    if (ssh_channel_terminal(channel, &columns, &rows) && is_short(table_use_terminals(), held))
        return "too many terminals are open in the world; close one, or use ssh -T";
    if (is_short(table_use_runs(), held) ||
        is_short((struct table_use){census_processes(), budget_processes_max()}, held) ||
        is_short((struct table_use){census_tasks(), budget_threads_max()}, held))
        return "too many programs run in the world; end some, or have its --size raised";
    return NULL;
}

/* --- Starting --------------------------------------------------------------------------------- */

/* Returns why nothing runs for this login now; NULL: it does, as *user. */
static const char *find_user(const struct ssh_channel *channel, struct user *user)
{
    const char *name = ssh_channel_login(channel);
    if (!system_is_there())
        return SYSTEM_MISSING;
    if (ssh_channel_grant(channel)->user_shell != NULL)
        return user_find(name, user) && user_may_log_in(user) ? user_why_closed(user)
                                                              : "this user may not log in any more";
    return (session_find(name, strlen(name)) != NULL || speaks_python(channel)) &&
                   user_find("root", user)
               ? NULL
               : "this is the name of no session, and of no user with a login shell; `eidolon "
                 "shell "
                 "DIR` opens a shell";
}

static void begin(struct ssh_channel *channel, enum asked asked, const char *command, size_t bytes)
{
    struct login *login = login_of(channel);
    struct user user;
    const char *refusal = find_user(channel, &user);
    if (refusal == NULL && user.id != 0)
        refusal = find_shortage(channel, user.id);
    if (memchr(command, 0, bytes) != NULL) /* a NUL would inject strings into the launch request */
        refusal = "a command has no zero byte in it";
    if (refusal != NULL) {
        ssh_channel_refuse(channel, refusal);
        return;
    }
    struct wishing wishing = write_request(channel, &user, asked, command, bytes);
    login->run = wishing.launch_request == NULL
                     ? NULL
                     : run_begin(&handler, channel, wishing.launch_request, wishing.bytes);
    if (login->run == NULL) {
        ssh_channel_refuse(channel, RUN_NO_PLACE);
        return;
    }
    login->takes_signals = asked != ASKED_FILES && !ssh_channel_grant(channel)->has_command;
    if (run_terminal(login->run) != NULL)
        ssh_terminal_set_modes(run_terminal(login->run), channel);
}

/* --- Channel callbacks ------------------------------------------------------------------------ */

static void begin_shell(struct ssh_channel *channel, const char *text, size_t bytes)
{
    begin(channel, ASKED_SHELL, text, bytes);
}

static void begin_command(struct ssh_channel *channel, const char *text, size_t bytes)
{
    if (speaks_python(channel) && !file_server_is_scp(text, bytes))
        ssh_channel_hand_over(channel, &channel_source, text, bytes);
    else
        begin(channel, ASKED_COMMAND, text, bytes);
}

static void begin_files(struct ssh_channel *channel, const char *text, size_t bytes)
{
    begin(channel, ASKED_FILES, text, bytes);
}

static void writable(struct ssh_channel *channel)
{
    (void)channel;
    runs_note_due();
}

static void resized(struct ssh_channel *channel)
{
    unsigned columns, rows;
    if (ssh_channel_terminal(channel, &columns, &rows))
        run_resize(login_of(channel)->run, columns, rows);
}

static bool signalled(struct ssh_channel *channel, const char *name, size_t bytes)
{
    for (int number = 1; number < NAMED_SIGNALS && login_of(channel)->takes_signals; number++) {
        if (bytes > 0 && word_is((struct word){name, bytes}, signals[number])) {
            run_signal_as_user(login_of(channel)->run, number);
            return true;
        }
    }
    return false;
}

static void gone(struct ssh_channel *channel)
{
    run_leave(login_of(channel)->run);
}

#define SERVICE(begin_it)                                                                  \
    {                                                                                      \
        .begin = (begin_it), .arrived = arrived, .writable = writable, .resized = resized, \
        .gone = gone, .signalled = signalled                                               \
    }

KEPT(150)
const struct ssh_service channel_user_shell = SERVICE(begin_shell);
KEPT(151)
const struct ssh_service channel_exec = SERVICE(begin_command);
KEPT(152)
const struct ssh_service channel_sftp = SERVICE(begin_files);
