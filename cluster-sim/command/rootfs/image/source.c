#include "cluster-sim/command/rootfs/image/source.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/rootfs/image/docker.h"
#include "cluster-sim/command/rootfs/limits.h"

enum { NAME_BYTES = PATH_MAX + 160 };

#define DAEMON "docker-daemon:"
#define NEVER_PULLED "and its pull policy is `never`: allow it to be pulled"

/* --- The manifest --- */

static bool descriptor_digest(const json_t *descriptor, struct digest *digest)
{
    return digest_parse(json_string_value(json_object_get(descriptor, "digest")), digest);
}

static size_t layer_count(const struct image_source *source)
{
    return json_array_size(json_object_get(source->manifest, "layers"));
}

static bool layer_digest(const struct image_source *source, size_t index, struct digest *digest)
{
    return descriptor_digest(json_array_get(json_object_get(source->manifest, "layers"), index),
                             digest);
}

/* --- From a registry --- */

static bool has_cached_layers(const struct image_source *source)
{
    char path[CACHE_PATH_BYTES];
    struct digest digest;
    for (size_t at = 0; at < layer_count(source); at++) {
        if (!layer_digest(source, at, &digest) || !cache_find_blob(&source->cache, &digest, path)) {
            return false;
        }
    }
    return true;
}

/* False: the cache lacks a part of the image with `manifest_digest`. */
static bool load_cached(struct image_source *source)
{
    json_decref(source->manifest);
    json_decref(source->configuration);
    source->manifest = cache_load_json(&source->cache, &source->manifest_digest);
    source->configuration =
        descriptor_digest(json_object_get(source->manifest, "config"), &source->id)
            ? cache_load_json(&source->cache, &source->id)
            : NULL;
    return source->configuration != NULL && has_cached_layers(source);
}

static const char *pull(struct image_source *source)
{
    const uint64_t before = cache_bytes(&source->cache);
    const char *wrong = skopeo_pull(&source->skopeo, &source->manifest_digest);
    cache_clear_work(&source->cache);
    const uint64_t after = cache_bytes(&source->cache);
    if (wrong == NULL && after > before) {
        progress("pulled %s: %.1f MiB", source->reference.text,
                 (double)(after - before) / (1 << 20));
    }
    return wrong != NULL || load_cached(source)
               ? wrong
               : "it is not a container image in the OCI's format or Docker's schema 2, with all "
                 "layers in its registry: build and push it again";
}

static void name_image(const struct reference *reference, bool has_v3, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "%d %s", has_v3, reference->text);
}

static const char *resolve_name(struct image_source *source)
{
    char name[NAME_BYTES];
    name_image(&source->reference, source->skopeo.has_v3, name);
    const bool is_cached =
        cache_find_name(&source->cache, name, &source->manifest_digest) && load_cached(source);
    const bool may_use_cached = is_cached && source->policy == IMAGE_PULL_DEFAULT;
    if (source->policy == IMAGE_PULL_NEVER || (may_use_cached && source->reference.has_digest)) {
        return is_cached ? NULL : "it is not in the cache, " NEVER_PULLED;
    }
    if (!is_cached) {
        progress("pulling %s", source->reference.text);
    }
    source->skopeo.has_fallback = may_use_cached;
    const char *wrong = pull(source);
    source->skopeo.has_fallback = false;
    source->met_outage = wrong != NULL && skopeo_is_outage(source->skopeo.failure);
    if (wrong == NULL) {
        cache_set_name(&source->cache, name, &source->manifest_digest);
    } else if (may_use_cached && skopeo_is_outage(source->skopeo.failure)) {
        progress("using the cached %s: its registry cannot be reached (%s)", source->reference.text,
                 wrong);
        return NULL;
    }
    return wrong;
}

/* By digest, since the tag may have moved. */
static const char *pull_missing_layers(struct image_source *source)
{
    struct reference *reference = &source->reference;
    if (source->policy == IMAGE_PULL_NEVER) {
        return "a layer in the cache is damaged or missing, " NEVER_PULLED;
    }
    progress("a cached layer of %s is damaged or missing: pulling it again", reference->text);
    (void)snprintf(reference->text + reference->repository_bytes,
                   sizeof reference->text - reference->repository_bytes, "@sha256:%s",
                   source->manifest_digest.hex);
    return pull(source);
}

static const char *with_lock(struct image_source *source,
                             const char *(*action)(struct image_source *))
{
    int lock;
    const char *wrong = cache_lock(&source->cache, &lock);
    if (wrong == NULL) {
        wrong = action(source);
        close(lock);
    }
    return wrong;
}

/* --- From this machine --- */

/* skopeo may unpack a whole archive to read its configuration, so that is cached under a name that
 * any write changes. False: it is no archive, or so new that a write might keep its ctime. */
static bool name_archive(const struct image_source *source, char name[NAME_BYTES])
{
    struct stat status;
    if (stat(source->reference.archive, &status) != 0 || !S_ISREG(status.st_mode) ||
        time(NULL) - status.st_ctime <= IMAGE_TIMESTAMP_STEP_S) {
        return false;
    }
    (void)snprintf(name, NAME_BYTES, "%d %ju %ju %jd %jd %jd.%ld %s", source->skopeo.has_v3,
                   (uintmax_t)status.st_dev, (uintmax_t)status.st_ino, (intmax_t)status.st_size,
                   (intmax_t)status.st_mtime, (intmax_t)status.st_ctime, status.st_ctim.tv_nsec,
                   source->reference.text);
    return true;
}

/* Without the command `docker`, skopeo asks the daemon. */
static void prefer_docker(struct image_source *source)
{
    const char *text = source->reference.text;
    if (strncmp(text, DAEMON, strlen(DAEMON)) != 0 || text[strlen(DAEMON)] == 0 ||
        !file_in_path("docker")) {
        return;
    }
    text_copy(source->docker_name, sizeof source->docker_name, text + strlen(DAEMON));
    source->reference = (struct reference){.text = "docker-archive:" DOCKER_SAVED};
    source->skopeo.directory = source->cache.work;
}

/* The archive lasts until the work directory is cleared. */
static const char *save_from_docker(const struct image_source *source)
{
    char path[CACHE_PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/" DOCKER_SAVED, source->cache.work);
    return source->docker_name[0] == 0 || access(path, F_OK) == 0
               ? NULL
               : docker_save(&source->cache, source->docker_name);
}

static const char *inspect_local(struct image_source *source)
{
    char name[NAME_BYTES], *text;
    size_t bytes;
    const bool has_name = name_archive(source, name);
    if (has_name && cache_find_name(&source->cache, name, &source->id)) {
        source->configuration = cache_load_json(&source->cache, &source->id);
    }
    if (source->configuration != NULL) {
        return NULL;
    }
    const char *wrong = save_from_docker(source);
    wrong = wrong == NULL ? skopeo_read_configuration(&source->skopeo, &text, &bytes) : wrong;
    if (wrong != NULL) {
        return wrong;
    }
    source->id = digest_of(text, bytes);
    source->configuration = json_loadb(text, bytes, 0, NULL);
    if (has_name) {
        cache_add_blob(&source->cache, text, bytes);
        cache_set_name(&source->cache, name, &source->id);
    }
    free(text);
    return source->configuration != NULL ? NULL
                                         : "its configuration is not JSON: save the image again";
}

static void copied_path(const struct image_source *source, const char *name,
                        char path[CACHE_PATH_BYTES])
{
    (void)snprintf(path, CACHE_PATH_BYTES, "%s/" SKOPEO_COPY "/%s", source->cache.work, name);
}

static const char *copy_local(struct image_source *source)
{
    char path[CACHE_PATH_BYTES];
    struct digest id;
    const char *wrong = save_from_docker(source);
    wrong = wrong == NULL ? skopeo_copy(&source->skopeo) : wrong;
    if (wrong != NULL) {
        return wrong;
    }
    copied_path(source, "manifest.json", path);
    json_decref(source->manifest);
    source->manifest = json_load_file(path, 0, NULL);
    return descriptor_digest(json_object_get(source->manifest, "config"), &id) &&
                   strcmp(id.hex, source->id.hex) == 0
               ? NULL
               : "it changed while it was read: run the command again";
}

static const char *set_names(const struct cache *cache, const char *text,
                             const struct digest *manifest)
{
    char name[NAME_BYTES];
    struct reference reference;
    struct digest stored;
    const char *wrong = reference_parse(text, cache->work, &reference);
    for (int has_v3 = 0; wrong == NULL && has_v3 <= 1; has_v3++) {
        name_image(&reference, has_v3, name);
        cache_set_name(cache, name, manifest);
        if (!cache_find_name(cache, name, &stored) || strcmp(stored.hex, manifest->hex) != 0) {
            wrong = fault("cannot write to %.400s; free some space there", cache->path);
        }
    }
    return wrong;
}

const char *source_store(const struct cache *cache, const char *archive,
                         const char *const *references)
{
    struct reference from;
    struct skopeo skopeo = {.cache = cache, .reference = &from, .directory = cache->work};
    struct digest manifest;
    int lock;
    const char *wrong = reference_parse(archive, cache->work, &from);
    wrong = wrong == NULL ? skopeo_copy(&skopeo) : wrong; /* only this reads repeated layers */
    wrong = wrong == NULL ? reference_parse("dir:./" SKOPEO_COPY, cache->work, &from) : wrong;
    wrong = wrong == NULL ? cache_lock(cache, &lock) : wrong;
    if (wrong != NULL) {
        return wrong;
    }
    wrong = skopeo_pull(&skopeo, &manifest);
    for (; wrong == NULL && *references != NULL; references++) {
        wrong = set_names(cache, *references, &manifest);
    }
    close(lock);
    return wrong;
}

/* --- From either --- */

const char *source_open(struct image_source *source, const char *reference, const char *directory,
                        enum image_pull policy, bool has_v3)
{
    source->policy = policy;
    source->skopeo = (struct skopeo){.cache = &source->cache,
                                     .reference = &source->reference,
                                     .directory = source->directory,
                                     .has_v3 = has_v3};
    if (realpath(directory, source->directory) == NULL) {
        return fault("cannot find the directory %.400s: %s", directory, strerror(errno));
    }
    const char *wrong = reference_parse(reference, source->directory, &source->reference);
    wrong = wrong == NULL ? cache_open(&source->cache) : wrong;
    if (wrong != NULL) {
        return wrong;
    }
    prefer_docker(source);
    return source->reference.is_registry ? with_lock(source, resolve_name) : inspect_local(source);
}

void source_close(struct image_source *source)
{
    json_decref(source->manifest);
    json_decref(source->configuration);
    cache_close(&source->cache);
}

const char *source_begin_layers(struct image_source *source, unsigned count)
{
    const char *wrong = cache_open(&source->cache);
    if (wrong == NULL && !source->reference.is_registry) {
        wrong = copy_local(source);
    } else if (wrong == NULL && !has_cached_layers(source)) {
        wrong = with_lock(source, pull_missing_layers);
    }
    if (wrong == NULL && layer_count(source) != count) {
        return fault("its manifest has %zu layers and its configuration %u: build it again",
                     layer_count(source), count);
    }
    return wrong;
}

void source_end_layers(struct image_source *source)
{
    cache_clear_work(&source->cache);
}

const char *source_open_layer(struct image_source *source, unsigned index, struct stretch *layer)
{
    char path[CACHE_PATH_BYTES];
    struct digest digest;
    if (!layer_digest(source, index, &digest)) {
        return "its digest is not a SHA-256";
    }
    if (source->reference.is_registry) {
        (void)cache_find_blob(&source->cache, &digest, path);
    } else {
        copied_path(source, digest.hex, path);
    }
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return fault("cannot open %.400s: %s", path, strerror(errno));
    }
    *layer = (struct stretch){file, 0, (uint64_t)lseek(file, 0, SEEK_END)};
    return NULL;
}

bool source_discard_damage(struct image_source *source)
{
    struct digest digest;
    bool is_damaged = false;
    for (size_t at = 0; source->reference.is_registry && at < layer_count(source); at++) {
        if (layer_digest(source, at, &digest) && !cache_verify_blob(&source->cache, &digest)) {
            is_damaged = true;
        }
    }
    return is_damaged;
}
