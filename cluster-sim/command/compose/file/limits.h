/* Every bound of the Compose reader, with its reason. docs/compose-file.md lists them for users. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_LIMITS_H
#define EIDOLON_COMMAND_COMPOSE_FILE_LIMITS_H

#include <assert.h>

enum {
    PROJECT_FILE_BYTES_MAX = 1 << 20, /* far above files that people maintain */
    /* All that the reader reads and builds. Aliases, variables and `extends` count at each use. */
    PROJECT_EXPANDED_BYTES_MAX = 32 << 20,
    PROJECT_DEPTH_MAX = 32,       /* of collections, ${...} and `extends`: bounds all recursion */
    PROJECT_ENTRIES_MAX = 1024,   /* of a collection, and anchors of a file: searches are linear */
    PROJECT_SERVICES_MAX = 128,   /* each takes at least three of a world's 512 processes */
    PROJECT_PORTS_MAX = 256,      /* with ranges expanded: as many as a world can publish */
    PROJECT_NAME_BYTES_MAX = 128, /* of a service or volume: part of a file name */
    PROJECT_DNS_NAME_BYTES_MAX = 253, /* RFC 1035 */
    PROJECT_UTS_NAME_BYTES_MAX = 64,  /* sethostname(2) */
    PROJECT_MESSAGES_MAX = 200,       /* errors, and as many notices */
    PROJECT_MESSAGE_BYTES_MAX = 1024, /* a longer one is truncated */
};

static_assert(PROJECT_EXPANDED_BYTES_MAX >= 8 * PROJECT_FILE_BYTES_MAX, "the largest file fits");

#endif
