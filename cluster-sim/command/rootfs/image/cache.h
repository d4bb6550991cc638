/* The user's cache of images, ~/.cache/eidolon/images. Errors: scratch.h. Bounds: limits.h.
 *
 *   blobs/sha256/DIGEST  manifests, configurations and layers, as their registries have them
 *   names/KEY            the digest of the blob that a name last stood for
 *   work/XXXXXX/         one command's temporary files
 *
 * 1. Nothing in it is trusted: whoever reads a blob verifies it, and any file may be missing.
 * 2. Each user holds a shared flock(2) on the directory. The last one to close it evicts the least
 *    recently used files, and removes what interrupted commands left in work/.
 * 3. skopeo rewrites manifests in place, so they are pulled and read under cache_lock. */
#ifndef EIDOLON_COMMAND_ROOTFS_IMAGE_CACHE_H
#define EIDOLON_COMMAND_ROOTFS_IMAGE_CACHE_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>

#include "include/world/container_index.h"

/* A SHA-256 in hexadecimal. */
struct digest {
    char hex[CONTAINER_INDEX_ID_BYTES];
};

struct digest digest_of(const void *data, size_t bytes);
/* From "sha256:HEX". False: `text` is anything else, or NULL. */
bool digest_parse(const char *text, struct digest *digest);

enum { CACHE_PATH_BYTES = PATH_MAX + 128 };

struct cache {
    bool is_open, is_temporary;
    int directory;
    char path[PATH_MAX], work[PATH_MAX + 16]; /* absolute */
};

/* Open it if `cache` is all zeros, and again if it was deleted since. If the user has no usable
 * cache directory, a temporary one serves until cache_close. */
const char *cache_open(struct cache *cache);
void cache_close(struct cache *cache);

/* Wait until no other command pulls. Closing *lock releases it. */
const char *cache_lock(const struct cache *cache, int *lock);

/* Of the blobs and this command's temporary files. */
uint64_t cache_bytes(const struct cache *cache);
void cache_clear_work(const struct cache *cache);

/* Failure to store something only causes a miss later. */
void cache_set_name(const struct cache *cache, const char *name, const struct digest *digest);
bool cache_find_name(const struct cache *cache, const char *name, struct digest *digest);
void cache_add_blob(const struct cache *cache, const void *data, size_t bytes);

/* Sets `path` in any case, and marks the blob as used. False: it is missing. */
bool cache_find_blob(const struct cache *cache, const struct digest *digest,
                     char path[CACHE_PATH_BYTES]);
/* False: it is missing, or was damaged and is now removed. */
bool cache_verify_blob(const struct cache *cache, const struct digest *digest);
/* Returns a new reference. NULL: it is missing, damaged, too long or not JSON. */
json_t *cache_load_json(const struct cache *cache, const struct digest *digest);

#endif
