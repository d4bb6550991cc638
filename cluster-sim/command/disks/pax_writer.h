/* Writes a pax archive for a world (include/world/tar_extensions.h). libarchive cannot write those
 * extensions: it has no interface for custom pax records or member types. */
#ifndef EIDOLON_COMMAND_DISKS_PAX_WRITER_H
#define EIDOLON_COMMAND_DISKS_PAX_WRITER_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum { PAX_RECORDS_BYTES_MAX = 1 << 20 }; /* of one member, as a world takes them */

/* To begin, set `file` and zero the rest. */
struct pax_writer {
    FILE *file;
    int error; /* the first errno value; nothing is written after it */
    uint64_t bytes, member_count;
    size_t record_bytes;
    char records[PAX_RECORDS_BYTES_MAX]; /* for the next member */
};

void pax_add_record(struct pax_writer *writer, const char *key, const void *value, size_t bytes);
/* For values of up to 100 bytes. */
__attribute__((format(printf, 3, 4))) void
pax_print_record(struct pax_writer *writer, const char *key, const char *format, ...);

struct pax_member {
    char type;
    const char *path, *link; /* the latter may be NULL */
    uint32_t mode, uid, gid, rdev;
    uint64_t bytes; /* that pax_write adds next */
};

void pax_begin_member(struct pax_writer *writer, const struct pax_member *member);
void pax_write(struct pax_writer *writer, const void *data, size_t bytes);

/* A whole small file that only root can read. */
void pax_add_text(struct pax_writer *writer, const char *path, const char *text);

/* Flush it, so that another writer can continue at `bytes`. Returns `error`. */
int pax_flush(struct pax_writer *writer);
/* The same, after ending the archive. */
int pax_finish(struct pax_writer *writer);

#endif
