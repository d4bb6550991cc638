/* `ssh NAME@... SOURCE`: runs a program in the session's namespace (objects/session/exec.h), with
 * stdin, stdout, stderr and exit status. With a terminal (`ssh -t`), stderr is merged into stdout,
 * input is line-buffered (typed_lines.h), and Ctrl-C interrupts. The program survives a
 * disconnect. */
#include <string.h>

#include "objects/core/gates.h"
#include "objects/session/exec.h"
#include "objects/session/session.h"
#include "objects/ssh/port_ssh.h"
#include "objects/ssh/typed_lines.h"

struct command {
    struct exec *exec; /* NULL: over */
    bool terminal;
    size_t written; /* of a piece of output that was not taken whole */
    struct typed_line line;
};

/* --- What the program says -------------------------------------------------------------------- */

/* Write the next part of a piece; returns how much of the piece it was. A terminal wants a carriage
 * return with each newline. */
static size_t write_part(struct ssh_channel *channel, bool terminal, enum ssh_stream stream,
                         const char *text, size_t bytes)
{
    if (!terminal)
        return ssh_channel_write(channel, stream, text, bytes);
    const char *newline = memchr(text, '\n', bytes);
    if (newline != text)
        return ssh_channel_write(channel, SSH_OUTPUT, text,
                                 newline == NULL ? bytes : (size_t)(newline - text));
    return ssh_channel_room(channel) >= 2 && ssh_channel_write(channel, SSH_OUTPUT, "\r\n", 2) == 2;
}

static bool write_output(void *client, enum exec_stream stream, const char *text, size_t bytes)
{
    struct command *command = ssh_channel_state(client);
    while (command->written < bytes) {
        size_t part =
            write_part(client, command->terminal, stream == EXEC_ERRORS ? SSH_ERRORS : SSH_OUTPUT,
                       text + command->written, bytes - command->written);
        if (part == 0)
            return false;
        command->written += part;
    }
    command->written = 0;
    return true;
}

static void forget(struct ssh_channel *channel)
{
    struct command *command = ssh_channel_state(channel);
    command->exec = NULL;
}

static bool ended(void *client, int status)
{
    forget(client);
    ssh_channel_close(client, (unsigned)status);
    return true;
}

static void refused(void *client, const char *reason)
{
    forget(client);
    ssh_channel_refuse(client, reason);
}

/* What the client sends. */
static size_t read_input(void *client, char *input, size_t bytes, bool *ended)
{
    struct ssh_channel *channel = client;
    struct command *command = ssh_channel_state(channel);
    if (command->terminal)
        return typed_lines_take(channel, &command->line, input, bytes, ended);
    size_t taken = ssh_channel_peek(channel, 0, input, bytes);
    if (taken > 0)
        ssh_channel_take(channel, taken);
    *ended = taken == 0 && ssh_channel_input_ended(channel);
    return taken;
}

KEPT(045)
static const struct exec_handler handler = {
    .write = write_output, .read = read_input, .ended = ended, .refused = refused};

/* --- Channel callbacks ------------------------------------------------------------------------ */

static void begin(struct ssh_channel *channel, const char *text, size_t bytes)
{
    struct command *command = ssh_channel_state(channel);
    const char *name = ssh_channel_login(channel), *refusal;
    unsigned columns, rows;
    command->terminal = ssh_channel_terminal(channel, &columns, &rows);
    struct session *session = session_find_or_create(name, strlen(name), &refusal);
    command->exec = session == NULL ? NULL : exec_open(session, bytes, &handler, channel, &refusal);
    if (command->exec == NULL) {
        ssh_channel_refuse(channel, refusal);
        return;
    }
    exec_feed(command->exec, text, bytes);
}

static void interrupted(struct ssh_channel *channel)
{
    const struct command *command = ssh_channel_state(channel);
    exec_interrupt(command->exec);
}

static void arrived(struct ssh_channel *channel)
{
    struct command *command = ssh_channel_state(channel);
    if (command->terminal && typed_lines_arrived(channel, &command->line))
        exec_interrupt(command->exec);
    exec_arrived(command->exec);
}

static void writable(struct ssh_channel *channel)
{
    const struct command *command = ssh_channel_state(channel);
    exec_ready(command->exec);
}

static void gone(struct ssh_channel *channel)
{
    const struct command *command = ssh_channel_state(channel);
    exec_leave(command->exec);
    forget(channel);
}

KEPT(046)
const struct ssh_service channel_source = {.begin = begin,
                                           .arrived = arrived,
                                           .writable = writable,
                                           .interrupted = interrupted,
                                           .gone = gone};
