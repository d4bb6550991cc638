/* The files below PYTHON_PLACE, which change while processes still import from them.
 *
 * Before they change, a tree of hard links *retires* them, in a directory that has the number of
 * the executable's inode as its name. A process with that *view* (process_view) finds that
 * directory at PYTHON_PLACE. execve(2) ignores the view, so a new program gets the new files. The
 * executable is replaced last, so no process sees a mixture. */
#ifndef OBJECTS_WORLD_PYTHON_INSTALLATION_H
#define OBJECTS_WORLD_PYTHON_INSTALLATION_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct path_lookup;
struct text;

enum { INSTALLATION_PATH_BYTES = 96 };

/* The hook `view` of objects/linux/entry/hooks.h. */
struct inode *installation_view(const struct path_lookup *lookup, uint64_t view);

/* The requests of include/world/object_upgrade.h. Each returns its refusal, or NULL. */
const char *installation_retire(void);
const char *installation_clear(void);

/* Remove the retired files that no process sees. */
void installation_sweep(void);
/* Remove all: the files have just arrived, so their inodes have new numbers. */
void installation_note_arrival(void);

/* The executable for another interpreter: that of the running ones, which speak only to their own
 * release. It may be in `path`. */
const char *installation_program(char path[INSTALLATION_PATH_BYTES]);

/* Has the system a `python3` of another version, whose packages ours does not see? */
bool installation_has_rival(void);
/* Append the line `Y` of ../port/port_archive.c. Its BYTES are 0 unless it `measures`. */
void installation_report(struct text *text, bool measures);

#endif
