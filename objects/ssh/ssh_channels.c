/* Channels (RFC 4254): flow control, and dispatch to services.
 *
 * Control messages are not queued, so they cannot pile up. They are kept as channel state (`taken`,
 * `ends_output`, `closes`), and channels_tend sends them when there is room. */
#include <stdio.h>
#include <string.h>

#include "objects/ssh/engine.h"

enum { FAILURE_PROHIBITED = 1, FAILURE_CONNECT = 2, FAILURE_KIND = 3, FAILURE_SHORTAGE = 4 };

#define DATA_HEAD_BYTES (1u + 4u + 4u + 4u)
#define REFUSED_STATUS 255u /* as ssh itself ends when there is no connection */

/* --- Opening ---------------------------------------------------------------------------------- */

static void refuse_open(struct ssh *ssh, uint32_t peer, unsigned reason, const char *sentence)
{
    struct wire_writer *writer = message_begin(ssh, MESSAGE_CHANNEL_OPEN_FAILURE);
    wire_put_number(writer, peer);
    wire_put_number(writer, reason);
    wire_put_word(writer, sentence);
    wire_put_word(writer, "");
    message_end(ssh);
}

static void confirm_open(struct ssh_channel *channel)
{
    struct wire_writer *writer = message_begin(channel->ssh, MESSAGE_CHANNEL_OPENED);
    wire_put_number(writer, channel->peer);
    wire_put_number(writer, channel->number);
    wire_put_number(writer, SSH_WINDOW_BYTES);
    wire_put_number(writer, SSH_DATA_BYTES_MAX);
    message_end(channel->ssh);
}

/* With the first free number from `number` on. */
static struct ssh_channel *new_channel(struct ssh *ssh, unsigned number)
{
    while (number < SSH_CHANNELS_MAX && ssh->channels[number] != NULL)
        number++;
    struct ssh_channel *channel =
        number == SSH_CHANNELS_MAX ? NULL : ssh->host->reserve(ssh->owner, sizeof *channel, false);
    if (channel == NULL)
        return NULL;
    memset(channel, 0, offsetof(struct ssh_channel, input));
    channel->ssh = ssh;
    channel->number = number;
    channel->window = SSH_WINDOW_BYTES;
    ssh->channels[number] = channel;
    return channel;
}

static void free_channel(struct ssh_channel *channel)
{
    struct ssh *ssh = channel->ssh;
    ssh->channels[channel->number] = NULL;
    channel_free_input(channel);
    ssh->host->release(channel);
}

void channels_take_open(struct ssh *ssh, struct wire_reader *reader)
{
    struct wire_text kind = wire_take_text(reader), host = {0};
    uint32_t peer = wire_take_number(reader), room = wire_take_number(reader);
    uint32_t packet_bytes_max = wire_take_number(reader), port = 0;
    bool is_forwarding = wire_is(kind, "direct-tcpip");
    if (is_forwarding) {
        host = wire_take_text(reader);
        port = wire_take_number(reader);
    }
    if (reader->bad) {
        ssh_fail(ssh, "a request for a channel is malformed");
        return;
    }
    if (!is_forwarding && !wire_is(kind, "session")) {
        refuse_open(ssh, peer, FAILURE_KIND, "there are no channels of this kind");
        return;
    }
    if (is_forwarding && !forwarding_is_permitted(&ssh->grant, SSH_PERMIT_OPEN, host, port)) {
        refuse_open(ssh, peer, FAILURE_PROHIBITED,
                    "your key does not permit forwarding to this port");
        return;
    }
    struct ssh_channel *channel = new_channel(ssh, 0);
    if (channel == NULL) {
        refuse_open(ssh, peer, FAILURE_SHORTAGE, "too many channels are open, or memory is short");
        return;
    }
    channel->peer = peer;
    channel->room = room;
    channel->packet_bytes_max = packet_bytes_max;
    if (!is_forwarding) {
        confirm_open(channel);
        return;
    }
    channel->is_forwarding = channel->opening = channel->started = true;
    channel->port = port;
    channel->service = ssh->host->handler;
    channel->service->begin(channel, (const char *)host.at, host.bytes);
}

void ssh_channel_accept(struct ssh_channel *channel)
{
    channel->opening = false;
    confirm_open(channel);
}

void ssh_channel_refuse(struct ssh_channel *channel, const char *reason)
{
    if (channel->opening) {
        refuse_open(channel->ssh, channel->peer, FAILURE_CONNECT, reason);
        free_channel(channel);
    } else {
        (void)snprintf((char *)channel->input, PORT_SENTENCE_BYTES_MAX, "%s", reason);
        channel->refuses = true;
        ssh_channel_close(channel, REFUSED_STATUS);
    }
}

struct ssh_channel *ssh_channel_offer(struct ssh *ssh, const struct ssh_service *service,
                                      const struct ssh_address *bound,
                                      const struct ssh_address *origin)
{
    bool has_room = output_room(ssh) >= 2 * (sizeof *bound + SSH_PACKET_BYTES_MORE);
    struct ssh_channel *channel = has_room ? new_channel(ssh, SSH_CHANNELS_SURE) : NULL;
    if (channel == NULL)
        return NULL;
    channel->is_forwarding = channel->opening = channel->started = channel->offered = true;
    channel->service = service;
    struct wire_writer *writer = message_begin(ssh, MESSAGE_CHANNEL_OPEN);
    wire_put_word(writer, bound != NULL ? "forwarded-tcpip" : "auth-agent@openssh.com");
    wire_put_number(writer, channel->number);
    wire_put_number(writer, SSH_WINDOW_BYTES);
    wire_put_number(writer, SSH_DATA_BYTES_MAX);
    if (bound != NULL) {
        wire_put_word(writer, bound->host);
        wire_put_number(writer, bound->port);
        wire_put_word(writer, origin->host);
        wire_put_number(writer, origin->port);
    }
    message_end(ssh);
    return channel;
}

static void take_answer(struct ssh_channel *channel, bool accepts, struct wire_reader *reader)
{
    if (!accepts) {
        channel->service->gone(channel);
        free_channel(channel);
        return;
    }
    channel->peer = wire_take_number(reader);
    channel->room = wire_take_number(reader);
    channel->packet_bytes_max = wire_take_number(reader);
    if (reader->bad) {
        ssh_fail(channel->ssh, "the confirmation of a channel is malformed");
        return;
    }
    channel->opening = false;
    channel->service->writable(channel);
}

/* --- What the client asks of a channel -------------------------------------------------------- */

/* The service that a request is for; NULL: none. */
static const struct ssh_service *service_for(const struct ssh *ssh, struct wire_text kind,
                                             struct wire_reader *reader, struct wire_text *text)
{
    const struct ssh_host *host = ssh->host;
    if (wire_is(kind, "shell"))
        return ssh->grant.user_shell != NULL ? ssh->grant.user_shell : host->shell;
    *text = wire_take_text(reader);
    if (wire_is(kind, "exec"))
        return host->command;
    return wire_is(kind, "subsystem") && wire_is(*text, "sftp") ? host->files : NULL;
}

/* Never reply after CHANNEL_CLOSE: some clients have freed the channel, and would disconnect. */
static void answer(struct ssh_channel *channel, bool wanted, bool good)
{
    if (!wanted || channel->close_sent)
        return;
    wire_put_number(
        message_begin(channel->ssh, good ? MESSAGE_CHANNEL_SUCCESS : MESSAGE_CHANNEL_FAILURE),
        channel->peer);
    message_end(channel->ssh);
}

static void start(struct ssh_channel *channel, bool wants_answer, struct wire_text kind,
                  struct wire_reader *reader)
{
    struct wire_text text = {.at = (const uint8_t *)""};
    const struct ssh_service *service =
        channel->started ? NULL : service_for(channel->ssh, kind, reader, &text);
    bool good = service != NULL && !reader->bad;
    answer(channel, wants_answer, good);
    if (!good)
        return;
    channel->started = true;
    channel->service = service;
    service->begin(channel, (const char *)text.at, text.bytes);
    if (channel->service != NULL && (channel->input_bytes > 0 || channel->input_ended))
        channel->service->arrived(channel);
}

static bool is_interrupt(struct wire_text signal)
{
    return wire_is(signal, "INT") || wire_is(signal, "TERM") || wire_is(signal, "HUP") ||
           wire_is(signal, "QUIT") || wire_is(signal, "KILL");
}

static bool take_signal(struct ssh_channel *channel, struct wire_text signal)
{
    const struct ssh_service *service = channel->service;
    if (service != NULL && service->signalled != NULL)
        return service->signalled(channel, (const char *)signal.at, signal.bytes);
    if (service == NULL || service->interrupted == NULL || !is_interrupt(signal))
        return false;
    service->interrupted(channel);
    return true;
}

static void take_request(struct ssh_channel *channel, struct wire_reader *reader)
{
    struct wire_text kind = wire_take_text(reader);
    bool wants_answer = wire_take_flag(reader);
    const struct ssh_service *service = channel->service;
    if (wire_is(kind, "pty-req") && !channel->started) {
        answer(channel, wants_answer, settings_take_terminal(channel, reader));
    } else if (wire_is(kind, "env") && !channel->started) {
        answer(channel, wants_answer, settings_take_variable(channel, reader));
    } else if (wire_is(kind, "auth-agent-req@openssh.com") && !channel->started) {
        channel->has_agent = channel->ssh->may_forward_agent;
        answer(channel, wants_answer, channel->has_agent);
    } else if (wire_is(kind, "window-change")) {
        settings_take_size(channel, reader);
        if (service != NULL && service->resized != NULL)
            service->resized(channel);
        answer(channel, wants_answer, true);
    } else if (wire_is(kind, "signal")) {
        answer(channel, wants_answer, take_signal(channel, wire_take_text(reader)));
    } else if (wire_is(kind, "shell") || wire_is(kind, "exec") || wire_is(kind, "subsystem")) {
        start(channel, wants_answer, kind, reader);
    } else {
        answer(channel, wants_answer, false);
    }
}

/* --- Messages --------------------------------------------------------------------------------- */

static void take_window(struct ssh_channel *channel, uint32_t more)
{
    channel->room = channel->room + more < more ? UINT32_MAX : channel->room + more;
    if (channel->service != NULL && !channel->opening)
        channel->service->writable(channel);
}

static void take_close(struct ssh_channel *channel)
{
    const struct ssh_service *service = channel->service;
    channel->service = NULL;
    if (service != NULL)
        service->gone(channel);
    if (!channel->close_sent) {
        wire_put_number(message_begin(channel->ssh, MESSAGE_CHANNEL_CLOSE), channel->peer);
        message_end(channel->ssh);
    }
    free_channel(channel);
}

void channels_take_message(struct ssh *ssh, enum message message, struct wire_reader *reader)
{
    uint32_t number = wire_take_number(reader);
    struct ssh_channel *channel = number < SSH_CHANNELS_MAX ? ssh->channels[number] : NULL;
    bool is_answer = message == MESSAGE_CHANNEL_OPENED || message == MESSAGE_CHANNEL_OPEN_FAILURE;
    if (reader->bad || channel == NULL || channel->opening != is_answer ||
        (is_answer && !channel->offered)) {
        ssh_fail(ssh, "the client speaks of a channel that there is not");
        return;
    }
    if (is_answer) {
        take_answer(channel, message == MESSAGE_CHANNEL_OPENED, reader);
    } else if (message == MESSAGE_CHANNEL_WINDOW) {
        take_window(channel, wire_take_number(reader));
    } else if (message == MESSAGE_CHANNEL_DATA) {
        channel_take_data(channel, wire_take_text(reader));
    } else if (message == MESSAGE_CHANNEL_EOF) {
        channel->input_ended = true;
        if (channel->service != NULL)
            channel->service->arrived(channel);
    } else if (message == MESSAGE_CHANNEL_REQUEST) {
        take_request(channel, reader);
    } else if (message == MESSAGE_CHANNEL_CLOSE) {
        take_close(channel);
    } else {
        ssh_fail(ssh, "a client must not send extended data");
    }
}

/* --- Output ----------------------------------------------------------------------------------- */

/* Channels that want to write take turns: the one that wrote last waits for others. Who does not ask
 * again in the next round has lost its turn. With nothing to be sent nobody waits: there would be no
 * next round. */
static bool has_its_turn(const struct ssh_channel *channel)
{
    const struct ssh *ssh = channel->ssh;
    for (unsigned i = 0; i < SSH_CHANNELS_MAX && ssh->output_bytes > 0; i++) {
        const struct ssh_channel *other = ssh->channels[i];
        if (other != NULL && other->wanted + 1 >= ssh->rounds && other->wanted > 0 &&
            other->served < channel->served)
            return false;
    }
    return true;
}

size_t ssh_channel_room(struct ssh_channel *channel)
{
    size_t room = output_room(channel->ssh), head = DATA_HEAD_BYTES + SSH_PACKET_BYTES_MORE;
    if (channel->opening || channel->ends_output || channel->closes || channel->room == 0)
        return 0;
    bool waits = room <= head || !has_its_turn(channel);
    channel->wanted = waits ? channel->ssh->rounds : 0;
    if (waits)
        return 0;
    room -= head;
    if (room > channel->packet_bytes_max)
        room = channel->packet_bytes_max;
    return room < channel->room ? room : channel->room;
}

static void write_data(struct ssh_channel *channel, enum ssh_stream stream, const void *data,
                       size_t bytes)
{
    bool errors = stream == SSH_ERRORS;
    struct wire_writer *writer =
        message_begin(channel->ssh, errors ? MESSAGE_CHANNEL_ERRORS : MESSAGE_CHANNEL_DATA);
    wire_put_number(writer, channel->peer);
    if (errors)
        wire_put_number(writer, 1);
    wire_put_text(writer, data, bytes);
    message_end(channel->ssh);
    channel->room -= (uint32_t)bytes;
    channel->served = ++channel->ssh->turns;
}

size_t ssh_channel_write(struct ssh_channel *channel, enum ssh_stream stream, const void *data,
                         size_t bytes)
{
    size_t done = 0, room;
    while (done < bytes && (room = ssh_channel_room(channel)) > 0) {
        size_t piece = bytes - done < room ? bytes - done : room;
        write_data(channel, stream, (const char *)data + done, piece);
        done += piece;
    }
    return done;
}

void ssh_channel_end_output(struct ssh_channel *channel)
{
    channel->ends_output = true;
    channel->wanted = 0;
    channel->ssh->host->due(channel->ssh->owner);
}

void ssh_channel_close(struct ssh_channel *channel, unsigned status)
{
    channel->service = NULL;
    channel->closes = true;
    channel->has_status = !channel->is_forwarding;
    channel->status = status;
    channel->taken += (uint32_t)channel->input_bytes;
    channel->input_bytes = 0;
    ssh_channel_end_output(channel);
}

void ssh_channel_close_by_signal(struct ssh_channel *channel, const char *name)
{
    (void)snprintf(channel->signal, sizeof channel->signal, "%s", name);
    ssh_channel_close(channel, 0);
}

/* --- What is due ------------------------------------------------------------------------------ */

static void say(struct ssh_channel *channel, enum message message)
{
    wire_put_number(message_begin(channel->ssh, message), channel->peer);
    message_end(channel->ssh);
}

static void report_refusal(struct ssh_channel *channel)
{
    char line[PORT_SENTENCE_BYTES_MAX];
    int bytes = snprintf(line, sizeof line, "%s%s", (const char *)channel->input,
                         channel->terminal ? "\r\n" : "\n");
    channel->refuses = false;
    if (bytes > 0 && (size_t)bytes < sizeof line && (size_t)bytes <= channel->room)
        write_data(channel, SSH_ERRORS, line, (size_t)bytes);
}

static void report_status(struct ssh_channel *channel)
{
    struct wire_writer *writer = message_begin(channel->ssh, MESSAGE_CHANNEL_REQUEST);
    wire_put_number(writer, channel->peer);
    wire_put_word(writer, channel->signal[0] == 0 ? "exit-status" : "exit-signal");
    wire_put_byte(writer, 0);
    if (channel->signal[0] == 0) {
        wire_put_number(writer, channel->status);
    } else {
        wire_put_word(writer, channel->signal);
        wire_put_byte(writer, 0); /* no core, no sentence, in no language */
        wire_put_word(writer, "");
        wire_put_word(writer, "");
    }
    message_end(channel->ssh);
    channel->has_status = false;
}

/* The client may send on when half of the initial window is free again: a small piece each time
 * would cost as much as what it sends. */
static void report_window(struct ssh_channel *channel)
{
    struct wire_writer *writer = message_begin(channel->ssh, MESSAGE_CHANNEL_WINDOW);
    wire_put_number(writer, channel->peer);
    wire_put_number(writer, channel->taken);
    message_end(channel->ssh);
    channel->window += channel->taken;
    channel->taken = 0;
}

static void tend(struct ssh_channel *channel)
{
    if (channel->taken >= SSH_WINDOW_BYTES / 2 && !channel->closes)
        report_window(channel);
    if (channel->refuses)
        report_refusal(channel);
    if (channel->has_status)
        report_status(channel);
    if (channel->ends_output && !channel->output_ended) {
        say(channel, MESSAGE_CHANNEL_EOF);
        channel->output_ended = true;
    }
    if (channel->closes && !channel->close_sent) {
        say(channel, MESSAGE_CHANNEL_CLOSE);
        channel->close_sent = true;
    }
}

void channels_tend(struct ssh *ssh)
{
    for (unsigned i = 0; i < SSH_CHANNELS_MAX; i++) {
        if (ssh->channels[i] != NULL && !ssh->channels[i]->opening && output_room(ssh) > 0)
            tend(ssh->channels[i]);
    }
}

void channels_report_writable(struct ssh *ssh)
{
    for (unsigned i = 0; i < SSH_CHANNELS_MAX && !ssh->over; i++) {
        struct ssh_channel *channel = ssh->channels[i];
        if (channel != NULL && channel->service != NULL && !channel->opening)
            channel->service->writable(channel);
    }
}

void channels_forget(struct ssh *ssh)
{
    for (unsigned i = 0; i < SSH_CHANNELS_MAX; i++) {
        struct ssh_channel *channel = ssh->channels[i];
        if (channel == NULL)
            continue;
        if (channel->service != NULL)
            channel->service->gone(channel);
        free_channel(channel);
    }
}

/* --- What a service may know ------------------------------------------------------------------ */

void *ssh_channel_state(struct ssh_channel *channel)
{
    return channel->state;
}

struct ssh_channel *ssh_channel_of_state(const void *state)
{
    return (struct ssh_channel *)((uintptr_t)state - offsetof(struct ssh_channel, state));
}

void *ssh_channel_owner(const struct ssh_channel *channel)
{
    return channel->ssh->owner;
}

void ssh_channel_hand_over(struct ssh_channel *channel, const struct ssh_service *service,
                           const char *text, size_t bytes)
{
    channel->service = service;
    service->begin(channel, text, bytes);
}

const char *ssh_channel_login(const struct ssh_channel *channel)
{
    return channel->ssh->login;
}

const struct ssh_grant *ssh_channel_grant(const struct ssh_channel *channel)
{
    return &channel->ssh->grant;
}

struct ssh *ssh_channel_agent(const struct ssh_channel *channel)
{
    return channel->has_agent ? channel->ssh : NULL;
}

bool ssh_channel_terminal(const struct ssh_channel *channel, unsigned *columns, unsigned *rows)
{
    *columns = channel->columns;
    *rows = channel->rows;
    return channel->terminal;
}

unsigned ssh_channel_port(const struct ssh_channel *channel)
{
    return channel->port;
}
