#include "cluster-sim/command/network/port_forward.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/admission.h"
#include "cluster-sim/command/network/stack.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/placement.h"

bool way_in_init(struct way_in *way_in,
                 void (*output)(void *context, const uint8_t *frame, size_t bytes), void *context)
{
    struct stat directory;
    if (stat(".", &directory) != 0) {
        return false;
    }
    *way_in = (struct way_in){.owner = directory.st_uid};
    stack_init(output, context);
    return true;
}

/* --- Frames --- */

static bool is_announcement(const uint8_t *frame)
{
    return (frame[0] & 1) != 0 && frame[12] == 0x08 && frame[13] == 0x06 &&
           memcmp(frame + 6, private_world_mac, sizeof private_world_mac) == 0;
}

/* A node that resumes the world sends a burst of announcements. Later it sends one each second,
 * which must cause no traffic: that would wake an idle world. */
static bool shows_resume(struct way_in *way_in, unsigned sender)
{
    const uint64_t now_ms = clock_ms();
    const bool has_resumed =
        sender != way_in->announcer || now_ms < way_in->announced_ms + CONNECTION_BURST_MS;
    way_in->announcer = sender;
    way_in->announced_ms = now_ms;
    return has_resumed;
}

bool way_in_input(struct way_in *way_in, unsigned sender, const uint8_t *frame, size_t bytes)
{
    for (unsigned at = 0; at < way_in->forward_count; at++) {
        struct udp_forward *udp = way_in->forwards[at].udp;
        if (udp != NULL && udp_forward_input(udp, frame, bytes)) {
            return true;
        }
    }
    if (!is_announcement(frame)) {
        return stack_input(frame, bytes);
    }
    const bool is_other_node = sender != way_in->announcer;
    if (!shows_resume(way_in, sender)) {
        return false;
    }
    for (unsigned at = 0; at < way_in->connections_end; at++) {
        connection_knock(&way_in->connections[at], is_other_node);
    }
    return false;
}

/* --- Clients --- */

static void find_address(unsigned target, uint8_t address[4])
{
    if (target == FORWARD_TO_WORLD) {
        memcpy(address, private_world_address, sizeof private_world_address);
    } else {
        private_node_address(target, address);
    }
}

static const char *const refusals[] = {
    [ADMISSION_OTHER_USER] = "only the owner of this cluster and root may use its terminal",
    [ADMISSION_WORLD] = "programs of a world may not use a cluster's terminal or desktop",
    [ADMISSION_HIDDEN] =
        "your user runs a cluster whose gateway cannot be distinguished from you; connect as "
        "the owner of this cluster",
    [ADMISSION_UNKNOWN] = "this host does not say who you are: neither sock_diag (the modules "
                          "inet_diag and tcp_diag) nor /proc can be read",
};

/* May `client` use this forward? If not, it is sent the reason, and its input is never read. */
static bool may_enter(struct way_in *way_in, const struct forward_rule *rule, int client)
{
    const bool is_desktop =
        forward_rule_matches(rule, &(struct forward_rule){.port = COMMAND_WORLD_DESKTOP_PORT});
    if (!is_desktop && !forward_rule_is_terminal(rule) && !forward_rule_is_screen(rule)) {
        return true;
    }
    uid_t user = 0;
    enum admission admission = admission_judge(client, way_in->owner, &user);
    if (is_desktop && admission == ADMISSION_OTHER_USER) {
        return true; /* anybody may be given a link */
    }
    if (admission == ADMISSION_GRANTED || admission == ADMISSION_GONE) {
        return admission == ADMISSION_GRANTED;
    }
    uint64_t now_ms = clock_ms();
    if (way_in->refusal_reported_ms == 0 ||
        now_ms >= way_in->refusal_reported_ms + COMMAND_REFUSAL_LOG_MS) {
        way_in->refusal_reported_ms = now_ms;
        if (admission == ADMISSION_OTHER_USER) {
            fprintf(stderr, "port forward: user %u was refused at the terminal\n", (unsigned)user);
        } else {
            fprintf(stderr, "port forward: refused at the %s: %s\n",
                    is_desktop ? "desktop" : "terminal", refusals[admission]);
        }
    }
    char sentence[256];
    int bytes = snprintf(sentence, sizeof sentence, "eidolon: %s\r\n", refusals[admission]);
    if (send(client, sentence, (size_t)bytes, MSG_NOSIGNAL | MSG_DONTWAIT) > 0) {
        shutdown(client, SHUT_WR);
    }
    return false;
}

/* A place for a client of `forward`, or NULL: it waits in line. A few places are kept for the
 * terminal, and a forward whose other side does not answer takes only some. */
static struct connection *find_place(struct way_in *way_in, const struct forward_rule *forward)
{
    struct connection *free_place = &way_in->connections[way_in->connections_end];
    unsigned free_places = COMMAND_CONNECTIONS_MAX - way_in->connections_end, opening = 0;
    for (unsigned at = way_in->connections_end; at-- > 0;) {
        struct connection *connection = &way_in->connections[at];
        if (connection->state == CONNECTION_FREE) {
            free_place = connection;
            free_places++;
        }
        opening +=
            connection->state == CONNECTION_OPENING && connection->forward == forward->host_port;
    }
    unsigned kept = forward_rule_is_terminal(forward) ? 0 : COMMAND_CONNECTIONS_FOR_TERMINAL;
    return free_places > kept && opening < COMMAND_OPENING_MAX ? free_place : NULL;
}

/* Does a client of `forward` find a place? */
static bool has_room(struct way_in *way_in, const struct forward_rule *forward)
{
    return way_in->tunnel != NULL ? tunnel_has_room(way_in->tunnel, forward->port)
                                  : find_place(way_in, forward) != NULL;
}

/* A screen is a service of the terminal's port. */
static bool open_connection(struct connection *connection, const struct forward_rule *rule,
                            int client, uint16_t client_port)
{
    const bool is_screen = forward_rule_is_screen(rule);
    char request[sizeof "screen vnc \n" + SCREEN_USER_BYTES_MAX];
    uint8_t address[4];
    find_address(rule->target, address);
    (void)snprintf(request, sizeof request, "screen vnc %s\n", rule->screen);
    return connection_open(connection, rule->host_port, client, client_port, address,
                           is_screen ? COMMAND_WORLD_TERMINAL_PORT : rule->port) &&
           (!is_screen || connection_request(connection, request, "RFB "));
}

/* False: nobody waits there, or nobody can be taken now. */
static bool take_client(struct way_in *way_in, const struct forward *forward)
{
    const struct forward_rule *rule = &forward->rule;
    struct sockaddr_in from = {.sin_family = AF_INET};
    socklen_t from_bytes = sizeof from;
    const int on = 1;
    if (!has_room(way_in, rule)) {
        return false;
    }
    int client = accept4(forward->listener, (struct sockaddr *)&from, &from_bytes,
                         SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (client < 0) {
        if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED) {
            way_in->accept_ms =
                clock_ms() + COMMAND_RECONNECT_MS; /* there is no descriptor or no memory */
        }
        return errno == ECONNABORTED;
    }
    if (!may_enter(way_in, rule, client)) {
        close(client);
        return true;
    }
    setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(client, SOL_SOCKET, SO_OOBINLINE, &on, sizeof on);
    if (way_in->tunnel != NULL) {
        tunnel_take(way_in->tunnel, client, rule);
        return true;
    }
    struct connection *place = find_place(way_in, rule);
    way_in->connections_end += place == &way_in->connections[way_in->connections_end];
    return open_connection(place, rule, client, ntohs(from.sin_port));
}

/* --- Rounds --- */

void way_in_rewound(struct way_in *way_in)
{
    if (way_in->tunnel != NULL) {
        tunnel_end(way_in->tunnel);
        return;
    }
    for (unsigned at = 0; at < way_in->connections_end; at++) {
        connection_probe(&way_in->connections[at]);
    }
}

void way_in_fill(struct way_in *way_in, struct poll_set *set, uint64_t now_ms)
{
    bool accepts = now_ms >= way_in->accept_ms;
    if (!accepts) {
        poll_set_wake_at(set, now_ms, way_in->accept_ms);
    }
    for (unsigned at = 0; at < way_in->forward_count; at++) {
        struct forward *forward = &way_in->forwards[at];
        bool takes = forward->udp != NULL || (accepts && has_room(way_in, &forward->rule));
        forward->poll_index = poll_set_add(set, takes ? forward->listener : -1, POLLIN);
    }
    for (unsigned at = 0; at < way_in->connections_end; at++) {
        if (way_in->connections[at].state != CONNECTION_FREE) {
            connection_fill(&way_in->connections[at], set, now_ms);
        }
    }
    stack_fill(set, now_ms);
}

void way_in_serve(struct way_in *way_in, const struct poll_set *set)
{
    uint64_t now_ms = clock_ms();
    bool tick = stack_tick_due(now_ms);
    for (unsigned at = 0; at < way_in->connections_end; at++) {
        struct connection *connection = &way_in->connections[at];
        if (connection->state != CONNECTION_FREE) {
            connection_serve(connection, set);
        }
        if (tick) {
            connection_tick(connection, now_ms);
        }
    }
    if (tick) {
        stack_tick(now_ms);
    }
    while (way_in->connections_end > 0 &&
           way_in->connections[way_in->connections_end - 1].state == CONNECTION_FREE) {
        way_in->connections_end--;
    }
    for (unsigned at = 0; at < way_in->forward_count; at++) {
        const struct forward *forward = &way_in->forwards[at];
        if (poll_set_result(set, forward->poll_index) == 0) {
            continue;
        }
        if (forward->udp != NULL) {
            udp_forward_serve(forward->udp);
        } else {
            while (take_client(way_in, forward)) {
            }
        }
    }
}

/* --- Forwards --- */

/* Listen on the rule's address and port (0: any free one, which is then named). Returns the
 * socket, or a negative errno value. */
static int listen_at(struct forward_rule *rule)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(rule->host_port),
                                  .sin_addr = {inet_addr(forward_rule_address(rule))}};
    socklen_t bytes = sizeof address;
    const int reuses = !rule->is_udp; /* with UDP, another user could bind the same port */
    int type = rule->is_udp ? SOCK_DGRAM : SOCK_STREAM;
    int listener = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (listener < 0) {
        return -errno;
    }
    if (!rule->is_udp) {
        admission_prepare(listener);
    }
    if (setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof reuses) != 0 ||
        bind(listener, (const struct sockaddr *)&address, sizeof address) != 0 ||
        (!rule->is_udp && listen(listener, SOMAXCONN) != 0) ||
        getsockname(listener, (struct sockaddr *)&address, &bytes) != 0) {
        int error = errno;
        close(listener);
        return -error;
    }
    rule->host_port = ntohs(address.sin_port);
    return listener;
}

enum status way_in_forward(struct way_in *way_in, struct forward_rule rule, uint16_t *opened)
{
    for (unsigned at = 0; at < way_in->forward_count; at++) {
        if (forward_rule_matches(&way_in->forwards[at].rule, &rule) &&
            strcmp(way_in->forwards[at].rule.listen, rule.listen) == 0) {
            *opened = way_in->forwards[at].rule.host_port;
            return STATUS_OK;
        }
    }
    if (rule.is_udp && way_in->tunnel != NULL) {
        return STATUS_UNSUPPORTED;
    }
    if (way_in->forward_count == COMMAND_FORWARDS_MAX) {
        return STATUS_FULL;
    }
    int listener = listen_at(&rule);
    if (listener == -EADDRNOTAVAIL) {
        return STATUS_INVALID;
    }
    if (listener < 0) {
        return listener == -EADDRINUSE ? STATUS_BUSY
               : listener == -EACCES   ? STATUS_REFUSED
                                       : STATUS_NO_MEMORY;
    }
    uint8_t address[4];
    find_address(rule.target, address);
    struct udp_forward *udp = rule.is_udp ? udp_forward_new(listener, address, rule.port) : NULL;
    if (rule.is_udp && udp == NULL) {
        close(listener);
        return STATUS_NO_MEMORY;
    }
    way_in->forwards[way_in->forward_count++] =
        (struct forward){.rule = rule, .udp = udp, .listener = listener, .poll_index = -1};
    *opened = rule.host_port;
    return STATUS_OK;
}

bool way_in_close(struct way_in *way_in, const struct forward_rule *pattern)
{
    bool keeps_terminal = !forward_rule_is_terminal(pattern);
    for (unsigned at = 0; at < way_in->forward_count; at++) {
        const struct forward_rule *rule = &way_in->forwards[at].rule;
        keeps_terminal |= forward_rule_is_terminal(rule) && !forward_rule_matches(rule, pattern);
    }
    if (!keeps_terminal) {
        return false;
    }
    unsigned kept = 0;
    for (unsigned at = 0; at < way_in->forward_count; at++) {
        const struct forward forward = way_in->forwards[at];
        if (forward_rule_matches(&forward.rule, pattern)) {
            close(forward.listener);
            free(forward.udp);
        } else {
            way_in->forwards[kept++] = forward;
        }
    }
    way_in->forward_count = kept;
    return true;
}
