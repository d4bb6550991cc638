/* Limits of `create --system`, each with its reason. A hostile image may try to exceed them. */
#ifndef EIDOLON_COMMAND_BRING_LIMITS_H
#define EIDOLON_COMMAND_BRING_LIMITS_H

#include <assert.h>

#include "cluster-sim/command/base/limits.h"

enum {
    /* For each temporary file: an image's layers may be larger than the flattened result. */
    ROOTFS_UNPACKED_MIB_MAX = 2 * COMMAND_WORLD_MEMORY_MIB_MAX,
    ROOTFS_DISK_SPARE_MIB = 256, /* stay free while unpacking; of a small disk a hundredth */
    ROOTFS_PIECE_BYTES = 1 << 18,
    ROOTFS_FILES_MAX = 500000,          /* of all layers: a world's own heap holds not many more */
    ROOTFS_DEPTH_MAX = 256,             /* of nested directories */
    ROOTFS_LINKS_MAX = 40,              /* symbolic links in one lookup, as on Linux */
    ROOTFS_ATTRIBUTES_BYTES_MAX = 8192, /* xattrs of a file: twice ext4's limit */

    ROOTFS_PARTS_MAX = 4096,         /* files in an image's archive: four for each layer */
    ROOTFS_LAYERS_MAX = 512,         /* engines take 128 */
    ROOTFS_JSON_BYTES_MAX = 4 << 20, /* of a manifest, as registries have it */
    ROOTFS_INDEXES_MAX = 64,         /* image indexes searched for the platform */

    IMAGE_NAME_BYTES_MAX = 456,   /* Docker's 255, a tag and a digest */
    IMAGE_CACHE_MIB_MAX = 10240,  /* the compressed images of a dozen applications */
    IMAGE_CACHE_FILES_MAX = 4096, /* of blobs, and of names: each command lists them */
    IMAGE_STALL_S = 90,           /* longer than skopeo's own timeouts for connecting */
    IMAGE_RETRIES_MAX = 3,        /* of a pull, in a row and without progress */
    IMAGE_RETRY_PAUSE_MS = 500,   /* before the first; it doubles */
    IMAGE_ATTEMPTS_MAX = 20,      /* in all: other commands fill the cache, too */
    IMAGE_TIMESTAMP_STEP_S = 2,   /* the coarsest of any file system, FAT's */

    ROOTFS_PORTS_MAX = 32,          /* that `start` forwards: half of all forwards */
    ROOTFS_WORDS_BYTES_MAX = 60000, /* of all variables, and of the command: quoted they may be four
                                    * times as long, and a world reads 256 KiB of a unit */
    ROOTFS_ZONE_BYTES_MAX = 65536,  /* the longest has 4 KiB */
    ROOTFS_SETTINGS_BYTES_MAX = 1 << 20,
    ROOTFS_HOST_NAME_BYTES_MAX = 63, /* of a label in DNS */

    ROOTFS_FILE_BYTES = 384,        /* that a world needs for each file beside its pages */
    ROOTFS_SMALL_WORLD_MIB = 64,    /* leaves some 10 MiB to files and programs */
    ROOTFS_PYTHON_WORLD_MIB = 64,   /* extra for Python: 30 of files, 8 when it runs */
    ROOTFS_PYTHON_FREE_MIB = 52,    /* free space to install it: those, and the reserve */
    ROOTFS_DEBIAN_SIZE_MIB = 16384, /* unless an option sets the size or the disks */
    ROOTFS_DEBIAN_MIB_MORE = 768,   /* extra for apt's lists and further packages */
};

static_assert(2 * ROOTFS_PORTS_MAX <= COMMAND_FORWARDS_MAX, "users can forward others, too");

#endif
