#include "cluster-sim/command/rootfs/system_file.h"

#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/tar_head.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "include/disk/format.h"

enum { RECORDS_BYTES = 16384 }; /* of a pax header that are read: two paths and attributes */

const char *const system_root_directories[] = {"bin", "usr", "lib", "lib64", "sbin", "etc", NULL};

bool system_is_of_root(const char *name)
{
    name += strncmp(name, "./", 2) == 0 ? 2 : name[0] == '/';
    size_t bytes = strcspn(name, "/");
    for (const char *const *directory = system_root_directories; *directory != NULL; directory++) {
        if (strlen(*directory) == bytes && memcmp(name, *directory, bytes) == 0) {
            return true;
        }
    }
    return false;
}

static uint64_t rounded_up(uint64_t bytes, uint64_t unit)
{
    return (bytes + unit - 1) / unit * unit;
}

/* What the headers of a tar have said so far. */
struct survey {
    uint64_t next;        /* where the next one is */
    uint64_t world_bytes; /* that the files take in a world */
    unsigned files;
    bool of_root, has_ended;
};

/* The `size` of the pax records at `at`, which files from 8 GiB on need. 0: there is none. */
static uint64_t recorded_size(int tar, uint64_t at, uint64_t bytes)
{
    char text[RECORDS_BYTES + 1], *key;
    const ssize_t got = pread(tar, text, bytes < RECORDS_BYTES ? bytes : RECORDS_BYTES, (off_t)at);
    text[got < 0 ? 0 : got] = 0;
    for (long from = 0, length; from < got; from += length) {
        length = strtol(text + from, &key, 10);
        if (length <= 0 || length > got) {
            break;
        }
        if (strncmp(key, " size=", strlen(" size=")) == 0) {
            return strtoull(key + strlen(" size="), NULL, 10);
        }
    }
    return 0;
}

/* Read the headers that begin before `until`. */
static const char *survey_until(struct survey *survey, int tar, uint64_t until)
{
    struct tar_head head;
    uint64_t size;
    while (!survey->has_ended && survey->next < until &&
           pread(tar, &head, sizeof head, (off_t)survey->next) == sizeof head) {
        survey->has_ended = head.name[0] == 0; /* what stands behind it is padding */
        if (survey->has_ended) {
            return survey->next == 0 ? "it is empty" : NULL;
        }
        if (!tar_head_read(&head, &size)) {
            return survey->next == 0 ? "it is no tar archive" : "it is damaged";
        }
        const struct stretch before = {.bytes = survey->next + sizeof head};
        const uint64_t recorded = head.type == 'x' ? recorded_size(tar, before.bytes, size) : 0;
        const char *wrong = scratch_admit(&before, size > recorded ? size : recorded);
        if (wrong != NULL) {
            return wrong;
        }
        survey->files += head.type != 'x' && head.type != 'L' && head.type != 'K';
        if (survey->files > ROOTFS_FILES_MAX) {
            return fault("it has more than %d files; leave some out", ROOTFS_FILES_MAX);
        }
        survey->of_root = survey->of_root || system_is_of_root(head.name);
        bool is_file = head.type == '0' || head.type == 0 || head.type == 'S';
        survey->world_bytes +=
            ROOTFS_FILE_BYTES + (is_file ? rounded_up(size, DISK_BLOCK_BYTES) : 0);
        survey->next = before.bytes + rounded_up(size, TAR_BLOCK_BYTES);
    }
    return NULL;
}

const char *system_file_unpack(struct archive *packed, struct stretch *tar)
{
    static char piece[ROOTFS_PIECE_BYTES];
    struct survey survey = {0};
    const char *wrong = NULL;
    la_ssize_t got = 0;
    while (wrong == NULL && (got = archive_read_data(packed, piece, sizeof piece)) > 0) {
        const uint64_t whole = tar->bytes; /* headers before it will have their records, too */
        wrong = scratch_add(tar, piece, (size_t)got);
        wrong = wrong == NULL ? survey_until(&survey, tar->file, whole) : wrong;
    }
    return got < 0 ? fault("it is damaged or ends too early (%s)", fault_of_archive(packed))
                   : wrong;
}

const char *system_file_check(struct stretch tar, uint64_t *bytes)
{
    struct survey survey = {0};
    const char *wrong = survey_until(&survey, tar.file, tar.bytes);
    *bytes = survey.world_bytes;
    if (wrong != NULL) {
        return wrong;
    }
    if (!survey.has_ended) {
        return survey.next == 0 ? "it is no tar archive" : "it ends too early";
    }
    return survey.of_root ? NULL
                          : "it has no directory of a root file system, such as usr or bin; "
                            "make it inside that root, as in: tar -C ROOT -cf FILE .";
}

/* Where its last member ends. */
static uint64_t end_of(struct stretch tar)
{
    struct tar_head head;
    uint64_t size, at = 0;
    while (pread(tar.file, &head, sizeof head, (off_t)at) == sizeof head && head.name[0] != 0 &&
           tar_head_read(&head, &size)) {
        at += sizeof head + rounded_up(size, TAR_BLOCK_BYTES);
    }
    return at;
}

static const char *add_beginning(struct stretch *to, int from, uint64_t bytes)
{
    static char piece[ROOTFS_PIECE_BYTES];
    const char *wrong = NULL;
    for (uint64_t at = 0; at < bytes && wrong == NULL; at += sizeof piece) {
        size_t part = bytes - at < sizeof piece ? (size_t)(bytes - at) : sizeof piece;
        wrong = pread(from, piece, part, (off_t)at) == (ssize_t)part
                    ? scratch_add(to, piece, part)
                    : fault("it cannot be read to its end");
    }
    return wrong;
}

/* An unnamed file is our own, so it is extended in place. */
const char *system_file_join(struct stretch *tar, struct stretch more)
{
    struct stat facts;
    struct stretch joined = {.file = tar->file, .bytes = end_of(*tar)};
    const char *wrong = NULL;
    if (fstat(tar->file, &facts) != 0 || facts.st_nlink > 0 ||
        ftruncate(joined.file, (off_t)joined.bytes) != 0 || lseek(joined.file, 0, SEEK_END) < 0) {
        wrong = scratch_new(&joined);
        wrong = wrong == NULL ? add_beginning(&joined, tar->file, end_of(*tar)) : wrong;
        close(tar->file);
    }
    wrong = wrong == NULL ? add_beginning(&joined, more.file, more.bytes) : wrong;
    *tar = joined;
    return wrong;
}
