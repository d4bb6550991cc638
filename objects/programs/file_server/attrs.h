/* File metadata in SFTP's encodings: ATTRS, and `ls -l` lines (longname). */
#ifndef OBJECTS_PROGRAMS_FILE_SERVER_ATTRS_H
#define OBJECTS_PROGRAMS_FILE_SERVER_ATTRS_H

#include "objects/programs/file_server/system.h"
#include "objects/ssh/wire.h"

enum { HAS_SIZE = 1, HAS_OWNER = 2, HAS_PERMISSIONS = 4, HAS_TIMES = 8 };

/* The attributes that a client sets. */
struct wanted {
    uint32_t has;
    uint64_t bytes;
    uint32_t user, group, rights;
    int64_t times[2][2]; /* atime and mtime, for utimensat(2) */
};

uint64_t attrs_take_long(struct wire_reader *reader);
void attrs_put_long(struct wire_writer *writer, uint64_t number);

struct wanted attrs_take(struct wire_reader *reader);
void attrs_put(struct wire_writer *writer, const struct stat *facts);
/* At most ATTRS_LINE_BYTES_MORE besides the name. */
enum { ATTRS_LINE_BYTES_MORE = 160 };
void attrs_put_line(struct wire_writer *writer, const struct stat *facts, const char *name);

/* Returns a user's or group's name, empty if unknown. It stays valid. */
struct wire_text attrs_name_of(uint32_t id, bool is_group);
/* Returns a user's home directory, on the same terms. */
struct wire_text attrs_home_of(struct wire_text name);

#endif
