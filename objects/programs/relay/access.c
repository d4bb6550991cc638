#include "objects/programs/relay/access.h"

#include <string.h>

#include "objects/programs/relay/message.h"

static bool has(const json_t *names, const char *name)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (strcmp(message_string(json_array_get(names, i)), name) == 0)
            return true;
    }
    return false;
}

bool access_is_grantable(const char *method)
{
    static const char *const built_in[] = {"describe", "get",     "set",       "getitem",
                                           "setitem",  "delitem", "contains",  "len",
                                           "iter",     "call",    "reference", "release"};
    if (strncmp(method, "rpc.", strlen("rpc.")) != 0)
        return method[0] != 0 && method[0] != '_';
    for (size_t i = 0; i < sizeof built_in / sizeof *built_in; i++) {
        if (strcmp(method + strlen("rpc."), built_in[i]) == 0)
            return true;
    }
    return false;
}

json_t *access_check(const json_t *names, const char *method, const json_t *params)
{
    if (method[0] == 0 || method[0] == '_')
        return reply_error(RPC_METHOD, "no such method");
    if (!access_is_grantable(method))
        return reply_error(RPC_DENIED, "%s is not permitted through a link", method);
    if (names == NULL || has(names, method) || strcmp(method, "rpc.describe") == 0 ||
        strcmp(method, "rpc.reference") == 0 || strcmp(method, "rpc.release") == 0)
        return NULL;
    const char *name =
        strcmp(method, "rpc.get") == 0 ? message_string(json_array_get(params, 0)) : method;
    return has(names, name) ? NULL : reply_error(RPC_DENIED, "the grant does not permit %s", name);
}

json_t *access_describe(const json_t *names, const json_t *description)
{
    json_t *methods = json_array(), *values = json_object(), *parameters = json_object();
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = message_string(json_array_get(names, i));
        json_t *value = json_object_get(json_object_get(description, "values"), name);
        json_t *texts = json_object_get(json_object_get(description, "parameters"), name);
        if (texts != NULL)
            json_object_set(parameters, name, texts);
        if (has(json_object_get(description, "methods"), name))
            json_array_append_new(methods, json_string(name));
        if (value != NULL)
            json_object_set(values, name, value);
    }
    if (json_object_size(parameters) == 0) {
        json_decref(parameters);
        parameters = NULL;
    }
    return json_pack("{sssososo*sO*}", "class", message_text(description, "class"), "methods",
                     methods, "values", values, "parameters", parameters, "records",
                     json_object_get(description, "records"));
}
