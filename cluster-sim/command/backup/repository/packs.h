/* The table of a repository's packs, and reading their blobs.
 *
 * An address names its pack, so there is no index of all blobs: memory is one struct pack for each
 * file. A pack may have several files, after an interrupted prune or in a copy from which nothing
 * is deleted. The largest complete one counts, as it has all blobs of the others. */
#ifndef EIDOLON_COMMAND_REPOSITORY_PACKS_H
#define EIDOLON_COMMAND_REPOSITORY_PACKS_H

#include <zstd.h>

#include "cluster-sim/command/backup/repository/repository.h"

enum {
    PACKS_OPEN_MAX = 128, /* descriptors; well below the usual limit of 1024 */
    PACK_EXTENTS_OFFSET = REPOSITORY_BOX_BYTES + sizeof(struct pack_header),
};

struct pack {
    uint64_t run;
    uint32_t number;
    uint32_t bytes;    /* as its name says; 0: it has no file */
    const char *fault; /* the first that this command has found, as in "is missing"; or NULL */
    int error;         /* the errno value of that fault, or 0 */
    bool is_flagged;   /* it has a file in damaged/ */
    bool is_truncated, has_other_files, is_loaded;
    unsigned key; /* in the repository's `keys`; known once it is loaded */
    uint8_t nonce[REPOSITORY_NONCE_BYTES];
    struct pack_header header;
    /* For check.h: blobs that are needed, and nodes whose whole subtree is. */
    uint64_t used[PACK_BLOBS_MAX / 64], walked[PACK_BLOBS_MAX / 64];
};

struct pack_table {
    struct pack **all; /* by run and number */
    size_t count;
    ZSTD_DCtx *decompressor;
    struct open_pack {
        const struct pack *pack;
        int descriptor;
    } open[PACKS_OPEN_MAX];
};

static inline bool blob_set_has(const uint64_t *set, uint32_t blob)
{
    return (set[blob / 64] >> blob % 64 & 1) != 0;
}

static inline void blob_set_add(uint64_t *set, uint32_t blob)
{
    set[blob / 64] |= 1ull << blob % 64;
}

/* How many of its blobs are below `end`. */
uint32_t blob_set_count(const uint64_t *set, uint32_t end);

/* For repository_open and repository_close. */
MUST_CHECK enum outcome packs_load(struct repository *repository);
void packs_free(struct pack_table *table);

/* The pack of `address`; one without a file is added if there is none. Reads nothing. */
struct pack *packs_get(struct repository *repository, struct blob_address address);
/* Read `pack->header`, once. If that fails it has a fault, and no blobs. */
void packs_load_header(struct repository *repository, struct pack *pack);
/* Its file has `bytes` from now on, and no fault. Closes the former one. */
void packs_set_file(struct repository *repository, struct pack *pack, uint32_t bytes);

/* Is the blob there, in a pack without known damage? Reads only the pack's header. */
MUST_CHECK bool packs_is_sound(struct repository *repository, struct blob_address address);
/* The verified content of a blob, which must have `bytes`. False: its pack has a fault now. */
MUST_CHECK bool packs_read(struct repository *repository, struct blob_address address,
                           void *content, size_t bytes);
/* The verified blob as it is stored. Returns its size; 0: its pack has a fault now. */
MUST_CHECK uint32_t packs_read_stored(struct repository *repository, struct blob_address address,
                                      uint8_t stored[BLOB_BYTES_MAX], size_t *content_bytes);
/* The unverified extents of all its blobs. False: it has a fault now. */
MUST_CHECK bool packs_read_extents(struct repository *repository, struct pack *pack,
                                   struct pack_extent extents[PACK_BLOBS_MAX]);
/* Note that a blob is not what its parent says. Returns false. */
bool packs_reject(struct repository *repository, struct blob_address address);

/* The last blob of the last readable pack of `run`. Run 0: there is none. */
struct blob_address packs_last_blob(struct repository *repository, uint64_t run);

/* Name the packs with a fault on stderr, and flag them for later backups. Returns their number. */
size_t packs_report(struct repository *repository);
MUST_CHECK enum outcome packs_unflag(struct repository *repository, struct pack *pack);

/* The name of a pack's file of `bytes`, and the reverse. False: it is no such name. */
const char *packs_name(struct blob_address address, uint32_t bytes,
                       char name[REPOSITORY_NAME_BYTES]);
MUST_CHECK bool packs_parse_name(const char *name, struct blob_address *address, uint32_t *bytes);
/* Visit all files in the directories of packs. */
MUST_CHECK enum outcome packs_list(struct repository *repository, repository_visit_fn *visit);

static inline struct blob_address pack_address(const struct pack *pack, uint32_t blob)
{
    return (struct blob_address){pack->run, pack->number, blob};
}

#endif
