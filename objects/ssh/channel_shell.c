/* `ssh NAME@...`: attaches to the session as a viewer (objects/session/viewer.h). Without a
 * terminal it uses line mode, as for `ssh NAME@... < program.py`. */
#include <assert.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/session/session.h"
#include "objects/session/viewer.h"
#include "objects/ssh/port_ssh.h"

#define KEY_LEAVE 0x1d /* Ctrl-], as in `eidolon attach` */

static_assert(sizeof(struct viewer) <= SSH_STATE_BYTES, "a viewer fits into its channel");

/* --- What the session asks for ---------------------------------------------------------------- */

static size_t typed(const struct viewer *viewer, size_t from, char *keys, size_t bytes)
{
    return ssh_channel_peek(ssh_channel_of_state(viewer), from, keys, bytes);
}

static void take(struct viewer *viewer, size_t bytes)
{
    ssh_channel_take(ssh_channel_of_state(viewer), bytes);
}

static size_t show(struct viewer *viewer, const char *text, size_t bytes)
{
    return ssh_channel_write(ssh_channel_of_state(viewer), SSH_OUTPUT, text, bytes);
}

static void send_shown(struct viewer *viewer)
{
    (void)viewer; /* port_ssh_poll comes after viewers_poll */
}

static void end(struct viewer *viewer)
{
    ssh_channel_close(ssh_channel_of_state(viewer), 0);
}

KEPT(043)
static const struct viewer_handler handler = {
    .typed = typed, .take = take, .show = show, .send = send_shown, .end = end};

/* --- Channel callbacks ------------------------------------------------------------------------ */

static void begin(struct ssh_channel *channel, const char *text, size_t bytes)
{
    (void)text, (void)bytes;
    struct viewer *viewer = ssh_channel_state(channel);
    const char *name = ssh_channel_login(channel), *refusal;
    viewer->handler = &handler;
    viewer->terminal = ssh_channel_terminal(channel, &viewer->columns, &viewer->rows);
    struct session *session = session_find_or_create(name, strlen(name), &refusal);
    if (session == NULL)
        ssh_channel_refuse(channel, refusal);
    else
        viewer_attach(viewer, session);
}

static bool wants_to_leave(const struct ssh_channel *channel)
{
    char keys[256];
    size_t at = 0, bytes;
    while ((bytes = ssh_channel_peek(channel, at, keys, sizeof keys)) > 0) {
        if (memchr(keys, KEY_LEAVE, bytes) != NULL)
            return true;
        at += bytes;
    }
    return false;
}

static void arrived(struct ssh_channel *channel)
{
    struct viewer *viewer = ssh_channel_state(channel);
    if (viewer->terminal && wants_to_leave(channel)) {
        viewer_detach(viewer);
        (void)ssh_channel_write(channel, SSH_OUTPUT, "\r\n", 2);
        ssh_channel_close(channel, 0);
    } else if (ssh_channel_input_ended(channel)) {
        viewer_typed_last(viewer);
    } else {
        viewer_typed(viewer);
    }
}

static void writable(struct ssh_channel *channel)
{
    viewer_ready(ssh_channel_state(channel));
}

static void resized(struct ssh_channel *channel)
{
    unsigned columns, rows;
    (void)ssh_channel_terminal(channel, &columns, &rows);
    viewer_resize(ssh_channel_state(channel), columns, rows);
}

static void interrupted(struct ssh_channel *channel)
{
    const struct viewer *viewer = ssh_channel_state(channel);
    (void)session_interrupt(viewer->session);
}

static void gone(struct ssh_channel *channel)
{
    viewer_detach(ssh_channel_state(channel));
}

KEPT(044)
const struct ssh_service channel_shell = {.begin = begin,
                                          .arrived = arrived,
                                          .writable = writable,
                                          .resized = resized,
                                          .interrupted = interrupted,
                                          .gone = gone};
