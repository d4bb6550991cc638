/* The format of a node's bundle, which cluster-sim/command/disks/bundle.h describes. Shared by the
 * command and the built-in agent. */
#ifndef EIDOLON_REPLICATE_AGENT_BUNDLE_FORMAT_H
#define EIDOLON_REPLICATE_AGENT_BUNDLE_FORMAT_H

#include "include/disk/format.h"

#define BUNDLE_HEADING "eidolon-node "

enum bundle_part {
    BUNDLE_CLUSTER,
    BUNDLE_BOOT_CONFIGURATION,
    BUNDLE_FIRST_DISK,  /* may be missing: 0 bytes */
    BUNDLE_FIRST_WORLD, /* optional too; requires the first disk */
    BUNDLE_KERNEL,
    BUNDLE_PARTS,
};

enum { BUNDLE_CHECKSUM_BYTES = 16, BUNDLE_HEADER_BYTES_MAX = 512 };

extern const char *const bundle_part_names[BUNDLE_PARTS];

struct bundle_header {
    unsigned node;
    uint64_t part_bytes[BUNDLE_PARTS]; /* each at most DISK_BYTES_MAX */
    size_t bytes;                      /* with the empty line */
    size_t checked_bytes;              /* those that the checksum covers */
    uint8_t checksum[BUNDLE_CHECKSUM_BYTES];
};

/* BUNDLE_FIRST_WORLD consists of these, in ascending order, from the log's offset on. */
struct first_world_block {
    uint64_t number; /* of the disk */
    uint8_t content[DISK_BLOCK_BYTES];
};

static_assert(sizeof(struct first_world_block) == 4104, "layout of the file");

/* Parse the header at the start of the untrusted `data`. False: it is incomplete, damaged or of a
 * later version. */
bool bundle_header_parse(const void *data, size_t bytes, struct bundle_header *header);

#endif
