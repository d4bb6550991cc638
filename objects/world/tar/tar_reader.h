/* The archive that a system comes in: tar as GNU, POSIX and the old tools write it, taken as its
 * bytes come. No second copy of it is ever there.
 *
 * Its members go into the tree, over what has the same name there; nothing of it gets outside of the
 * root. What cannot be kept (attributes that Linux would keep, kinds that nobody knows) is told in
 * the log and counted, and the rest goes on. An archive that is damaged, cut off or lies about its
 * sizes ends with a sentence that says where: whole members that came before stay, the one that it
 * ended in does not.
 *
 * Nothing here waits, and all that is known stands in the reader: so who feeds it may wait between
 * two pieces, and be another one then. */
#ifndef OBJECTS_WORLD_TAR_TAR_READER_H
#define OBJECTS_WORLD_TAR_TAR_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tar_reader;

/* Returned. NULL: there is no memory. */
struct tar_reader *tar_reader_new(void);
/* Takes the reader; NULL is none. */
void tar_reader_free(struct tar_reader *reader);

/* The next bytes, as many or as few as there are. False: no more is of use, see tar_reader_report. */
bool tar_reader_take(struct tar_reader *reader, const void *data, size_t bytes);
/* No more will come. False: the archive was not whole, or was wrong before. */
bool tar_reader_end(struct tar_reader *reader);

/* How many members have been made. */
uint64_t tar_reader_made(const struct tar_reader *reader);
/* One sentence, without a newline: what has been made, or what is wrong and what to do. */
void tar_reader_report(const struct tar_reader *reader, char *text, size_t bytes_max);

#endif
