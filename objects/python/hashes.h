/* Another seed of hashes for an interpreter that has started.
 *
 * Texts and bytes remember their hashes, and dicts and sets are ordered by them. So all of these are
 * found, hashed anew and ordered anew, where they stand. The interpreter has one thread meanwhile. */
#ifndef OBJECTS_PYTHON_HASHES_H
#define OBJECTS_PYTHON_HASHES_H

#include <stdbool.h>

/* Before CPython makes its first object: only so are all found. False: there is no memory. */
bool hashes_watch(void);

/* Finds them. Returns NULL, or the name of a type whose objects would keep a hash of the former
 * seed: then hashes_renew must not follow. */
const char *hashes_find(void);

/* Next after hashes_find: no Python runs between them. */
void hashes_renew(void);

#endif
