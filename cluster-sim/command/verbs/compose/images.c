#include "cluster-sim/command/verbs/compose/images.h"

#include <stdio.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/verbs/compose/place.h"

static enum outcome refuse(const struct plan_service *service, const char *wrong)
{
    return plan_refuse(
        member_text(service->file, "image_at"),
        fault("cannot use the image %.300s: %s", member_text(service->file, "image"), wrong));
}

static const char *fetch(const char *reference, const char *directory, const char *policy,
                         bool has_v3, struct oci_image *image)
{
    if (strcmp(policy, "never") == 0 || strcmp(policy, "missing") == 0) {
        const char *wrong = oci_image_fetch(reference, directory, IMAGE_PULL_NEVER, has_v3, image);
        if (wrong == NULL || strcmp(policy, "never") == 0) {
            return wrong;
        }
        oci_image_free(image);
    }
    return oci_image_fetch(reference, directory,
                           strcmp(policy, "always") == 0 ? IMAGE_PULL_ALWAYS : IMAGE_PULL_DEFAULT,
                           has_v3, image);
}

enum outcome compose_images_fetch(struct plan *plan)
{
    const char *pull = plan->request->pull;
    const bool has_v3 = place_has_v3(plan->cluster, plan->request);
    for (struct plan_service *service = plan->services; service < plan->services + plan->count;
         service++) {
        const char *reference = member_text(service->file, "image");
        const char *policy = member_text(service->file, "pull_policy");
        const struct plan_service *first = plan->services;
        while (!member_is(first->file, "image", reference) ||
               !member_is(first->file, "pull_policy", policy)) {
            first++;
        }
        if (first != service) {
            service->image = first->image;
            continue;
        }
        service->image = &plan->images[plan->image_count++];
        const char *wrong = fetch(reference, member_text(plan->project, "directory"),
                                  pull != NULL ? pull : policy, has_v3, service->image);
        if (wrong != NULL) {
            return refuse(service, wrong);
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
        if (wrong != NULL) {
            return refuse(&plan->services[at], wrong);
        }
        plan->upload.bytes += plan->services[at].image->file_count * ROOTFS_FILE_BYTES;
    }
    return OUTCOME_OK;
}

void compose_images_free(struct plan *plan)
{
    for (size_t at = 0; at < plan->image_count; at++) {
        oci_image_free(&plan->images[at]);
    }
    plan->image_count = 0;
}
