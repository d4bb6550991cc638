#include "cluster-sim/command/network/agent_link.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"

enum { MS_NS = 1000000, READ_BYTES = 16384, LINK_ALIGNMENT = 64, SENTENCE_BYTES = 400 };

bool agent_link_init(struct agent_link *link, const struct owner_link_config *config,
                     const char *host, uint16_t port, agent_link_done *done, void *context)
{
    size_t blocks = (owner_link_memory_bytes() + LINK_ALIGNMENT - 1) / LINK_ALIGNMENT;
    void *memory = aligned_alloc(LINK_ALIGNMENT, blocks * LINK_ALIGNMENT);
    if (memory == NULL) {
        return false;
    }
    memset(link, 0, sizeof *link);
    link->node = config->node;
    text_copy(link->host, sizeof link->host, host);
    (void)snprintf(link->port, sizeof link->port, "%u", port);
    link->descriptor = -1;
    link->poll_index = -1;
    link->link = owner_link_init(memory, config);
    link->done = done;
    link->context = context;
    return true;
}

/* --- Requests --- */

static struct agent_request *first_waiting(struct agent_link *link)
{
    struct agent_request *first = NULL;
    for (unsigned at = 0; at < COMMAND_REQUESTS_MAX; at++) {
        struct agent_request *request = &link->requests[at];
        if (request->open && !request->sent && (first == NULL || request->order < first->order)) {
            first = request;
        }
    }
    return first;
}

static bool any_sent(const struct agent_link *link)
{
    for (unsigned at = 0; at < COMMAND_REQUESTS_MAX; at++) {
        if (link->requests[at].open && link->requests[at].sent) {
            return true;
        }
    }
    return false;
}

static void complete(struct agent_link *link, struct agent_request *request, enum status status,
                     const char *text)
{
    request->open = false;
    link->done(link->context, link->node, request->ticket, status, text);
}

enum status agent_link_submit(struct agent_link *link, const char *line, uint64_t deadline_ms,
                              uint64_t ticket)
{
    size_t bytes = strlen(line);
    if (bytes == 0 || bytes > OWNER_LINE_BYTES_MAX) {
        return STATUS_INVALID;
    }
    for (unsigned at = 0; at < COMMAND_REQUESTS_MAX; at++) {
        struct agent_request *request = &link->requests[at];
        if (!request->open) {
            request->open = true;
            request->sent = false;
            request->order = ++link->last_order;
            request->ticket = ticket;
            request->deadline_ms = deadline_ms;
            request->since_ms = clock_ms();
            memcpy(request->line, line, bytes + 1);
            return STATUS_OK;
        }
    }
    return STATUS_FULL;
}

/* --- The end of a connection --- */

static void disconnect(struct agent_link *link)
{
    if (link->state == AGENT_RESOLVING) {
        link->begun_ms = clock_ms();
        return; /* the system's thread uses `lookup` still; the next request takes what it finds */
    }
    if (link->descriptor >= 0) {
        close(link->descriptor);
    }
    if (link->lookup.ar_result != NULL) {
        freeaddrinfo(link->lookup.ar_result);
    }
    link->lookup.ar_result = NULL;
    link->address = NULL;
    link->descriptor = -1;
    link->poll_index = -1;
    link->state = AGENT_DOWN;
    owner_link_close(link->link);
}

/* All that was asked up to now fails, for the same reason. */
__attribute__((format(printf, 3, 4))) static void fail(struct agent_link *link, enum status status,
                                                       const char *format, ...)
{
    char sentence[SENTENCE_BYTES];
    uint64_t last = link->last_order;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    disconnect(link);
    for (unsigned at = 0; at < COMMAND_REQUESTS_MAX; at++) {
        if (link->requests[at].open && link->requests[at].order <= last) {
            complete(link, &link->requests[at], status, sentence);
        }
    }
}

static void fail_to_connect(struct agent_link *link, int error)
{
    if (error == ECONNREFUSED) {
        fail(link, STATUS_CLOSED,
             "host %s is there, but no agent of this cluster listens at its port %s", link->host,
             link->port);
    } else {
        fail(link, STATUS_CLOSED, "host %s cannot be reached: %s", link->host, strerror(error));
    }
}

void agent_link_end(struct agent_link *link)
{
    if (link->state == AGENT_RESOLVING) {
        const struct gaicb *lookups[] = {&link->lookup};
        (void)gai_cancel(&link->lookup);
        while (gai_error(&link->lookup) == EAI_INPROGRESS) {
            (void)gai_suspend(lookups, 1, NULL);
        }
        link->state = AGENT_DOWN;
    }
    fail(link, STATUS_CLOSED, "the connection to host %s was ended", link->host);
    free(link->link);
    link->link = NULL;
}

/* --- Connecting --- */

/* Try the next address; `error`: why the last one failed. */
static void try_next(struct agent_link *link, int error)
{
    const int on = 1;
    while (link->address != NULL) {
        const struct addrinfo *address = link->address;
        link->address = address->ai_next;
        if (link->descriptor >= 0) {
            close(link->descriptor);
        }
        link->descriptor =
            socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP);
        if (link->descriptor >= 0 &&
            (connect(link->descriptor, address->ai_addr, address->ai_addrlen) == 0 ||
             errno == EINPROGRESS)) {
            (void)setsockopt(link->descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
            link->state = AGENT_CONNECTING;
            return;
        }
        error = errno;
    }
    fail_to_connect(link, error);
}

static void take_addresses(struct agent_link *link, int result)
{
    if (result == EAI_INPROGRESS) {
        return;
    }
    link->state = AGENT_DOWN;
    if (result != 0) {
        link->lookup.ar_result = NULL;
        fail(link, STATUS_CLOSED, "host %s has no address that this machine knows: %s", link->host,
             result == EAI_SYSTEM ? strerror(errno) : gai_strerror(result));
        return;
    }
    link->address = link->lookup.ar_result;
    try_next(link, EADDRNOTAVAIL);
}

/* Names are looked up by a thread of the system's; digits need none. */
static void resolve(struct agent_link *link, uint64_t now_ms)
{
    struct gaicb *lookups[] = {&link->lookup};
    link->hints =
        (struct addrinfo){.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    link->lookup =
        (struct gaicb){.ar_name = link->host, .ar_service = link->port, .ar_request = &link->hints};
    link->begun_ms = now_ms;
    int result = getaddrinfo(link->host, link->port, &link->hints, &link->lookup.ar_result);
    if (result == EAI_NONAME) {
        link->hints.ai_flags = AI_NUMERICSERV | AI_ADDRCONFIG;
        result = getaddrinfo_a(GAI_NOWAIT, lookups, 1, NULL);
        if (result == 0) {
            link->state = AGENT_RESOLVING;
            return;
        }
    }
    take_addresses(link, result);
}

static void look_at_connecting(struct agent_link *link, uint64_t now_ms)
{
    int error = 0;
    socklen_t bytes = sizeof error;
    if (getsockopt(link->descriptor, SOL_SOCKET, SO_ERROR, &error, &bytes) != 0 || error != 0) {
        try_next(link, error != 0 ? error : errno);
        return;
    }
    link->state = AGENT_PROVING;
    link->heard_ms = now_ms;
    owner_link_open(link->link, (now_ms + COMMAND_OWNER_PROOF_MS) * MS_NS);
}

/* --- Bytes --- */

static void take_answer(struct agent_link *link, const struct owner_event *event)
{
    for (unsigned at = 0; at < COMMAND_REQUESTS_MAX; at++) {
        struct agent_request *request = &link->requests[at];
        if (request->open && request->sent && request->number == event->number) {
            complete(link, request, STATUS_OK, event->text);
            return;
        }
    }
}

static void receive(struct agent_link *link, uint64_t now_ms)
{
    static uint8_t bytes[READ_BYTES];
    ssize_t got = read(link->descriptor, bytes, sizeof bytes);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    bool proving = link->state == AGENT_PROVING;
    const uint8_t *at = bytes;
    size_t left = got > 0 ? (size_t)got : 0;
    struct owner_event event = {.kind = OWNER_CAME_UP};
    enum status status = got > 0 ? STATUS_OK : STATUS_CLOSED;
    link->heard_ms = now_ms;
    while (status == STATUS_OK && event.kind != OWNER_NOTHING) {
        status = owner_link_input(link->link, &at, &left, &event);
        if (status == STATUS_OK && event.kind == OWNER_CAME_UP) {
            link->state = AGENT_READY;
            link->used_ms = clock_waking_ms();
        } else if (status == STATUS_OK && event.kind == OWNER_ANSWER) {
            take_answer(link, &event);
        }
    }
    if (status != STATUS_OK && proving) {
        fail(link, STATUS_REFUSED,
             "what answers at port %s of host %s is not the agent of node %u of this cluster, or "
             "does not take this directory's key for its owner's",
             link->port, link->host, link->node);
    } else if (status != STATUS_OK) {
        fail(link, STATUS_CLOSED, "the agent on host %s ended the connection", link->host);
    }
}

static void send_requests(struct agent_link *link, uint64_t now_ms)
{
    struct agent_request *request = first_waiting(link);
    while (request != NULL) {
        uint64_t left_ms = request->deadline_ms > now_ms ? request->deadline_ms - now_ms : 0;
        uint32_t within_ms = left_ms < UINT32_MAX ? (uint32_t)left_ms : UINT32_MAX;
        enum status status = owner_link_ask(link->link, request->line, within_ms, &request->number);
        if (status == STATUS_INVALID) {
            complete(link, request, status, "a request is printable ASCII");
        } else if (status != STATUS_OK) {
            return; /* as many as may be are under way */
        } else {
            request->sent = true;
            request->since_ms = now_ms;
        }
        request = first_waiting(link);
    }
}

static void send_output(struct agent_link *link)
{
    size_t bytes;
    const uint8_t *output = owner_link_output(link->link, &bytes);
    ssize_t put = bytes > 0 ? send(link->descriptor, output, bytes, MSG_NOSIGNAL) : 0;
    if (put > 0) {
        owner_link_sent(link->link, (size_t)put);
    } else if (put < 0 && errno != EAGAIN && errno != EINTR) {
        fail(link, STATUS_CLOSED, "the agent on host %s ended the connection", link->host);
    }
}

/* --- Rounds --- */

/* A connection that says nothing for as long as somebody waits is given up, with all that was sent
 * on it, or (`all`) that waits for it; what is left has a fresh one. */
static void give_up(struct agent_link *link, bool all)
{
    char sentence[SENTENCE_BYTES];
    (void)snprintf(sentence, sizeof sentence,
                   "host %s does not answer; is it on, and can this machine reach it?", link->host);
    disconnect(link);
    for (unsigned at = 0; at < COMMAND_REQUESTS_MAX; at++) {
        struct agent_request *request = &link->requests[at];
        if (request->open && (all || request->sent || clock_ms() >= request->deadline_ms)) {
            complete(link, request, STATUS_TIMED_OUT, sentence);
        }
    }
}

static bool is_being_made(const struct agent_link *link)
{
    return link->state != AGENT_DOWN && link->state != AGENT_READY;
}

static void expire(struct agent_link *link, uint64_t now_ms)
{
    char sentence[SENTENCE_BYTES];
    if (is_being_made(link) && now_ms >= link->begun_ms + COMMAND_OWNER_PROOF_MS) {
        give_up(link, true);
    }
    for (unsigned at = 0; at < COMMAND_REQUESTS_MAX; at++) {
        struct agent_request *request = &link->requests[at];
        if (!request->open || now_ms < request->deadline_ms) {
            continue;
        }
        if (link->state != AGENT_READY || link->heard_ms < request->since_ms) {
            give_up(link, false);
            return;
        }
        (void)snprintf(sentence, sizeof sentence,
                       "the agent on host %s is there, but has not answered in time", link->host);
        complete(link, request, STATUS_TIMED_OUT, sentence);
    }
}

void agent_link_fill(struct agent_link *link, struct poll_set *set, uint64_t now_ms)
{
    size_t bytes;
    (void)owner_link_output(link->link, &bytes);
    bool writes = link->state == AGENT_CONNECTING || bytes > 0;
    link->poll_index = poll_set_add(set, link->descriptor, writes ? POLLIN | POLLOUT : POLLIN);
    if (link->state == AGENT_RESOLVING) {
        poll_set_wake_at(set, now_ms, now_ms + COMMAND_LOOKUP_LOOK_MS);
    } else if ((link->state == AGENT_DOWN || link->state == AGENT_READY) &&
               first_waiting(link) != NULL &&
               owner_link_requests(link->link) < OWNER_REQUESTS_MAX) {
        poll_set_wake_at(set, now_ms, now_ms);
    } else if (link->state == AGENT_READY && first_waiting(link) == NULL && !any_sent(link)) {
        poll_set_wake_at(set, now_ms, now_ms + COMMAND_AGENT_IDLE_MS);
    }
    if (is_being_made(link)) {
        poll_set_wake_at(set, now_ms, link->begun_ms + COMMAND_OWNER_PROOF_MS);
    }
    for (unsigned at = 0; at < COMMAND_REQUESTS_MAX; at++) {
        if (link->requests[at].open) {
            poll_set_wake_at(set, now_ms, link->requests[at].deadline_ms);
        }
    }
}

void agent_link_serve(struct agent_link *link, const struct poll_set *set, uint64_t now_ms)
{
    short came = poll_set_result(set, link->poll_index);
    if (link->state == AGENT_RESOLVING) {
        take_addresses(link, gai_error(&link->lookup));
    } else if (link->state == AGENT_CONNECTING && came != 0) {
        look_at_connecting(link, now_ms);
    } else if (link->state >= AGENT_PROVING && (came & (POLLIN | POLLHUP | POLLERR)) != 0) {
        receive(link, now_ms);
    }
    if (link->state == AGENT_READY && !any_sent(link) &&
        clock_waking_ms() >= link->used_ms + COMMAND_AGENT_IDLE_MS) {
        disconnect(link); /* before it is used again: if we slept, its other end has forgotten it */
    }
    if (link->state == AGENT_DOWN && first_waiting(link) != NULL) {
        resolve(link, now_ms);
    }
    if (link->state == AGENT_READY) {
        send_requests(link, now_ms);
        link->used_ms = any_sent(link) ? clock_waking_ms() : link->used_ms;
    }
    if (link->state >= AGENT_PROVING) {
        send_output(link);
    }
    expire(link, now_ms);
}
