/* How edits on the workstation reach a writable bind mount (container_store.h).
 *
 * A file's STATE is "MODE UID GID CHECKSUM", all in hexadecimal. The mode includes the type, and is
 * 0 if there is no file. The checksum is that of a regular file's content or of a symbolic link's
 * text, and otherwise 0. A PATH is empty for the bind itself, and otherwise begins with a slash.
 * Each record ends with NUL.
 *
 *   copied/KEY                records "+STATE:PATH"; with `-` if the workstation no longer has it
 *   incoming/edits/KEY/list   records "STATE STATE:PATH": before and now, parents first
 *   incoming/edits/KEY/N      the file of record N, from 0, if its type or checksum has changed */
#ifndef EIDOLON_CONTAINER_EDITS_H
#define EIDOLON_CONTAINER_EDITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#define CONTAINER_FILE_STATE "%x %x %x %llx"
#define CONTAINER_CHECKSUM_START 0xcbf29ce484222325ull

struct container_file_state {
    unsigned mode, uid, gid;
    unsigned long long checksum;
};

/* FNV-1a. It detects changes, not forgeries. */
static inline unsigned long long container_checksum(unsigned long long sum, const void *data,
                                                    size_t bytes)
{
    for (size_t at = 0; at < bytes; at++) {
        sum = (sum ^ ((const uint8_t *)data)[at]) * 0x100000001b3ull;
    }
    return sum;
}

static inline bool container_same_content(const struct container_file_state *one,
                                          const struct container_file_state *other)
{
    return (one->mode & S_IFMT) == (other->mode & S_IFMT) && one->checksum == other->checksum;
}

enum container_edit {
    CONTAINER_EDIT_NONE,     /* the workstation has not changed it, or the world has that content */
    CONTAINER_EDIT_REPLACES, /* only the workstation has changed it */
    CONTAINER_EDIT_CONFLICTS, /* both have, or it was never copied */
};

/* `before` was last copied, the workstation has `after`, and the world `found`. `run` uses it too. */
static inline enum container_edit container_compare(const struct container_file_state *before,
                                                    const struct container_file_state *after,
                                                    const struct container_file_state *found)
{
    if (container_same_content(before, after) || container_same_content(found, after)) {
        return CONTAINER_EDIT_NONE;
    }
    return container_same_content(found, before) ? CONTAINER_EDIT_REPLACES
                                                 : CONTAINER_EDIT_CONFLICTS;
}

#endif
