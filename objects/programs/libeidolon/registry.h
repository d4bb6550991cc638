/* The objects of the server, the references to them, and what each user holds. A method can end
 * any object or reference, so nobody keeps a pointer to one across a method. */
#ifndef OBJECTS_LIBEIDOLON_REGISTRY_H
#define OBJECTS_LIBEIDOLON_REGISTRY_H

#include "objects/programs/libeidolon/eidolon.h"
#include "objects/programs/libeidolon/token.h"

struct user {
    uid_t uid;
    bool is_owner; /* root, or the server's user */
    unsigned connections, references;
    size_t buffered_bytes;
    struct user *next;
};

struct object {
    eidolon_id id; /* first: the key */
    const struct eidolon_class *type;
    json_t *state;
    bool is_transient;          /* it ends with its last reference */
    struct reference *returned; /* one for each user */
    struct reference *granted;  /* those without a parent */
    struct object *next, **link;
};

struct reference {
    char token[TOKEN_BYTES]; /* first: the key */
    struct object *object;
    struct user *user;
    struct reference *parent, *children;
    struct reference *next, **link;
    bool is_limited;
    bool is_returned; /* false: it is a grant */
    size_t names_bytes;
    char names[]; /* each with its terminator */
};

/* Finds or adds a user. NULL if memory is short. */
struct user *user_get(uid_t uid);
/* Frees a user who holds nothing. */
void user_put(struct user *user);

struct object *object_find(eidolon_id id);

/* `token` has a valid syntax. */
struct reference *reference_find(const char *token);

/* NULL stands for the object's path, which permits everything. */
bool reference_permits(const struct reference *reference, const char *name);

/* A new reference that counts for `uid`. With NULL for `names` it has the limit of `parent`. */
json_t *reference_grant(struct object *object, struct reference *parent, uid_t uid, json_t *names,
                        struct eidolon_error *error);

/* Ends it, and those granted through it. Unless `user` only gives up a reference that was returned
 * to it, no rewind brings it back. */
void reference_release(struct reference *reference, const struct user *user);

/* Ends the references that a rewind has brought back (include/world/withdrawals.h). */
void registry_catch_up(void);

/* The result of rpc.handover, without `server`. NULL if memory is short. */
json_t *registry_export(void);

/* Fills an empty registry from that. `upgrades`: by the classes' functions. Call registry_clear
 * after a failure. */
bool registry_import(json_t *handover, const struct eidolon_server *server, bool upgrades,
                     struct eidolon_error *error);

void registry_clear(void);

#endif
