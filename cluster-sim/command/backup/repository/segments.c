#include "cluster-sim/command/backup/repository/segments.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <zstd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "include/check.h"

enum {
    LEVEL = 3,
    OWNERLESS_S = 3600, /* a stream begins before its first backup */
};

const char *segments_name(uint64_t stream, uint32_t number, char name[REPOSITORY_NAME_BYTES])
{
    (void)snprintf(name, REPOSITORY_NAME_BYTES, "segments/%016" PRIx64 "/%08" PRIx32, stream,
                   number);
    return name;
}

/* So a renamed file does not verify, nor pass for a root. */
static struct blob_address address_of(uint64_t stream, uint32_t number)
{
    return (struct blob_address){.run = stream, .pack = number, .blob = 2};
}

enum outcome segments_write(struct repository *repository, uint64_t stream, uint32_t number,
                            const void *plain, size_t bytes)
{
    char name[REPOSITORY_NAME_BYTES];
    CHECK(bytes <= SEGMENT_BYTES_MAX);
    uint8_t *box = repository_need(malloc(REPOSITORY_BOX_BYTES + ZSTD_compressBound(bytes)));
    uint8_t *frame = box + REPOSITORY_NONCE_BYTES;
    bytes = ZSTD_compress(frame, ZSTD_compressBound(bytes), plain, bytes, LEVEL);
    repository_box(repository->keys[0].roots, address_of(stream, number),
                   repository_need(ZSTD_isError(bytes) ? NULL : frame), bytes, box);
    const enum outcome outcome = repository_write(repository, segments_name(stream, number, name),
                                                  box, REPOSITORY_BOX_BYTES + bytes);
    free(box);
    return outcome;
}

bool segments_read(struct repository *repository, uint64_t stream, uint32_t number,
                   struct segment *out)
{
    char name[REPOSITORY_NAME_BYTES], path[PATH_MAX], *box;
    size_t bytes;
    repository_path(repository, segments_name(stream, number, name), path);
    if (file_load(path, SEGMENT_BYTES_MAX, &box, &bytes) != 0) {
        return false;
    }
    bytes = bytes > REPOSITORY_BOX_BYTES ? bytes - REPOSITORY_BOX_BYTES : 0;
    uint8_t *frame = repository_need(malloc(bytes + 1)), *plain = NULL;
    bool is_good = false;
    for (unsigned key = 0; key < repository->key_count && bytes > 0 && !is_good; key++) {
        is_good = repository_unbox(repository->keys[key].roots, address_of(stream, number),
                                   (uint8_t *)box, bytes, frame);
    }
    free(box);
    const size_t plain_bytes = is_good ? ZSTD_getFrameContentSize(frame, bytes) : 0;
    is_good = plain_bytes >= sizeof out->head && plain_bytes <= SEGMENT_BYTES_MAX;
    if (is_good) {
        plain = repository_need(malloc(plain_bytes));
        is_good = ZSTD_decompress(plain, plain_bytes, frame, bytes) == plain_bytes;
    }
    free(frame);
    if (!is_good) {
        free(plain);
        return false;
    }
    memcpy(&out->head, plain, sizeof out->head);
    out->item_bytes = plain_bytes - sizeof out->head;
    out->items = memmove(plain, plain + sizeof out->head, out->item_bytes);
    return true;
}

/* --- Owners --- */

static struct catalog_entry *owner_of(const struct repository *repository, uint64_t stream,
                                      uint32_t number)
{
    struct catalog_entry *owner = NULL;
    for (size_t at = 0; at < repository->backup_count; at++) {
        struct catalog_entry *entry = &repository->backups[at];
        if (entry->root.stream == stream && entry->root.first_segment <= number &&
            (owner == NULL || entry->root.ordinal > owner->root.ordinal)) {
            owner = entry;
        }
    }
    return owner;
}

static int is_segment(const struct dirent *entry)
{
    return strspn(entry->d_name, "0123456789abcdef") == 8 &&
           (entry->d_name[8] == 0 || strcmp(entry->d_name + 8, ".new") == 0);
}

/* Visit the files in ascending order. `owner` is NULL for a temporary one, too. */
static enum outcome walk_stream(struct repository *repository, const char *directory,
                                enum outcome (*visit)(struct repository *, const char *name,
                                                      uint32_t number, struct catalog_entry *owner))
{
    char path[PATH_MAX], name[REPOSITORY_NAME_BYTES], *end;
    struct dirent **files = NULL;
    enum outcome outcome = OUTCOME_OK;
    const uint64_t stream = strtoull(directory + strlen("segments/"), &end, 16);
    if (stream == 0 || end != directory + strlen("segments/") + 16 || *end != 0) {
        return OUTCOME_OK;
    }
    TRY(repository_refuse_link(repository, directory));
    const int count =
        scandir(repository_path(repository, directory, path), &files, is_segment, alphasort);
    if (count < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s/%s: %s", repository->shown, directory,
                            strerror(errno));
    }
    for (int at = 0; at < count; at++) {
        const uint32_t number = (uint32_t)strtoul(files[at]->d_name, &end, 16);
        (void)snprintf(name, sizeof name, "%s/%.12s", directory, files[at]->d_name);
        if (outcome == OUTCOME_OK) {
            outcome = visit(repository, name, number,
                            *end == 0 ? owner_of(repository, stream, number) : NULL);
        }
        free(files[at]);
    }
    free(files);
    return outcome;
}

static enum outcome count_file(struct repository *repository, const char *name, uint32_t number,
                               struct catalog_entry *owner)
{
    (void)repository, (void)name;
    if (owner != NULL) {
        owner->lacks_segment |= number != owner->root.first_segment + owner->segment_count;
        owner->segment_count += !owner->lacks_segment;
        owner->segment_end = number + 1;
    }
    return OUTCOME_OK;
}

static enum outcome count_stream(struct repository *repository, const char *directory)
{
    return walk_stream(repository, directory, count_file);
}

/* A backup's segments reach those of its successor, unless that one was pruned with its own. */
enum outcome segments_survey(struct repository *repository)
{
    TRY(repository_list(repository, "segments", count_stream));
    for (size_t at = 0; at < repository->backup_count; at++) {
        const struct repository_root *next = &repository->backups[at].root;
        struct catalog_entry *entry =
            next->first_segment > 0 ? owner_of(repository, next->stream, next->first_segment - 1)
                                    : NULL;
        if (entry != NULL && entry->root.ordinal + 1 == next->ordinal) {
            entry->lacks_segment |=
                entry->root.first_segment + entry->segment_count < next->first_segment;
        }
    }
    return OUTCOME_OK;
}

void segments_check(struct repository *repository, struct catalog_entry *entry, bool reads_all)
{
    const uint32_t count = entry->segment_count;
    for (uint32_t at = reads_all || count == 0 ? 0 : count - 1; at < count; at++) {
        struct segment segment;
        if (!segments_read(repository, entry->root.stream, entry->root.first_segment + at,
                           &segment)) {
            entry->segment_count = at;
            entry->lacks_segment = true;
            return;
        }
        entry->until_ms = segment.head.time_ms;
        free(segment.items);
    }
}

/* --- Pruning --- */

static enum outcome prune_file(struct repository *repository, const char *name, uint32_t number,
                               struct catalog_entry *owner)
{
    char path[PATH_MAX];
    struct stat about;
    (void)number;
    const bool is_unwanted = owner != NULL
                                 ? owner->is_unwanted
                                 : lstat(repository_path(repository, name, path), &about) == 0 &&
                                       about.st_mtime + OWNERLESS_S < time(NULL);
    return is_unwanted ? repository_delete(repository, name) : OUTCOME_OK;
}

static enum outcome prune_stream(struct repository *repository, const char *directory)
{
    char path[PATH_MAX];
    const uint64_t before = repository->deleted_bytes;
    TRY(walk_stream(repository, directory, prune_file));
    if (repository->deleted_bytes != before) {
        (void)rmdir(repository_path(repository, directory, path)); /* only if it is empty */
    }
    return OUTCOME_OK;
}

enum outcome segments_prune(struct repository *repository)
{
    return repository_list(repository, "segments", prune_stream);
}
