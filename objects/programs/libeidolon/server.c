/*   from           to             by
 *   CLOSED         SERVING        eidolon_listen
 *   SERVING        HANDING_OVER   await_retirement, only while no method runs
 *   HANDING_OVER   SERVING        the same, if the successor closes or is late
 *   HANDING_OVER   RETIRED        server_retire
 *   SERVING        STOPPED        eidolon_stop
 *   any            CLOSED         close_all */
#include "objects/programs/libeidolon/server.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "objects/programs/libeidolon/client.h"
#include "objects/programs/libeidolon/connection.h"
#include "objects/programs/libeidolon/decode.h"
#include "objects/programs/libeidolon/error.h"
#include "objects/programs/libeidolon/limits.h"
#include "objects/programs/libeidolon/listener.h"
#include "objects/programs/libeidolon/sockets.h"
#include "objects/programs/libeidolon/state_file.h"

static volatile enum { CLOSED, SERVING, HANDING_OVER, RETIRED, STOPPED } phase;
static int epoll_fd = -1;
static int spare_fd = -1; /* makes room to refuse a connection */
static int stop_fd = -1;  /* readable after SIGTERM */
static struct listener by_path, by_token;
static char name[SERVER_NAME_BYTES]; /* empty while by_token is closed */
static struct connection *connections;
static bool has_deferred;

/* --- Sockets --- */

static bool open_listener(struct listener *listener, const char *path, mode_t mode,
                          struct eidolon_error *error)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = listener};
    return listener_open(listener, path, mode, error) &&
           (epoll_ctl(epoll_fd, EPOLL_CTL_ADD, listener->fd, &event) == 0 ||
            FAIL_ERRNO(error, "listen on", path));
}

static bool open_by_token(struct eidolon_error *error)
{
    char *path;
    if (asprintf(&path, "%s/%s", token_directory(), name) < 0)
        return FAIL_MEMORY(error);
    const bool ok = open_listener(&by_token, path, 0666, error);
    free(path);
    return ok;
}

const char *server_path(void)
{
    return by_path.path;
}

const char *server_name(struct eidolon_error *error)
{
    if (phase == CLOSED) {
        eidolon_fail(error, EIDOLON_FAILED,
                     "there are no references before eidolon_listen returns");
        return NULL;
    }
    if (name[0] != '\0')
        return name;
    listener_sweep();
    if (!token_random(name + sprintf(name, "%u-", geteuid()), SERVER_DIGITS))
        error_from_errno(error, "generate", "a token");
    else if (open_by_token(error) && listener_publish(&by_token, error))
        return name;
    listener_close(&by_token);
    name[0] = '\0';
    return NULL;
}

static bool accept_one(const struct listener *listener)
{
    int fd = accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd >= 0) {
        connection_open(&connections, fd, epoll_fd, listener == &by_path);
    } else if (errno == EMFILE || errno == ENFILE) {
        close(spare_fd);
        fd = accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd >= 0)
            connection_refuse(fd, "the server has too many open files");
        spare_fd = open("/", O_PATH | O_CLOEXEC);
    }
    return fd >= 0;
}

static void close_all(void)
{
    for (struct connection *at = connections, *next; at != NULL; at = next) {
        next = at->next;
        connection_close(at);
    }
    listener_close(&by_path);
    listener_close(&by_token);
    registry_clear();
    close(epoll_fd);
    close(spare_fd);
    name[0] = '\0';
    phase = CLOSED;
    state_file_close();
    close(stop_fd);
}

/* --- Starting --- */

static bool adopt_name(const char *old, struct eidolon_error *error)
{
    uid_t uid = NO_UID;
    if (old == NULL)
        return true;
    if (token_server_bytes(old, &uid) != strlen(old) || uid != geteuid())
        return FAIL(error, EIDOLON_FAILED, "the old server sent an invalid name");
    strcpy(name, old);
    return open_by_token(error);
}

/* The sockets come after the upgrades, so that a crash in one leaves no file behind. */
static bool take_over(struct eidolon_proxy *old, const struct eidolon_server *server,
                      struct eidolon_error *error)
{
    const uid_t uid = socket_peer(old->fd);
    if (uid != geteuid())
        return FAIL(error, EIDOLON_DENIED, "it runs as user %u; start this one as that user", uid);
    old->reply_bytes_max = HANDOVER_BYTES_MAX;
    json_t *handover =
        client_exchange(old, "rpc.handover", NULL, deadline_after(old->timeout_ms), error);
    const bool is_ready = handover != NULL && registry_import(handover, server, true, error) &&
                          adopt_name(decode_name(json_object_get(handover, "server")), error) &&
                          open_listener(&by_path, server->path, 0600, error) &&
                          listener_inherit(&by_path, error) &&
                          (server->transient || state_file_open(by_path.path, error));
    json_decref(handover);
    if (!is_ready)
        return false;
    /* Giving up now could lose the state. The name decides, even if the reply is lost. */
    json_t *paths = json_pack("[ss*]", by_path.temporary, by_token.temporary);
    eidolon_fail(error, EIDOLON_FAILED, "it did not pass on this path");
    json_decref(client_exchange(old, "rpc.retire", paths, NO_DEADLINE, error));
    json_decref(paths);
    return listener_has_name(&by_path);
}

/* A program's own state needs no upgrade, which might convert it a second time. */
static bool load_state(const struct eidolon_server *server, struct eidolon_error *error)
{
    json_t *saved = NULL;
    bool is_of_this_program = false;
    if (!server->transient && (!state_file_open(by_path.path, error) ||
                               !state_file_read(&saved, &is_of_this_program, error)))
        return false;
    if (saved == NULL)
        return eidolon_new(server->type, json_incref(server->state), error) != 0;
    const bool ok = registry_import(saved, server, !is_of_this_program, error) &&
                    adopt_name(decode_name(json_object_get(saved, "server")), error) &&
                    (name[0] == '\0' || listener_publish(&by_token, error));
    json_decref(saved);
    return ok || state_file_reject(error);
}

static bool start(const struct eidolon_server *server, struct eidolon_error *error)
{
    epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    spare_fd = open("/", O_PATH | O_CLOEXEC);
    stop_fd = eventfd(0, EFD_CLOEXEC);
    struct epoll_event stop = {.events = EPOLLIN, .data.ptr = &stop_fd};
    if (spare_fd < 0 || epoll_ctl(epoll_fd, EPOLL_CTL_ADD, stop_fd, &stop) != 0)
        return FAIL_ERRNO(error, "listen on", server->path);
    if (server->replace) {
        struct eidolon_proxy *old = eidolon_connect(server->path, HANDOVER_TIMEOUT_MS, error);
        if (old != NULL || error->code != EIDOLON_GONE) {
            const bool ok = old != NULL && take_over(old, server, error);
            eidolon_close(old);
            return ok || FAIL(error, error->code, "cannot replace the server of %s: %s",
                              server->path, error->message);
        }
    }
    return open_listener(&by_path, server->path, server->mode == 0 ? 0600 : server->mode, error) &&
           load_state(server, error) && listener_publish(&by_path, error);
}

bool eidolon_listen(const struct eidolon_server *server, struct eidolon_error *error)
{
    bool ok = false;
    if (object_find(EIDOLON_MAIN) != NULL) {
        eidolon_fail(error, EIDOLON_FAILED, "call eidolon_listen once, and before eidolon_new");
    } else if (server->path == NULL || server->type == NULL || server->type->name == NULL) {
        eidolon_fail(error, EIDOLON_FAILED, "a server needs a path and a class");
    } else if (start(server, error)) {
        phase = SERVING;
        ok = true;
    } else {
        close_all();
    }
    json_decref(server->state);
    return ok;
}

/* --- Being replaced --- */

json_t *server_export(void)
{
    json_t *all = registry_export();
    if (name[0] == '\0' || json_object_set_new(all, "server", json_string(name)) == 0)
        return all;
    json_decref(all);
    return NULL;
}

static void await_retirement(struct connection *successor)
{
    const int64_t deadline = deadline_after(HANDOVER_TIMEOUT_MS);
    phase = HANDING_OVER;
    successor->is_successor = false;
    while (connection_serve(successor) && phase == HANDING_OVER) {
        if (deadline_left_ms(deadline) == 0 ||
            !socket_wait(successor->fd, successor->events == EPOLLOUT ? POLLOUT : POLLIN,
                         deadline)) {
            connection_close(successor);
            break;
        }
    }
    if (phase == HANDING_OVER)
        phase = SERVING;
}

bool server_retire(const char *path, const char *references_path, struct eidolon_error *error)
{
    if (phase != HANDING_OVER)
        return FAIL(error, EIDOLON_DENIED, "call rpc.handover on this connection first");
    if (!listener_has_name(&by_path))
        return FAIL(error, EIDOLON_GONE, "its socket has been moved; move it back to %s",
                    by_path.path);
    const bool has_references = references_path != NULL && name[0] != '\0';
    if (has_references && !listener_exchange(&by_token, references_path, error))
        return false;
    if (!listener_exchange(&by_path, path, error)) {
        if (has_references)
            (void)listener_exchange(&by_token, references_path, error);
        return false;
    }
    state_file_disarm(0);
    unlink(path);
    if (has_references)
        unlink(references_path);
    phase = RETIRED;
    return true;
}

/* --- The loop --- */

bool server_admits(const struct user *user, const char *method, struct eidolon_error *error)
{
    if (phase == RETIRED)
        return FAIL(error, EIDOLON_REPLACED, "the server was replaced; connect again");
    if (phase == STOPPED)
        return FAIL(error, EIDOLON_GONE, "the server has stopped");
    if (phase == HANDING_OVER && strcmp(method, "rpc.retire") != 0)
        return FAIL(error, EIDOLON_DENIED, "only rpc.retire may follow rpc.handover");
    return user->is_owner || user->buffered_bytes <= USER_BUFFERED_BYTES_MAX ||
           FAIL(error, EIDOLON_LIMIT, "this user's buffered requests and replies exceed 8 MiB");
}

static void serve(struct connection *connection)
{
    if (!connection_serve(connection))
        return;
    has_deferred |= connection->is_deferred;
    if (connection->is_successor)
        await_retirement(connection);
}

/* One event at a time: a method that waits may close the connection of a second one. */
static bool step(int timeout_ms)
{
    struct epoll_event event;
    const int count = epoll_wait(epoll_fd, &event, 1, timeout_ms);
    if (count <= 0)
        return count == 0 || errno == EINTR;
    if (event.data.ptr == &stop_fd) {
        epoll_ctl(epoll_fd, EPOLL_CTL_DEL, stop_fd, NULL);
        eidolon_stop();
    } else if (event.data.ptr == &by_path || event.data.ptr == &by_token) {
        accept_one(event.data.ptr);
    } else {
        serve(event.data.ptr);
    }
    return true;
}

/* It recurses through methods, up to CALL_DEPTH_MAX. The reply goes before new requests. */
static bool serve_while_waiting(int fd, short events, int64_t deadline)
{
    for (;;) {
        struct pollfd wanted[] = {{.fd = fd, .events = events}, {.fd = epoll_fd, .events = POLLIN}};
        const int left_ms = deadline_left_ms(deadline);
        if (poll(wanted, 2, left_ms) < 0 && errno != EINTR)
            return false;
        if (wanted[0].revents != 0)
            return true;
        if (left_ms == 0 || !step(0))
            return false;
    }
}

static void resume_deferred(void)
{
    while (has_deferred) {
        struct connection *at = connections;
        while (at != NULL && !at->is_deferred)
            at = at->next;
        has_deferred = at != NULL;
        if (at != NULL)
            serve(at);
    }
}

/* Callers in the backlog may have sent a request, and need an answer. */
static void drain_listener(struct listener *listener)
{
    if (listener->temporary == NULL)
        return;
    if (listener_has_name(listener))
        unlink(listener->path);
    while (accept_one(listener))
        continue;
    shutdown(listener->fd, SHUT_RD); /* for a connect(2) that has already looked the name up */
    while (accept_one(listener))
        continue;
    epoll_ctl(epoll_fd, EPOLL_CTL_DEL, listener->fd, NULL);
    listener_close(listener);
}

static void drain(void)
{
    drain_listener(&by_path);
    drain_listener(&by_token);
    for (struct connection *at = connections; at != NULL; at = at->next) {
        shutdown(at->fd, SHUT_RD);
        at->is_shut_down = true;
    }
    const int64_t deadline = deadline_after(HANDOVER_TIMEOUT_MS);
    while (connections != NULL && deadline_left_ms(deadline) > 0 &&
           step(deadline_left_ms(deadline)))
        continue;
}

bool eidolon_run(struct eidolon_error *error)
{
    if (phase == CLOSED || client_wait != NULL)
        return FAIL(error, EIDOLON_FAILED, "call eidolon_run once, after eidolon_listen");
    bool ok = state_file_arm(stop_fd, error);
    client_wait = serve_while_waiting;
    while (ok && phase == SERVING) {
        ok = step(-1) || FAIL_ERRNO(error, "wait for", "requests");
        resume_deferred();
    }
    client_wait = NULL;
    const bool is_saved = state_file_save(error);
    if (ok)
        drain();
    close_all();
    return ok && is_saved;
}

void eidolon_stop(void)
{
    if (phase == SERVING)
        phase = STOPPED;
}

int eidolon_serve(const struct eidolon_server *server)
{
    struct eidolon_error error;
    if (eidolon_listen(server, &error) && eidolon_run(&error))
        return EXIT_SUCCESS;
    (void)fprintf(stderr, "%s: %s\n", program_invocation_short_name, error.message);
    return EXIT_FAILURE;
}
