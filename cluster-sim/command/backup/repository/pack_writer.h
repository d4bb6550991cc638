/* Builds one pack at a time in memory (33 MiB), and writes it. */
#ifndef EIDOLON_COMMAND_REPOSITORY_PACK_WRITER_H
#define EIDOLON_COMMAND_REPOSITORY_PACK_WRITER_H

#include "cluster-sim/command/backup/repository/packs.h"

struct pack_writer;

/* For the packs of `run`, which must be new, as addresses are nonces. 0: only for rewriting. */
struct pack_writer *pack_writer_create(struct repository *repository, uint64_t run);
void pack_writer_free(struct pack_writer *writer);

/* Add a page or a tree node. The pack must have fewer than PACK_BLOBS_MAX blobs. */
struct blob_address pack_writer_add(struct pack_writer *writer, const void *content, size_t bytes);
uint32_t pack_writer_count(const struct pack_writer *writer);
/* Write the pack unless it is empty, and begin the next. */
MUST_CHECK enum outcome pack_writer_flush(struct pack_writer *writer);
/* Begin the next pack without writing this one. */
void pack_writer_discard(struct pack_writer *writer);

/* Verify the `used` blobs of `pack`, and give it a file that has only those. The former file
 * stays. DEGRADED, not reported: one of them is damaged, and nothing was written. */
MUST_CHECK enum outcome pack_writer_rewrite(struct pack_writer *writer, struct pack *pack);

#endif
