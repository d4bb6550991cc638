/* Reads a backup of either kind: a file or pipe, or one in a repository. Failures are reported. */
#ifndef EIDOLON_COMMAND_BACKUP_BACKUP_INPUT_H
#define EIDOLON_COMMAND_BACKUP_BACKUP_INPUT_H

#include "cluster-sim/command/backup/follow/replay.h"
#include "cluster-sim/command/backup/repository/catalog.h"
#include "cluster-sim/command/backup/repository/tree.h"
#include "cluster-sim/command/disks/backup_content.h"
#include "cluster-sim/command/disks/encrypted_file.h"

struct backup_input {
    /* The caller sets these seven, and zeros the rest. */
    const char *file;            /* `-`: standard input */
    const char *passphrase_file; /* NULL: ask */
    const char *id;              /* in a repository; NULL: its newest backup */
    const char *at;              /* a time there; NULL: the newest state, or that of `id` */
    const char *consequence;     /* appended to messages about damage */
    bool is_newest;              /* `id` only names the cluster whose newest state is wanted */
    replay_await *await_file;    /* NULL: no file of the repository is on its way */

    struct backup_content content;
    int descriptor;
    struct encrypted_reader *reader;
    struct repository repository;
    struct catalog_entry *entry; /* NULL for a file */
    struct tree_walk walk;
    struct replay replay;
    uint32_t next_page, stored_page; /* the walk is ahead if `has_stored` */
    bool has_stored;
    uint8_t stored[REPOSITORY_PAGE_BYTES];
};

bool backup_input_is_directory(const char *file);

/* Read `content`. Call backup_input_close, also after a failure. */
MUST_CHECK enum outcome backup_input_open(struct backup_input *input);
/* The next page, in ascending order. EMPTY: there are no more. Errors are not reported. */
MUST_CHECK enum status backup_input_next(struct backup_input *input, uint32_t *page,
                                         uint8_t content[REPOSITORY_PAGE_BYTES]);
/* Report such an error, or CORRUPT for a wrong digest. OK for STATUS_OK. */
enum outcome backup_input_refuse(struct backup_input *input, enum status status);
void backup_input_close(struct backup_input *input);

/* passphrase_get, then secrets_prepare. */
MUST_CHECK enum outcome backup_get_passphrase(const char *file, bool twice,
                                              char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX]);
/* Get the passphrase of a located repository, and open it. */
MUST_CHECK enum outcome backup_unlock_repository(struct repository *repository,
                                                 const char *passphrase_file);
/* All of `content` but its list of pages, checked against the root. */
MUST_CHECK enum outcome backup_read_head(struct repository *repository,
                                         const struct catalog_entry *entry,
                                         struct backup_content *content);

#endif
