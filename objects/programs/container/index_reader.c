#include "objects/programs/container/index_reader.h"

#include <string.h>
#include <sys/stat.h>

/* NULL: fewer bytes are left. */
static const char *take(struct index_cursor *cursor, size_t bytes)
{
    if (bytes > (size_t)(cursor->end - cursor->at)) {
        return NULL;
    }
    cursor->at += bytes;
    return cursor->at - bytes;
}

static bool take_struct(struct index_cursor *cursor, void *copy, size_t bytes)
{
    const char *data = take(cursor, bytes);
    if (data != NULL) {
        memcpy(copy, data, bytes);
    }
    return data != NULL;
}

/* NULL: it is empty, or does not end with its last byte. */
static const char *take_string(struct index_cursor *cursor, size_t bytes)
{
    const char *text = take(cursor, bytes);
    return text != NULL && bytes > 1 && strnlen(text, bytes) == bytes - 1 ? text : NULL;
}

static bool is_valid_entry(const struct index_reader *reader,
                           const struct container_index_entry *entry)
{
    const mode_t mode = entry->mode;
    const bool has_type = S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode) || S_ISCHR(mode) ||
                          S_ISBLK(mode) || S_ISFIFO(mode) || S_ISSOCK(mode);
    const bool has_place = reader->depth_max == 0 ? S_ISDIR(mode) : entry->depth > 0;
    const bool has_contents = S_ISREG(mode) && entry->layer < reader->header.layer_count &&
                              entry->offset % CONTAINER_INDEX_PAGE_BYTES == 0;
    return has_type && mode <= UINT16_MAX && has_place && entry->depth <= reader->depth_max &&
           entry->depth <= CONTAINER_INDEX_DEPTH_MAX && (entry->bytes == 0 || has_contents) &&
           entry->link_group <= (S_ISDIR(mode) ? 0 : reader->header.entry_count) &&
           (S_ISLNK(mode) || entry->target_bytes == 0);
}

static bool set_path(struct index_reader *reader, const char *name, unsigned depth)
{
    if (depth == 0) {
        return strcmp(name, ".") == 0;
    }
    const size_t start = reader->path_ends[depth - 1], bytes = strlen(name);
    if (strchr(name, '/') != NULL || strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
        bytes > NAME_MAX || start + 1 + bytes >= sizeof reader->path) {
        return false;
    }
    reader->path[start] = '/';
    memcpy(reader->path + start + 1, name, bytes + 1);
    reader->path_ends[depth] = (uint16_t)(start + 1 + bytes);
    return true;
}

static bool take_layer_ids(struct index_reader *reader)
{
    reader->layer_ids = reader->rest.at;
    for (unsigned layer = 0; layer < reader->header.layer_count; layer++) {
        const char *id = take_string(&reader->rest, CONTAINER_INDEX_ID_BYTES);
        if (id == NULL || id[strspn(id, "0123456789abcdef")] != 0) {
            return false;
        }
    }
    return reader->header.layer_count <= CONTAINER_INDEX_LAYERS_MAX;
}

static bool has_valid_entries(struct index_reader reader)
{
    struct index_file file;
    for (uint32_t count = 0; count < reader.header.entry_count; count++) {
        if (!index_reader_next(&reader, &file)) {
            return false;
        }
    }
    return reader.header.entry_count > 0 && reader.rest.at == reader.rest.end;
}

const char *index_reader_open(struct index_reader *reader, const void *data, size_t bytes)
{
    *reader = (struct index_reader){.rest = {data, (const char *)data + bytes}};
    if (!take_struct(&reader->rest, &reader->header, sizeof reader->header) ||
        reader->header.magic != CONTAINER_INDEX_MAGIC) {
        return "it is damaged";
    }
    if (reader->header.version != CONTAINER_INDEX_VERSION) {
        return "its version is unknown; use the release of eidolon that wrote it, or a later one";
    }
    return take_layer_ids(reader) && has_valid_entries(*reader) ? NULL : "it is damaged";
}

bool index_reader_next(struct index_reader *reader, struct index_file *file)
{
    struct container_index_entry *entry = &file->entry;
    if (!take_struct(&reader->rest, entry, sizeof *entry) || !is_valid_entry(reader, entry)) {
        return false;
    }
    file->name = take_string(&reader->rest, entry->name_bytes);
    file->target = S_ISLNK(entry->mode) ? take_string(&reader->rest, entry->target_bytes) : "";
    if (file->name == NULL || file->target == NULL || !set_path(reader, file->name, entry->depth)) {
        return false;
    }
    file->xattrs.at = reader->rest.at;
    for (uint32_t count = 0; count < entry->xattr_count; count++) {
        struct index_xattr xattr;
        if (!index_reader_next_xattr(&reader->rest, &xattr)) {
            return false;
        }
    }
    file->xattrs.end = reader->rest.at;
    reader->depth_max = entry->depth + (S_ISDIR(entry->mode) ? 1U : 0U);
    return true;
}

bool index_reader_next_xattr(struct index_cursor *xattrs, struct index_xattr *xattr)
{
    struct container_index_xattr sizes;
    if (!take_struct(xattrs, &sizes, sizeof sizes)) {
        return false;
    }
    xattr->name = take_string(xattrs, sizes.name_bytes);
    xattr->value = take(xattrs, sizes.value_bytes);
    xattr->value_bytes = sizes.value_bytes;
    return xattr->name != NULL && xattr->value != NULL;
}

const char *index_reader_layer_id(const struct index_reader *reader, unsigned layer)
{
    return reader->layer_ids + (size_t)layer * CONTAINER_INDEX_ID_BYTES;
}
