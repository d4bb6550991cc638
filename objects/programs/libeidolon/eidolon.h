/* libeidolon: calls and serves objects from C. The guide is object-protocol.md.
 *
 *     cc program.c $(pkg-config --cflags --libs eidolon)
 *
 * Values are Jansson's. Arguments are borrowed unless they are described as taken, which holds on
 * failure too. A returned json_t belongs to the caller. `error` is never NULL.
 *
 * A proxy may be used by one thread at a time. A process has one server, and all functions for
 * serving belong to the thread that runs it. The library starts no thread.
 *
 * In a world, a server's objects outlive its process. eidolon_run saves them when it returns, at
 * exit(3), and at fatal signals that have their default action, for which it installs handlers.
 * The next server of the same user and path starts with them. */
#ifndef EIDOLON_H
#define EIDOLON_H

#include <jansson.h>
#include <stdbool.h>
#include <sys/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- Errors --- */

/* The method has not run, except where noted. */
enum eidolon_code {
    EIDOLON_INVALID_JSON = -32700,
    EIDOLON_INVALID_REQUEST = -32600,
    EIDOLON_NO_METHOD = -32601,
    EIDOLON_INVALID_PARAMS = -32602,
    EIDOLON_INVALID_RESULT = -32603, /* it has run */
    EIDOLON_FAILED = -32000,         /* it has run */
    EIDOLON_DENIED = -32001,
    EIDOLON_GONE = -32002,
    EIDOLON_LIMIT = -32003,
    EIDOLON_LOST = -32004, /* the server ended or the timeout passed: it runs at most once */
    EIDOLON_REPLACED = -32005,
};

struct eidolon_error {
    int code;
    char type[64];      /* the class of the exception, or empty */
    char message[1024]; /* truncated if it is longer */
};

/* Sets `error`, with an empty type, and returns NULL. */
json_t *eidolon_fail(struct eidolon_error *error, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* --- Calling --- */

struct eidolon_proxy;

#define EIDOLON_NO_TIMEOUT (-1)

/* Connects to a path or a token. The timeout applies to this and to each call. NULL on failure. */
struct eidolon_proxy *eidolon_connect(const char *object, int timeout_ms,
                                      struct eidolon_error *error);

/* The same for {"$ref": TOKEN}. It accepts no path, so use it for whatever a caller has sent. */
struct eidolon_proxy *eidolon_open(const json_t *reference, int timeout_ms,
                                   struct eidolon_error *error);

/* Returns the result, or NULL. `params` is taken: an array, an object, or NULL for none. The proxy
 * follows a server that is replaced, and stays usable after an error.
 * Within a method, other methods run while this waits, and may change any state. */
json_t *eidolon_call(struct eidolon_proxy *proxy, const char *method, json_t *params,
                     struct eidolon_error *error);

/* Frees a proxy, or NULL. Its reference stays valid. */
void eidolon_close(struct eidolon_proxy *proxy);

/* --- Serving --- */

/* Identifies an object within its server. IDs are not reused and survive a replacement, so a state
 * may hold them. */
typedef json_int_t eidolon_id;

/* The object at the server's path. */
#define EIDOLON_MAIN 1

struct eidolon_request {
    eidolon_id object;
    json_t *state; /* change it in place */
    const char *method;
    json_t *params;    /* an array or an object */
    uid_t uid;         /* of the caller */
    const char *token; /* that the caller used, or NULL */
    struct eidolon_error *error;
};

struct eidolon_method {
    const char *name;
    /* Returns the result, or NULL with request->error set. */
    json_t *(*run)(struct eidolon_request *request);
};

/* It must exist as long as the server. */
struct eidolon_class {
    const char *name;
    const struct eidolon_method *methods; /* ends with a NULL name */
    /* Optional. Returns the new state for one of a replaced server, or one that another
     * executable has saved; or NULL with `error` set. */
    json_t *(*upgrade)(json_t *state, struct eidolon_error *error);
};

struct eidolon_server {
    const char *path;
    const struct eidolon_class *type;
    /* Taken. Callers can read its members, except those whose names begin with `_`. */
    json_t *state;
    mode_t mode; /* of the socket; 0 means 0600 */
    /* If a server of this user runs at `path`, take over its permissions, objects and references,
     * and ignore `state` and `mode`. If that fails, it continues unchanged. */
    bool replace;
    /* For `replace` and a saved state: the classes of further objects, ending with NULL. */
    const struct eidolon_class *const *other_types;
    /* Save nothing, and always start with `state`. */
    bool transient;
};

/* eidolon_listen and eidolon_run, for main(): prints any error, and returns an exit status. */
int eidolon_serve(const struct eidolon_server *server);

/* Creates the socket. One that a dead server has left is replaced; any other file is an error.
 * So is a saved state that is lost, or that this program cannot use. */
bool eidolon_listen(const struct eidolon_server *server, struct eidolon_error *error);

/* Serves until the server is replaced or stopped, then saves and frees all objects. */
bool eidolon_run(struct eidolon_error *error);

/* For a method or a signal handler: removes the sockets, and lets eidolon_run return once the
 * replies are sent. */
void eidolon_stop(void);

/* json_unpack of the parameters, which allows none to be left over. Sets request->error. */
bool eidolon_params(struct eidolon_request *request, const char *format, ...);

/* --- Further objects and references, after eidolon_listen --- */

/* Creates an object that exists until it is deleted. `state` is taken. Returns 0 on failure. */
eidolon_id eidolon_new(const struct eidolon_class *type, json_t *state,
                       struct eidolon_error *error);

/* Borrowed; NULL if there is no such object. */
json_t *eidolon_state(eidolon_id object);

/* Deletes an object with its references. False if there is none, and for EIDOLON_MAIN. */
bool eidolon_delete(eidolon_id object);

/* The caller's reference to an object, or NULL with request->error set. */
json_t *eidolon_reference(struct eidolon_request *request, eidolon_id object);

/* The same for a new object that is deleted with its last reference. `state` is taken. */
json_t *eidolon_reference_new(struct eidolon_request *request, const struct eidolon_class *type,
                              json_t *state);

/* A new reference. Unless `names` is NULL, it permits only those; the list ends with NULL. */
json_t *eidolon_grant(eidolon_id object, const char *const *names, struct eidolon_error *error);

/* Ends all references to an object, and returns their number. */
size_t eidolon_revoke(eidolon_id object);

#ifdef __cplusplus
}
#endif

#endif
