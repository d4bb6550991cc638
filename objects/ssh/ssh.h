/* SSH 2, the server's side (RFC 4250 to 4254): bytes in, bytes out. No I/O, no clock.
 *
 * Owns one client's connection: the exchange of keys, the login by public key, and channels with
 * their windows. Keys are exchanged anew when either side asks, also amid output. What a channel is
 * for is a service's (struct ssh_service): a shell, a command, files, a way to a port.
 *
 * Bounds: a client can send no more than a channel's window (SSH_WINDOW_BYTES) ahead; one that takes
 * no output is not listened to. Output for a channel waits with its service. A client that breaks
 * the protocol is told so in a sentence, and it is over.
 *
 * A connection is plain memory and goes on where the world does. Nonces count packets, so no two
 * texts may ever leave under one count: the world's gate sees to that, as nothing leaves of a history
 * that can be lost. */
#ifndef OBJECTS_SSH_SSH_H
#define OBJECTS_SSH_SSH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/core/limits.h"

struct ssh;
struct ssh_channel;

/* What serves a channel. All are called from within ssh_receive, ssh_sent or ssh_forget. */
struct ssh_service {
    /* The channel is this service's from now on. `text`, borrowed: a command, or the host that a way
     * leads to. */
    void (*begin)(struct ssh_channel *channel, const char *text, size_t bytes);
    /* Input has come, or its end. */
    void (*arrived)(struct ssh_channel *channel);
    /* More output is taken again. */
    void (*writable)(struct ssh_channel *channel);
    /* The terminal has another size. May be NULL. */
    void (*resized)(struct ssh_channel *channel);
    /* What runs is to be interrupted. May be NULL. */
    void (*interrupted)(struct ssh_channel *channel);
    /* The client has closed the channel, or has gone. */
    void (*gone)(struct ssh_channel *channel);
    /* In place of `interrupted`: what runs is to get the signal of this name, as "TERM". False: it
     * does not. May be NULL. */
    bool (*signalled)(struct ssh_channel *channel, const char *name, size_t bytes);
};

/* What a login opens (authorized.h). Zeros: the session of its name, and all that there is. */
struct ssh_grant {
    /* Not NULL: the name is that of a user of a system, whose shell this is. Only users' channels
     * take variables of the environment. */
    const struct ssh_service *user_shell;
    bool no_terminal, no_ways;
    bool no_world_port; /* no way leads to WORLD_PORT and WEB_PORT, where everybody is root */
    bool has_command;   /* which runs in place of whatever the client asks for */
    /* Behind the command's zero stand the key's permits, up to an empty one or the end. Each is its
     * kind, HOST:PORT and a zero; either part may be `*`. If there are any of a kind, one must match. */
    char command[SSH_COMMAND_BYTES_MAX + 1];
    bool no_agent;
};

#define SSH_PERMIT_OPEN 'o'
#define SSH_PERMIT_LISTEN 'l'

struct ssh_address {
    char host[256];
    uint16_t port;
};

/* Who listens for a client's remote forwards. */
struct ssh_listening {
    /* A port of 0 becomes the chosen one. Returns why not, as a short sentence; NULL: it listens. */
    const char *(*listen)(struct ssh *ssh, struct ssh_address *address);
    /* False: there is no such forward. */
    bool (*cancel)(struct ssh *ssh, const struct ssh_address *address);
    /* The client has gone. */
    void (*forget)(struct ssh *ssh);
};

/* What the engine asks for. `owner` is that of ssh_begin. */
struct ssh_host {
    const struct ssh_service *shell, *command, *way;
    const struct ssh_service *files; /* NULL: there is none */
    /* Memory for a channel, or for a while; NULL: none is left. `sure`: others may have to go for
     * it; else it is a client's further channel. */
    void *(*reserve)(void *owner, size_t bytes, bool sure);
    void (*release)(void *memory);
    /* There is output, or it is over. Only to be noted. */
    void (*due)(void *owner);
    const struct ssh_listening *listeners; /* NULL: there are no remote forwards */
};

/* --- For who carries the bytes ---------------------------------------------------------------- */

size_t ssh_memory_bytes(void);

/* A client has come. `memory` has ssh_memory_bytes(), aligned to 16; the seed of the host's key is
 * copied. */
struct ssh *ssh_begin(void *memory, const struct ssh_host *host, const uint8_t host_seed[32],
                      void *owner);

/* All that is said to a client for which nothing is kept: why. `text` has SSH_REFUSAL_BYTES. Returns
 * how many of them are to be sent. */
#define SSH_REFUSAL_BYTES 320u
size_t ssh_write_refusal(uint8_t text[SSH_REFUSAL_BYTES], const char *sentence);

/* Bytes have come. Returns how many were taken. Less: output has to leave first, or it is over. */
size_t ssh_receive(struct ssh *ssh, const void *data, size_t bytes);

/* What waits to be sent, and how much of it was. */
const uint8_t *ssh_output(const struct ssh *ssh, size_t *bytes);
void ssh_sent(struct ssh *ssh, size_t bytes);

/* Tell the client why it is over. No effect when it is. */
void ssh_refuse(struct ssh *ssh, const char *sentence);
/* To be closed once the output was sent. */
bool ssh_is_over(const struct ssh *ssh);
bool ssh_is_logged_in(const struct ssh *ssh);

/* The client has gone: services are told, keys are wiped. */
void ssh_forget(struct ssh *ssh);

/* --- For services ----------------------------------------------------------------------------- */

/* The user who has logged in. NULL: the name is a session's. */
const char *ssh_user(const struct ssh *ssh);

/* Open a channel to the client, for a connection from `origin` to its remote forward `bound`, or to
 * its agent if `bound` is NULL. The service's `begin` is not called: `writable` follows if the client
 * accepts, else `gone`. NULL: there is no room now. No other client has to go for it. */
struct ssh_channel *ssh_channel_offer(struct ssh *ssh, const struct ssh_service *service,
                                      const struct ssh_address *bound,
                                      const struct ssh_address *origin);
/* The channel's connection, if the client forwards its agent for this channel; else NULL. */
struct ssh *ssh_channel_agent(const struct ssh_channel *channel);

/* What the service keeps of a channel, zero when it begins; and back. */
#define SSH_STATE_BYTES 256
void *ssh_channel_state(struct ssh_channel *channel);
struct ssh_channel *ssh_channel_of_state(const void *state);

void *ssh_channel_owner(const struct ssh_channel *channel);
/* The name under which the client has logged in. */
const char *ssh_channel_login(const struct ssh_channel *channel);
/* From a service's `begin`, before it has done anything: another one begins in its place. */
void ssh_channel_hand_over(struct ssh_channel *channel, const struct ssh_service *service,
                           const char *text, size_t bytes);
const struct ssh_grant *ssh_channel_grant(const struct ssh_channel *channel);
/* Of a user: TERM, and what the client sent of LANG, LC_..., COLORTERM and GIT_PROTOCOL; each as
 * NAME=VALUE with a zero behind it. */
const char *ssh_channel_variables(const struct ssh_channel *channel, size_t *bytes);
/* Those of the client's terminal, as it wrote them (RFC 4254, 8). */
const uint8_t *ssh_channel_modes(const struct ssh_channel *channel, size_t *bytes);
/* False: there is no terminal at the client's end. */
bool ssh_channel_terminal(const struct ssh_channel *channel, unsigned *columns, unsigned *rows);
/* Of a way. */
unsigned ssh_channel_port(const struct ssh_channel *channel);

/* A way is open. Before that, it neither brings nor takes anything. */
void ssh_channel_accept(struct ssh_channel *channel);
/* What was asked for is not done, for this reason. Nothing more is called. */
void ssh_channel_refuse(struct ssh_channel *channel, const char *reason);

/* Copy input that was not taken yet, from the `from`th byte on; returns how much of `bytes` there
 * is. */
size_t ssh_channel_peek(const struct ssh_channel *channel, size_t from, void *buffer, size_t bytes);
size_t ssh_channel_unread(const struct ssh_channel *channel);
/* The first `bytes` are done with: the client may send so much more. */
void ssh_channel_take(struct ssh_channel *channel, size_t bytes);
/* Bulk data arrives: enlarge the window, unless memory is short or the world has enough such
 * channels, whose rings come from its heap. With its packets' overhead the window fits the widest one of TCP. */
#define SSH_WIDE_WINDOW_BYTES (304u * 1024u)
#define SSH_WIDE_CHANNELS_MAX 4
void ssh_channel_widen(struct ssh_channel *channel);
/* No more input comes. */
bool ssh_channel_input_ended(const struct ssh_channel *channel);

enum ssh_stream { SSH_OUTPUT, SSH_ERRORS };

/* Take output; returns how much. Less than `bytes`: `writable` follows. */
size_t ssh_channel_write(struct ssh_channel *channel, enum ssh_stream stream, const void *data,
                         size_t bytes);
/* How much ssh_channel_write takes now, if it comes next; it may take more. */
size_t ssh_channel_room(struct ssh_channel *channel);

/* No more output comes; input still may. */
void ssh_channel_end_output(struct ssh_channel *channel);
/* It is over, with this exit status of a shell or command. Nothing more is called. */
void ssh_channel_close(struct ssh_channel *channel, unsigned status);
/* ... or by the signal of this name, as "TERM". */
void ssh_channel_close_by_signal(struct ssh_channel *channel, const char *name);

#endif
