#include "cluster-sim/command/rootfs/image/cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/base/user_cache.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "include/check.h"

#define SHA256 "sha256:"
#define BLOBS "blobs/sha256"
#define NAMES "names"
#define WORK "work"

enum { WALK_DESCRIPTORS = 16 };

struct digest digest_of(const void *data, size_t bytes)
{
    struct digest digest;
    uint8_t hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256(hash, data, bytes);
    format_hex(hash, sizeof hash, digest.hex);
    return digest;
}

bool digest_parse(const char *text, struct digest *digest)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    if (text == NULL || strncmp(text, SHA256, strlen(SHA256)) != 0 ||
        !parse_hex(text + strlen(SHA256), hash, sizeof hash)) {
        return false;
    }
    format_hex(hash, sizeof hash, digest->hex);
    return true;
}

static const char *path_of(const struct cache *cache, const char *directory, const char *name,
                           char path[CACHE_PATH_BYTES])
{
    (void)snprintf(path, CACHE_PATH_BYTES, "%s/%s/%s", cache->path, directory, name);
    return path;
}

/* --- Removing --- */

struct cached_file {
    const char *name;
    time_t used;
    uint64_t bytes;
};

static int compare_newest_first(const void *one, const void *other)
{
    const struct cached_file *first = one, *second = other;
    return (first->used < second->used) - (first->used > second->used);
}

static void evict(const struct cache *cache, const char *name)
{
    struct dirent **entries = NULL;
    const int directory = openat(cache->directory, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) {
        return;
    }
    const int result = scandirat(directory, ".", &entries, NULL, NULL);
    const size_t entry_count = result < 0 ? 0 : (size_t)result;
    struct cached_file *files = calloc(entry_count + 1, sizeof *files);
    CHECK(files != NULL);
    size_t count = 0;
    for (size_t at = 0; at < entry_count; at++) {
        struct stat status;
        if (fstatat(directory, entries[at]->d_name, &status, 0) == 0 && S_ISREG(status.st_mode)) {
            files[count++] = (struct cached_file){entries[at]->d_name, status.st_mtime,
                                                  (uint64_t)status.st_size};
        }
    }
    qsort(files, count, sizeof *files, compare_newest_first);
    uint64_t bytes = 0;
    for (size_t at = 0; at < count; at++) {
        bytes += files[at].bytes;
        if (at >= IMAGE_CACHE_FILES_MAX || bytes > (uint64_t)IMAGE_CACHE_MIB_MAX << 20) {
            (void)unlinkat(directory, files[at].name, 0);
        }
    }
    for (size_t at = 0; at < entry_count; at++) {
        free(entries[at]);
    }
    free(entries);
    free(files);
    close(directory);
}

/* --- Opening and closing --- */

static int open_temporary(void)
{
    char path[PATH_MAX];
    const char *parent = getenv("TMPDIR");
    progress("images are not cached: ~/.cache/eidolon (or XDG_CACHE_HOME) is missing, read-only or "
             "not yours alone");
    (void)snprintf(path, sizeof path, "%s/eidolon-images-XXXXXX",
                   parent != NULL && *parent != 0 ? parent : "/var/tmp");
    return mkdtemp(path) == NULL ? -1 : open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* The first use of one reports its absence. */
static void create_directories(const struct cache *cache)
{
    static const char *const names[] = {"blobs", BLOBS, NAMES, WORK};
    for (size_t at = 0; at < sizeof names / sizeof *names; at++) {
        (void)unlinkat(cache->directory, names[at], 0); /* if a file is in its place */
        (void)mkdirat(cache->directory, names[at], 0700);
    }
}

static const char *explain_unusable(const char *place)
{
    return fault("images cannot be stored in %.400s: %s; set XDG_CACHE_HOME to another directory",
                 place, strerror(errno));
}

const char *cache_open(struct cache *cache)
{
    char link[32];
    if (cache->is_open && access(cache->work, F_OK) == 0) {
        create_directories(cache);
        return NULL;
    }
    if (cache->is_open) {
        close(cache->directory);
    }
    *cache = (struct cache){.directory = user_cache_open("images")};
    cache->is_temporary = cache->directory < 0;
    cache->directory = cache->is_temporary ? open_temporary() : cache->directory;
    if (cache->directory < 0) {
        return explain_unusable("a temporary directory");
    }
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", cache->directory);
    if (realpath(link, cache->path) != NULL && flock(cache->directory, LOCK_SH) == 0) {
        create_directories(cache);
        (void)snprintf(cache->work, sizeof cache->work, "%s/" WORK "/XXXXXX", cache->path);
        cache->is_open = mkdtemp(cache->work) != NULL;
    }
    if (cache->is_open) {
        return NULL;
    }
    const char *wrong = explain_unusable(cache->path);
    close(cache->directory);
    return wrong;
}

void cache_close(struct cache *cache)
{
    char path[CACHE_PATH_BYTES];
    if (!cache->is_open) {
        return;
    }
    /* If it was deleted, its path may lead to a new one, which this lock does not cover. */
    const bool exists = access(cache->work, F_OK) == 0;
    file_remove_tree(cache->is_temporary ? cache->path : cache->work);
    if (exists && !cache->is_temporary && flock(cache->directory, LOCK_EX | LOCK_NB) == 0) {
        file_remove_tree(path_of(cache, WORK, "", path));
        evict(cache, BLOBS);
        evict(cache, NAMES);
    }
    close(cache->directory);
    cache->is_open = false;
}

const char *cache_lock(const struct cache *cache, int *lock)
{
    *lock = openat(cache->directory, BLOBS, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*lock < 0) {
        return explain_unusable(cache->path);
    }
    if (flock(*lock, LOCK_EX | LOCK_NB) == 0) {
        return NULL;
    }
    progress("waiting for another command that is pulling an image");
    if (flock(*lock, LOCK_EX) == 0) {
        return NULL;
    }
    const char *wrong = explain_unusable(cache->path);
    close(*lock);
    return wrong;
}

/* --- Temporary files --- */

static uint64_t counted_bytes; /* nftw(3) passes no context */

static int count_file(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)path, (void)walk;
    counted_bytes += type == FTW_F ? (uint64_t)status->st_size : 0;
    return 0;
}

static uint64_t count_tree(const char *path)
{
    counted_bytes = 0;
    (void)nftw(path, count_file, WALK_DESCRIPTORS, FTW_PHYS);
    return counted_bytes;
}

uint64_t cache_bytes(const struct cache *cache)
{
    char path[CACHE_PATH_BYTES];
    const uint64_t blob_bytes = count_tree(path_of(cache, BLOBS, "", path));
    return blob_bytes + count_tree(cache->work);
}

void cache_clear_work(const struct cache *cache)
{
    file_remove_tree(cache->work);
    (void)mkdir(cache->work, 0700);
}

/* --- Names and blobs --- */

static void store(const struct cache *cache, const char *path, const void *data, size_t bytes)
{
    char temporary[CACHE_PATH_BYTES];
    (void)snprintf(temporary, sizeof temporary, "%s/new", cache->work);
    if (file_write(temporary, data, bytes) == 0) {
        (void)rename(temporary, path);
    }
}

static void name_path(const struct cache *cache, const char *name, char path[CACHE_PATH_BYTES])
{
    const struct digest key = digest_of(name, strlen(name));
    path_of(cache, NAMES, key.hex, path);
}

void cache_set_name(const struct cache *cache, const char *name, const struct digest *digest)
{
    char path[CACHE_PATH_BYTES], text[sizeof SHA256 + sizeof digest->hex];
    name_path(cache, name, path);
    (void)snprintf(text, sizeof text, SHA256 "%s", digest->hex);
    store(cache, path, text, strlen(text));
}

bool cache_find_name(const struct cache *cache, const char *name, struct digest *digest)
{
    char path[CACHE_PATH_BYTES], text[sizeof SHA256 + sizeof digest->hex];
    name_path(cache, name, path);
    (void)utimensat(AT_FDCWD, path, NULL, 0);
    return file_read(path, text, sizeof text, NULL) == 0 && digest_parse(text, digest);
}

void cache_add_blob(const struct cache *cache, const void *data, size_t bytes)
{
    char path[CACHE_PATH_BYTES];
    const struct digest digest = digest_of(data, bytes);
    store(cache, path_of(cache, BLOBS, digest.hex, path), data, bytes);
}

bool cache_find_blob(const struct cache *cache, const struct digest *digest,
                     char path[CACHE_PATH_BYTES])
{
    return utimensat(AT_FDCWD, path_of(cache, BLOBS, digest->hex, path), NULL, 0) == 0;
}

static bool has_digest(const char *data, size_t bytes, const struct digest *digest)
{
    const struct digest found = digest_of(data, bytes);
    return strcmp(found.hex, digest->hex) == 0;
}

bool cache_verify_blob(const struct cache *cache, const struct digest *digest)
{
    char path[CACHE_PATH_BYTES], *data;
    size_t bytes;
    bool is_intact = false;
    if (cache_find_blob(cache, digest, path) && file_map(path, SSIZE_MAX, &data, &bytes) == 0) {
        is_intact = has_digest(data, bytes, digest);
        file_unmap(data, bytes);
    }
    if (!is_intact) {
        file_remove_tree(path);
    }
    return is_intact;
}

json_t *cache_load_json(const struct cache *cache, const struct digest *digest)
{
    char path[CACHE_PATH_BYTES], *data;
    size_t bytes;
    if (!cache_find_blob(cache, digest, path) ||
        file_load(path, ROOTFS_JSON_BYTES_MAX, &data, &bytes) != 0) {
        return NULL;
    }
    json_t *value = has_digest(data, bytes, digest) ? json_loadb(data, bytes, 0, NULL) : NULL;
    free(data);
    return value;
}
