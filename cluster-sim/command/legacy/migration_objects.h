/* The objects of one world, brought out of it and into another: the data of `eidolon world renew`.
 *
 * In both worlds a Python source does the work, given to it as `exec` does: migration_out.py tells what
 * there is, migration_in.py makes it again, and has the format. What was told is kept in a file, so the
 * worlds need no memory for it, and this process 32 bytes for each object.
 *
 * Everything that hangs from `root` or from a name of a session comes along, shared parts once.
 * What cannot (a socket, a generator that runs) is None in the new world and in the list. */
#ifndef EIDOLON_COMMAND_LEGACY_MIGRATION_OBJECTS_H
#define EIDOLON_COMMAND_LEGACY_MIGRATION_OBJECTS_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "cluster-sim/command/state/cluster.h"

struct migration_object {
    uint64_t key;    /* by which the old world knows it */
    uint64_t at;     /* its line in the file */
    uint32_t parent; /* in which it was found first; itself: a beginning */
    char kind;       /* 0: not told yet */
    char made;       /* in the new world */
};

enum { MIGRATION_SESSIONS_MAX = 64 };

struct migration_objects {
    FILE *file;       /* a line for each object, in the order of `list` */
    const char *text; /* the same, mapped once all is there */
    uint64_t bytes;
    struct migration_object *list;
    uint32_t count, room;
    uint32_t *table; /* places by hash of keys; 0: free, else number + 1 */
    uint32_t table_room;
    uint32_t left_out;
    unsigned sessions;
    char names[MIGRATION_SESSIONS_MAX][COMMAND_SESSION_NAME_BYTES_MAX + 1]; /* empty: left out */
};

enum migration_read {
    /* All, for carry/carry.h: a function tells the text of its file, too. */
    MIGRATION_READ_WITH_SOURCES,
    /* Programs go on meanwhile, so contents are left out: all that counts is what cannot come along. */
    MIGRATION_READ_RUNNING,
    /* Sessions lose their names first, and those to which nothing refers are not among `names`: so
     * the other world keeps all that its sessions have. */
    MIGRATION_READ_ROOT,
};

/* Tell apart what hangs from a world's root. FAILED: said. */
MUST_CHECK enum outcome migration_objects_read(const struct cluster *cluster,
                                               enum migration_read how,
                                               struct migration_objects *objects);

/* List on stderr what cannot come along, at most `most` of them, each by its place. */
void migration_objects_report(const struct migration_objects *objects, unsigned most);

/* One line of such a list. */
void migration_objects_report_one(const struct migration_objects *objects, uint32_t number,
                                  const char *what, size_t bytes);

/* Make all of them in the world of `cluster`, which has nothing yet. FAILED: said. */
MUST_CHECK enum outcome migration_objects_write(const struct cluster *cluster,
                                                struct migration_objects *objects);

void migration_objects_free(struct migration_objects *objects);

/* Run `source` in a session of the world; what it prints goes to stderr. Not OK: said, and if the
 * world raised an exception, `failure` stands before that. */
MUST_CHECK enum outcome migration_ask(const struct cluster *cluster, const char *session,
                                      const char *source, const char *failure);

#endif
