#include "objects/programs/libeidolon/dispatch.h"

#include <stdint.h>

#include "objects/programs/libeidolon/client.h"
#include "objects/programs/libeidolon/decode.h"
#include "objects/programs/libeidolon/encode.h"
#include "objects/programs/libeidolon/error.h"
#include "objects/programs/libeidolon/limits.h"
#include "objects/programs/libeidolon/server.h"

struct call {
    struct eidolon_request request;
    struct caller *caller;
    struct object *object;
    struct reference *reference; /* NULL through the path */
    bool is_single;              /* neither in a batch nor a notification */
    enum dispatched outcome;
};

static unsigned depth; /* of the methods that run */

bool eidolon_params(struct eidolon_request *request, const char *format, ...)
{
    json_error_t reason;
    va_list arguments;
    va_start(arguments, format);
    const int status = json_vunpack_ex(request->params, &reason, JSON_STRICT, format, arguments);
    va_end(arguments);
    return status == 0 || FAIL(request->error, EIDOLON_INVALID_PARAMS,
                               "invalid parameters for %s: %s", request->method, reason.text);
}

/* --- Built-in methods --- */

static json_t *deny(const struct call *call, const char *name)
{
    return eidolon_fail(call->request.error, EIDOLON_DENIED, "this reference does not permit %s",
                        name);
}

static bool may_get(const struct call *call, const char *name)
{
    return reference_permits(call->reference, name) ||
           reference_permits(call->reference, "rpc.get");
}

static json_t *summarize(json_t *value)
{
    struct buffer text = {0};
    const bool fits = encode_value(&text, value, NESTING_MAX / 2, DESCRIBED_BYTES_MAX);
    buffer_free(&text);
    if (fits)
        return json_incref(value);
    const char *kind = json_is_array(value) ? "list" : json_is_object(value) ? "dict" : "str";
    const size_t size =
        json_array_size(value) + json_object_size(value) + json_string_length(value);
    return json_pack("{so}", "$summary", json_sprintf("%s of %zu", kind, size));
}

static json_t *rpc_describe(struct call *call)
{
    json_t *methods = json_array(), *values = json_object(), *state = call->object->state, *value;
    const char *name;
    for (const struct eidolon_method *at = call->object->type->methods; at->name != NULL; at++) {
        if (at->name[0] != '_' && reference_permits(call->reference, at->name))
            json_array_append_new(methods, json_string(at->name));
    }
    json_object_foreach (state, name, value) {
        if (json_object_size(values) == DESCRIBED_VALUES_MAX)
            break;
        if (name[0] != '_' && may_get(call, name))
            json_object_set_new(values, name, summarize(value));
    }
    const bool is_limited = call->reference != NULL && call->reference->is_limited;
    json_t *path = call->reference != NULL && call->object->id == EIDOLON_MAIN
                       ? json_string(server_path())
                       : NULL;
    return json_pack("{ss so so so* so*}", "class", call->object->type->name, "methods", methods,
                     "values", values, "path", path, "value",
                     json_is_object(state) || is_limited ? NULL : summarize(state));
}

static json_t *no_such(const struct call *call, const char *kind, const char *name)
{
    return eidolon_fail(call->request.error, EIDOLON_NO_METHOD, "%s has no %s %s",
                        call->object->type->name, kind, name);
}

static const char *name_at(const struct call *call, size_t index)
{
    const char *name = decode_name(json_array_get(call->request.params, index));
    if (name == NULL)
        eidolon_fail(call->request.error, EIDOLON_INVALID_PARAMS, "%s takes a string",
                     call->request.method);
    return name;
}

static json_t *rpc_get(struct call *call)
{
    const char *name = name_at(call, 0);
    if (name == NULL)
        return NULL;
    if (!may_get(call, name))
        return deny(call, name);
    json_t *value = name[0] == '_' ? NULL : json_object_get(call->object->state, name);
    return value == NULL ? no_such(call, "attribute", name) : json_incref(value);
}

static json_t *rpc_reference(struct call *call)
{
    return eidolon_reference(&call->request, call->object->id);
}

static json_t *rpc_grant(struct call *call)
{
    json_t *names = json_array_get(call->request.params, 0);
    return reference_grant(call->object, call->reference, call->request.uid,
                           json_is_null(names) ? NULL : names, call->request.error);
}

static json_t *gone(const struct call *call)
{
    return eidolon_fail(call->request.error, EIDOLON_GONE,
                        "the reference is revoked, or its object is gone");
}

/* After a failure the connection leads nowhere, so requests behind it reach no other object. */
static json_t *rpc_open(struct call *call)
{
    const char *token = decode_name(json_array_get(call->request.params, 0));
    call->caller->by_path = false;
    call->caller->token[0] = '\0';
    if (!token_is_valid(token) || json_array_size(call->request.params) != 1)
        return eidolon_fail(call->request.error, EIDOLON_INVALID_PARAMS, "rpc.open takes a token");
    if (reference_find(token) == NULL)
        return gone(call);
    strcpy(call->caller->token, token);
    return json_null();
}

static json_t *rpc_release(struct call *call)
{
    if (call->reference == NULL)
        return eidolon_fail(call->request.error, EIDOLON_DENIED,
                            "rpc.release works only through a reference");
    if (!call->caller->user->is_owner && call->caller->user != call->reference->user)
        return eidolon_fail(call->request.error, EIDOLON_DENIED,
                            "another user received this reference");
    reference_release(call->reference, call->caller->user);
    return json_null();
}

static json_t *rpc_revoke(struct call *call)
{
    return json_integer((json_int_t)eidolon_revoke(call->object->id));
}

static json_t *rpc_handover(struct call *call)
{
    if (!call->is_single)
        return eidolon_fail(call->request.error, EIDOLON_INVALID_REQUEST,
                            "rpc.handover cannot be a notification, or part of a batch");
    call->outcome = depth > 0 ? DISPATCH_LATER : DISPATCHED_HANDOVER;
    return depth > 0 ? NULL : server_export();
}

static json_t *rpc_retire(struct call *call)
{
    const bool has_second = json_array_size(call->request.params) > 1;
    const char *path = name_at(call, 0), *second = has_second ? name_at(call, 1) : NULL;
    if (path == NULL || (has_second && second == NULL))
        return NULL;
    return server_retire(path, second, call->request.error) ? json_null() : NULL;
}

static const struct builtin {
    const char *name;
    json_t *(*run)(struct call *call);
    size_t params_max;
    bool is_for_owners;
} builtins[] = {
    {"rpc.describe", rpc_describe, 0, false},   {"rpc.get", rpc_get, 1, false},
    {"rpc.reference", rpc_reference, 0, false}, {"rpc.grant", rpc_grant, 1, false},
    {"rpc.release", rpc_release, 0, false},     {"rpc.revoke", rpc_revoke, 0, true},
    {"rpc.handover", rpc_handover, 0, true},    {"rpc.retire", rpc_retire, 2, true},
};

static json_t *run_builtin(struct call *call, const struct builtin *builtin)
{
    const struct eidolon_request *request = &call->request;
    if (builtin->is_for_owners && !(call->caller->by_path && call->caller->user->is_owner))
        return eidolon_fail(request->error, EIDOLON_DENIED,
                            "%s is for root and the server's user, through the object's path",
                            builtin->name);
    if (json_object_size(request->params) > 0 ||
        json_array_size(request->params) > builtin->params_max)
        return eidolon_fail(request->error, EIDOLON_INVALID_PARAMS,
                            "%s takes at most %zu parameters, by position", builtin->name,
                            builtin->params_max);
    return builtin->run(call);
}

/* --- Requests --- */

static json_t *run_method(struct call *call)
{
    struct eidolon_request *request = &call->request;
    if (!reference_permits(call->reference, request->method))
        return deny(call, request->method);
    const struct eidolon_method *method = call->object->type->methods;
    while (method->name != NULL && strcmp(method->name, request->method) != 0)
        method++;
    if (method->name == NULL || method->name[0] == '_')
        return no_such(call, "method", request->method);
    if (depth == CALL_DEPTH_MAX)
        return eidolon_fail(request->error, EIDOLON_LIMIT,
                            "%u methods of this server wait for calls", depth);
    json_t *state = json_incref(call->object->state); /* the method may delete its object */
    const unsigned long calls_before = client_calls;
    request->state = state;
    depth++;
    json_t *result = method->run(request);
    depth--;
    json_decref(state);
    /* The protocol's other codes promise that the method has not run. They must not pass from its
     * own calls to its caller, who might repeat the request. */
    const int code = request->error->code;
    const bool has_not_run = code == EIDOLON_INVALID_PARAMS || code == EIDOLON_DENIED;
    if (code >= -32768 && code < EIDOLON_FAILED && code != EIDOLON_LOST &&
        !(has_not_run && client_calls == calls_before))
        request->error->code = EIDOLON_FAILED;
    return result;
}

static json_t *route(struct call *call)
{
    struct eidolon_request *request = &call->request;
    const struct caller *caller = call->caller;
    const bool is_builtin = request->method[0] == 'r' && strncmp(request->method, "rpc.", 4) == 0;
    if (!server_admits(caller->user, request->method, request->error))
        return NULL;
    if (is_builtin && strcmp(request->method, "rpc.open") == 0)
        return rpc_open(call);
    if (!caller->by_path) {
        if (caller->token[0] == '\0')
            return eidolon_fail(request->error, EIDOLON_DENIED, "call rpc.open with a token first");
        request->token = caller->token;
        call->reference = reference_find(caller->token);
        if (call->reference == NULL)
            return gone(call);
    }
    call->object = call->reference == NULL ? object_find(EIDOLON_MAIN) : call->reference->object;
    request->object = call->object->id;
    for (size_t at = 0; is_builtin && at < sizeof builtins / sizeof *builtins; at++) {
        if (strcmp(request->method, builtins[at].name) == 0)
            return run_builtin(call, &builtins[at]);
    }
    return run_method(call);
}

static enum dispatched refuse(struct buffer *out, json_t *id, const struct eidolon_error *error)
{
    return encode_error(out, id, error) ? DISPATCHED : DISPATCH_FAILED;
}

static enum dispatched answer(struct caller *caller, const struct message *message, bool in_batch,
                              struct buffer *out)
{
    struct eidolon_error error;
    error.code = 0;
    struct call call = {
        .request = {.method = message->method,
                    .params = message->params,
                    .uid = caller->user->uid,
                    .error = &error},
        .caller = caller,
        .is_single = !in_batch && message->id != NULL,
    };
    json_t *result = route(&call);
    const size_t end = out->end;
    const size_t bytes_max =
        call.outcome == DISPATCHED_HANDOVER ? HANDOVER_BYTES_MAX : MESSAGE_BYTES_MAX;
    if (message->id == NULL || call.outcome == DISPATCH_LATER ||
        (result != NULL && encode_result(out, message->id, result, bytes_max))) {
        json_decref(result);
        return call.outcome;
    }
    out->end = end;
    if (result != NULL)
        eidolon_fail(&error, EIDOLON_INVALID_RESULT,
                     "the reply exceeds %zu MiB or %u levels of nesting", bytes_max >> 20,
                     NESTING_MAX);
    else if (error.code == 0)
        eidolon_fail(&error, EIDOLON_FAILED, "%s returned NULL without an error", message->method);
    json_decref(result);
    return refuse(out, message->id, &error);
}

static enum dispatched answer_request(struct caller *caller, json_t *request, bool in_batch,
                                      struct buffer *out)
{
    struct eidolon_error error;
    struct message message;
    const enum dispatched outcome = decode_request(request, &message, &error)
                                        ? answer(caller, &message, in_batch, out)
                                        : refuse(out, message.id, &error);
    message_free(&message);
    return outcome;
}

static bool answer_batch(struct caller *caller, json_t *batch, struct buffer *out)
{
    for (size_t at = 0; at < json_array_size(batch); at++) {
        const size_t end = out->end;
        if (!buffer_add(out, end == 0 ? "[" : ",", 1) ||
            answer_request(caller, json_array_get(batch, at), true, out) != DISPATCHED)
            return false;
        if (out->end == end + 1) /* a notification */
            out->end = end;
    }
    return out->end == 0 || BUFFER_ADD_LITERAL(out, "]");
}

static enum dispatched answer_json(struct caller *caller, const char *line, size_t bytes,
                                   struct buffer *out)
{
    struct eidolon_error error;
    json_t *parsed =
        decode_json(line, bytes, caller->user->is_owner ? SIZE_MAX : USER_VALUES_MAX, &error);
    if (parsed == NULL)
        return refuse(out, json_null(), &error);
    enum dispatched outcome;
    if (json_array_size(parsed) > BATCH_MAX) {
        eidolon_fail(&error, EIDOLON_LIMIT, "a batch has at most %u requests", BATCH_MAX);
        outcome = refuse(out, json_null(), &error);
    } else if (json_array_size(parsed) > 0) {
        outcome = answer_batch(caller, parsed, out) ? DISPATCHED : DISPATCH_FAILED;
    } else {
        outcome = answer_request(caller, parsed, false, out);
    }
    json_decref(parsed);
    return outcome;
}

enum dispatched dispatch_line(struct caller *caller, const char *line, size_t bytes,
                              struct buffer *out)
{
    struct message message;
    enum dispatched outcome = DISPATCHED;
    registry_catch_up();
    if (decode_simple_request(line, bytes, &message)) {
        outcome = answer(caller, &message, false, out);
        message_free(&message);
    } else if (bytes > 0) {
        outcome = answer_json(caller, line, bytes, out);
    }
    return out->end == 0 || BUFFER_ADD_LITERAL(out, "\n") ? outcome : DISPATCH_FAILED;
}
