/* A directory of incremental backups (format.h): its key, its lock, and access to its files.
 *
 * 1. A file gets its name when it is complete and durable, and is never modified.
 * 2. A root is written after its packs, and deleted before them.
 * 3. Only the holder of the exclusive lock deletes a finished backup or a pack.
 *
 * In this directory, functions that return an outcome have reported their failure, and lack of
 * memory ends the command, which is as harmless as a kill. */
#ifndef EIDOLON_COMMAND_REPOSITORY_REPOSITORY_H
#define EIDOLON_COMMAND_REPOSITORY_REPOSITORY_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "cluster-sim/command/backup/repository/format.h"
#include "cluster-sim/command/base/outcome.h"

enum { REPOSITORY_NAME_BYTES = 64 }; /* of a path below the directory */
enum { REPOSITORY_KEYS_MAX = 256 }; /* one for each repository that was copied into the directory */

#define REPOSITORY_PRUNED "pruned" /* format.h */

enum repository_use {
    REPOSITORY_READ,  /* shared lock, or none on a read-only medium */
    REPOSITORY_ADD,   /* shared lock; an absent or empty directory becomes a repository */
    REPOSITORY_PRUNE, /* exclusive lock */
};

struct repository {
    char path[PATH_MAX - 2 * REPOSITORY_NAME_BYTES]; /* absolute */
    char shown[PATH_MAX];                            /* as the user wrote it, quoted for a shell */
    enum repository_use use;
    bool is_new;
    int lock;
    struct repository_key keys[REPOSITORY_KEYS_MAX]; /* new files get the first */
    unsigned key_count;
    bool lacks_key; /* a key file does not open, so what fails to verify may be intact */
    uint64_t read_bytes, written_bytes, deleted_bytes;
    struct catalog_entry *backups; /* catalog.h; oldest first */
    size_t backup_count;
    struct pack_table *packs; /* packs.h */
};

/* Does the directory have any part of a repository? */
bool repository_is_at(const char *path);
bool repository_has_key(const char *path);

/* Check `path` before a passphrase is asked for, and set `is_new`. Changes nothing. Call
 * repository_close, also after a failure. */
MUST_CHECK enum outcome repository_locate(struct repository *repository, const char *path,
                                          const char *shown, enum repository_use use);
/* Wait for the lock, and list the backups and packs. Call secrets_prepare first. */
MUST_CHECK enum outcome repository_open(struct repository *repository, const char *passphrase);
/* For a long run: keep only the keys; then lock it and list it again, once or more. */
void repository_unlock(struct repository *repository);
MUST_CHECK enum outcome repository_relock(struct repository *repository, enum repository_use use);
void repository_close(struct repository *repository);

/* --- For the modules of this directory. A `name` is relative to the repository. --- */

/* Returns `path`. */
const char *repository_path(const struct repository *repository, const char *name,
                            char path[PATH_MAX]);
/* Atomic and durable; creates the directories above it. */
MUST_CHECK enum outcome repository_write(struct repository *repository, const char *name,
                                         const void *data, size_t bytes);
/* The same, but silent. Returns 0 or an errno value. */
MUST_CHECK int repository_try_write(const struct repository *repository, const char *name,
                                    const void *data, size_t bytes);
/* The file need not exist. Not durable before repository_sync. */
MUST_CHECK enum outcome repository_delete(struct repository *repository, const char *name);
/* Flush the directory that has `name`, if it exists. */
MUST_CHECK enum outcome repository_sync(const struct repository *repository, const char *name);

/* A directory in which files are written and deleted must not lead elsewhere. */
MUST_CHECK enum outcome repository_refuse_link(const struct repository *repository,
                                               const char *name);
/* Visit each entry of `directory`, which need not exist. */
typedef enum outcome repository_visit_fn(struct repository *repository, const char *name);
MUST_CHECK enum outcome repository_list(struct repository *repository, const char *directory,
                                        repository_visit_fn *visit);

/* `box` has REPOSITORY_BOX_BYTES more than the `bytes` of `plain`. False: it does not verify. */
void repository_box(const uint8_t key[32], struct blob_address address, const void *plain,
                    size_t bytes, uint8_t *box);
MUST_CHECK bool repository_unbox(const uint8_t key[32], struct blob_address address,
                                 const uint8_t *box, size_t bytes, void *plain);

void repository_random(void *buffer, size_t bytes);

/* Returns the result of an allocation, unless it is NULL. */
__attribute__((returns_nonnull)) void *repository_need(void *memory);

#endif
