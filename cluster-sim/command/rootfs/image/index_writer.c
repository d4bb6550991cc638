#include "cluster-sim/command/rootfs/image/index_writer.h"

#include <archive_entry.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/rootfs/limits.h"
#include "include/check.h"

static_assert((int)ROOTFS_LAYERS_MAX <= CONTAINER_INDEX_LAYERS_MAX, "the runtime takes any image");
static_assert((int)ROOTFS_DEPTH_MAX < CONTAINER_INDEX_DEPTH_MAX, "the runtime takes any image");
static_assert(ROOTFS_ATTRIBUTES_BYTES_MAX <= UINT16_MAX, "an attribute's sizes fit");

struct writer {
    FILE *stream; /* in memory */
    const struct oci_image *image;
    uint32_t entry_count;
};

static void append(struct writer *writer, const void *data, size_t bytes)
{
    const size_t written = bytes == 0 ? 0 : fwrite(data, 1, bytes, writer->stream);
    CHECK(written == bytes);
}

static void append_xattrs(struct writer *writer, struct archive_entry *facts)
{
    const char *name;
    const void *value;
    size_t bytes;
    archive_entry_xattr_reset(facts);
    while (archive_entry_xattr_next(facts, &name, &value, &bytes) == ARCHIVE_OK) {
        const struct container_index_xattr sizes = {(uint16_t)(strlen(name) + 1), (uint16_t)bytes};
        append(writer, &sizes, sizeof sizes);
        append(writer, name, sizes.name_bytes);
        append(writer, value, bytes);
    }
}

static const char *append_entry(void *context, const struct layers_entry *file)
{
    struct writer *writer = context;
    struct archive_entry *facts = file->facts;
    const char *target = archive_entry_symlink(facts);
    if ((uint64_t)archive_entry_uid(facts) >= UINT32_MAX ||
        (uint64_t)archive_entry_gid(facts) >= UINT32_MAX) {
        return fault("the owner of %.200s is not a valid user and group ID", file->path);
    }
    if (target != NULL && *target == 0) {
        return fault("the symbolic link %.200s has no target", file->path);
    }
    struct container_index_entry entry = {
        .bytes = (uint64_t)archive_entry_size(facts),
        .mtime = archive_entry_mtime(facts),
        .mode = archive_entry_mode(facts) & UINT16_MAX,
        .uid = (uint32_t)archive_entry_uid(facts),
        .gid = (uint32_t)archive_entry_gid(facts),
        .device_major = (uint32_t)archive_entry_rdevmajor(facts),
        .device_minor = (uint32_t)archive_entry_rdevminor(facts),
        .link_group = file->link_group,
        .depth = (uint16_t)file->depth,
        .name_bytes = (uint16_t)(strlen(file->name) + 1),
        .target_bytes = (uint16_t)(target == NULL ? 0 : strlen(target) + 1),
        .xattr_count = (uint32_t)archive_entry_xattr_count(facts)};
    if (entry.bytes != 0) {
        entry.layer = (uint16_t)file->layer;
        entry.offset = file->at - writer->image->layers[file->layer].file.at;
    }
    append(writer, &entry, sizeof entry);
    append(writer, file->name, entry.name_bytes);
    append(writer, target, entry.target_bytes);
    append_xattrs(writer, facts);
    writer->entry_count++;
    return NULL;
}

const char *index_write(struct layers *layers, struct oci_image *image, struct stretch *file)
{
    char *data;
    size_t bytes;
    struct writer writer = {.stream = open_memstream(&data, &bytes), .image = image};
    struct container_index_header header = {.magic = CONTAINER_INDEX_MAGIC,
                                            .version = CONTAINER_INDEX_VERSION,
                                            .layer_count = image->layer_count};
    CHECK(writer.stream != NULL);
    append(&writer, &header, sizeof header);
    for (unsigned at = 0; at < image->layer_count; at++) {
        append(&writer, image->layers[at].id, CONTAINER_INDEX_ID_BYTES);
    }
    const char *wrong = layers_walk(layers, append_entry, &writer);
    const int result = fclose(writer.stream);
    CHECK(result == 0);
    header.entry_count = writer.entry_count;
    memcpy(data, &header, sizeof header);
    wrong = wrong == NULL ? scratch_add(file, data, bytes) : wrong;
    if (wrong == NULL) {
        image->index = (struct stretch){file->file, file->bytes - bytes, bytes};
        image->file_count = writer.entry_count;
    }
    free(data);
    return wrong;
}
