/* Files without a name, and archives that are read from them and written to them. Nothing that an
 * archive holds is ever unpacked by its name, and nothing stays when the command ends, however it does.
 *
 * Functions of this room that return a text say by it what is wrong, as the end of a sentence; NULL:
 * nothing is. It is good until the next one is made. */
#ifndef EIDOLON_COMMAND_BRING_SCRATCH_H
#define EIDOLON_COMMAND_BRING_SCRATCH_H

#include <archive.h>
#include <stdbool.h>
#include <stdint.h>

/* Bytes of a file. */
struct stretch {
    int file;
    uint64_t at, bytes;
};

/* Such a text; what a terminal would obey in it is replaced. */
__attribute__((format(printf, 1, 2))) const char *fault(const char *format, ...);
const char *fault_of_archive(struct archive *archive);

/* They stand on the file system that will have `directory`, which need not be there. Before others. */
void scratch_choose(const char *directory);
/* An empty one, which the caller closes. */
const char *scratch_new(struct stretch *made);
/* May it grow by `bytes`, which a header announces? Up to ROOTFS_UNPACKED_MIB_MAX. */
const char *scratch_admit(const struct stretch *file, uint64_t bytes);
/* Behind its end, if that is admitted and does not fill the disk. Prints progress. */
const char *scratch_add(struct stretch *file, const void *data, size_t bytes);
/* What is left of the archive's current member. */
const char *scratch_add_member(struct stretch *file, struct archive *archive);

/* The members of a tar that is not packed. `from` is borrowed and used up. */
struct archive *stretch_read_tar(struct stretch *from);
/* What it is when it is unpacked, as the one member of an archive, which has been begun. *packed: it
 * was. NULL: it cannot be read; *wrong says why, or stays NULL if it has no bytes.
 * `has_digest`: the caller checks what comes out. */
struct archive *stretch_read_unpacked(struct stretch *from, bool has_digest, bool *packed,
                                      const char **wrong);

/* A tar for a world is written behind the end of `to`, which is borrowed. */
struct archive *scratch_write_tar(struct stretch *to);
/* Ends and frees it. Returns `wrong`, or else what is wrong with that. */
const char *scratch_end_tar(struct archive *tar, const char *wrong);

#endif
