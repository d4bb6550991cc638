/* *Passes* are the keys of /ssh/authorized_keys and the grants of object links. Both are files, so
 * their owners need not report a withdrawal: a pass that was seen and is gone leaves its list.
 *
 * A list names what may come back, not what may not. So it also covers withdrawals from before the
 * record, and any number of them. A pass that a rewind or reset has taken away stays listed, until
 * a present one needs its place. */
#ifndef OBJECTS_WORLD_ACCESS_PASSES_H
#define OBJECTS_WORLD_ACCESS_PASSES_H

#include <stdbool.h>
#include <stdint.h>

#define WORLD_KEYS "/ssh/authorized_keys"

enum pass_kind { PASS_KEY, PASS_GRANT, PASS_KINDS };
enum { PASSES_MAX = 256 }; /* of a kind; the record has four pages */

struct pass_list {
    uint64_t sum;                 /* of all present ones' hashes, also those that found no place */
    uint64_t entries[PASSES_MAX]; /* 0: free. A hash; the lowest bit says that it is present */
};

/* Changes whenever the passes may have. It costs one path lookup. */
uint64_t passes_stamp(enum pass_kind kind);
/* Makes the list follow the present passes. True: it has changed. */
bool passes_observe(enum pass_kind kind, struct pass_list *list);
/* The files are those of another time, so what is missing there was not withdrawn. */
void passes_forget_presence(struct pass_list *list);
/* Deletes the passes that are not listed, unless all are as the list last saw them. Returns their
 * number. */
uint32_t passes_enforce(enum pass_kind kind, const struct pass_list *list);

#endif
