#include "objects/programs/libeidolon/registry.h"

#include <search.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "include/world/withdrawals.h"
#include "objects/programs/libeidolon/decode.h"
#include "objects/programs/libeidolon/error.h"
#include "objects/programs/libeidolon/limits.h"
#include "objects/programs/libeidolon/list.h"
#include "objects/programs/libeidolon/server.h"

static struct user *users;
static struct object *objects, *main_object;
static void *objects_by_id, *references_by_token; /* tsearch(3) */
static eidolon_id last_id;
static int tested_mark;

static size_t end_references(struct object *object);

static int ask_withdrawals(unsigned long request, const char *token)
{
    return prctl(WITHDRAWALS_CONTROL, request, token, (unsigned long)tested_mark, 0ul);
}

/* --- Users --- */

struct user *user_get(uid_t uid)
{
    for (struct user *user = users; user != NULL; user = user->next) {
        if (user->uid == uid)
            return user;
    }
    struct user *user = malloc(sizeof *user);
    if (user != NULL) {
        *user = (struct user){.uid = uid, .is_owner = uid == 0 || uid == geteuid(), .next = users};
        users = user;
    }
    return user;
}

void user_put(struct user *user)
{
    if (user == NULL || user->connections != 0 || user->references != 0)
        return;
    struct user **link = &users;
    while (*link != user)
        link = &(*link)->next;
    *link = user->next;
    free(user);
}

/* --- Objects --- */

static int compare_ids(const void *left, const void *right)
{
    const eidolon_id one = *(const eidolon_id *)left, other = *(const eidolon_id *)right;
    return (one > other) - (one < other);
}

struct object *object_find(eidolon_id id)
{
    if (id == EIDOLON_MAIN)
        return main_object;
    struct object **found = tfind(&id, &objects_by_id, compare_ids);
    return found == NULL ? NULL : *found;
}

/* `id` is unused, and `state` is taken. */
static struct object *add_object(eidolon_id id, const struct eidolon_class *type, json_t *state,
                                 struct eidolon_error *error)
{
    if (type == NULL || type->name == NULL || type->methods == NULL || state == NULL) {
        json_decref(state);
        eidolon_fail(error, EIDOLON_FAILED,
                     "an object needs a state, and a class with a name and methods");
        return NULL;
    }
    struct object *object = malloc(sizeof *object);
    if (object != NULL)
        *object = (struct object){.id = id, .type = type, .state = state};
    if (object == NULL || tsearch(object, &objects_by_id, compare_ids) == NULL) {
        free(object);
        json_decref(state);
        (void)FAIL_MEMORY(error);
        return NULL;
    }
    LIST_PUSH(&objects, object);
    last_id = id > last_id ? id : last_id;
    if (id == EIDOLON_MAIN)
        main_object = object;
    return object;
}

static void collect(struct object *object)
{
    if (!object->is_transient || object->returned != NULL || object->granted != NULL)
        return;
    tdelete(object, &objects_by_id, compare_ids);
    LIST_UNLINK(object);
    json_decref(object->state);
    free(object);
}

eidolon_id eidolon_new(const struct eidolon_class *type, json_t *state, struct eidolon_error *error)
{
    return add_object(last_id + 1, type, state, error) == NULL ? 0 : last_id;
}

json_t *eidolon_state(eidolon_id object)
{
    const struct object *found = object_find(object);
    return found == NULL ? NULL : found->state;
}

bool eidolon_delete(eidolon_id object)
{
    struct object *found = object_find(object);
    if (found == NULL || object == EIDOLON_MAIN)
        return false;
    found->is_transient = true;
    end_references(found);
    return true;
}

void registry_clear(void)
{
    while (objects != NULL) {
        objects->is_transient = true;
        end_references(objects);
    }
    main_object = NULL;
    last_id = 0;
}

/* --- References --- */

/* The order ignores the second half of the secret, so the time of a search says nothing of it. */
static int compare_tokens(const void *left, const void *right)
{
    return strncmp(left, right, strlen(left) - SECRET_DIGITS / 2);
}

struct reference *reference_find(const char *token)
{
    struct reference **found = tfind(token, &references_by_token, compare_tokens);
    if (found == NULL)
        return NULL;
    int difference = 0;
    const size_t bytes = strlen(token);
    for (size_t at = bytes - SECRET_DIGITS / 2; at < bytes; at++)
        difference |= token[at] ^ (*found)->token[at];
    return difference == 0 ? *found : NULL;
}

bool reference_permits(const struct reference *reference, const char *name)
{
    if (reference == NULL || !reference->is_limited)
        return true;
    for (size_t at = 0; at < reference->names_bytes; at += strlen(reference->names + at) + 1) {
        if (strcmp(reference->names + at, name) == 0)
            return true;
    }
    return false;
}

struct grant {
    struct object *object;
    struct reference *parent;
    uid_t uid;
    json_t *names;
    bool is_returned;
};

static bool pack_names(const struct grant *grant, char packed[NAMES_BYTES_MAX], size_t *bytes,
                       struct eidolon_error *error)
{
    *bytes = 0;
    if (grant->names == NULL && grant->parent != NULL) {
        *bytes = grant->parent->names_bytes;
        memcpy(packed, grant->parent->names, *bytes);
    }
    if (grant->names != NULL && !json_is_array(grant->names))
        return FAIL(error, EIDOLON_INVALID_PARAMS, "expected an array of names");
    for (size_t at = 0; at < json_array_size(grant->names); at++) {
        const char *name = decode_name(json_array_get(grant->names, at));
        if (name == NULL || name[0] == '_')
            return FAIL(error, EIDOLON_INVALID_PARAMS, "expected an array of public names");
        if (!reference_permits(grant->parent, name))
            return FAIL(error, EIDOLON_DENIED, "this reference does not permit %s", name);
        if (*bytes + strlen(name) >= NAMES_BYTES_MAX)
            return FAIL(error, EIDOLON_LIMIT, "the names exceed %zu bytes", NAMES_BYTES_MAX);
        strcpy(packed + *bytes, name);
        *bytes += strlen(name) + 1;
    }
    return true;
}

static bool add_reference(const struct grant *grant, const char *token, struct eidolon_error *error)
{
    char names[NAMES_BYTES_MAX];
    size_t bytes;
    if (!pack_names(grant, names, &bytes, error))
        return false;
    if (tfind(token, &references_by_token, compare_tokens) != NULL)
        return FAIL(error, EIDOLON_FAILED, "two references have the same token");
    if (references_by_token == NULL)
        tested_mark = ask_withdrawals(WITHDRAWALS_MARK, NULL);
    struct user *user = user_get(grant->uid);
    if (user == NULL)
        return FAIL_MEMORY(error);
    if (user->references >= (user->is_owner ? OWNER_REFERENCES_MAX : USER_REFERENCES_MAX))
        return FAIL(error, EIDOLON_LIMIT, "user %u holds %u references; end some with rpc.release",
                    user->uid, user->references);
    struct reference *made = calloc(1, sizeof *made + bytes);
    if (made != NULL)
        strcpy(made->token, token);
    if (made == NULL || tsearch(made, &references_by_token, compare_tokens) == NULL) {
        free(made);
        user_put(user);
        return FAIL_MEMORY(error);
    }
    user->references++;
    made->user = user;
    made->object = grant->object;
    made->parent = grant->parent;
    made->is_limited = grant->names != NULL || (grant->parent != NULL && grant->parent->is_limited);
    made->is_returned = grant->is_returned;
    made->names_bytes = bytes;
    memcpy(made->names, names, bytes);
    struct reference **list = grant->is_returned ? &made->object->returned : &made->object->granted;
    if (made->parent != NULL)
        list = &made->parent->children;
    LIST_PUSH(list, made);
    return true;
}

static json_t *tagged(const char *token)
{
    return json_pack("{ss}", "$ref", token);
}

static json_t *issue(const struct grant *grant, struct eidolon_error *error)
{
    char token[TOKEN_BYTES];
    if (grant->object == NULL)
        return eidolon_fail(error, EIDOLON_GONE, "the object has been deleted");
    const char *name = server_name(error);
    if (name == NULL)
        return NULL;
    if (!token_random(stpcpy(stpcpy(token, name), "."), SECRET_DIGITS)) {
        error_from_errno(error, "generate", "a token");
        return NULL;
    }
    return add_reference(grant, token, error) ? tagged(token) : NULL;
}

json_t *reference_grant(struct object *object, struct reference *parent, uid_t uid, json_t *names,
                        struct eidolon_error *error)
{
    return issue(&(struct grant){object, parent, uid, names, false}, error);
}

json_t *eidolon_grant(eidolon_id object, const char *const *names, struct eidolon_error *error)
{
    registry_catch_up();
    json_t *array = json_array(), *result = NULL;
    bool ok = array != NULL;
    for (size_t at = 0; ok && names != NULL && names[at] != NULL; at++)
        ok = json_array_append_new(array, json_string(names[at])) == 0;
    if (ok)
        result = reference_grant(object_find(object), NULL, geteuid(), names ? array : NULL, error);
    else
        eidolon_fail(error, EIDOLON_FAILED, "a name is not UTF-8, or memory is short");
    json_decref(array);
    return result;
}

json_t *eidolon_reference(struct eidolon_request *request, eidolon_id object)
{
    if (request->token != NULL && object == request->object)
        return tagged(request->token); /* another one would escape its limit and its revocation */
    struct object *found = object_find(object);
    for (struct reference *at = found == NULL ? NULL : found->returned; at != NULL; at = at->next) {
        if (at->user->uid == request->uid)
            return tagged(at->token);
    }
    return issue(&(struct grant){found, NULL, request->uid, NULL, true}, request->error);
}

json_t *eidolon_reference_new(struct eidolon_request *request, const struct eidolon_class *type,
                              json_t *state)
{
    struct object *object = add_object(last_id + 1, type, state, request->error);
    if (object == NULL)
        return NULL;
    object->is_transient = true;
    json_t *reference = eidolon_reference(request, object->id);
    collect(object);
    return reference;
}

/* Without recursion: a caller chooses the depth. */
static size_t free_tree(struct reference *top)
{
    size_t count = 0;
    for (struct reference *at = top, *above = top->parent; at != above; count++) {
        while (at->children != NULL)
            at = at->children;
        struct reference *leaf = at;
        at = leaf->parent;
        tdelete(leaf, &references_by_token, compare_tokens);
        LIST_UNLINK(leaf);
        leaf->user->references--;
        user_put(leaf->user);
        free(leaf);
    }
    return count;
}

void reference_release(struct reference *reference, const struct user *user)
{
    struct object *object = reference->object;
    if (!reference->is_returned || user != reference->user)
        (void)ask_withdrawals(WITHDRAWALS_ADD, reference->token);
    free_tree(reference);
    collect(object);
}

static size_t end_references(struct object *object)
{
    size_t count = 0;
    while (object->returned != NULL)
        count += free_tree(object->returned);
    while (object->granted != NULL)
        count += free_tree(object->granted);
    collect(object);
    return count;
}

/* The next one that was not granted through `at`. */
static struct reference *next_beside(const struct reference *at)
{
    while (at->next == NULL && at->parent != NULL)
        at = at->parent;
    return at->next;
}

/* Parents come before their children. */
static struct reference *next_in_preorder(const struct reference *at)
{
    return at->children != NULL ? at->children : next_beside(at);
}

size_t eidolon_revoke(eidolon_id object)
{
    struct object *found = object_find(object);
    if (found == NULL)
        return 0;
    for (const struct reference *at = found->returned; at != NULL; at = at->next)
        (void)ask_withdrawals(WITHDRAWALS_ADD, at->token);
    for (const struct reference *at = found->granted; at != NULL; at = at->next)
        (void)ask_withdrawals(WITHDRAWALS_ADD, at->token);
    return end_references(found);
}

static void end_withdrawn(struct reference *first)
{
    for (struct reference *at = first, *next; at != NULL; at = next) {
        const bool must_end = ask_withdrawals(WITHDRAWALS_TEST, at->token) == 1;
        next = must_end ? next_beside(at) : next_in_preorder(at);
        if (must_end)
            free_tree(at);
    }
}

static void end_all_withdrawn(void)
{
    for (struct object *object = objects, *next; object != NULL; object = next) {
        next = object->next;
        end_withdrawn(object->returned);
        end_withdrawn(object->granted);
        collect(object);
    }
}

void registry_catch_up(void)
{
    const int mark = references_by_token == NULL ? -1 : ask_withdrawals(WITHDRAWALS_MARK, NULL);
    if (mark >= 0 && mark != tested_mark) {
        end_all_withdrawn();
        tested_mark = mark;
    }
}

/* --- Handover --- */

static json_t *export_names(const struct reference *reference)
{
    json_t *names = reference->is_limited ? json_array() : json_null();
    for (size_t at = 0; at < reference->names_bytes; at += strlen(reference->names + at) + 1) {
        if (json_array_append_new(names, json_string(reference->names + at)) != 0) {
            json_decref(names);
            return NULL;
        }
    }
    return names;
}

static bool export_references(const struct reference *first, bool are_returned, json_t *rows)
{
    for (const struct reference *at = first; at != NULL; at = next_in_preorder(at)) {
        json_t *row = json_pack("[sIIos?b]", at->token, at->object->id, (json_int_t)at->user->uid,
                                export_names(at), at->parent == NULL ? NULL : at->parent->token,
                                are_returned && at->parent == NULL);
        if (json_array_append_new(rows, row) != 0)
            return false;
    }
    return true;
}

json_t *registry_export(void)
{
    registry_catch_up();
    json_t *all = json_pack("{sO ss sI s[] s[]}", "state", main_object->state, "class",
                            main_object->type->name, "last_id", last_id, "objects", "references");
    json_t *rows = json_object_get(all, "objects"),
           *references = json_object_get(all, "references");
    for (const struct object *at = objects; at != NULL; at = at->next) {
        bool ok = export_references(at->returned, true, references) &&
                  export_references(at->granted, false, references);
        if (ok && at != main_object) {
            json_t *row = json_pack("[IsOb]", at->id, at->type->name, at->state, at->is_transient);
            ok = json_array_append_new(rows, row) == 0;
        }
        if (!ok) {
            json_decref(all);
            return NULL;
        }
    }
    return all;
}

static struct object *adopt(eidolon_id id, const struct eidolon_class *type, json_t *state,
                            bool upgrades, struct eidolon_error *error)
{
    if (type->upgrade == NULL || !upgrades)
        return add_object(id, type, json_incref(state), error);
    eidolon_fail(error, EIDOLON_FAILED, "the upgrade of a %s failed", type->name);
    json_t *upgraded = type->upgrade(state, error);
    return upgraded == NULL ? NULL : add_object(id, type, upgraded, error);
}

static bool import_object(json_t *row, const struct eidolon_server *server, bool upgrades,
                          struct eidolon_error *error)
{
    eidolon_id id;
    const char *name;
    json_t *state;
    int is_transient;
    if (json_unpack(row, "[Isob]", &id, &name, &state, &is_transient) != 0 || id <= 0 ||
        object_find(id) != NULL)
        return FAIL(error, EIDOLON_FAILED, "the old server sent an invalid object");
    const struct eidolon_class *type = server->type, *const *other = server->other_types;
    while (type != NULL && strcmp(type->name, name) != 0)
        type = other == NULL ? NULL : *other++;
    if (type == NULL)
        return FAIL(error, EIDOLON_FAILED, "it has objects of class %s; add that to other_types",
                    name);
    struct object *object = adopt(id, type, state, upgrades, error);
    if (object != NULL)
        object->is_transient = is_transient;
    return object != NULL;
}

static bool import_reference(json_t *row, struct eidolon_error *error)
{
    const char *token;
    json_int_t id, uid;
    json_t *names, *parent;
    int is_returned;
    if (json_unpack(row, "[sIIoob]", &token, &id, &uid, &names, &parent, &is_returned) == 0) {
        struct grant grant = {object_find(id), NULL, (uid_t)uid, json_is_null(names) ? NULL : names,
                              is_returned};
        if (token_is_valid(decode_name(parent)))
            grant.parent = reference_find(decode_name(parent));
        if (token_is_valid(token) && grant.object != NULL &&
            (grant.parent == NULL ? json_is_null(parent) : grant.parent->object == grant.object))
            return add_reference(&grant, token, error);
    }
    return FAIL(error, EIDOLON_FAILED, "the old server sent an invalid reference");
}

bool registry_import(json_t *handover, const struct eidolon_server *server, bool upgrades,
                     struct eidolon_error *error)
{
    json_t *state, *rows = NULL, *references = NULL;
    const char *name = server->type->name;
    last_id = EIDOLON_MAIN; /* an upgrade may create objects */
    if (json_unpack(handover, "{so s?s s?I s?o s?o}", "state", &state, "class", &name, "last_id",
                    &last_id, "objects", &rows, "references", &references) != 0)
        return FAIL(error, EIDOLON_FAILED, "the old server sent no state");
    if (strcmp(name, server->type->name) != 0)
        return FAIL(error, EIDOLON_FAILED, "its class is %s, not %s", name, server->type->name);
    bool ok = adopt(EIDOLON_MAIN, server->type, state, upgrades, error) != NULL;
    for (size_t at = 0; ok && at < json_array_size(rows); at++)
        ok = import_object(json_array_get(rows, at), server, upgrades, error);
    for (size_t at = 0; ok && at < json_array_size(references); at++)
        ok = import_reference(json_array_get(references, at), error);
    if (ok)
        end_all_withdrawn(); /* since they were saved */
    return ok;
}
