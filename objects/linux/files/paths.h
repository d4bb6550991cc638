/* Paths as programs name them: from a folder that is open, or from where they are. */
#ifndef OBJECTS_LINUX_FILES_PATHS_H
#define OBJECTS_LINUX_FILES_PATHS_H

#include <stdbool.h>
#include <stdint.h>

struct node;
struct place;
struct process;

/* Where the text at the program's address `path` leads. `from` is a number, or AT_FDCWD. path_look
 * may find no node there, the others return -ENOENT then. */
int64_t path_look(int from, uint64_t path, bool follow, struct place *place);
int64_t path_find(int from, uint64_t path, bool follow, struct place *place);
/* `flags` as the calls with `at` have them: AT_EMPTY_PATH, AT_SYMLINK_NOFOLLOW. */
int64_t path_find_flags(int from, uint64_t path, int flags, struct place *place);

/* As path_look, within `bounds` (struct search). */
int64_t path_look_within(int from, uint64_t path, bool follow, uint32_t bounds,
                         struct place *place);
/* A text of the personality's, as that process means it. Links are followed. */
int64_t path_look_own(const struct process *process, const char *path, struct place *place);
int64_t path_find_own(const struct process *process, const char *path, struct place *place);

/* The name itself, to make, move or remove it: also of a link with a slash behind it. */
int64_t path_look_name(int from, uint64_t path, struct place *place);

/* Whether the task may make names there; and take this one away. 0, or a negative error number. */
int64_t place_may_change(const struct place *place);
int64_t place_may_remove(const struct place *place);
/* What is left of the mode that the task asks for, of something new in that folder. */
uint32_t folder_mode_for_new(const struct node *folder, uint32_t mode);

struct probe;

/* Probes what a lookup will read (paging/paging.h). Returns the node, if it was reached. */
const struct node *path_probe(int from, uint64_t path, struct probe *probe);

#endif
