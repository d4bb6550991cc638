#include "cluster-sim/command/compose/file/mounts.h"

#include <limits.h>
#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/array.h"
#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"

/* Until mounts_finish, the service's "mounts" is {TARGET: {mount, list, layer, at}}. */
void mounts_add(const struct item *item, json_t *service, const char *target, bool read_only,
                json_t *mount)
{
    json_t *mounts = json_object_get(service, "mounts");
    const char *path = input_join(item->reader, "/", target);
    const char *list = item->parent->key;
    const json_t *other = json_object_get(mounts, path);
    json_object_set_new(mount, "target", json_string(path));
    json_object_set_new(mount, "read_only", json_boolean(read_only));
    if (target[0] != '/' || path[1] == 0 || strlen(path) >= PATH_MAX) {
        item_error(item, "cannot mount on \"%.128s\"; use an absolute path below /", target);
    } else if (other == NULL || json_equal(json_object_get(other, "mount"), mount) ||
               (strcmp(member_text(other, "list"), list) == 0 &&
                member_number(other, "layer") != item->layer)) {
        json_object_set_new(mounts, path,
                            json_pack("{sO ss sI so}", "mount", mount, "list", list, "layer",
                                      (json_int_t)item->layer, "at", item_at(item)));
    } else {
        item_error(item, "%.128s is already a mount target at %s; remove one of the two", path,
                   member_text(other, "at"));
    }
    json_decref(mount);
}

json_t *mounts_new_bind(const struct item *item, const char *path, bool create)
{
    const char *source = input_path(item, path);
    const char *top = reader_copy(item->reader, source, 1 + strcspn(source + 1, "/"));
    if (text_is_among(strrchr(source, '/') + 1, "docker.sock, podman.sock, containerd.sock")) {
        item_error(item,
                   "not supported: a world has no Docker socket; remove the mount or the service");
    } else if (text_is_among(top, "/, /dev, /proc, /sys") &&
               text_after(source, "/dev/shm/") == NULL) {
        item_error(
            item,
            "not supported: %.128s of this machine cannot be copied into a world; remove the mount",
            source);
    }
    return json_pack("{ss ss sb}", "type", "bind", "source", source, "create", create);
}

static int compare_targets(const json_t *left, const json_t *right)
{
    return strcmp(member_text(left, "target"), member_text(right, "target"));
}

void mounts_finish(json_t *service)
{
    json_t *added = json_object_get(service, "mounts"), *list = json_array();
    for (void *at = json_object_iter(added); at != NULL; at = json_object_iter_next(added, at)) {
        const json_t *entry = json_object_iter_value(at);
        json_t *mount = json_object_get(entry, "mount");
        json_object_set(mount, "at", json_object_get(entry, "at"));
        json_array_append(list, mount);
    }
    array_sort(list, compare_targets);
    json_object_set_new(service, "mounts", list);
}
