#include "cluster-sim/command/rootfs/container.h"

#include <archive_entry.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/rootfs/layers.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/system_file.h"
#include "include/check.h"

#define DOCKER_LIST "manifest.json"
#define OCI_LIST "index.json"
#define SHA256 "sha256:"
#define ONE_ONLY "a world has one system: save one image, and make a cluster for each"

struct container {
    int file;
    unsigned level;        /* of x86-64 that the world has */
    unsigned level_lacked; /* the lowest of the images that need more; 0: there is none */
    unsigned manifests;    /* that were read */
    char passed_over[400]; /* why the first image that does not fit was left out */
    json_t *parts;         /* by their names: [where, bytes], or the name of another one */
    json_t *layers;        /* their names, the lowest first */
    json_t *reported;      /* the image's configuration */
};

/* --- The archive's files --- */

static const char *plain_name(const char *name)
{
    return name == NULL ? "" : strncmp(name, "./", 2) == 0 ? name + 2 : name;
}

/* Resolve a link in the two forms that engines write: to a sibling, or through `..`. */
static json_t *name_behind_link(const char *name, const char *link)
{
    char path[PATH_MAX];
    size_t bytes = strlen(name);
    do {
        while (bytes > 0 && name[--bytes] != '/') {
        }
    } while (strncmp(link, "../", 3) == 0 && (link += 3) != NULL);
    (void)snprintf(path, sizeof path, "%.*s%s%s", (int)bytes, name, bytes == 0 ? "" : "/", link);
    return json_string(path);
}

/* Returns how many files it has, of which ROOTFS_PARTS_MAX are listed. 0: it is no image. */
static unsigned list_parts(struct stretch archive, json_t *parts)
{
    struct archive_entry *entry;
    struct archive *tar = stretch_read_tar(&archive);
    bool may_be = true, has_sign = false;
    unsigned count = 0;
    for (int result; may_be && ((result = archive_read_next_header(tar, &entry)) == ARCHIVE_OK ||
                                result == ARCHIVE_WARN);
         count++) {
        const char *name = plain_name(archive_entry_pathname(entry));
        const char *linked = archive_entry_hardlink(entry), *link = archive_entry_symlink(entry);
        may_be = count < ROOTFS_FILES_MAX && strlen(name) < PATH_MAX && !system_is_of_root(name);
        has_sign = has_sign || strcmp(name, DOCKER_LIST) == 0 || strcmp(name, OCI_LIST) == 0 ||
                   strcmp(name, "blobs/") == 0;
        if (count >= ROOTFS_PARTS_MAX) {
            continue;
        }
        json_object_set_new(parts, name,
                            linked != NULL ? json_string(plain_name(linked))
                            : link != NULL
                                ? name_behind_link(name, link)
                                : json_pack("[II]", (json_int_t)archive_filter_bytes(tar, 0),
                                            (json_int_t)archive_entry_size(entry)));
    }
    archive_read_free(tar);
    return may_be && has_sign ? count : 0;
}

bool container_is_in(struct stretch archive)
{
    json_t *parts = json_object();
    bool is = list_parts(archive, parts) > 0;
    json_decref(parts);
    return is;
}

static const char *find_part(const struct container *container, const char *name,
                             struct stretch *found)
{
    const json_t *part = json_object_get(container->parts, plain_name(name));
    for (unsigned links = 0; json_is_string(part) && links < ROOTFS_LINKS_MAX; links++) {
        part = json_object_get(container->parts, json_string_value(part));
    }
    *found =
        (struct stretch){container->file, (uint64_t)json_integer_value(json_array_get(part, 0)),
                         (uint64_t)json_integer_value(json_array_get(part, 1))};
    return json_is_array(part)
               ? NULL
               : fault("its part `%.200s` is missing: save the image again", plain_name(name));
}

/* Of a part that is called by its digest. */
static bool is_as_named(const char *name, const char *text, size_t bytes)
{
    char digits[2 * LAYER_DIGEST_BYTES + 1];
    uint8_t named[LAYER_DIGEST_BYTES], found[LAYER_DIGEST_BYTES];
    const char *slash = strrchr(name, '/');
    text_copy(digits, sizeof digits, slash == NULL ? name : slash + 1);
    crypto_hash_sha256(found, (const unsigned char *)text, bytes);
    return strstr(name, "sha512") != NULL || !parse_hex(digits, named, sizeof named) ||
           memcmp(named, found, sizeof found) == 0;
}

static const char *read_json(const struct container *container, const char *name, json_t **value)
{
    struct stretch part;
    json_error_t error;
    const char *wrong = find_part(container, name, &part);
    *value = NULL;
    if (wrong != NULL || part.bytes > ROOTFS_JSON_BYTES_MAX) {
        return wrong != NULL ? wrong : fault("its part `%.200s` is too long", name);
    }
    char *text = malloc(part.bytes + 1);
    CHECK(text != NULL);
    if (pread(part.file, text, part.bytes, (off_t)part.at) != (ssize_t)part.bytes ||
        !is_as_named(plain_name(name), text, part.bytes)) {
        wrong = fault("its part `%.200s` is damaged: save the image again", name);
    } else if ((*value = json_loadb(text, part.bytes, 0, &error)) == NULL) {
        wrong = fault("its part `%.200s` is no JSON (%s)", name, error.text);
    }
    free(text);
    return wrong;
}

/* --- Which image --- */

static void pass_over(struct container *container, const char *why)
{
    if (container->passed_over[0] == 0) {
        text_copy(container->passed_over, sizeof container->passed_over, why);
    }
}

static bool is_linux_x86_64(const json_t *platform)
{
    const char *machine = member_text_or(platform, "architecture", "amd64");
    return strcasecmp(member_text_or(platform, "os", "linux"), "linux") == 0 &&
           (strcasecmp(machine, "amd64") == 0 || strcasecmp(machine, "x86_64") == 0 ||
            strcasecmp(machine, "x86-64") == 0);
}

/* `platform`: that of a descriptor, or an image's configuration. */
static bool fits(struct container *container, const json_t *platform)
{
    unsigned level = 1;
    if (!is_linux_x86_64(platform)) {
        return false;
    }
    (void)sscanf(member_text_or(platform, "variant", "v1"), "v%2u", &level);
    if (level > container->level &&
        (container->level_lacked == 0 || level < container->level_lacked)) {
        container->level_lacked = level;
    }
    return level <= container->level;
}

static const char *explain_platform(const json_t *platform)
{
    return fault("it is an image for %.40s/%.40s: get that for linux/amd64",
                 member_text_or(platform, "os", "linux"),
                 member_text_or(platform, "architecture", "amd64"));
}

/* If the image fits, add [configuration, names of layers] to `found`. */
static const char *offer_image(struct container *container, const char *config, json_t *layers,
                               json_t *found)
{
    json_t *reported;
    const char *wrong = read_json(container, config, &reported);
    if (wrong == NULL && fits(container, reported)) {
        json_array_append_new(found, json_pack("[OO?]", reported, layers));
    } else if (wrong == NULL) {
        pass_over(container, explain_platform(reported));
    }
    json_decref(reported);
    return wrong;
}

/* `podman save --format docker-dir` names a blob by its digits alone. */
static const char *blob_name(const struct container *container, const json_t *descriptor,
                             char name[PATH_MAX])
{
    const char *digest = member_text(descriptor, "digest");
    const size_t bytes = strcspn(digest, ":");
    const char *digits = digest + bytes + (digest[bytes] != 0);
    (void)snprintf(name, PATH_MAX, "blobs/%.*s/%s", (int)bytes, digest, digits);
    return json_object_get(container->parts, digits) != NULL ? digits : name;
}

static const char *offer_manifest(struct container *container, const json_t *manifest,
                                  json_t *found)
{
    char name[PATH_MAX];
    const json_t *layers = json_object_get(manifest, "layers");
    if (strstr(member_text(json_array_get(layers, 0), "mediaType"), "json") != NULL ||
        json_object_get(manifest, "artifactType") != NULL) {
        return NULL; /* a signature or an attestation */
    }
    json_t *names = json_array();
    for (size_t at = 0; at < json_array_size(layers); at++) {
        json_array_append_new(names,
                              json_string(blob_name(container, json_array_get(layers, at), name)));
    }
    const char *wrong = offer_image(
        container, blob_name(container, json_object_get(manifest, "config"), name), names, found);
    json_decref(names);
    return wrong;
}

static const char *find_images(struct container *container, const char *name, json_t *found);

/* Entries with a platform and without different names are builds of one image. Of those the first
 * that fits counts (the OCI's image index). An engine saves only the builds that it has pulled. */
// NOLINTNEXTLINE(misc-no-recursion): ROOTFS_INDEXES_MAX bounds it
static const char *search_index(struct container *container, const json_t *list, json_t *found)
{
    char buffer[PATH_MAX];
    struct stretch part;
    const char *wrong = NULL;
    json_t *taken = json_object(); /* names of blobs and of images */
    for (size_t at = 0; at < json_array_size(list) && wrong == NULL; at++) {
        const json_t *entry = json_array_get(list, at),
                     *platform = json_object_get(entry, "platform");
        const json_t *notes = json_object_get(entry, "annotations");
        const char *blob = blob_name(container, entry, buffer);
        const char *image =
            platform == NULL
                ? blob
                : member_text_or(notes, "io.containerd.image.name",
                                 member_text(notes, "org.opencontainers.image.ref.name"));
        if (json_object_get(taken, blob) != NULL || json_object_get(taken, image) != NULL ||
            !is_linux_x86_64(platform)) {
            continue;
        }
        const size_t before = json_array_size(found);
        const char *missing = find_part(container, blob, &part);
        if (missing != NULL) {
            pass_over(container, missing);
        } else if (fits(container, platform)) {
            wrong = find_images(container, blob, found);
        }
        if (json_array_size(found) > before) {
            json_object_set_new(taken, blob, json_true());
            json_object_set_new(taken, image, json_true());
        }
    }
    json_decref(taken);
    return wrong;
}

/* Add the images that fit to `found`. The part `name` is Docker's list, an index or a manifest. */
// NOLINTNEXTLINE(misc-no-recursion): ROOTFS_INDEXES_MAX bounds it
static const char *find_images(struct container *container, const char *name, json_t *found)
{
    json_t *value;
    const char *wrong = read_json(container, name, &value);
    const json_t *list = json_object_get(value, "manifests");
    container->manifests += 1 + (unsigned)json_array_size(value);
    if (container->manifests > ROOTFS_INDEXES_MAX) {
        wrong = fault("it holds many images, and " ONE_ONLY);
    } else if (json_is_object(value)) {
        wrong = list != NULL ? search_index(container, list, found)
                             : offer_manifest(container, value, found);
    }
    for (size_t at = 0; at < json_array_size(value) && wrong == NULL; at++) {
        const json_t *image = json_array_get(value, at);
        wrong = offer_image(container, member_text(image, "Config"),
                            json_object_get(image, "Layers"), found);
    }
    json_decref(value);
    return wrong;
}

static const char *explain_no_image(const struct container *container)
{
    if (container->level_lacked == 3) {
        return "it needs a processor of the level x86-64-v3 (AVX2): create or resize the cluster "
               "with --cpu x86-64-v3, or get the image for plain linux/amd64";
    }
    if (container->level_lacked != 0) {
        return fault("it needs a processor of the level x86-64-v%u, which no world has: get the "
                     "image for plain linux/amd64",
                     container->level_lacked);
    }
    return container->passed_over[0] != 0
               ? fault("%s", container->passed_over)
               : "it holds no image for Linux on x86-64: get that for linux/amd64";
}

const char *container_check_platform(const json_t *configuration, bool has_v3)
{
    struct container container = {.level = has_v3 ? 3 : 2};
    if (!is_linux_x86_64(configuration)) {
        return explain_platform(configuration);
    }
    return fits(&container, configuration) ? NULL : explain_no_image(&container);
}

/* Docker's list may name only the build for the machine that saved it, or each build as an image. */
static const char *choose_image(struct container *container)
{
    json_t *found = json_array();
    const bool has_list = json_object_get(container->parts, DOCKER_LIST) != NULL;
    const char *wrong = find_images(container, has_list ? DOCKER_LIST : OCI_LIST, found);
    if (wrong == NULL && has_list && json_array_size(found) != 1 &&
        json_object_get(container->parts, OCI_LIST) != NULL) {
        json_array_clear(found);
        wrong = find_images(container, OCI_LIST, found);
    }
    if (wrong == NULL && json_array_size(found) != 1) {
        wrong = json_array_size(found) == 0
                    ? explain_no_image(container)
                    : fault("it holds %zu images, and " ONE_ONLY, json_array_size(found));
    }
    container->reported = json_incref(json_array_get(json_array_get(found, 0), 0));
    container->layers = json_incref(json_array_get(json_array_get(found, 0), 1));
    json_decref(found);
    return wrong;
}

/* --- Its files --- */

static const char *add_layers(const struct container *container, struct layers *layers)
{
    const json_t *digests =
        json_object_get(json_object_get(container->reported, "rootfs"), "diff_ids");
    size_t count = json_array_size(container->layers);
    if (count == 0 || count > ROOTFS_LAYERS_MAX || count != json_array_size(digests)) {
        return fault(
            "it has %zu layers and %zu digests of layers; an image has 1 to %d, and as many "
            "of each",
            count, json_array_size(digests), ROOTFS_LAYERS_MAX);
    }
    for (size_t at = 0; at < count; at++) {
        struct stretch layer;
        uint8_t digest[LAYER_DIGEST_BYTES];
        const char *digits = json_string_value(json_array_get(digests, at));
        const char *wrong =
            find_part(container, json_string_value(json_array_get(container->layers, at)), &layer);
        if (wrong == NULL && (digits == NULL || strncmp(digits, SHA256, strlen(SHA256)) != 0 ||
                              !parse_hex(digits + strlen(SHA256), digest, sizeof digest))) {
            wrong = fault("its digest is no SHA-256");
        }
        wrong = wrong == NULL ? layers_add(layers, layer, digest) : wrong;
        if (wrong != NULL) {
            return fault("layer %zu of %zu: %s", at + 1, count, wrong);
        }
    }
    return NULL;
}

const char *container_add_directories(json_t *config, struct layers *layers)
{
    json_t *volumes = json_object_get(config, "Volumes");
    const char *wrong = layers_need_directory(layers, "/etc");
    if (wrong == NULL) {
        wrong = layers_need_directory(layers, member_text_or(config, "WorkingDir", "/"));
    }
    for (void *at = json_object_iter(volumes); at != NULL && wrong == NULL;
         at = json_object_iter_next(volumes, at)) {
        wrong = layers_need_directory(layers, json_object_iter_key(at));
    }
    return wrong;
}

static const char *write_image(const struct container *container, json_t *config,
                               struct stretch *tar)
{
    struct layers *layers;
    const char *wrong = layers_new(false, &layers);
    wrong = wrong == NULL ? add_layers(container, layers) : wrong;
    wrong = wrong == NULL ? container_add_directories(config, layers) : wrong;
    wrong = wrong == NULL ? layers_write(layers, tar) : wrong;
    layers_free(layers);
    return wrong;
}

const char *container_flatten(struct stretch archive, bool has_v3, struct stretch *tar,
                              json_t **config)
{
    struct container container = {
        .file = archive.file, .level = has_v3 ? 3 : 2, .parts = json_object()};
    const char *wrong = list_parts(archive, container.parts) <= ROOTFS_PARTS_MAX
                            ? choose_image(&container)
                            : fault("it has more than %d parts, and an image may have %d layers: "
                                    "merge some",
                                    ROOTFS_PARTS_MAX, ROOTFS_LAYERS_MAX);
    json_t *reported = json_object_get(container.reported, "config");
    *config = json_is_object(reported) ? json_incref(reported) : json_object();
    wrong = wrong == NULL ? write_image(&container, *config, tar) : wrong;
    json_decref(container.parts);
    json_decref(container.layers);
    json_decref(container.reported);
    return wrong;
}
