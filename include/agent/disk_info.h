/* A description of one of a machine's disks. Produced by drivers/disk/disk_select.h, for the
 * installer and the self-check. */
#ifndef EIDOLON_DISK_INFO_H
#define EIDOLON_DISK_INFO_H

#include <stdbool.h>
#include <stdint.h>

enum { DISK_NAME_BYTES = 48 };

enum disk_holds {
    DISK_HOLDS_NOTHING,    /* zeros in the first MiB and at the end */
    DISK_HOLDS_UNFINISHED, /* an interrupted installation, which has never booted */
    DISK_HOLDS_NODE,       /* an Eidolon node's data */
    DISK_HOLDS_OTHER,
    DISK_HOLDS_UNKNOWN, /* it cannot be read */
};

enum disk_health { DISK_HEALTH_UNKNOWN, DISK_HEALTH_GOOD, DISK_HEALTH_FAILING };

struct disk_info {
    unsigned id; /* for disk_open */
    /* Printable ASCII. Only `model` has spaces, and only it can be empty. */
    char driver[16];
    char model[DISK_NAME_BYTES];
    char serial[DISK_NAME_BYTES]; /* if it is missing or not unique, the position: "NVMe-0" */
    uint64_t bytes;               /* a multiple of sector_bytes */
    uint32_t sector_bytes;
    enum disk_holds holds;
    /* For DISK_HOLDS_NODE. */
    bool is_installed;
    uint8_t cluster_id[16];
    uint32_t node_number; /* 0: neither it nor the cluster is known */
    enum disk_health health;
    const char *health_reason; /* FAILING: a constant, such as "its spare blocks are used up" */
};

#endif
