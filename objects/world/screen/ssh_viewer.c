/* `ssh -L PORT:screen:5900` leads to the screen of the user who has logged in. A key that is
 * root's may also name USER.screen. All other hosts are left to channel_tcpip. */
#include <string.h>

#include "include/world/screen.h"
#include "objects/core/gates.h"
#include "objects/session/words.h"
#include "objects/ssh/port_ssh.h"
#include "objects/world/screen/relay.h"

#define SUFFIX "." SCREEN_HOST

static struct screen_relay **relay_of(struct ssh_channel *channel)
{
    return ssh_channel_state(channel);
}

/* --- For the relay ---------------------------------------------------------------------------- */

static bool opened(void *channel, const char *user)
{
    (void)user;
    ssh_channel_accept(channel);
    return true;
}

static size_t peek(void *channel, void *buffer, size_t bytes)
{
    return ssh_channel_peek(channel, 0, buffer, bytes);
}

static void take(void *channel, size_t bytes)
{
    ssh_channel_take(channel, bytes);
}

static bool has_ended(void *channel)
{
    return ssh_channel_input_ended(channel);
}

static size_t room(void *channel)
{
    return ssh_channel_room(channel);
}

static size_t write_output(void *channel, const void *data, size_t bytes)
{
    return ssh_channel_write(channel, SSH_OUTPUT, data, bytes);
}

static void closed(void *channel, const char *refusal)
{
    if (refusal == NULL)
        ssh_channel_close(channel, 0);
    else
        ssh_channel_refuse(channel, refusal);
}

KEPT(187)
static const struct screen_viewer ops = {.opened = opened,
                                         .peek = peek,
                                         .take = take,
                                         .has_ended = has_ended,
                                         .room = room,
                                         .write = write_output,
                                         .closed = closed};

/* --- For the channel -------------------------------------------------------------------------- */

/* False: the host is no screen. `login`: empty for a session, which gets the default user. */
static bool parse_host(struct word host, const char *login, struct word *user)
{
    if (word_is(host, SCREEN_HOST)) {
        *user = (struct word){login, strlen(login)};
        return true;
    }
    if (host.bytes <= strlen(SUFFIX))
        return false;
    *user = (struct word){host.text, host.bytes - strlen(SUFFIX)};
    return memcmp(host.text + user->bytes, SUFFIX, strlen(SUFFIX)) == 0;
}

static void begin(struct ssh_channel *channel, const char *host, size_t bytes)
{
    const struct ssh_grant *grant = ssh_channel_grant(channel);
    const char *login = grant->user_shell != NULL ? ssh_channel_login(channel) : "";
    struct word user;
    if (!parse_host((struct word){host, bytes}, login, &user)) {
        ssh_channel_hand_over(channel, &channel_tcpip, host, bytes);
    } else if (ssh_channel_port(channel) != SCREEN_PORT) {
        ssh_channel_refuse(channel, "a screen has only the port 5900");
    } else if (grant->has_command) {
        ssh_channel_refuse(channel, "a key with a forced command opens no screen");
    } else if (grant->no_world_port && !word_is(user, login)) {
        ssh_channel_refuse(channel, "your key opens only your own screen");
    } else {
        *relay_of(channel) = screen_relay_open(&ops, channel, user.text, user.bytes);
        if (*relay_of(channel) == NULL)
            ssh_channel_refuse(channel, SCREEN_NO_MEMORY);
    }
}

static void note(struct ssh_channel *channel)
{
    (void)channel;
    screens_note_due();
}

static void gone(struct ssh_channel *channel)
{
    screen_relay_leave(*relay_of(channel));
}

KEPT(188)
const struct ssh_service channel_screen_or_tcpip = {
    .begin = begin, .arrived = note, .writable = note, .gone = gone};
