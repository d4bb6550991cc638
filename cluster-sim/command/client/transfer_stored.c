/* `get` from the nodes' disks, or a backup. It copies what the world's file server would send. */
#include "cluster-sim/command/client/transfer.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/replacement.h"
#include "cluster-sim/command/nodes/world_tree.h"
#include "cluster-sim/command/state/files.h"

struct getting {
    const char *object, *path; /* as the user named them */
    enum { FROM_PRESENT, FROM_RESTORE_POINT, FROM_BACKUP } from;
    struct stored_tree *tree;
    char source[2 * STORED_PATH_BYTES], target[PATH_MAX]; /* of the current file */
    bool has_failed, has_damage;
    uint64_t streamed_bytes; /* that a pipe has got; a pass on the next disk skips them */
};

struct output {
    struct getting *getting;
    struct replacement file;
    uint64_t bytes, offset;
    int error;
    bool is_damaged;
};

static bool can_read(const struct getting *getting)
{
    return stored_tree_status(getting->tree) == STATUS_OK;
}

/* Returns false. */
static bool refuse(struct getting *getting, const char *why)
{
    if (can_read(getting)) {
        (void)outcome_fail(OUTCOME_FAILED, "%s was not copied: %s",
                           stored_path_shown(getting->source), why);
    }
    getting->has_failed = true;
    return false;
}

static const char *refusal_of(const struct getting *getting, enum status status)
{
    switch (status) {
    case STATUS_NOT_FOUND:
        return getting->from == FROM_BACKUP          ? "it is not in that backup"
               : getting->from == FROM_RESTORE_POINT ? "it was not there at that restore point"
                                                     : status_sentence(status);
    case STATUS_CORRUPT:
        return getting->from == FROM_BACKUP
                   ? "it is damaged, or a directory above it is; see `backup --verify`, and try "
                     "another backup"
                   : "it is damaged, or a directory above it is; try an earlier restore point with "
                     "--at";
    case STATUS_UNSUPPORTED:
        return "only a running world generates it";
    case STATUS_EXISTS:
        return getting->from == FROM_RESTORE_POINT
                   ? "it is neither a file nor a directory; with --to it comes back "
                     "into the world as it is"
                   : "it is neither a file nor a directory, or a link to a directory "
                     "within another";
    default:
        return status_sentence(status);
    }
}

static void report_damage(struct getting *getting, const char *kind)
{
    progress("damaged %s: %s", kind, stored_path_shown(getting->source));
    getting->has_damage = true;
}

/* --- One file --- */

static bool is_stream(const struct output *output)
{
    return output->file.place[0] == 0;
}

/* The next page of the file, or the part of it that the file has. */
static void write_next(struct output *output, const uint8_t *content)
{
    struct getting *getting = output->getting;
    const uint64_t left = output->bytes - output->offset;
    const size_t bytes = left < STORED_PAGE_BYTES ? left : STORED_PAGE_BYTES;
    const bool can_repeat = is_stream(output) && strcmp(getting->target, getting->path) == 0;
    output->offset += bytes;
    if (!can_repeat || output->offset > getting->streamed_bytes) {
        output->error = file_write_all(output->file.descriptor, content, bytes);
        getting->streamed_bytes = can_repeat ? output->offset : 0;
    }
}

static void write_hole(struct output *output, uint64_t end)
{
    static const uint8_t zeros[STORED_PAGE_BYTES];
    const int descriptor = output->file.descriptor;
    while (output->error == 0 && output->offset < end) {
        if (is_stream(output)) {
            write_next(output, zeros);
        } else if (ftruncate(descriptor, (off_t)end) == 0 && lseek(descriptor, 0, SEEK_END) >= 0) {
            output->offset = end;
        } else {
            output->error = errno;
        }
    }
}

static void write_page(void *context, uint64_t index, uint32_t page)
{
    _Alignas(64) uint8_t content[STORED_PAGE_BYTES];
    struct output *output = context;
    write_hole(output, index * STORED_PAGE_BYTES);
    if (output->error != 0) {
        return;
    }
    output->is_damaged |= !stored_tree_read_page(output->getting->tree, page, content);
    if (can_read(output->getting)) {
        write_next(output, content);
    }
}

static void copy_file(struct getting *getting, const struct stored_inode *file)
{
    struct output output = {.getting = getting, .file.descriptor = -1, .bytes = file->bytes};
    if (strcmp(getting->target, "-") != 0 && files_refuse_reserved(getting->target) != OUTCOME_OK) {
        getting->has_failed = true;
        return;
    }
    output.error = replacement_open(&output.file, getting->target, file->mode & 0777);
    const bool is_intact = stored_tree_pages(getting->tree, file, write_page, &output);
    output.error = can_read(getting) ? output.error : EIO;
    write_hole(&output, file->bytes);
    const int error = replacement_close(&output.file, output.error);
    if (error != 0 && can_read(getting)) {
        (void)outcome_fail(OUTCOME_FAILED, "`%s` cannot be written: %s",
                           stored_path_shown(getting->target), strerror(error));
        getting->has_failed = true;
    } else if (error == 0 && (!is_intact || output.is_damaged || file->is_damaged)) {
        report_damage(getting, "file");
    }
}

/* --- The tree --- */

static bool make_directory(struct getting *getting, const struct stored_inode *directory)
{
    struct stat facts;
    if (strcmp(getting->target, "-") == 0) {
        return refuse(getting, "it is a directory, which standard output cannot take");
    }
    if (mkdir(getting->target, 0777) != 0 &&
        (errno != EEXIST || stat(getting->target, &facts) != 0 || !S_ISDIR(facts.st_mode))) {
        const int error = errno;
        (void)outcome_fail(OUTCOME_FAILED, "the directory `%s` cannot be made: %s",
                           stored_path_shown(getting->target), strerror(error));
        getting->has_failed = true;
        return false;
    }
    if (directory->is_damaged) {
        report_damage(getting, "directory");
    }
    return true;
}

static bool visit(void *context, const char *path, const struct stored_inode *inode)
{
    struct getting *getting = context;
    struct stored_inode file = *inode;
    (void)snprintf(getting->source, sizeof getting->source, "%s%s%s",
                   *getting->object == 0 ? "" : "/", getting->object, path);
    if (snprintf(getting->target, PATH_MAX, "%s%s", getting->path, path) >= PATH_MAX) {
        return refuse(getting, "its path is too long for this machine");
    }
    if (S_ISLNK(file.mode) &&
        stored_tree_find(getting->tree, getting->source, true, &file) == STATUS_CORRUPT) {
        file.mode = 0;
    }
    if (file.mode == 0 || file.is_generated) {
        return refuse(getting,
                      refusal_of(getting, file.mode == 0 ? STATUS_CORRUPT : STATUS_UNSUPPORTED));
    }
    if (S_ISREG(file.mode)) {
        copy_file(getting, &file);
        return false;
    }
    return S_ISDIR(inode->mode) ? make_directory(getting, inode)
                                : refuse(getting, refusal_of(getting, STATUS_EXISTS));
}

static enum outcome read_tree(void *context, struct stored_tree *tree,
                              const struct world_source *source)
{
    struct getting *getting = context;
    struct stored_inode top;
    getting->tree = tree;
    getting->has_failed = getting->has_damage = false;
    (void)snprintf(getting->source, sizeof getting->source, "/%s", getting->object);
    const enum status status = stored_tree_find(tree, getting->source, true, &top);
    if (status == STATUS_OK) {
        stored_tree_walk(tree, &top, true, visit, getting);
    } else {
        (void)refuse(getting, refusal_of(getting, status));
    }
    if (getting->has_failed || !can_read(getting)) {
        return OUTCOME_FAILED;
    }
    if (getting->has_damage || (source != NULL && source->may_be_behind)) {
        return outcome_fail(OUTCOME_DEGRADED, "what was read may be incomplete: %s",
                            getting->has_damage
                                ? "the files named above have zeros in place of what is lost"
                                : "too few disks are intact to know the latest changes");
    }
    return OUTCOME_OK;
}

enum outcome transfer_get_stored(struct cluster *cluster, uint64_t point, const char *object,
                                 const char *path)
{
    struct getting getting = {
        .object = object, .path = path, .from = point != 0 ? FROM_RESTORE_POINT : FROM_PRESENT};
    return world_tree_read(cluster, "get", point, read_tree, &getting);
}

enum outcome transfer_get_from_backup(const struct stored_memory *memory, const char *object,
                                      const char *path)
{
    struct getting getting = {.object = object, .path = path, .from = FROM_BACKUP};
    return world_tree_read_memory(memory, "get", read_tree, &getting);
}
