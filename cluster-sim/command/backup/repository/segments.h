/* The files of segments (format.h). A backup *owns* those of its stream from its `first_segment` up
 * to that of the next one. */
#ifndef EIDOLON_COMMAND_REPOSITORY_SEGMENTS_H
#define EIDOLON_COMMAND_REPOSITORY_SEGMENTS_H

#include "cluster-sim/command/backup/repository/catalog.h"

const char *segments_name(uint64_t stream, uint32_t number, char name[REPOSITORY_NAME_BYTES]);

/* `plain`: a struct segment_head and its items. Needs no lock. */
MUST_CHECK enum outcome segments_write(struct repository *repository, uint64_t stream,
                                       uint32_t number, const void *plain, size_t bytes);

struct segment {
    struct segment_head head;
    uint8_t *items; /* the caller frees them */
    size_t item_bytes;
};

/* False: it is missing or damaged. Not reported. */
MUST_CHECK bool segments_read(struct repository *repository, uint64_t stream, uint32_t number,
                              struct segment *out);

/* Set `segment_count` and `lacks_segment` of all backups, by the names of the files. */
MUST_CHECK enum outcome segments_survey(struct repository *repository);
/* After that: read the last of a backup's segments, or all. Sets `until_ms`, and cuts the count at
 * a damaged one. */
void segments_check(struct repository *repository, struct catalog_entry *entry, bool reads_all);

/* Delete those that unwanted backups own, and those without an owner after an hour. */
MUST_CHECK enum outcome segments_prune(struct repository *repository);

#endif
