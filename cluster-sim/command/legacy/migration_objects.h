/* Exports the objects of a MicroPython world and imports them into another, for `world renew`.
 *
 * Python scripts do the work, sent as by `exec`: migration_out.py exports, and migration_in.py
 * imports and documents the format. The export is kept in a file, so the worlds need no memory for
 * it, and this process 32 bytes for each object.
 *
 * All objects reachable from `root` or a session's variables migrate, shared ones once. Those that
 * cannot (a socket, a running generator) become None and are listed. */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_OBJECTS_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_OBJECTS_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "cluster-sim/command/state/cluster.h"

struct migration_object {
    uint64_t key;    /* its id in the old world */
    uint64_t at;     /* offset of its line in the file */
    uint32_t parent; /* the first object found to refer to it; itself for a root */
    char kind;       /* 0: not exported yet */
    char made;       /* in the new world */
};

enum { MIGRATION_SESSIONS_MAX = 64 };

struct migration_objects {
    FILE *file;       /* a line for each object, in the order of `list` */
    const char *text; /* that file, mapped once it is complete */
    uint64_t bytes;
    struct migration_object *list;
    uint32_t count, room;
    uint32_t *table; /* hash table by key; 0: free, else index + 1 */
    uint32_t table_room;
    uint32_t left_out;
    unsigned sessions;
    char names[MIGRATION_SESSIONS_MAX][COMMAND_SESSION_NAME_BYTES_MAX + 1]; /* empty: left out */
};

enum migration_read {
    /* Everything, for carry/carry.h, including the source files of functions. */
    MIGRATION_READ_WITH_SOURCES,
    /* Only find what cannot migrate. Programs keep running, so contents are omitted. */
    MIGRATION_READ_RUNNING,
    /* Clear the sessions' variables first, and omit unreferenced sessions from `names`, so that the
     * importing world's sessions keep their state. */
    MIGRATION_READ_ROOT,
};

/* Export the world's object graph. FAILED: reported. */
MUST_CHECK enum outcome migration_objects_read(const struct cluster *cluster,
                                               enum migration_read how,
                                               struct migration_objects *objects);

/* List on stderr the paths of up to `most` objects that cannot migrate. */
void migration_objects_report(const struct migration_objects *objects, unsigned most);

/* One line of such a list. */
void migration_objects_report_one(const struct migration_objects *objects, uint32_t number,
                                  const char *what, size_t bytes);

/* Import all objects into the empty world of `cluster`. FAILED: reported. */
MUST_CHECK enum outcome migration_objects_write(const struct cluster *cluster,
                                                struct migration_objects *objects);

void migration_objects_free(struct migration_objects *objects);

/* Run `source` in a session of the world, with its output on stderr. Failures are reported;
 * `failure` is the prefix for an exception. */
MUST_CHECK enum outcome migration_ask(const struct cluster *cluster, const char *session,
                                      const char *source, const char *failure);

#endif
