#include "cluster-sim/command/compose/tags.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "include/check.h"
#include "include/world/container_store.h"

#define RECORD_KEY "record="

/* False: the world lacks that file. */
static bool take_id(const struct plan *plan, const char *directory, const json_t *text,
                    char id[CONTAINER_INDEX_ID_BYTES])
{
    char path[COMPOSE_SOURCE_BYTES];
    if (json_string_length(text) != CONTAINER_INDEX_ID_BYTES - 1) {
        return false;
    }
    memcpy(id, json_string_value(text), CONTAINER_INDEX_ID_BYTES);
    (void)snprintf(path, sizeof path, "%s/%s", directory, id);
    return plan_has(plan, path);
}

static bool take_record(const struct plan *plan, const json_t *record, struct oci_image *image)
{
    const size_t count = json_array_size(json_object_get(record, "layers"));
    image->config = json_incref(json_object_get(record, "config"));
    if (count == 0 || count > ROOTFS_LAYERS_MAX || !json_is_object(image->config)) {
        return false;
    }
    image->layers = calloc(count, sizeof *image->layers);
    CHECK(image->layers != NULL);
    image->layer_count = (unsigned)count;
    for (size_t at = 0; at < count; at++) {
        if (!take_id(plan, "layers", member_item(record, "layers", at), image->layers[at].id)) {
            return false;
        }
    }
    return take_id(plan, "images", json_object_get(record, "id"), image->id);
}

enum outcome tags_find(const struct plan *plan, const char *reference, struct oci_image *image)
{
    char path[COMPOSE_SOURCE_BYTES];
    struct stretch content;
    plan_name_source(path, "tags", reference, "", "");
    if (!plan_has(plan, path)) {
        return OUTCOME_OK;
    }
    TRY(runtime_read(plan->cluster, path, CONTAINER_SPEC_BYTES_MAX, &content));
    (void)lseek(content.file, sizeof RECORD_KEY - 1, SEEK_SET);
    json_t *record = json_loadfd(content.file, JSON_DISABLE_EOF_CHECK, NULL);
    close(content.file);
    if (!take_record(plan, record, image)) {
        oci_image_free(image);
    }
    json_decref(record);
    return OUTCOME_OK;
}

const char *tags_pack(struct plan *plan, const char *reference, const struct oci_image *image,
                      bool is_pulled)
{
    char path[COMPOSE_SOURCE_BYTES], *text;
    size_t bytes;
    json_t *record = json_pack("{ss sO s[]}", "id", image->id, "config", image->config, "layers");
    FILE *tag = open_memstream(&text, &bytes);
    CHECK(tag != NULL);
    for (unsigned at = 0; at < image->layer_count; at++) {
        json_array_append_new(json_object_get(record, "layers"), json_string(image->layers[at].id));
    }
    fputs(RECORD_KEY, tag);
    (void)json_dumpf(record, tag, JSON_COMPACT);
    json_decref(record);
    fprintf(tag, "%cimage=%s%cimage_id=%s%c", 0, reference, 0, image->id, 0);
    for (unsigned at = 0; at < image->layer_count; at++) {
        fprintf(tag, "layer=%s%c", image->layers[at].id, 0);
    }
    if (is_pulled) {
        fprintf(tag, "pulled=%c", 0);
    }
    plan_name_source(path, "tags", reference, "", "");
    const char *wrong =
        fclose(tag) != 0 || bytes > CONTAINER_SPEC_BYTES_MAX
            ? fault("its configuration has more than %u MiB", CONTAINER_SPEC_BYTES_MAX >> 20)
            : upload_add_text(&plan->upload, plan_incoming(path), &upload_private, text, bytes);
    free(text);
    return wrong;
}
