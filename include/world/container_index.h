/* A container image as a world stores it: one layer file for each layer, and an index. The command
 * writes them (rootfs/image/image.h), and the container runtime reads them (rootfs.h).
 *
 * A layer file has the contents of the layer's regular files, in the order of its tar archive and
 * without whiteouts. Each is padded with zeros to a multiple of CONTAINER_INDEX_PAGE_BYTES. Its
 * name is the layer's diff id in hexadecimal. Images share it, so another layout needs other names.
 *
 * The index is the flattened tree. It is little-endian, and nothing in it is aligned:
 *
 *   struct container_index_header
 *   layer_count diff ids, each of CONTAINER_INDEX_ID_BYTES: hexadecimal digits and a zero byte
 *   entry_count entries, depth first, each directory before its contents:
 *     struct container_index_entry
 *     its name and a zero byte; the first entry is the root, which is called "."
 *     the target of a symbolic link and a zero byte
 *     xattr_count times: struct container_index_xattr, the name and a zero byte, the value */
#ifndef EIDOLON_CONTAINER_INDEX_H
#define EIDOLON_CONTAINER_INDEX_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#define CONTAINER_INDEX_MAGIC UINT32_C(0x58444943) /* "CIDX" */

enum {
    CONTAINER_INDEX_VERSION = 1,
    CONTAINER_INDEX_PAGE_BYTES = 4096,
    CONTAINER_INDEX_ID_BYTES = 65,
    CONTAINER_INDEX_LAYERS_MAX = 512,
    CONTAINER_INDEX_DEPTH_MAX = 257, /* of a file in the deepest directory */
};

struct container_index_header {
    uint32_t magic, version;
    uint32_t layer_count, entry_count;
};

struct container_index_entry {
    uint64_t offset, bytes; /* of a regular file's contents, in its layer file */
    int64_t mtime;          /* seconds */
    uint32_t mode;          /* type and permissions, as st_mode */
    uint32_t uid, gid;
    uint32_t device_major, device_minor;
    /* Entries with the same number, 1 to entry_count, are hard links to one file, and each
     * describes it completely. 0: the file has no other name. */
    uint32_t link_group;
    uint16_t depth;                    /* 0 for the root, 1 for its contents, and so on */
    uint16_t layer;                    /* index among the diff ids, if `bytes` is not 0 */
    uint16_t name_bytes, target_bytes; /* with the zero byte; no target: 0 */
    uint32_t xattr_count;
    uint32_t reserved;
};

struct container_index_xattr {
    uint16_t name_bytes; /* with the zero byte */
    uint16_t value_bytes;
};

static_assert(sizeof(struct container_index_header) == 16, "format");
static_assert(sizeof(struct container_index_entry) == 64, "format");
static_assert(offsetof(struct container_index_entry, mode) == 24, "format");
static_assert(offsetof(struct container_index_entry, depth) == 48, "format");
static_assert(sizeof(struct container_index_xattr) == 4, "format");

#endif
