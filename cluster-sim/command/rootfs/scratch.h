/* Unnamed temporary files, and archives in them. No member of an archive is ever extracted under
 * its name, and nothing remains after the command, even if it is killed.
 *
 * Functions in rootfs/ that return a string return NULL on success, or else an error text, worded
 * as the end of a sentence. It is valid until the next one is formatted. */
#ifndef EIDOLON_COMMAND_BRING_SCRATCH_H
#define EIDOLON_COMMAND_BRING_SCRATCH_H

#include <archive.h>
#include <stdbool.h>
#include <stdint.h>

/* A byte range of a file. */
struct stretch {
    int file;
    uint64_t at, bytes;
};

/* Format an error text, with control characters replaced. */
__attribute__((format(printf, 1, 2))) const char *fault(const char *format, ...);
const char *fault_of_archive(struct archive *archive);

/* Call this first. Puts the files on the file system of `directory`, which need not exist yet. */
void scratch_choose(const char *directory);
/* Create an empty file, which the caller closes. */
const char *scratch_new(struct stretch *made);
/* May it grow by `bytes`, which a header announces? Up to ROOTFS_UNPACKED_MIB_MAX. */
const char *scratch_admit(const struct stretch *file, uint64_t bytes);
/* Append data, if scratch_admit allows it and it does not fill the disk. Prints progress. */
const char *scratch_add(struct stretch *file, const void *data, size_t bytes);
/* Append the rest of the archive's current member. */
const char *scratch_add_member(struct stretch *file, struct archive *archive);

/* Open an uncompressed tar for reading. `from` is borrowed and consumed. */
struct archive *stretch_read_tar(struct stretch *from);
/* Open the decompressed data as an archive's only member, ready to read. *packed: it was
 * compressed. NULL: it is unreadable and *wrong says why, or it is empty and *wrong stays NULL.
 * `has_digest`: the caller verifies the output. */
struct archive *stretch_read_unpacked(struct stretch *from, bool has_digest, bool *packed,
                                      const char **wrong);

/* Open a tar writer that appends to `to`, which is borrowed. */
struct archive *scratch_write_tar(struct stretch *to);
/* Finish and free the writer. Returns `wrong` if that is set, or else its own error. */
const char *scratch_end_tar(struct archive *tar, const char *wrong);

#endif
