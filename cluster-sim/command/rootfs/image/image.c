#include "cluster-sim/command/rootfs/image/image.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/rootfs/container.h"
#include "cluster-sim/command/rootfs/image/index_writer.h"
#include "cluster-sim/command/rootfs/image/source.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "include/check.h"

static const char *list_layers(const json_t *configuration, struct oci_image *image)
{
    const json_t *ids = json_object_get(json_object_get(configuration, "rootfs"), "diff_ids");
    const size_t count = json_array_size(ids);
    if (count == 0 || count > ROOTFS_LAYERS_MAX) {
        return fault("it has %zu layers; an image has 1 to %d", count, ROOTFS_LAYERS_MAX);
    }
    image->layers = calloc(count, sizeof *image->layers);
    CHECK(image->layers != NULL);
    image->layer_count = (unsigned)count;
    for (size_t at = 0; at < count; at++) {
        struct digest id;
        if (!digest_parse(json_string_value(json_array_get(ids, at)), &id)) {
            return fault("layer %zu of %zu: its digest is not a SHA-256", at + 1, count);
        }
        memcpy(image->layers[at].id, id.hex, sizeof id.hex);
    }
    return NULL;
}

const char *oci_image_fetch(const char *reference, const char *directory, enum image_pull policy,
                            bool has_v3, struct oci_image *image)
{
    struct image_source *source = calloc(1, sizeof *source);
    CHECK(source != NULL);
    *image = (struct oci_image){.source = source};
    const char *wrong = source_open(source, reference, directory, policy, has_v3);
    wrong = wrong == NULL ? container_check_platform(source->configuration, has_v3) : wrong;
    if (wrong != NULL) {
        return wrong;
    }
    json_t *config = json_object_get(source->configuration, "config");
    image->config = json_is_object(config) ? json_incref(config) : json_object();
    memcpy(image->id, source->id.hex, sizeof image->id);
    return list_layers(source->configuration, image);
}

bool oci_image_met_outage(const struct oci_image *image)
{
    return image->source->met_outage;
}

static const char *add_layer(struct oci_image *image, unsigned index, struct layers *layers)
{
    struct stretch blob;
    uint8_t id[LAYER_DIGEST_BYTES];
    const bool is_hex = parse_hex(image->layers[index].id, id, sizeof id);
    CHECK(is_hex);
    const struct stretch *content = layers_content(layers);
    const uint64_t start = content->bytes;
    const char *wrong = source_open_layer(image->source, index, &blob);
    if (wrong == NULL) {
        wrong = layers_add(layers, blob, id);
        close(blob.file);
    }
    image->layers[index].file = (struct stretch){content->file, start, content->bytes - start};
    return wrong == NULL ? NULL : fault("layer %u of %u: %s", index + 1, image->layer_count, wrong);
}

/* *is_damaged: a cached layer was, so a second attempt may succeed. */
static const char *add_layers(struct oci_image *image, struct layers *layers, bool *is_damaged)
{
    const char *wrong = source_begin_layers(image->source, image->layer_count);
    for (unsigned at = 0; at < image->layer_count && wrong == NULL; at++) {
        wrong = add_layer(image, at, layers);
        *is_damaged = wrong != NULL && source_discard_damage(image->source);
    }
    source_end_layers(image->source);
    return wrong == NULL ? container_add_directories(image->config, layers) : wrong;
}

/* The caller frees *layers in any case. */
static const char *build_tree(struct oci_image *image, bool is_padded, struct layers **layers)
{
    bool is_damaged = false;
    const char *wrong = layers_new(is_padded, layers);
    wrong = wrong == NULL ? add_layers(image, *layers, &is_damaged) : wrong;
    if (is_damaged) {
        layers_free(*layers);
        wrong = layers_new(is_padded, layers);
        wrong = wrong == NULL ? add_layers(image, *layers, &is_damaged) : wrong;
    }
    return wrong;
}

/* The layer files and the index are parts of one file. */
const char *oci_image_unpack(struct oci_image *image)
{
    struct layers *layers;
    if (image->index.bytes != 0) {
        return NULL;
    }
    const char *wrong = build_tree(image, true, &layers);
    wrong = wrong == NULL ? index_write(layers, image, layers_content(layers)) : wrong;
    if (wrong == NULL) {
        layers_content(layers)->file = -1;
    }
    layers_free(layers);
    return wrong;
}

const char *oci_image_flatten(struct oci_image *image, struct stretch *tar)
{
    struct layers *layers;
    CHECK(image->index.bytes == 0);
    const char *wrong = build_tree(image, false, &layers);
    wrong = wrong == NULL ? layers_write(layers, tar) : wrong;
    layers_free(layers);
    return wrong;
}

void oci_image_free(struct oci_image *image)
{
    if (image->source != NULL) {
        source_close(image->source);
    }
    if (image->index.bytes != 0) {
        close(image->index.file);
    }
    json_decref(image->config);
    free(image->layers);
    free(image->source);
    *image = (struct oci_image){0};
}
