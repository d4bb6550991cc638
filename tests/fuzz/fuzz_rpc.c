/* libeidolon's decoders and access rules, without sockets. Input: lines of another user, who has
 * only the socket for references. Secrets count up from 0, which is a limited reference. */
#include "objects/programs/libeidolon/client.h"
#include "objects/programs/libeidolon/decode.h"
#include "objects/programs/libeidolon/dispatch.h"
#include "objects/programs/libeidolon/encode.h"
#include "objects/programs/libeidolon/limits.h"
#include "objects/programs/libeidolon/server.h"
#include "tests/fuzz/support/fuzz.h"

/* No input is long enough to contain it. */
enum { HIDDEN_BYTES = 1500 };

_Thread_local unsigned long client_calls;
static unsigned secrets;
static char hidden[HIDDEN_BYTES + 1];

int __wrap_getentropy(char *digits, size_t count);

int __wrap_getentropy(char *digits, size_t count)
{
    for (unsigned at = 0, rest = secrets++; at < count; at++, rest /= 16)
        digits[at] = (char)(rest % 16);
    return 0;
}

const char *server_path(void)
{
    return "/object";
}

const char *server_name(struct eidolon_error *error)
{
    (void)error;
    return "0-0000000000000000";
}

bool server_admits(const struct user *user, const char *method, struct eidolon_error *error)
{
    (void)user, (void)method, (void)error;
    return true;
}

json_t *server_export(void)
{
    abort();
}

bool server_retire(const char *path, const char *references_path, struct eidolon_error *error)
{
    (void)path, (void)references_path, (void)error;
    abort();
}

static const struct eidolon_class type;

static json_t *run(struct eidolon_request *request)
{
    CHECK(request->method[0] != '_');
    if (strcmp(request->method, "new") == 0)
        return eidolon_reference_new(request, &type,
                                     json_pack("{ss sO}", "_b", hidden, "a", request->params));
    if (strcmp(request->method, "end") == 0)
        CHECK(eidolon_delete(request->object)); /* not permitted for the main object */
    return json_incref(request->params);
}

static const struct eidolon_method methods[] = {
    {"echo", run}, {"new", run}, {"end", run}, {"_end", run}, {0}};
static const struct eidolon_class type = {"Fuzzed", methods, NULL};

static void compare_with_jansson(const char *line, size_t bytes)
{
    struct eidolon_error error;
    struct message simple, full;
    struct buffer text = {0};
    bool is_reply;
    json_t *parsed = decode_json(line, bytes, SIZE_MAX, &error);
    if (decode_simple_request(line, bytes, &simple)) {
        CHECK(decode_request(parsed, &full, &error));
        CHECK(json_equal(simple.id, full.id));
        CHECK(json_equal(simple.params, full.params));
        CHECK(strcmp(simple.method, full.method) == 0);
        message_free(&simple);
        message_free(&full);
    }
    json_t *result = decode_reply(line, bytes, 1, &is_reply, &error);
    CHECK(result == NULL || json_equal(result, json_object_get(parsed, "result")));
    json_decref(result);
    if (parsed != NULL) {
        CHECK(encode_value(&text, parsed, NESTING_MAX, SIZE_MAX));
        json_t *again = decode_json(text.data, text.end, SIZE_MAX, &error);
        CHECK(json_equal(parsed, again));
        json_decref(again);
    }
    buffer_free(&text);
    json_decref(parsed);
}

static void check_reply(struct caller *caller, const char *line, size_t bytes)
{
    struct buffer out = {0};
    CHECK(dispatch_line(caller, line, bytes, &out) == DISPATCHED);
    if (out.end != 0) {
        json_t *reply = json_loadb(out.data, out.end, JSON_ALLOW_NUL, NULL);
        CHECK(reply != NULL);
        CHECK(memchr(out.data, '\n', out.end) == out.data + out.end - 1);
        CHECK(memmem(out.data, out.end, hidden, HIDDEN_BYTES) == NULL);
        json_decref(reply);
    }
    buffer_free(&out);
}

static void check_handover(const struct user *user)
{
    struct eidolon_error error;
    const unsigned references = user->references;
    json_t *handover = registry_export();
    registry_clear();
    CHECK(user->references == 0);
    CHECK(registry_import(handover, &(struct eidolon_server){.type = &type}, true, &error));
    CHECK(user->references == references);
    json_decref(handover);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct eidolon_error error;
    struct caller caller = {.user = user_get(54321)};
    caller.user->connections = 1;
    secrets = 0;
    memset(hidden, 'h', HIDDEN_BYTES);
    eidolon_new(&type, json_pack("{si ss}", "a", 1, "b", hidden), &error);
    json_decref(eidolon_grant(EIDOLON_MAIN, (const char *[]){"echo", "new", "a", NULL}, &error));
    for (size_t at = 0, length; at < bytes; at += length + 1) {
        const char *line = (const char *)data + at, *end = memchr(line, '\n', bytes - at);
        length = end == NULL ? bytes - at : (size_t)(end - line);
        compare_with_jansson(line, length);
        check_reply(&caller, line, length);
    }
    check_handover(caller.user);
    registry_clear();
    return 0;
}
