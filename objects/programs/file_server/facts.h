/* What is known of files, in the forms of sftp: attributes, and lines as `ls -l` has them. */
#ifndef OBJECTS_PROGRAMS_FILE_SERVER_FACTS_H
#define OBJECTS_PROGRAMS_FILE_SERVER_FACTS_H

#include "objects/programs/file_server/system.h"
#include "objects/ssh/wire.h"

enum { HAS_SIZE = 1, HAS_OWNER = 2, HAS_RIGHTS = 4, HAS_TIMES = 8 };

/* What a client wants to set. */
struct wanted {
    uint32_t has;
    uint64_t bytes;
    uint32_t user, group, rights;
    int64_t times[2][2]; /* of access and change, as utimensat takes them */
};

uint64_t facts_take_long(struct wire_reader *reader);
void facts_put_long(struct wire_writer *writer, uint64_t number);

struct wanted facts_take(struct wire_reader *reader);
void facts_put(struct wire_writer *writer, const struct stat *facts);
/* At most FACTS_LINE_BYTES_MORE besides the name. */
enum { FACTS_LINE_BYTES_MORE = 160 };
void facts_put_line(struct wire_writer *writer, const struct stat *facts, const char *name);

/* The name of a user, or of a group; no bytes: it has none. Borrowed for good. */
struct wire_text facts_name_of(uint32_t id, bool is_group);
/* The home of a user, likewise. */
struct wire_text facts_home_of(struct wire_text name);

#endif
