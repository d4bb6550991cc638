#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/background.h"
#include "cluster-sim/command/state/placement.h"
#include "include/release.h"

void background_server_init(struct background *background)
{
    for (unsigned at = 0; at < COMMAND_CLIENTS_MAX; at++) {
        background->clients[at].descriptor = -1;
        background->clients[at].poll_index = -1;
    }
}

static void client_close(struct background_client *client)
{
    close(client->descriptor);
    client->descriptor = -1;
    client->poll_index = -1;
    client->ticket = 0;
    client->keeping = 0;
    client->capturing = false;
}

/* Does it wait for a node or for a disk? */
static bool client_waits(const struct background_client *client)
{
    return client->ticket != 0 || client->keeping != 0 || client->capturing;
}

static struct background_client *free_client(struct background *background)
{
    for (unsigned at = 0; at < COMMAND_CLIENTS_MAX; at++) {
        if (background->clients[at].descriptor < 0) {
            return &background->clients[at];
        }
    }
    return NULL;
}

bool background_server_has_room(struct background *background)
{
    return free_client(background) != NULL;
}

void background_server_accept(struct background *background)
{
    struct background_client *client = free_client(background);
    int descriptor = client == NULL ? -1 : accept4(background->control, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (descriptor < 0) {
        return;
    }
    client->descriptor = descriptor;
    client->poll_index = -1;
    client->ticket = 0;
    client->input_bytes = 0;
    client->output_bytes = 0;
    client->ending = false;
    client->heard_ms = clock_ms();
}

/* --- Answers --- */

__attribute__((format(printf, 2, 3))) static void answer(struct background_client *client, const char *format, ...)
{
    size_t room = sizeof client->output - client->output_bytes;
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(client->output + client->output_bytes, room, format, arguments);
    va_end(arguments);
    if (length > 0 && (size_t)length < room) {
        client->output_bytes += (size_t)length;
    } else {
        client->ending = true;
    }
}

static void answer_status(struct background_client *client, enum status status, const char *sentence)
{
    if (status == STATUS_OK) {
        answer(client, "ok\n");
    } else {
        answer(client, "error %s %s\n", status_name(status), sentence != NULL ? sentence : status_sentence(status));
    }
}

void background_server_answer(void *context, unsigned node, uint64_t ticket, enum status status, const char *text)
{
    struct background *background = context;
    (void)node;
    for (unsigned at = 0; at < COMMAND_CLIENTS_MAX; at++) {
        struct background_client *client = &background->clients[at];
        if (client->descriptor >= 0 && client->ticket == ticket) {
            client->ticket = 0;
            if (status == STATUS_OK) {
                answer(client, "%s", text);
            } else {
                answer_status(client, status, text[0] != 0 ? text : "the management port did not answer");
            }
            return;
        }
    }
}

void background_server_look(struct background *background)
{
    const char *wrong;
    uint64_t kept = keeper_kept(&background->keeper);
    bool captured = capture_done(&background->capture, &wrong);
    for (unsigned at = 0; at < COMMAND_CLIENTS_MAX; at++) {
        struct background_client *client = &background->clients[at];
        if (client->keeping != 0 && client->keeping <= kept) {
            client->keeping = 0;
            answer_status(client, STATUS_OK, NULL);
        }
        if (client->capturing && captured) {
            client->capturing = false;
            answer_status(client, wrong == NULL ? STATUS_OK : STATUS_IO_ERROR, wrong);
        }
    }
}

/* --- Requests. `arguments` is what follows the command's name. --- */

static bool has_switch(const struct background *background)
{
    return placement_of(&background->cluster)->has_switch;
}

static void serve_info(struct background *background, struct background_client *client)
{
    const struct ethernet_switch *ethernet = &background->ethernet;
    answer(client, "switch pid %ld frames %llu\n", (long)getpid(), (unsigned long long)ethernet->frames);
    answer(client, "release " RELEASE_TEXT "\n");
    FOR_EACH_NODE (node, background->cluster.members) {
        if (!has_switch(background)) {
            break;
        }
        const struct switch_port *port = &ethernet->ports[node];
        answer(client, "node %u net %d in %llu out %llu dropped %llu\n", node, port->descriptor >= 0, (unsigned long long)port->frames_in,
               (unsigned long long)port->frames_out, (unsigned long long)port->frames_dropped);
    }
    unsigned world_port = switch_port_of(ethernet, private_world_mac);
    if (cluster_has(&background->cluster, world_port)) {
        answer(client, "world_sender %u\n", world_port);
    }
    for (unsigned at = 0; at < background->way_in.forward_count; at++) {
        char line[FORWARD_LINE_BYTES];
        answer(client, "%s\n", forward_rule_format(&background->way_in.forwards[at].rule, line));
    }
    for (unsigned from = 0; from <= COMMAND_NODES_MAX; from++) {
        if (ethernet->isolated[from]) {
            answer(client, "isolated %u\n", from);
        }
        for (unsigned to = 0; to <= COMMAND_NODES_MAX; to++) {
            if (ethernet->cut[from][to]) {
                answer(client, "cut %u %u\n", from, to);
            }
        }
    }
    answer(client, "capture %d\nok\n", atomic_load(&background->capture.on));
}

static const char *why_not_forwarded(enum status status)
{
    return status == STATUS_BUSY      ? "that local port is taken (`ss -tulpn` shows by whom)"
           : status == STATUS_INVALID ? "this machine does not have that address; see `ip address`"
           : status == STATUS_REFUSED ? "only root may listen on that local port; choose one above 1023"
           : status == STATUS_FULL    ? "the number of forwards is at its bound; see `forward remove`"
           : status == STATUS_NO_MEMORY ? "the system gives no more sockets or memory"
                                        : NULL;
}

static void serve_forward(struct background *background, struct background_client *client, const char *line)
{
    struct forward_rule rule;
    if (!forward_rule_parse(line, &rule) || !background_has_port(background, rule.target)) {
        answer_status(client, STATUS_INVALID, NULL);
        return;
    }
    if (rule.target != FORWARD_TO_WORLD && !has_switch(background)) {
        answer_status(client, STATUS_UNSUPPORTED, "nodes on hosts speak with each other alone; ports of the world can be reached");
        return;
    }
    uint16_t opened;
    enum status status = way_in_forward(&background->way_in, rule, &opened);
    if (status == STATUS_OK) {
        answer(client, "port %u\n", opened);
        client->keeping = background_save_network(background);
        return;
    }
    answer_status(client, status, why_not_forwarded(status));
}

static void serve_close(struct background *background, struct background_client *client, const char *arguments)
{
    struct forward_rule pattern;
    if (!forward_rule_parse(arguments, &pattern)) {
        answer_status(client, STATUS_INVALID, NULL);
    } else if (!way_in_close(&background->way_in, &pattern)) {
        answer_status(client, STATUS_REFUSED, "commands need one forward to the world's terminal");
    } else {
        client->keeping = background_save_network(background);
    }
}

static void serve_cut(struct background *background, struct background_client *client, const char *arguments)
{
    unsigned from, to;
    if (sscanf(arguments, "%u %u", &from, &to) != 2 || !background_has_port(background, from) || !background_has_port(background, to) || from == to) {
        answer_status(client, STATUS_INVALID, NULL);
        return;
    }
    switch_cut(&background->ethernet, from, to);
    client->keeping = background_save_network(background);
}

static void serve_isolate(struct background *background, struct background_client *client, const char *arguments)
{
    uint64_t node;
    if (!parse_number(arguments, 1, COMMAND_NODES_MAX, &node) || !cluster_has(&background->cluster, (unsigned)node)) {
        answer_status(client, STATUS_INVALID, NULL);
        return;
    }
    switch_isolate(&background->ethernet, (unsigned)node);
    client->keeping = background_save_network(background);
}

static void serve_heal(struct background *background, struct background_client *client)
{
    switch_heal(&background->ethernet);
    client->keeping = background_save_network(background);
}

/* Start a capture into `path`, or end it (NULL). */
static void serve_capture(struct background *background, struct background_client *client, const char *path)
{
    background_server_look(background);      /* whoever waits for an earlier one that is done gets its answer, not ours */
    client->capturing = path != NULL ? capture_start(&background->capture, path) : capture_stop(&background->capture);
    if (!client->capturing) {
        answer_status(client, STATUS_BUSY, "another capture is just being started or ended; try again");
    }
}

/* Both forms of a management request; the client waits for background_server_answer. */
static void serve_manage(struct background *background, struct background_client *client, const char *arguments, bool raw)
{
    unsigned node, within_ms;
    int used = 0;
    if (sscanf(arguments, "%u %u %n", &node, &within_ms, &used) != 2 || used == 0 || !cluster_has(&background->cluster, node) ||
        within_ms > COMMAND_REQUEST_MS_MAX) {
        answer_status(client, STATUS_INVALID, NULL);
        return;
    }
    const char *rest = arguments + used;
    uint64_t deadline_ms = clock_ms() + within_ms;
    uint64_t ticket = ++background->last_ticket;
    enum status status = STATUS_INVALID;
    if (!raw) {
        status = background->ops->submit(background, node, rest, deadline_ms, ticket);
    } else {
        uint8_t bytes[COMMAND_RAW_BYTES_MAX];
        size_t count = strlen(rest) / 2;
        if (count <= sizeof bytes && parse_hex(rest, bytes, count)) {
            status =
                background->ops->submit_raw(background, node, bytes, count, deadline_ms, ticket);
        }
    }
    if (status != STATUS_OK) {
        answer_status(client, status, NULL);
        return;
    }
    client->ticket = ticket;
}

/* Does it need the switch, which a cluster on hosts has not? */
static bool needs_switch(const char *request)
{
    static const char *const requests[] = {"cut", "isolate", "heal", "capture", "capture-stop"};
    for (size_t at = 0; at < sizeof requests / sizeof requests[0]; at++) {
        if (strcmp(request, requests[at]) == 0) {
            return true;
        }
    }
    return false;
}

static void serve_line(struct background *background, struct background_client *client, char *line)
{
    if (strncmp(line, "forward ", 8) == 0 || strncmp(line, "udp-forward ", 12) == 0 ||
        strncmp(line, "screen-forward ", 15) == 0) {
        serve_forward(background, client, line);
        return;
    }
    char *arguments = strchr(line, ' ');
    if (arguments != NULL) {
        *arguments++ = 0;
    } else {
        arguments = line + strlen(line);
    }
    if (!has_switch(background) && needs_switch(line)) {
        answer_status(
            client, STATUS_UNSUPPORTED,
            "the nodes of this cluster run on hosts, so their links cannot be cut from here");
    } else if (strcmp(line, "ping") == 0) {
        answer_status(client, STATUS_OK, NULL);
    } else if (strcmp(line, "info") == 0) {
        serve_info(background, client);
    } else if (strcmp(line, "close") == 0) {
        serve_close(background, client, arguments);
    } else if (strcmp(line, "cut") == 0) {
        serve_cut(background, client, arguments);
    } else if (strcmp(line, "isolate") == 0) {
        serve_isolate(background, client, arguments);
    } else if (strcmp(line, "heal") == 0) {
        serve_heal(background, client);
    } else if (strcmp(line, "capture") == 0) {
        serve_capture(background, client, arguments);
    } else if (strcmp(line, "capture-stop") == 0) {
        serve_capture(background, client, NULL);
    } else if (strcmp(line, "manage") == 0) {
        serve_manage(background, client, arguments, false);
    } else if (strcmp(line, "raw") == 0) {
        serve_manage(background, client, arguments, true);
    } else if (strcmp(line, "rewound") == 0) {
        way_in_rewound(&background->way_in);
        answer_status(client, STATUS_OK, NULL);
    } else if (strcmp(line, "reload") == 0) {
        answer_status(client, background_reload(background) ? STATUS_OK : STATUS_IO_ERROR, NULL);
    } else if (strcmp(line, "quit") == 0) {
        background->quit = true;
        answer_status(client, STATUS_OK, NULL);
    } else {
        answer_status(client, STATUS_NOT_FOUND, "no such request");
    }
}

/* Serve whole lines until one of them has to wait. */
static void serve_input(struct background *background, struct background_client *client)
{
    while (!client_waits(client) && !client->ending) {
        char *end = memchr(client->input, '\n', client->input_bytes);
        if (end == NULL) {
            if (client->input_bytes == sizeof client->input) {
                answer_status(client, STATUS_INVALID, "the request is too long");
                client->ending = true;
            }
            return;
        }
        size_t used = (size_t)(end - client->input) + 1;
        char line[COMMAND_CONTROL_LINE_BYTES_MAX];
        memcpy(line, client->input, used);
        line[used - 1] = 0;
        client->input_bytes -= used;
        memmove(client->input, client->input + used, client->input_bytes);
        serve_line(background, client, line);
    }
}

/* --- Rounds --- */

void background_server_fill(struct background *background, struct poll_set *set)
{
    uint64_t now_ms = clock_ms();
    for (unsigned at = 0; at < COMMAND_CLIENTS_MAX; at++) {
        struct background_client *client = &background->clients[at];
        short events = client->output_bytes > 0 ? POLLIN | POLLOUT : POLLIN;
        client->poll_index = poll_set_add(set, client->descriptor, events);
        if (client->descriptor >= 0 && !client_waits(client)) {
            poll_set_wake_at(set, now_ms, client->heard_ms + COMMAND_CLIENT_IDLE_MS);
        }
    }
}

/* False: the client is gone. */
static bool client_receive(struct background_client *client)
{
    size_t room = sizeof client->input - client->input_bytes;
    if (room == 0) {
        return !client_waits(client);      /* it sends more while it waits */
    }
    ssize_t got = read(client->descriptor, client->input + client->input_bytes, room);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return true;
    }
    if (got <= 0) {
        return false;
    }
    client->input_bytes += (size_t)got;
    client->heard_ms = clock_ms();
    return true;
}

static bool client_send(struct background_client *client)
{
    ssize_t put = write(client->descriptor, client->output, client->output_bytes);
    if (put < 0) {
        return errno == EAGAIN || errno == EINTR;
    }
    client->output_bytes -= (size_t)put;
    memmove(client->output, client->output + put, client->output_bytes);
    return client->output_bytes > 0 || !client->ending;
}

void background_server_serve(struct background *background, const struct poll_set *set)
{
    uint64_t now_ms = clock_ms();
    for (unsigned at = 0; at < COMMAND_CLIENTS_MAX; at++) {
        struct background_client *client = &background->clients[at];
        if (client->descriptor < 0) {
            continue;
        }
        bool alive = true;
        if (poll_set_result(set, client->poll_index) & (POLLIN | POLLHUP | POLLERR)) {
            alive = client_receive(client);
        }
        if (alive) {
            serve_input(background, client);
            alive = client->output_bytes == 0 || client_send(client);
        }
        bool idle = !client_waits(client) && now_ms >= client->heard_ms + COMMAND_CLIENT_IDLE_MS;
        if (!alive || idle) {
            client_close(client);
        }
    }
}
