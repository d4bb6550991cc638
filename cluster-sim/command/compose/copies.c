#include "cluster-sim/command/compose/copies.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/host_tree.h"
#include "cluster-sim/command/compose/place.h"
#include "cluster-sim/command/compose/runtime.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "include/world/container_store.h"

enum { LIST_NAME_BYTES = COMPOSE_SOURCE_BYTES + sizeof CONTAINER_COPY_LIST };

/* Only the pages in use take memory. */
static uint8_t hashes[ROOTFS_FILES_MAX][COMPOSE_KEY_BYTES];

static const char *name_list(const char *source, char name[LIST_NAME_BYTES])
{
    (void)snprintf(name, LIST_NAME_BYTES, "%s" CONTAINER_COPY_LIST, source);
    return name;
}

/* `has` also gets the lists of this upload, which cannot be read yet; those are false in it. */
static const char *send_list(struct plan *plan, const char *source, const struct host_files *files)
{
    char name[LIST_NAME_BYTES];
    json_t *has = json_object_get(plan->world, "has");
    if (files->count <= 1 || json_object_get(has, name_list(source, name)) != NULL) {
        return NULL;
    }
    json_object_set_new(has, name, json_false());
    return upload_add_text(&plan->upload, plan_incoming(name), &upload_private,
                           (const char *)files->hashes, files->count * COMPOSE_KEY_BYTES);
}

static const char *send_files(struct plan *plan, const char *real, const char *source,
                              const char *before)
{
    char name[LIST_NAME_BYTES];
    struct stretch list;
    if (strcmp(before, source) == 0 || !plan_has(plan, before) ||
        !plan_has(plan, name_list(before, name))) {
        return host_tree_pack(real, plan_incoming(source), &plan->upload);
    }
    if (runtime_read(plan->cluster, name, sizeof hashes, &list) != OUTCOME_OK) {
        return "the world's copy cannot be compared with it";
    }
    const ssize_t bytes = read(list.file, hashes, sizeof hashes);
    close(list.file);
    struct host_files known = {hashes, bytes < 0 ? 0 : (size_t)bytes / COMPOSE_KEY_BYTES, before};
    return host_tree_pack_changes(real, plan_incoming(source), &known, &plan->upload);
}

const char *copies_plan(struct plan *plan, const struct plan_service *service, const json_t *mount,
                        char source[COMPOSE_SOURCE_BYTES])
{
    uint8_t hash[COMPOSE_KEY_BYTES] = {0};
    char digits[2 * sizeof hash + 1], real[PATH_MAX];
    struct host_files files = {.hashes = hashes};
    const json_t *present =
        json_object_get(json_object_get(service->now, "mounts"), member_text(mount, "target"));
    const char *path = member_text(mount, "source");
    const char *wrong = host_path_resolve(path, member_flag(mount, "create"), real);
    if (wrong == NULL && *real == 0) {
        progress("%s: %s", member_text(mount, "at"),
                 fault("%.300s does not exist, so an empty directory is mounted", path));
    } else if (wrong == NULL) {
        wrong = place_check_mount(plan->cluster, plan->request, real);
        wrong = wrong != NULL ? wrong : host_tree_hash_each(real, hash, &files);
    }
    format_hex(hash, sizeof hash, digits);
    plan_name_source(source, "copies",
                     host_path_portable(member_text(plan->project, "directory"), path), digits, "");
    if (wrong == NULL && *real != 0 && plan_claim(plan, source)) {
        uint8_t again[COMPOSE_KEY_BYTES];
        wrong = send_files(plan, real, source, member_text(present, "source"));
        files.count = 0;
        /* A copy of files that changed meanwhile gets no list, which would not describe it. */
        if (wrong != NULL || host_tree_hash_each(real, again, &files) != NULL ||
            memcmp(hash, again, sizeof hash) != 0) {
            return wrong;
        }
    }
    return wrong != NULL ? wrong : send_list(plan, source, &files);
}
