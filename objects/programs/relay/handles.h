/* A handle stands for a reference of the granting cluster, whose token never leaves that cluster.
 *
 * It has 32 hexadecimal digits: a keyed digest of the token, then a MAC of that under the grant's
 * digest. The MAC lets the linking side reject a guess without a table or a call. The granting side
 * keeps the symbolic link STORE/handles/GRANT/HANDLE, whose content is the token. */
#ifndef OBJECTS_PROGRAMS_RELAY_HANDLES_H
#define OBJECTS_PROGRAMS_RELAY_HANDLES_H

#include <jansson.h>
#include <stdbool.h>

#include "objects/programs/relay/format.h"

enum { HANDLE_DIGITS = 32 };

/* Those of one grant. */
struct handles {
    char grant[RELAY_ID_DIGITS + 1];
    uint8_t digest[DIGEST_BYTES]; /* of the grant's secret */
    unsigned count;
};

/* Sets `grant` and `count` from `digest`. */
void handles_open(struct handles *handles);
void handles_remove_all(struct handles *handles);
/* False: there is no such handle. */
bool handles_remove(struct handles *handles, const char *handle);

/* For message_translate, with a struct handles: replace a token by its handle, and the reverse. */
bool handles_export(void *context, json_t *string);
bool handles_import(void *context, json_t *string);

bool handle_is_authentic(const uint8_t digest[DIGEST_BYTES], const char *handle);

#endif
