#include "cluster-sim/command/client/tar_write.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/client/run_directory.h"
#include "cluster-sim/command/client/system.h"
#include "include/check.h"
#include "objects/programs/file_stream/walk.h"

static char buffer[65536];

/* Record the failure of a call on `archive`. Returns whether there has been none so far. */
static bool check(struct tar_writer *tar, struct archive *archive, la_ssize_t result)
{
    if (result < 0 && tar->error == 0) {
        tar->error = archive_errno(archive) > 0 ? archive_errno(archive) : EIO;
    }
    return tar->error == 0;
}

struct tar_writer tar_begin(FILE *file)
{
    struct tar_writer tar = {.file = file, .error = file == NULL ? errno : 0};
    tar.archive = archive_write_new();
    CHECK(tar.archive != NULL);
    archive_write_set_format_gnutar(tar.archive);
    if (file != NULL) {
        check(&tar, tar.archive, archive_write_open_fd(tar.archive, fileno(file)));
        /* libarchive refuses an entry with the output's device and inode. But its tar reader
         * invents device 1 and small inode numbers, which a memfd can have too. */
        archive_write_set_skip_file(tar.archive, 0, 0);
    }
    return tar;
}

static void add_header(struct tar_writer *tar, const char *name, const struct stat *facts)
{
    struct archive_entry *entry = archive_entry_new();
    CHECK(entry != NULL);
    archive_entry_copy_pathname(entry, name);
    archive_entry_set_mode(entry, facts->st_mode & (S_IFMT | 0777));
    archive_entry_set_size(entry, facts->st_size);
    archive_entry_set_mtime(entry, facts->st_mtim.tv_sec, 0);
    if (tar->error == 0) {
        check(tar, tar->archive, archive_write_header(tar->archive, entry));
    }
    archive_entry_free(entry);
}

/* If its size changes meanwhile, libarchive truncates it or pads it with zeros. */
static void add_file(struct tar_writer *tar, const char *path, const char *name, mode_t more_mode)
{
    struct stat facts;
    FILE *file = fopen(path, "re");
    if (file == NULL || fstat(fileno(file), &facts) != 0) {
        progress("%s cannot be read and stays here: %s", path, strerror(errno));
    } else {
        facts.st_mode |= more_mode;
        add_header(tar, name, &facts);
        for (la_ssize_t written = facts.st_size;
             check(tar, tar->archive, written) && written > 0;) {
            const size_t got = fread(buffer, 1, sizeof buffer, file);
            tar->error = ferror(file) ? errno : 0;
            written = archive_write_data(tar->archive, buffer, got);
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
}

struct tree {
    struct tar_writer *tar;
    const char *name;
    transfer_filter *filter;
};

static enum walk_step add_to_tree(void *context, struct walk_entry *entry)
{
    const struct tree *tree = context;
    const bool is_directory = S_ISDIR(entry->facts.st_mode);
    char name[PATH_MAX];
    if (entry->error != 0 || entry->is_special || entry->depth >= RUN_DEPTH_MAX ||
        (entry->depth > 0 && !tree->filter(entry->path, entry->name, is_directory)) ||
        snprintf(name, sizeof name, "%s/%s", tree->name, entry->below) >= PATH_MAX) {
        return WALK_SKIP;
    }
    if (is_directory) {
        add_header(tree->tar, name, &entry->facts);
    } else {
        add_file(tree->tar, entry->path, name, 0);
    }
    return tree->tar->error == 0 ? WALK_CONTINUE : WALK_STOP;
}

void tar_add_tree(struct tar_writer *tar, const char *path, const char *name,
                  transfer_filter *filter)
{
    struct tree tree = {tar, name, filter};
    walk_tree(&(struct walk){.visit = add_to_tree, .context = &tree, .follows_links = true}, path);
}

void tar_add_program(struct tar_writer *tar, const char *path, const char *name)
{
    add_file(tar, path, name, 0755);
}

void tar_add_entry(struct tar_writer *tar, struct archive_entry *entry, const void *content)
{
    const size_t bytes = (size_t)archive_entry_size(entry);
    if (tar->error == 0 && check(tar, tar->archive, archive_write_header(tar->archive, entry))) {
        check(tar, tar->archive, archive_write_data(tar->archive, content, bytes));
    }
}

void tar_add_members(struct tar_writer *tar, const char *path, const char *prefix,
                     const char *except)
{
    struct archive_entry *entry;
    struct archive *from = archive_read_new();
    CHECK(from != NULL);
    archive_read_support_format_tar(from);
    la_ssize_t result = archive_read_open_filename(from, path, sizeof buffer);
    while (check(tar, from, result) &&
           (result = archive_read_next_header(from, &entry)) == ARCHIVE_OK) {
        const char *name = archive_entry_pathname(entry);
        if (strncmp(name, prefix, strlen(prefix)) != 0 || strcmp(name, except) == 0) {
            continue;
        }
        check(tar, tar->archive, archive_write_header(tar->archive, entry));
        while (tar->error == 0 && (result = archive_read_data(from, buffer, sizeof buffer)) > 0) {
            check(tar, tar->archive, archive_write_data(tar->archive, buffer, (size_t)result));
        }
    }
    check(tar, from, result);
    archive_read_free(from);
}

enum outcome tar_send(struct tar_writer *tar, const struct cluster *cluster, const char *what,
                      const char *source)
{
    const enum outcome outcome =
        check(tar, tar->archive, archive_write_close(tar->archive))
            ? system_add(cluster, what, fileno(tar->file))
            : outcome_fail(OUTCOME_FAILED, "%s failed: cannot copy %s to a temporary archive: %s",
                           what, source, strerror(tar->error));
    tar_discard(tar);
    return outcome;
}

void tar_discard(struct tar_writer *tar)
{
    archive_write_free(tar->archive);
    if (tar->file != NULL) {
        (void)fclose(tar->file);
    }
    *tar = (struct tar_writer){.file = NULL};
}
