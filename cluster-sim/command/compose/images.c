#include "cluster-sim/command/compose/images.h"

#include <stdio.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/compose/build.h"
#include "cluster-sim/command/compose/place.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/compose/tags.h"
#include "cluster-sim/command/rootfs/image/reference.h"
#include "cluster-sim/command/rootfs/limits.h"

static enum outcome refuse(const struct plan_service *service, const char *wrong)
{
    return plan_refuse(
        member_text(service->file, "image_at"),
        fault("cannot use the image %.300s: %s", member_text(service->file, "image"), wrong));
}

static const char *load(const struct plan *plan, const struct plan_service *service,
                        enum image_pull pull)
{
    oci_image_free(service->image);
    return oci_image_fetch(member_text(service->file, "image"),
                           member_text(plan->project, "directory"), pull,
                           place_has_v3(plan->cluster, plan->request), service->image);
}

static enum outcome build(const struct plan *plan, const struct plan_service *service)
{
    const struct build_options options = {.pulls = plan->request->pull != NULL &&
                                                   strcmp(plan->request->pull, "always") == 0};
    oci_image_free(service->image);
    const char *wrong = build_image(plan->project, service->name, &options);
    wrong = wrong != NULL ? wrong : load(plan, service, IMAGE_PULL_NEVER);
    return wrong == NULL ? OUTCOME_OK : refuse(service, wrong);
}

/* `compose build` may have run before there was a world. */
static bool load_earlier_build(const struct plan *plan, const struct plan_service *service)
{
    return json_object_size(json_object_get(plan->world, "services")) == 0 &&
           oci_image_fetch(build_private_name(plan->project, service->name),
                           member_text(plan->project, "directory"), IMAGE_PULL_NEVER,
                           place_has_v3(plan->cluster, plan->request), service->image) == NULL;
}

/* Replaces the service's image with the world's, if there is one. */
static enum outcome take_from_world(const struct plan *plan, const struct plan_service *service,
                                    bool *found)
{
    struct oci_image image = {0};
    TRY(tags_find(plan, member_text(service->file, "image"), &image));
    *found = image.config != NULL;
    if (*found) {
        oci_image_free(service->image);
        *service->image = image;
    }
    return OUTCOME_OK;
}

/* "always", "missing", "never", or "" for the registry's image unless that is down. */
static const char *policy_of(const struct plan *plan, const struct plan_service *service)
{
    const char *own =
        member_text_or(service->file, "pull_policy", plan->request->refreshes ? "" : "missing");
    if (member_flag(json_object_get(service->file, "build"), "is_unnamed")) {
        return "never";
    }
    return plan->request->pull != NULL ? plan->request->pull
           : strcmp(own, "build") == 0 ? "never"
                                       : own;
}

static bool is_local(const struct plan *plan, const struct plan_service *service)
{
    struct reference reference;
    return reference_parse(member_text(service->file, "image"),
                           member_text(plan->project, "directory"), &reference) == NULL &&
           !reference.is_registry;
}

/* The cache is shared by all clusters, so the world's own image comes first. The exceptions are an
 * archive, which is always read, and the plain `up --pull never`, which is for the cached image. */
static enum outcome fetch(const struct plan *plan, const struct plan_service *service)
{
    const char *policy = policy_of(plan, service), *wrong = NULL;
    const bool has_build = json_object_get(service->file, "build") != NULL;
    const bool may_build = has_build && plan->request->build != UP_BUILD_NEVER;
    const bool never = strcmp(policy, "never") == 0, always = strcmp(policy, "always") == 0;
    const bool asks = always || *policy == 0;
    bool found = false;
    if (may_build && (plan->request->build == UP_BUILD_ALWAYS ||
                      member_is(service->file, "pull_policy", "build"))) {
        return build(plan, service);
    }
    if (!asks && !is_local(plan, service) && (!never || !plan->request->refreshes || has_build)) {
        TRY(take_from_world(plan, service, &found));
    }
    if (found) {
        return OUTCOME_OK;
    }
    /* The cache may have another project's build under the same default name. */
    if (may_build && member_flag(json_object_get(service->file, "build"), "is_unnamed")) {
        return load_earlier_build(plan, service) ? OUTCOME_OK : build(plan, service);
    }
    if (asks || ((wrong = load(plan, service, IMAGE_PULL_NEVER)) != NULL && !never)) {
        wrong = load(plan, service, always ? IMAGE_PULL_ALWAYS : IMAGE_PULL_DEFAULT);
    }
    if (!always &&
        (oci_image_met_outage(service->image) || (wrong != NULL && (!asks || has_build)))) {
        TRY(take_from_world(plan, service, &found));
    }
    if (found) {
        progress("%s: using the image that the world has%s%s", service->name,
                 wrong == NULL ? "" : ": ", wrong == NULL ? "" : wrong);
    }
    return found || wrong == NULL ? OUTCOME_OK
           : may_build            ? build(plan, service)
                                  : refuse(service, wrong);
}

/* Also of a service that is not chosen: its image may declare volumes. */
static bool needs_image(const struct plan *plan, const struct plan_service *service)
{
    const json_t *from;
    for (size_t at = 0; at < plan->count; at++) {
        for (size_t i = 0; (from = member_item(plan->services[at].file, "volumes_from", i)) != NULL;
             i++) {
            if (member_is(from, "service", service->name)) {
                return true;
            }
        }
    }
    return service->is_chosen;
}

static enum outcome assign(struct plan *plan, struct plan_service *service)
{
    static struct oci_image none;
    service->image = &none;
    if (!needs_image(plan, service)) {
        return OUTCOME_OK;
    }
    for (const struct plan_service *other = plan->services; other < plan->services + plan->count;
         other++) {
        if (other->image != NULL && other->image != &none &&
            member_is(other->file, "image", member_text(service->file, "image")) &&
            (json_object_get(other->file, "build") != NULL ||
             member_is(other->file, "pull_policy", member_text(service->file, "pull_policy")))) {
            service->image = other->image;
            return OUTCOME_OK;
        }
    }
    service->image = &plan->images[plan->image_count++];
    return fetch(plan, service);
}

/* Builds come first, since other services may name their images. */
enum outcome compose_images_fetch(struct plan *plan)
{
    for (size_t at = 0; at < plan->count; at++) {
        if (json_object_get(plan->services[at].file, "build") != NULL) {
            TRY(assign(plan, &plan->services[at]));
        }
    }
    for (size_t at = 0; at < plan->count; at++) {
        if (plan->services[at].image == NULL) {
            TRY(assign(plan, &plan->services[at]));
        }
    }
    return OUTCOME_OK;
}

/* The index comes last, so an image that the world has is whole. */
static const char *pack(struct plan *plan, struct oci_image *image)
{
    char index[PATH_MAX], layer[PATH_MAX];
    (void)snprintf(index, sizeof index, "images/%s", image->id);
    if (!plan_claim(plan, index)) {
        return NULL;
    }
    const char *wrong = oci_image_unpack(image);
    for (unsigned at = 0; wrong == NULL && at < image->layer_count; at++) {
        (void)snprintf(layer, sizeof layer, "layers/%s", image->layers[at].id);
        if (plan_claim(plan, layer)) {
            wrong = upload_add(&plan->upload, layer, &upload_private, NULL, image->layers[at].file);
        }
    }
    wrong = wrong != NULL ? wrong
                          : upload_add(&plan->upload, index, &upload_private, NULL, image->index);
    return wrong != NULL ? wrong : upload_split(&plan->upload);
}

enum outcome compose_images_pack(struct plan *plan)
{
    for (size_t at = 0; at < plan->count; at++) {
        const char *wrong = pack(plan, plan->services[at].image);
        wrong = wrong != NULL ? wrong
                              : tags_pack(plan, member_text(plan->services[at].file, "image"),
                                          plan->services[at].image, false);
        if (wrong != NULL) {
            return refuse(&plan->services[at], wrong);
        }
        plan->upload.bytes += plan->services[at].image->file_count * ROOTFS_FILE_BYTES;
    }
    return OUTCOME_OK;
}

const char *compose_images_bring(struct plan *plan, const char *reference, enum image_pull pull)
{
    struct oci_image image;
    const char *wrong =
        oci_image_fetch(reference, member_text(plan->project, "directory"), pull,
                        place_has_v3(plan->cluster, &(struct up_request){0}), &image);
    if (wrong == NULL && cluster_size(plan->cluster) > 0) {
        wrong = pack(plan, &image);
        wrong = wrong != NULL ? wrong : tags_pack(plan, reference, &image, true);
    }
    oci_image_free(&image);
    return wrong;
}

enum outcome compose_images_send(struct plan *plan, const char *what)
{
    if (plan->upload.count == 0) {
        return OUTCOME_OK;
    }
    TRY(place_make_room(plan->cluster, plan->upload.bytes,
                        (uint64_t)member_number(plan->world, "free")));
    TRY(upload_send(&plan->upload, plan->cluster));
    return runtime_call(plan->cluster, what, runtime_words("tag"));
}

void compose_images_free(struct plan *plan)
{
    for (size_t at = 0; at < plan->image_count; at++) {
        oci_image_free(&plan->images[at]);
    }
    plan->image_count = 0;
}
