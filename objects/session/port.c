/* States of a connection: awaiting the first line -> served -> closing -> free. lwIP callbacks only
 * record events: a connection is closed in port_poll, never in its own callback. */
#include "objects/session/port.h"
#include "objects/network/keepalive.h"

#include <stdalign.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <lwip/pbuf.h>
#include <lwip/tcp.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/network/chain.h"
#include "objects/network/window.h"
#include "objects/session/words.h"

#define NS_PER_MS 1000000ull
#define QUEUE_KEPT 8 /* segments of a connection's queue: enough for two writes */

struct connection {
    struct tcp_pcb *tcp; /* NULL: free */
    struct pbuf *input;  /* arrived, not taken yet */
    uint32_t service;    /* its number in port_services and one; 0: no first line yet */
    bool provisional;    /* no first line came in time: one may still follow */
    bool peer_closed;    /* nothing more will arrive */
    bool closing;        /* to be closed when what is queued has been handed to TCP */
    bool unused;
    uint64_t
        heard_ns; /* when something last came from the peer: input, or that it has taken output */
    uint64_t deadline_ns; /* ABI_NEVER: none */
    uint64_t timeout_ns;
    alignas(16) unsigned char state[PORT_STATE_BYTES];
};

/* A connection beyond the static ones. It is reused, and never freed. */
struct added_connection {
    struct connection connection;
    struct added_connection *next;
    uint64_t reserved;
};

static struct connection connections[VIEWERS_MAX];
STATE_VARIABLE(struct added_connection *, added_connections);
static bool work_waits; /* somebody to close */
static bool starved;    /* TCP had no memory for output: to be tried again */

static_assert(SESSION_REPLAY_BYTES + FAILURES_SESSION_MAX * (FAILURE_BYTES_MAX + 100) +
                      THREADS_PROGRAM_SESSION_MAX * (THREAD_RUNS_BYTES_MAX + 100) <
                  TCP_SND_BUF,
              "all that port_sessions.c reports of a session fits");

/* The connection after `previous`, in use or free. NULL: there is none. */
static struct connection *next_connection(struct connection *previous)
{
    if ((uintptr_t)previous - (uintptr_t)connections >= sizeof connections)
        return (struct connection *)((struct added_connection *)previous)->next;
    return previous + 1 < connections + VIEWERS_MAX ? previous + 1
                                                    : (struct connection *)STATE(added_connections);
}

/* --- Services --------------------------------------------------------------------------------- */

/* NULL: it has none yet. */
static const struct port_service *service_of(const struct connection *connection)
{
    return connection->service == 0 ? NULL : port_services[connection->service - 1];
}

/* As connections keep it: a number, which means the same to newer code. */
static uint32_t number_of(const struct port_service *service)
{
    uint32_t number = 0;
    while (port_services[number] != service && port_services[number] != NULL)
        number++;
    CHECK(port_services[number] != NULL);
    return number + 1;
}

/* --- What arrives ----------------------------------------------------------------------------- */

void *connection_state(struct connection *connection)
{
    return connection->state;
}

struct connection *connection_of_state(const void *state)
{
    return (struct connection *)((uintptr_t)state - offsetof(struct connection, state));
}

size_t connection_peek(const struct connection *connection, size_t from, void *buffer, size_t bytes)
{
    return chain_copy(connection->input, from, buffer, bytes);
}

void connection_take(struct connection *connection, size_t bytes)
{
    if (bytes == 0)
        return;
    window_open(connection->tcp, bytes);
    connection->input = chain_drop(connection->input, bytes);
}

void connection_widen(struct connection *connection)
{
    window_widen(connection->tcp);
}

void connection_cut(struct connection *connection, size_t from, size_t bytes)
{
    struct pbuf *input = connection->input;
    for (size_t at = from; at + bytes < input->tot_len; at++)
        pbuf_put_at(input, (u16_t)at, pbuf_get_at(input, (u16_t)(at + bytes)));
    tcp_recved(connection->tcp, (u16_t)bytes);
    if (input->tot_len > bytes) {
        pbuf_realloc(input, (u16_t)(input->tot_len - bytes));
    } else {
        pbuf_free(input);
        connection->input = NULL;
    }
}

void connection_report_ends(const struct connection *connection, char text[CONNECTION_ENDS_BYTES])
{
    char there[IP4ADDR_STRLEN_MAX], here[IP4ADDR_STRLEN_MAX];
    const struct tcp_pcb *tcp = connection->tcp;
    (void)ipaddr_ntoa_r(&tcp->remote_ip, there, sizeof there);
    (void)ipaddr_ntoa_r(&tcp->local_ip, here, sizeof here);
    (void)snprintf(text, CONNECTION_ENDS_BYTES, "%s %u %s %u", there, tcp->remote_port, here,
                   tcp->local_port);
}

bool connection_peer_closed(const struct connection *connection)
{
    return connection->peer_closed;
}

/* --- What is sent ----------------------------------------------------------------------------- */

size_t connection_room(const struct connection *connection)
{
    const struct port_service *service = service_of(connection);
    const size_t used = connection->tcp->snd_lbb - connection->tcp->lastack;
    const size_t room = service != NULL && service->sends_bulk
                            ? window_room(connection->tcp, TCP_SND_BUF)
                            : TCP_SND_BUF - LWIP_MIN(used, TCP_SND_BUF);
    bool full = tcp_sndqueuelen(connection->tcp) + QUEUE_KEPT > TCP_SND_QUEUELEN;
    return full || connection->closing ? 0 : LWIP_MIN(room, TCP_SND_BUF);
}

bool connection_can_write(const struct connection *connection, size_t bytes, size_t more)
{
    return tcp_sndqueuelen(connection->tcp) + 2 * QUEUE_KEPT <= TCP_SND_QUEUELEN &&
           connection_room(connection) >= bytes + more;
}

size_t connection_write(struct connection *connection, const void *data, size_t bytes)
{
    size_t room = connection_room(connection);
    if (bytes > room)
        bytes = room;
    if (bytes == 0)
        return 0;
    connection->tcp->snd_buf = (tcpwnd_size_t)room;
    if (tcp_write(connection->tcp, data, (u16_t)bytes, TCP_WRITE_FLAG_COPY) == ERR_OK)
        return bytes;
    starved = true;
    return 0;
}

bool connection_write_whole(struct connection *connection, const void *data, size_t bytes)
{
    return connection_room(connection) >= bytes &&
           connection_write(connection, data, bytes) == bytes;
}

void connection_send(struct connection *connection)
{
    (void)tcp_output(connection->tcp);
}

static void say(struct connection *connection, const char *sentence)
{
    char line[PORT_SENTENCE_BYTES_MAX];
    const struct port_service *service = service_of(connection);
    if (service != NULL && service->say != NULL)
        service->say(connection, sentence);
    else
        (void)connection_write_whole(connection, line,
                                     (size_t)snprintf(line, sizeof line, "%s\n", sentence));
}

/* --- The end ---------------------------------------------------------------------------------- */

static void notify(struct connection *connection, void (*handler)(struct connection *connection))
{
    if (handler != NULL)
        handler(connection);
}

static void leave_service(struct connection *connection)
{
    if (connection->service != 0)
        notify(connection, service_of(connection)->gone);
    connection->service = 0;
    memset(connection->state, 0, sizeof connection->state);
    connection->deadline_ns = ABI_NEVER;
}

static void free_connection(struct connection *connection)
{
    leave_service(connection);
    if (connection->input != NULL)
        pbuf_free(connection->input);
    memset(connection, 0, sizeof *connection);
}

static void close_now(struct connection *connection)
{
    struct tcp_pcb *tcp = connection->tcp;
    connection_take(connection, chain_bytes(connection->input));
    tcp->rcv_wnd = TCP_WND_MAX(tcp); /* otherwise lwIP assumes unread data, and resets it */
    free_connection(connection);
    tcp_arg(tcp, NULL);
    tcp_recv(tcp, NULL);
    tcp_sent(tcp, NULL);
    tcp_err(tcp, NULL);
    tcp_setprio(tcp, TCP_PRIO_MIN); /* while it closes it gives way to any other */
    if (tcp_close(tcp) != ERR_OK)
        tcp_abort(tcp);
}

void connection_close(struct connection *connection)
{
    connection->closing = true;
    connection->deadline_ns = ABI_NEVER;
    work_waits = true;
}

void connection_refuse(struct connection *connection, const char *sentence)
{
    say(connection, sentence);
    connection_close(connection);
}

/* --- Bounds ----------------------------------------------------------------------------------- */

unsigned port_clients_max(void)
{
    const uint64_t count = abi_info()->memory_bytes / PORT_WORLD_BYTES_PER_CLIENT;
    return (unsigned)LWIP_MAX(VIEWERS_MAX, LWIP_MIN(count, PORT_CLIENTS_MAX));
}

bool port_has_grown(void)
{
    return STATE(added_connections) != NULL;
}

static bool is_expendable(struct connection *connection)
{
    const struct port_service *service = service_of(connection);
    return service == NULL || connection->closing ||
           (service->is_expendable != NULL && service->is_expendable(connection));
}

static bool is_at_port(const struct connection *connection, unsigned port)
{
    return connection->tcp != NULL && connection->tcp->local_port == port;
}

bool connection_exceeds_bound(const struct connection *connection)
{
    unsigned count = 0;
    for (struct connection *other = connections; other != NULL; other = next_connection(other)) {
        count += other != connection && is_at_port(other, connection->tcp->local_port) &&
                 !is_expendable(other);
    }
    return count >= port_clients_max();
}

static bool is_evicted_before(const struct connection *connection, const struct connection *other)
{
    if (connection->peer_closed != other->peer_closed)
        return connection->peer_closed;
    return connection->heard_ns < other->heard_ns;
}

/* Makes room for another expendable connection at the port. */
static void bound_expendable(unsigned port)
{
    struct connection *victim = NULL;
    unsigned count = 0;
    for (struct connection *at = connections; at != NULL; at = next_connection(at)) {
        if (!is_at_port(at, port) || !is_expendable(at))
            continue;
        count++;
        if (victim == NULL || is_evicted_before(at, victim))
            victim = at;
    }
    if (victim == NULL || count < port_clients_max())
        return;
    say(victim, "too many clients connect at once, and this one was idle longest");
    close_now(victim);
}

/* --- The first line --------------------------------------------------------------------------- */

/* The service that a first line asks for; NULL: none. `words`: what stands behind its word. */
static const struct port_service *find_service(const char *line, size_t bytes, struct words *words)
{
    struct word word;
    *words = words_of(line, bytes);
    if (!words_take(words, &word))
        return NULL;
    for (const struct port_service *const *service = port_services; *service != NULL; service++) {
        if ((*service)->word != NULL && word_is(word, (*service)->word) &&
            (*service)->matches(*words))
            return *service;
    }
    return NULL;
}

void connection_hand_over(struct connection *connection, const struct port_service *service,
                          struct words words)
{
    leave_service(connection);
    connection->service = number_of(service);
    if (service->word != NULL && connection_exceeds_bound(connection))
        connection_refuse(connection, PORT_IS_FULL);
    else
        service->begin(connection, words);
}

/* Any web page can make its reader's browser send a request here, and a session would run the lines
 * of its body. */
static bool is_browser(const char *line, size_t bytes)
{
    static const char *const requests[] = {"GET /",   "HEAD /",   "POST /",   "PUT /",
                                           "PATCH /", "DELETE /", "OPTIONS /"};
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        size_t length = strlen(requests[i]);
        if (bytes >= length && memcmp(line, requests[i], length) == 0)
            return true;
    }
    return false;
}

static void refuse_browser(struct connection *connection)
{
    static const char answer[] = "HTTP/1.1 403 Forbidden\r\nConnection: close\r\n"
                                 "Content-Type: text/plain\r\n\r\n"
                                 "This port is for terminals: eidolon attach DIR\n";
    (void)connection_write_whole(connection, answer, sizeof answer - 1);
    connection_close(connection);
}

/* Look for the first line; without one at `late`, take the first service. */
static void look_for_first_line(struct connection *connection, bool late)
{
    char line[VIEWER_GREETING_BYTES_MAX];
    struct words words;
    size_t bytes = connection_peek(connection, 0, line, sizeof line);
    const char *end = memchr(line, '\n', bytes);
    if (end == NULL && bytes < sizeof line && !late && !connection->peer_closed)
        return;
    if (is_browser(line, bytes)) {
        refuse_browser(connection);
        return;
    }
    connection->provisional = end == NULL && bytes < sizeof line;
    const struct port_service *service =
        end == NULL ? NULL : find_service(line, (size_t)(end - line), &words);
    if (service != NULL) {
        connection_take(connection, (size_t)(end - line) + 1);
        if (connection->service != 0 && service->for_programs &&
            !connection_write_whole(connection, PORT_LATE_MARK, strlen(PORT_LATE_MARK)))
            connection_close(connection);
        else
            connection_hand_over(connection, service, words);
    } else if (connection->service == 0) {
        connection_hand_over(connection, port_services[0], words_of("main", 4));
    }
}

/* --- TCP callbacks ---------------------------------------------------------------------------- */

/* Room behind the data of a buffer of the pool. */
static size_t room_behind(const struct pbuf *buffer)
{
    if (!pbuf_match_allocsrc(buffer, PBUF_TYPE_ALLOC_SRC_MASK_STD_MEMP_PBUF_POOL))
        return 0;
    const u8_t *end = (const u8_t *)buffer + LWIP_MEM_ALIGN_SIZE(sizeof *buffer) +
                      LWIP_MEM_ALIGN_SIZE(PBUF_POOL_BUFSIZE);
    return (size_t)(end - ((const u8_t *)buffer->payload + buffer->len));
}

/* Append what arrived. It fills the last buffer up first: short segments must not hold a buffer
 * each. */
static void append_input(struct connection *connection, struct pbuf *data)
{
    if (connection->input == NULL) {
        connection->input = data;
        return;
    }
    if (data->tot_len >= TCP_MSS) { /* packing would gain little */
        pbuf_cat(connection->input, data);
        return;
    }
    struct pbuf *last = connection->input;
    while (last->next != NULL)
        last = last->next;
    size_t room = room_behind(last);
    u16_t bytes = room < data->tot_len ? (u16_t)room : data->tot_len;
    (void)pbuf_copy_partial(data, (u8_t *)last->payload + last->len, bytes, 0);
    last->len = (u16_t)(last->len + bytes);
    for (struct pbuf *buffer = connection->input; buffer != NULL; buffer = buffer->next)
        buffer->tot_len = (u16_t)(buffer->tot_len + bytes);
    data = chain_drop(data, bytes);
    if (data != NULL)
        pbuf_cat(connection->input, data);
}

static err_t port_received(void *argument, struct tcp_pcb *tcp, struct pbuf *data, err_t error)
{
    struct connection *connection = argument;
    (void)tcp;
    (void)error;
    connection->heard_ns = abi_clock();
    if (data == NULL)
        connection->peer_closed = true;
    else
        append_input(connection, data);
    if (connection->service == 0 || connection->provisional)
        look_for_first_line(connection, false);
    if (connection->service == 0 || connection->closing)
        return ERR_OK;
    if (connection->deadline_ns != ABI_NEVER)
        connection->deadline_ns = connection->heard_ns + connection->timeout_ns;
    notify(connection, service_of(connection)->arrived);
    return ERR_OK;
}

GATE(020, port_received);

static err_t port_acknowledged(void *argument, struct tcp_pcb *tcp, u16_t bytes)
{
    struct connection *connection = argument;
    (void)tcp;
    (void)bytes;
    connection->heard_ns = abi_clock();
    if (connection->service != 0 && !connection->closing)
        notify(connection, service_of(connection)->writable);
    return ERR_OK;
}

GATE(021, port_acknowledged);

static void port_lost(void *argument, err_t error)
{
    (void)error;
    free_connection(argument);
}

GATE(022, port_lost);

/* --- New connections -------------------------------------------------------------------------- */

/* A free connection. NULL: there is no memory. */
static struct connection *find_place(void)
{
    for (struct connection *at = connections; at != NULL; at = next_connection(at)) {
        if (at->tcp == NULL)
            return at;
    }
    struct added_connection *added = calloc(1, sizeof *added);
    if (added == NULL)
        return NULL;
    added->next = STATE(added_connections);
    STATE(added_connections) = added;
    return &added->connection;
}

/* `argument`: the number of the service of all connections to this port; 0: their first line says
 * it. */
static err_t port_accepted(void *argument, struct tcp_pcb *tcp, err_t error)
{
    if (error != ERR_OK || tcp == NULL)
        return ERR_VAL;
    bound_expendable(tcp->local_port);
    struct connection *connection = find_place();
    if (connection == NULL)
        return ERR_MEM; /* lwIP resets it */
    connection->tcp = tcp;
    connection->heard_ns = abi_clock();
    connection_expect(connection, VIEWER_GREETING_MS);
    tcp_setprio(tcp, TCP_PRIO_NORMAL - 1); /* gives way to a newer one only */
    tcp_nagle_disable(tcp);
    tcp_arg(tcp, connection);
    tcp_recv(tcp, gate_port_received);
    tcp_sent(tcp, gate_port_acknowledged);
    tcp_err(tcp, gate_port_lost);
    if (argument != NULL)
        connection_hand_over(connection, port_services[(uintptr_t)argument - 1], words_of("", 0));
    return ERR_OK;
}

GATE(023, port_accepted);

bool port_try_open(unsigned number, const struct port_service *service)
{
    struct tcp_pcb *bound = tcp_new(), *port = NULL;
    if (bound == NULL)
        return false;
    if (tcp_bind(bound, IP_ADDR_ANY, (u16_t)number) == ERR_OK)
        port = tcp_listen_with_backlog(bound, VIEWERS_MAX);
    if (port == NULL) {
        (void)tcp_close(bound);
        return false;
    }
    tcp_arg(port, (void *)(uintptr_t)(service == NULL ? 0 : number_of(service)));
    tcp_accept(port, gate_port_accepted);
    return true;
}

void port_open(unsigned number, const struct port_service *service)
{
    CHECK(port_try_open(number, service));
}

void port_init(void)
{
    port_open(WORLD_PORT, NULL);
}

/* --- What is due ------------------------------------------------------------------------------ */

void connection_expect(struct connection *connection, uint64_t ms)
{
    connection->timeout_ns = ms * NS_PER_MS;
    connection->deadline_ns = ms == 0 ? ABI_NEVER : abi_clock() + connection->timeout_ns;
}

/* While the world stood still nobody could send it anything: what is waited for has its whole time
 * again. */
static void notice_resume(void)
{
    static uint64_t resumed_seen;
    uint64_t resumed = abi_info()->resumed;
    if (resumed == resumed_seen)
        return;
    resumed_seen = resumed;
    for (struct connection *connection = connections; connection != NULL;
         connection = next_connection(connection)) {
        if (connection->tcp != NULL && connection->deadline_ns != ABI_NEVER)
            connection->deadline_ns = abi_clock() + connection->timeout_ns;
    }
}

static void expire(struct connection *connection)
{
    connection->deadline_ns = ABI_NEVER;
    if (connection->service != 0) {
        service_of(connection)->expired(connection);
        return;
    }
    look_for_first_line(connection, true);
    if (!connection->closing)
        notify(connection, service_of(connection)->arrived);
}

bool port_poll_is_due(void)
{
    return work_waits;
}

uint64_t port_poll(uint64_t now_ns)
{
    notice_resume();
    uint64_t due_ns = ABI_NEVER;
    bool again = starved;
    if (starved)
        starved = false;
    if (work_waits)
        work_waits = false;
    for (struct connection *connection = connections; connection != NULL;
         connection = next_connection(connection)) {
        if (connection->tcp == NULL)
            continue;
        if (now_ns >= connection->deadline_ns)
            expire(connection);
        if (connection->closing) {
            close_now(connection);
            continue;
        }
        keepalive_enable(connection->tcp); /* here, so that open ones follow the settings */
        if (again && connection->service != 0)
            notify(connection, service_of(connection)->writable);
        if (connection->deadline_ns < due_ns)
            due_ns = connection->deadline_ns;
    }
    if (starved && now_ns + NETWORK_MEMORY_RETRY_MS * NS_PER_MS < due_ns)
        due_ns = now_ns + NETWORK_MEMORY_RETRY_MS * NS_PER_MS;
    return due_ns;
}
