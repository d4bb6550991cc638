/* The SSH-2 server engine (RFC 4250 to 4254). It has no I/O and no clock; port_ssh.c drives it.
 *
 * A struct ssh is one connection: key exchange, public key authentication, and channels with flow
 * control. Either side may rekey, even during output. A service (struct ssh_service) implements
 * each channel type: shell, command, SFTP, port forward.
 *
 * Limits: a client can send one window (SSH_WINDOW_BYTES) ahead per channel, and is not read from
 * while it accepts no output. Services buffer their own output. A protocol error disconnects the
 * client with a message.
 *
 * A connection is plain world memory, so it survives failover. Nonces are packet counters, and must
 * never be used for two different packets. The gate ensures that: nothing is sent from an epoch
 * that can still be lost. */
#ifndef OBJECTS_SSH_SSH_H
#define OBJECTS_SSH_SSH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/core/limits.h"

struct ssh;
struct ssh_channel;

/* Callbacks of a channel type. All are called from ssh_receive, ssh_sent or ssh_forget. */
struct ssh_service {
    /* Start serving the channel. `text` (borrowed) is the command, or a forward's target host. */
    void (*begin)(struct ssh_channel *channel, const char *text, size_t bytes);
    /* Called on new input or EOF. */
    void (*arrived)(struct ssh_channel *channel);
    /* Called when the channel accepts output again. */
    void (*writable)(struct ssh_channel *channel);
    /* Called on "window-change". May be NULL. */
    void (*resized)(struct ssh_channel *channel);
    /* Interrupt the running program. May be NULL. */
    void (*interrupted)(struct ssh_channel *channel);
    /* Called when the client closes the channel or disconnects. */
    void (*gone)(struct ssh_channel *channel);
    /* Deliver the named signal, such as "TERM"; false if that fails. Optional; overrides
     * `interrupted`. */
    bool (*signalled)(struct ssh_channel *channel, const char *name, size_t bytes);
};

/* The permissions of a login (authorized.h). All zero: the session of that name, unrestricted. */
struct ssh_grant {
    /* The shell service if the login name is a Unix user's, else NULL. Only users' channels accept
     * environment variables. */
    const struct ssh_service *user_shell;
    bool no_terminal, no_forwarding;
    bool no_world_port; /* no forwards to WORLD_PORT and WEB_PORT, which give root access */
    bool has_command;   /* a forced command replaces whatever the client requests */
    /* The command's NUL is followed by the key's permitopen and permitlisten rules, up to an empty
     * one or the end. Each is a kind byte, HOST:PORT (either may be `*`) and a NUL. If a kind has
     * rules, one must match. */
    char command[SSH_COMMAND_BYTES_MAX + 1];
    bool no_agent;
};

#define SSH_PERMIT_OPEN 'o'
#define SSH_PERMIT_LISTEN 'l'

struct ssh_address {
    char host[256];
    uint16_t port;
};

/* Callbacks for remote forwards (`ssh -R`). */
struct ssh_listening {
    /* Listen; port 0 is replaced by the chosen one. Returns NULL, or a short error message. */
    const char *(*listen)(struct ssh *ssh, struct ssh_address *address);
    /* False: there is no such forward. */
    bool (*cancel)(struct ssh *ssh, const struct ssh_address *address);
    /* Close the listeners of a client that has disconnected. */
    void (*forget)(struct ssh *ssh);
};

/* Services and callbacks that the engine needs. `owner` is the argument of ssh_begin. */
struct ssh_host {
    const struct ssh_service *shell, *command, *handler;
    const struct ssh_service *files; /* SFTP; may be NULL */
    /* Allocate a channel or a temporary buffer; NULL if out of memory. That ends the connection if
     * `is_vital`; else only the request fails. */
    void *(*reserve)(void *owner, size_t bytes, bool is_vital);
    void (*release)(void *memory);
    /* Called when output is pending or the connection has ended. Must only set a flag. */
    void (*due)(void *owner);
    const struct ssh_listening *listeners; /* NULL: there are no remote forwards */
    /* Called with the public key (wire format) that has just logged in. It may call ssh_refuse,
     * which the client gets instead of the success. May be NULL. */
    void (*logged_in)(void *owner, const uint8_t *key_blob, size_t key_bytes);
};

/* --- For the I/O layer ------------------------------------------------------------------------ */

size_t ssh_memory_bytes(void);

/* Start a connection in `memory`: ssh_memory_bytes(), aligned to 16. Copies the host key seed. */
struct ssh *ssh_begin(void *memory, const struct ssh_host *host, const uint8_t host_seed[32],
                      void *owner);

/* Reject a client without allocating state: write the version line and a DISCONNECT message to
 * `text`. Returns the length. */
#define SSH_REFUSAL_BYTES 320u
size_t ssh_write_refusal(uint8_t text[SSH_REFUSAL_BYTES], const char *sentence);

/* Process input and return the count consumed. A short count means that output must be sent first,
 * or that the connection has ended. */
size_t ssh_receive(struct ssh *ssh, const void *data, size_t bytes);

/* Return the pending output; report how much of it was sent. */
const uint8_t *ssh_output(const struct ssh *ssh, size_t *bytes);
void ssh_sent(struct ssh *ssh, size_t bytes);

/* Disconnect with this message, unless the connection has already ended. */
void ssh_refuse(struct ssh *ssh, const char *sentence);
/* If true, send the remaining output and close. */
bool ssh_is_over(const struct ssh *ssh);
bool ssh_is_logged_in(const struct ssh *ssh);

/* Destroy the connection: call each service's `gone`, and wipe the keys. */
void ssh_forget(struct ssh *ssh);

/* --- For services ----------------------------------------------------------------------------- */

/* Return the authenticated user, or NULL if the login name is a session's. */
const char *ssh_user(const struct ssh *ssh);

/* Open a channel to the client, for a connection from `origin` to its remote forward `bound`, or to
 * its agent if `bound` is NULL. `begin` is not called: `writable` follows if the client accepts,
 * else `gone`. Returns NULL if there is no room now. */
struct ssh_channel *ssh_channel_offer(struct ssh *ssh, const struct ssh_service *service,
                                      const struct ssh_address *bound,
                                      const struct ssh_address *origin);
/* The channel's connection, if the client forwards its agent for this channel; else NULL. */
struct ssh *ssh_channel_agent(const struct ssh_channel *channel);

/* Convert between a channel and its service's private state, which is initially zero. */
#define SSH_STATE_BYTES 256
void *ssh_channel_state(struct ssh_channel *channel);
struct ssh_channel *ssh_channel_of_state(const void *state);

void *ssh_channel_owner(const struct ssh_channel *channel);
/* The name under which the client has logged in. */
const char *ssh_channel_login(const struct ssh_channel *channel);
/* Pass the channel to another service. Only as the first action of `begin`. */
void ssh_channel_hand_over(struct ssh_channel *channel, const struct ssh_service *service,
                           const char *text, size_t bytes);
const struct ssh_grant *ssh_channel_grant(const struct ssh_channel *channel);
/* Return a user's environment as NUL-terminated NAME=VALUE strings: TERM, and any of LANG, LC_...,
 * COLORTERM and GIT_PROTOCOL that the client sent. */
const char *ssh_channel_variables(const struct ssh_channel *channel, size_t *bytes);
/* Return the client's encoded terminal modes (RFC 4254, 8). */
const uint8_t *ssh_channel_modes(const struct ssh_channel *channel, size_t *bytes);
/* Get the window size. False: the channel has no terminal ("pty-req"). */
bool ssh_channel_terminal(const struct ssh_channel *channel, unsigned *columns, unsigned *rows);
/* Return the target port of a "direct-tcpip" channel. */
unsigned ssh_channel_port(const struct ssh_channel *channel);

/* Confirm a "direct-tcpip" channel. No data flows before that. */
void ssh_channel_accept(struct ssh_channel *channel);
/* Reject the client's request with this message. No callback follows. */
void ssh_channel_refuse(struct ssh_channel *channel, const char *reason);

/* Copy up to `bytes` of unread input from offset `from`, and return the count. */
size_t ssh_channel_peek(const struct ssh_channel *channel, size_t from, void *buffer, size_t bytes);
size_t ssh_channel_unread(const struct ssh_channel *channel);
/* Consume `bytes` of input, which reopens the window. */
void ssh_channel_take(struct ssh_channel *channel, size_t bytes);
/* Enlarge the window for bulk data, unless the heap is short or SSH_WIDE_CHANNELS_MAX is reached.
 * With packet overhead, it fits in the largest TCP window. */
#define SSH_WIDE_WINDOW_BYTES (304u * 1024u)
#define SSH_WIDE_CHANNELS_MAX 4
void ssh_channel_widen(struct ssh_channel *channel);
/* Has the client sent EOF? */
bool ssh_channel_input_ended(const struct ssh_channel *channel);

enum ssh_stream { SSH_OUTPUT, SSH_ERRORS };

/* Queue output and return the count. After a short write, `writable` follows. */
size_t ssh_channel_write(struct ssh_channel *channel, enum ssh_stream stream, const void *data,
                         size_t bytes);
/* Return a lower bound on what an immediate ssh_channel_write accepts. */
size_t ssh_channel_room(struct ssh_channel *channel);

/* Send EOF. Input can still arrive. */
void ssh_channel_end_output(struct ssh_channel *channel);
/* Close the channel, with the exit status of its shell or command. No callback follows. */
void ssh_channel_close(struct ssh_channel *channel, unsigned status);
/* Like ssh_channel_close, but reports death by the named signal, such as "TERM". */
void ssh_channel_close_by_signal(struct ssh_channel *channel, const char *name);

#endif
