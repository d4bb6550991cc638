/* A relay first tries the session's socket. Without a server there it runs `systemctl start`, or
 * waits for another relay that does, and then tries once more. */
#include "objects/world/screen/relay.h"

#include <asm-generic/errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/linux/sockets/own_socket.h"
#include "objects/world/boot/boot.h"
#include "objects/world/run/run.h"
#include "objects/world/run/users.h"
#include "objects/world/screen/installation.h"
#include "objects/world/services/own_text.h"

#define BOOT_POLL_NS 1000000000ull
#define PIECE_BYTES 8192u
#define TEXT_BYTES 160u /* of a path, a command or a sentence with a user's name */

struct screen_relay {
    struct screen_relay *next;
    const struct screen_viewer *ops;
    void *viewer;          /* NULL: it has gone */
    struct socket *socket; /* NULL: not connected yet */
    bool runs_start;       /* the relay stays until that ends, also without its viewer */
    bool has_started;      /* a start of the session has ended, well or not */
    bool wants_default;
    char user[SCREEN_USER_BYTES_MAX + 1]; /* empty: there is no valid name */
    uint64_t reserved[4];
};

STATE_VARIABLE(struct screen_relay *, screen_relays);
STATE_VARIABLE(bool, screens_are_due);
/* TCP had room but no memory. Its port then reports room at once, so only a timer may retry. */
STATE_VARIABLE(bool, screens_are_starved);

struct screen_relay *screen_relay_open(const struct screen_viewer *ops, void *viewer,
                                       const char *user, size_t bytes)
{
    struct screen_relay *relay = malloc(sizeof *relay);
    if (relay == NULL)
        return NULL;
    *relay = (struct screen_relay){
        .next = STATE(screen_relays), .ops = ops, .viewer = viewer, .wants_default = bytes == 0};
    if (screen_user_is_valid(user, bytes))
        memcpy(relay->user, user, bytes);
    else if (relay->wants_default)
        (void)screen_find_default_user(relay->user);
    STATE(screen_relays) = relay;
    screens_note_due();
    return relay;
}

void screen_relay_leave(struct screen_relay *relay)
{
    if (relay == NULL)
        return;
    relay->viewer = NULL;
    screens_note_due();
}

static void close_viewer(struct screen_relay *relay, const char *refusal)
{
    if (relay->viewer != NULL)
        relay->ops->closed(relay->viewer, refusal);
    relay->viewer = NULL;
}

/* --- Starting the session --------------------------------------------------------------------- */

/* It only refers to the service's log, as our refusal does. */
static size_t drop_output(void *relay, bool errors, const char *text, size_t bytes)
{
    (void)relay, (void)errors, (void)text;
    return bytes;
}

static void give_no_input(void *relay, size_t bytes_max)
{
    (void)relay, (void)bytes_max;
}

static bool start_ended(void *client, int status)
{
    struct screen_relay *starter = client;
    (void)status; /* the socket decides */
    starter->runs_start = false;
    for (struct screen_relay *relay = STATE(screen_relays); relay != NULL; relay = relay->next)
        relay->has_started |= strcmp(relay->user, starter->user) == 0;
    return true;
}

KEPT(184)
static const struct run_handler start_handler = {
    .merged = true, .output = drop_output, .ended = start_ended, .ask = give_no_input};

static bool is_starting(const char *user)
{
    for (const struct screen_relay *at = STATE(screen_relays); at != NULL; at = at->next) {
        if (at->runs_start && strcmp(at->user, user) == 0)
            return true;
    }
    return false;
}

static void start_session(struct screen_relay *relay, const char *verb)
{
    char *launch_request = malloc(TEXT_BYTES);
    if (launch_request != NULL) {
        const int bytes = snprintf(launch_request, TEXT_BYTES, "asystemctl%ca%s%ca" SCREEN_UNIT, 0,
                                   verb, 0, relay->user);
        relay->runs_start =
            run_begin(&start_handler, relay, launch_request, (size_t)bytes + 1) != NULL;
    }
    if (!relay->runs_start)
        close_viewer(relay, RUN_NO_PLACE);
}

/* --- Connecting ------------------------------------------------------------------------------- */

/* Returns why there is no screen, or NULL. */
static const char *find_user(const struct screen_relay *relay, struct user *user)
{
    if (!screen_is_installed())
        return "the world has no graphical desktop; add it to a Debian: eidolon screen DIR "
               "--install";
    if (relay->user[0] == 0)
        return relay->wants_default ? SCREEN_DEFAULT_USER " names no user; name one with --user"
                                    : SCREEN_USER_RULE;
    if (!user_find(relay->user, user))
        return "the world has no such user; add one there: useradd -m -s /bin/bash NAME";
    return user_may_log_in(user) ? user_why_closed(user) : "this user has no login shell";
}

static void connect_relay(struct screen_relay *relay)
{
    char text[TEXT_BYTES];
    struct user user;
    const char *refusal = find_user(relay, &user);
    if (refusal != NULL) {
        close_viewer(relay, refusal);
        return;
    }
    (void)snprintf(text, sizeof text, SCREEN_SOCKET, relay->user);
    const struct inode *inode = own_inode(text, false);
    const int64_t error = inode == NULL
                              ? -ENOENT
                              : own_socket_connect_unix(inode, user.id, user.group, &relay->socket);
    if (error == 0) {
        screens_note_due();
        if (!relay->ops->opened(relay->viewer, relay->user))
            close_viewer(relay, NULL);
    } else if (error == -ENOMEM || error == -EAGAIN) {
        close_viewer(relay, error == -ENOMEM ? SCREEN_NO_MEMORY
                                             : "the screen's server accepts no viewers; try again");
    } else if (!relay->has_started) {
        /* A dead socket belongs to a session that is ending, which `start` would leave alone. */
        start_session(relay, error == -ECONNREFUSED ? "restart" : "start");
    } else {
        (void)snprintf(text, sizeof text,
                       "its session failed; see: eidolon log DIR --service eidolon-screen@%s",
                       relay->user);
        close_viewer(relay, text);
    }
}

/* --- Bytes ------------------------------------------------------------------------------------ */

static void carry_input(struct screen_relay *relay)
{
    uint8_t piece[PIECE_BYTES];
    while (relay->viewer != NULL) {
        const size_t bytes = relay->ops->peek(relay->viewer, piece, sizeof piece);
        if (bytes == 0 && relay->ops->has_ended(relay->viewer))
            close_viewer(relay, NULL);
        const int64_t sent = bytes == 0 ? 0 : own_socket_send(relay->socket, piece, bytes);
        if (sent <= 0)
            return; /* carry_output notices a server that has gone */
        relay->ops->take(relay->viewer, (size_t)sent);
    }
}

static void carry_output(struct screen_relay *relay)
{
    uint8_t piece[PIECE_BYTES];
    bool has_written = false;
    while (relay->viewer != NULL && own_socket_is_readable(relay->socket)) {
        const size_t room = relay->ops->room(relay->viewer);
        if (room == 0)
            break;
        const int64_t got =
            own_socket_peek(relay->socket, piece, room < sizeof piece ? room : sizeof piece);
        if (got <= 0 && got != -EAGAIN)
            close_viewer(relay, NULL);
        if (got <= 0)
            break;
        const size_t written = relay->ops->write(relay->viewer, piece, (size_t)got);
        if (written == 0) {
            STATE(screens_are_starved) = true;
            break;
        }
        (void)own_socket_receive(relay->socket, NULL, written);
        has_written = true;
    }
    if (has_written && relay->viewer != NULL && relay->ops->flush != NULL)
        relay->ops->flush(relay->viewer);
}

/* --- Rounds ----------------------------------------------------------------------------------- */

void screens_note_due(void)
{
    STATE(screens_are_due) = true;
}

uint64_t screens_poll(uint64_t now_ns)
{
    uint64_t next_ns = ABI_NEVER;
    if (STATE(screens_are_starved))
        STATE(screens_are_starved) = false;
    if (STATE(screens_are_due))
        STATE(screens_are_due) = false;
    for (struct screen_relay *relay = STATE(screen_relays); relay != NULL; relay = relay->next) {
        if (relay->socket != NULL) {
            carry_input(relay);
            carry_output(relay);
        } else if (relay->viewer != NULL && !is_starting(relay->user)) {
            if (boot_awaits_manager(now_ns))
                next_ns = now_ns + BOOT_POLL_NS;
            else
                connect_relay(relay);
        }
    }
    for (struct screen_relay **link = &STATE(screen_relays); *link != NULL;) {
        struct screen_relay *relay = *link;
        if (relay->viewer != NULL || relay->runs_start) {
            link = &relay->next;
            continue;
        }
        *link = relay->next;
        own_socket_close(relay->socket, false);
        free(relay);
    }
    return STATE(screens_are_starved) ? now_ns + NETWORK_MEMORY_RETRY_MS * 1000000ull : next_ns;
}

bool screens_poll_is_due(void)
{
    return STATE(screens_are_due) && !STATE(screens_are_starved);
}
