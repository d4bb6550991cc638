/* Changes the hash seed (PYTHONHASHSEED) of a running interpreter, for ahead.h.
 *
 * str and bytes objects cache their hashes, and the tables of dicts and sets depend on them. So all
 * of these are found and rehashed in place. The interpreter must have only one thread. */
#ifndef OBJECTS_PYTHON_HASHES_H
#define OBJECTS_PYTHON_HASHES_H

#include <stdbool.h>

/* Track allocations. Call before CPython creates its first object. False: out of memory. */
bool hashes_watch(void);

/* Find the objects to rehash. Returns NULL, or the name of a type whose objects would keep a stale
 * hash; then hashes_reseed must not be called. */
const char *hashes_find(void);

/* Reseed and rehash. No Python code may run between hashes_find and this call. */
void hashes_reseed(void);

#endif
