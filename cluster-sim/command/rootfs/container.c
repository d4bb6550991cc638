#include "cluster-sim/command/rootfs/container.h"

#include <archive_entry.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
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
    json_t *parts;  /* by their names: [where, bytes], or the name of another one */
    json_t *layers; /* their names, the lowest first */
    json_t *told;   /* the image's configuration */
};

/* --- The archive's files --- */

static const char *plain_name(const char *name)
{
    return name == NULL ? "" : strncmp(name, "./", 2) == 0 ? name + 2 : name;
}

/* Where a link leads, in the two forms that engines write: beside it, or by way of the folder above. */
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

/* False: it is a root file system, or has more files than an image's archive. */
static bool list_parts(struct stretch archive, json_t *parts)
{
    struct archive_entry *entry;
    struct archive *tar = stretch_read_tar(&archive);
    bool may_be = true;
    for (unsigned count = 0; may_be && archive_read_next_header(tar, &entry) == ARCHIVE_OK;
         count++) {
        const char *name = plain_name(archive_entry_pathname(entry));
        const char *linked = archive_entry_hardlink(entry), *link = archive_entry_symlink(entry);
        may_be = count < BRING_PARTS_MAX && strlen(name) < PATH_MAX && !system_is_of_root(name);
        json_object_set_new(parts, name,
                            linked != NULL ? json_string(plain_name(linked))
                            : link != NULL
                                ? name_behind_link(name, link)
                                : json_pack("[II]", (json_int_t)archive_filter_bytes(tar, 0),
                                            (json_int_t)archive_entry_size(entry)));
    }
    archive_read_free(tar);
    return may_be;
}

bool container_is_in(struct stretch archive)
{
    json_t *parts = json_object();
    bool is = list_parts(archive, parts) && (json_object_get(parts, DOCKER_LIST) != NULL ||
                                             json_object_get(parts, OCI_LIST) != NULL ||
                                             json_object_get(parts, "blobs/") != NULL);
    json_decref(parts);
    return is;
}

static const char *find_part(const struct container *container, const char *name,
                             struct stretch *found)
{
    const json_t *part = json_object_get(container->parts, plain_name(name));
    for (unsigned links = 0; json_is_string(part) && links < BRING_LINKS_MAX; links++) {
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
    if (wrong != NULL || part.bytes > BRING_JSON_BYTES_MAX) {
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

static const char *text_at(const json_t *object, const char *key, const char *otherwise)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? otherwise : text;
}

/* --- Which image --- */

static const char *find_docker_image(struct container *container)
{
    json_t *list;
    const char *wrong = read_json(container, DOCKER_LIST, &list);
    const json_t *image = json_array_get(list, 0);
    if (wrong == NULL && json_array_size(list) != 1) {
        wrong = fault("it holds %zu images, and " ONE_ONLY, json_array_size(list));
    }
    if (wrong == NULL) {
        container->layers = json_incref(json_object_get(image, "Layers"));
        wrong = read_json(container, text_at(image, "Config", ""), &container->told);
    }
    json_decref(list);
    return wrong;
}

static const char *blob_name(const json_t *descriptor, char name[PATH_MAX])
{
    const char *digest = text_at(descriptor, "digest", "");
    size_t bytes = strcspn(digest, ":");
    (void)snprintf(name, PATH_MAX, "blobs/%.*s/%s", (int)bytes, digest,
                   digest + bytes + (digest[bytes] != 0));
    return name;
}

static bool is_for_us(const json_t *platform)
{
    return strcmp(text_at(platform, "os", "linux"), "linux") == 0 &&
           strcmp(text_at(platform, "architecture", "amd64"), "amd64") == 0;
}

/* Add the manifests that the part `name` is or lists to `found`, by their names. Recursion ends as
 * *parts does. */
static const char *find_manifests(const struct container *container, const char *name,
                                  json_t *found, unsigned *parts)
{
    char next[PATH_MAX];
    json_t *value = NULL;
    const char *wrong = ++*parts > BRING_INDEXES_MAX ? fault("it holds many images, and " ONE_ONLY)
                                                     : read_json(container, name, &value);
    const json_t *list = json_object_get(value, "manifests");
    if (wrong == NULL && list == NULL) {
        json_object_set(found, name, value);
    }
    for (size_t at = 0; at < json_array_size(list) && wrong == NULL; at++) {
        const json_t *descriptor = json_array_get(list, at);
        if (is_for_us(json_object_get(descriptor, "platform"))) {
            wrong = find_manifests(container, blob_name(descriptor, next), found, parts);
        }
    }
    json_decref(value);
    return wrong;
}

static const char *find_oci_image(struct container *container)
{
    char name[PATH_MAX];
    unsigned parts = 0;
    json_t *found = json_object();
    const char *wrong = find_manifests(container, OCI_LIST, found, &parts);
    if (wrong == NULL && json_object_size(found) != 1) {
        wrong = json_object_size(found) == 0
                    ? fault("it holds no image for Linux on x86-64: get that for linux/amd64")
                    : fault("it holds %zu images, and " ONE_ONLY, json_object_size(found));
    }
    if (wrong == NULL) {
        const json_t *manifest = json_object_iter_value(json_object_iter(found));
        const json_t *layers = json_object_get(manifest, "layers");
        container->layers = json_array();
        for (size_t at = 0; at < json_array_size(layers); at++) {
            json_array_append_new(container->layers,
                                  json_string(blob_name(json_array_get(layers, at), name)));
        }
        wrong = read_json(container, blob_name(json_object_get(manifest, "config"), name),
                          &container->told);
    }
    json_decref(found);
    return wrong;
}

/* --- Its files --- */

static const char *add_layers(const struct container *container, struct layers *layers)
{
    const json_t *digests = json_object_get(json_object_get(container->told, "rootfs"), "diff_ids");
    size_t count = json_array_size(container->layers);
    if (count == 0 || count > BRING_LAYERS_MAX || count != json_array_size(digests)) {
        return fault(
            "it has %zu layers and %zu digests of layers; an image has 1 to %d, and as many "
            "of each",
            count, json_array_size(digests), BRING_LAYERS_MAX);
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

/* Those that a runtime makes. */
static const char *add_folders(json_t *config, struct layers *layers)
{
    json_t *volumes = json_object_get(config, "Volumes");
    const char *wrong = layers_need_folder(layers, "/etc");
    if (wrong == NULL) {
        wrong = layers_need_folder(layers, text_at(config, "WorkingDir", "/"));
    }
    for (void *at = json_object_iter(volumes); at != NULL && wrong == NULL;
         at = json_object_iter_next(volumes, at)) {
        wrong = layers_need_folder(layers, json_object_iter_key(at));
    }
    return wrong;
}

static const char *write_image(const struct container *container, json_t *config,
                               struct stretch *tar)
{
    struct layers *layers;
    if (!is_for_us(container->told)) {
        return fault("it is an image for %.40s/%.40s: get that for linux/amd64",
                     text_at(container->told, "os", "linux"),
                     text_at(container->told, "architecture", "amd64"));
    }
    const char *wrong = layers_new(&layers);
    wrong = wrong == NULL ? add_layers(container, layers) : wrong;
    wrong = wrong == NULL ? add_folders(config, layers) : wrong;
    wrong = wrong == NULL ? layers_write(layers, tar) : wrong;
    layers_free(layers);
    return wrong;
}

const char *container_flatten(struct stretch archive, struct stretch *tar, json_t **config)
{
    struct container container = {.file = archive.file, .parts = json_object()};
    (void)list_parts(archive, container.parts);
    const char *wrong = json_object_get(container.parts, DOCKER_LIST) != NULL
                            ? find_docker_image(&container)
                            : find_oci_image(&container);
    json_t *told = json_object_get(container.told, "config");
    *config = json_is_object(told) ? json_incref(told) : json_object();
    wrong = wrong == NULL ? write_image(&container, *config, tar) : wrong;
    json_decref(container.parts);
    json_decref(container.layers);
    json_decref(container.told);
    return wrong;
}
