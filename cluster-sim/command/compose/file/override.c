#include "cluster-sim/command/compose/file/override.h"

#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/command_line.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/mounts.h"
#include "cluster-sim/command/compose/file/ports.h"
#include "cluster-sim/command/compose/file/volumes.h"

/* As in Docker, the file need not define it, and PROJECT_NAME is the file's volume NAME. */
static void define_volume(struct item *root, const char *text, const json_t *found)
{
    const json_t *defined = json_object_get(json_object_get(found, "document"), "volumes");
    const char *key = reader_copy(root->reader, text, strcspn(text, ":")), *name = key;
    const char *prefix = reader_format(root->reader, "%s_", member_text(found, "name"));
    struct item *volumes = item_new(root, ITEM_MAPPING), *volume = item_new(root, ITEM_MAPPING);
    if (json_object_get(defined, key) == NULL && strncmp(key, prefix, strlen(prefix)) == 0 &&
        json_object_get(defined, key + strlen(prefix)) != NULL) {
        name += strlen(prefix);
    }
    name = member_text_or(json_object_get(defined, name), "name", name);
    item_append(volume, "name", item_new_scalar(root, name));
    item_append(volumes, key, volume);
    item_append(root, "volumes", volumes);
}

/* It replaces a mount on the same target. */
static void add_mount(const struct item *item, json_t *service)
{
    json_t *added = json_pack("{s{}}", "mounts"), *mounts = json_object_get(service, "mounts");
    volumes_parse_entry(item, added);
    mounts_finish(added);
    json_t *mount = member_item(added, "mounts", 0);
    if (member_is(mount, "type", "bind") && !member_flag(mount, "read_only")) {
        item_error(item, "nothing that the container writes would come back to this machine; add "
                         ":ro, and write results to standard output or to a volume");
    }
    for (size_t at = json_array_size(mounts); at-- > 0;) {
        if (member_is(json_array_get(mounts, at), "target", member_text(mount, "target"))) {
            json_array_remove(mounts, at);
        }
    }
    json_array_append(mounts, mount);
    json_decref(added);
}

void override_apply(const struct project_source *source, const char *directory, const char *option,
                    const char *text, json_t *service, json_t *notices, json_t *errors)
{
    struct reader reader;
    reader_open(&reader, source->environment);
    struct item root = {
        .reader = &reader, .file = "compose run", .directory = directory, .kind = ITEM_MAPPING};
    struct item *list = item_new(&root, ITEM_LIST), *item = item_new_scalar(&root, text);
    item_append(&root, option, list);
    item_append(list, NULL, item);
    if (strcmp(option, "--entrypoint") == 0) {
        json_object_set_new(service, "entrypoint", command_line_value(item));
        json_object_set_new(service, "command", json_array());
    } else if (strcmp(option, "--publish") == 0) {
        ports_parse_entry(item, service);
    } else {
        define_volume(&root, text, source->found);
        add_mount(item, service);
    }
    reader_close(&reader, notices, errors);
}
