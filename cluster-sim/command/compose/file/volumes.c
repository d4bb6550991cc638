#include "cluster-sim/command/compose/file/volumes.h"

#include <ctype.h>
#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/input.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/limits.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/mounts.h"
#include "cluster-sim/command/compose/file/privileges.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

static const char copied[] = "files of this machine are copied into the world";
static const char no_labels[] = "nothing reads labels";
static const char no_drivers[] = "a volume is a directory of the world; remove this key";

static void read_external(const struct item *item, json_t *volume)
{
    static const struct key keys[] = {{"name", .value = value_text}, {0}};
    const bool named = item->kind == ITEM_MAPPING && keys_read(item, keys, volume);
    json_object_set_new(volume, "external", named ? json_true() : value_boolean(item));
}

static const struct key definition_keys[] = {
    {"name", .value = value_text},          {"external", .read = read_external},
    {"labels", .ignored = no_labels},       {"driver", .refused = no_drivers, .unless = "local"},
    {"driver_opts", .refused = no_drivers}, {0},
};

static json_t *subpath_value(const struct item *item)
{
    if (item->text[0] == '/' ||
        strstr(reader_format(item->reader, "/%s/", item->text), "/../") != NULL ||
        item->kind != ITEM_SCALAR) {
        return value_invalid(item, "a relative path without \"..\"");
    }
    const char *path = input_join(item->reader, "/", item->text) + 1;
    return path[0] != 0 ? json_string(path) : NULL;
}

static const struct key bind_keys[] = {
    {"create_host_path", .value = value_boolean, .as = "create"},
    {"propagation", .ignored = copied},
    {"recursive", .ignored = copied},
    {"selinux", .ignored = copied},
    {0},
};

static const struct key volume_keys[] = {
    {"nocopy", .value = value_boolean},
    {"subpath", .value = subpath_value},
    {"labels", .ignored = no_labels},
    {0},
};

static const struct key tmpfs_keys[] = {
    {"size", .value = value_bytes},
    {"mode", .value = value_mode},
    {0},
};

static const struct key entry_keys[] = {
    {"type", .choices = "volume, bind, tmpfs", .required = true},
    {"source", .value = value_text},
    {"target", .value = value_text, .required = true},
    {"read_only", .value = value_boolean},
    {"bind", .keys = bind_keys},
    {"volume", .keys = volume_keys},
    {"tmpfs", .keys = tmpfs_keys},
    {"consistency", .ignored = copied},
    {"image", .refused = "an image cannot be mounted; copy its files into a volume"},
    {0},
};

/* Add the volume `key` to the project. Returns the name under which it is stored. */
static json_t *use_volume(const struct item *item, const char *key)
{
    const struct item *definition = item_use_definition(item, "volumes", key);
    if (definition == NULL) {
        item_error(item,
                   "the volume \"%.128s\" is not defined; add it to the top-level \"volumes\", or "
                   "start a path with ./",
                   key);
        return NULL;
    }
    json_t *volume =
        json_pack("{ss sb so}", "name", key, "external", false, "at", item_at(definition));
    keys_read(definition, definition_keys, volume);
    json_t *name = json_incref(json_object_get(volume, "name"));
    json_object_del(volume, "name");
    value_check_name(definition, json_string_value(name), PROJECT_NAME_BYTES_MAX);
    json_object_set_new(item->reader->volumes, json_string_value(name), volume);
    return name;
}

static void parse_option(const struct item *item, const char *option, json_t *entry)
{
    if (text_is_among(option, "ro, rw")) {
        json_object_set_new(entry, "read_only", json_boolean(strcmp(option, "ro") == 0));
    } else if (strcmp(option, "nocopy") == 0) {
        json_object_set_new(entry, "nocopy", json_true());
    } else if (text_is_among(option, "z, Z, cached, delegated, consistent, shared, rshared, slave, "
                                     "rslave, private, rprivate")) {
        item_notice(item,
                    "the option \"%s\" is ignored: it concerns the file systems of a Docker host",
                    option);
    } else if (text_is_among(option, "noexec, nosuid")) {
        item_error(item, "\"%s\" " PRIVILEGES_UNENFORCED, option);
    } else if (strcasecmp(option, "ro") == 0 || text_is_among(option, "readonly, read_only")) {
        item_error(item, "the option \"%s\" is unknown; write ro", option);
    } else {
        item_notice(item, "the unknown option \"%.64s\" is ignored; use ro, rw or nocopy", option);
    }
}

static bool parse_short(const struct item *item, json_t *entry)
{
    char *rest = value_copy(item);
    if (isalpha((unsigned char)rest[0]) && rest[1] == ':' &&
        (rest[2] == '\\' || strstr(rest + 2, ":/") != NULL)) {
        item_error(item, "this is a Windows path; use a path of this machine, such as ./data");
        return false;
    }
    const char *source = strchr(rest, ':') != NULL ? strsep(&rest, ":") : NULL;
    const char *target = strsep(&rest, ":");
    if ((source != NULL && source[0] == 0) || (rest != NULL && strchr(rest, ':') != NULL)) {
        value_invalid(item, "[SOURCE:]TARGET[:OPTIONS]");
        return false;
    }
    const char *type = source != NULL && strchr("./~", source[0]) != NULL ? "bind" : "volume";
    json_object_update_new(entry, json_pack("{ss ss* ss sb}", "type", type, "source", source,
                                            "target", target, "create", true));
    while (rest != NULL && item_spend(item, sizeof *item)) {
        parse_option(item, strsep(&rest, ","), entry);
    }
    return true;
}

static bool parse_long(const struct item *item, json_t *entry)
{
    /* Docker Compose creates the path by default only if there is a `bind` section. */
    json_object_set_new(entry, "create", json_boolean(item_get(item, "bind") != NULL));
    if (!keys_read(item, entry_keys, entry)) {
        return false;
    }
    const char *type = member_optional(entry, "type");
    for (const struct item *part = item_first(item); part != NULL; part = item_next(part)) {
        if (text_is_among(part->key, "volume, bind, tmpfs") && strcmp(part->key, type) != 0) {
            item_notice(part, "ignored: the mount's type is %s", type);
        }
    }
    const bool has_source = member_optional(entry, "source") != NULL;
    if (strcmp(type, has_source ? "tmpfs" : "bind") == 0) {
        item_error(item, "a %s mount %s", type,
                   has_source ? "has no source; remove it" : "needs a source; add one");
        return false;
    }
    return true;
}

static const char *tmpfs_options(struct reader *reader, const json_t *entry)
{
    const char *options = "";
    if (member_number(entry, "size") != 0) {
        options = reader_format(reader, ",size=%lld", member_number(entry, "size"));
    }
    if (member_number(entry, "mode") != 0) {
        options = reader_format(reader, "%s,mode=%llo", options, member_number(entry, "mode"));
    }
    return options + (options[0] == ',');
}

static json_t *new_mount(const struct item *item, const json_t *entry)
{
    const char *type = member_optional(entry, "type"), *source = member_optional(entry, "source");
    if (strcmp(type, "bind") == 0) {
        return mounts_new_bind(item, source, member_flag(entry, "create"));
    }
    if (strcmp(type, "tmpfs") == 0) {
        return json_pack("{ss ss}", "type", type, "options", tmpfs_options(item->reader, entry));
    }
    return json_pack("{ss so* sb ss*}", "type", type, "source",
                     source != NULL ? use_volume(item, source) : NULL, "nocopy",
                     member_flag(entry, "nocopy"), "subpath", member_optional(entry, "subpath"));
}

void volumes_parse_entry(const struct item *item, json_t *service)
{
    json_t *entry = json_object();
    if (item->kind == ITEM_SCALAR ? parse_short(item, entry) : parse_long(item, entry)) {
        mounts_add(item, service, member_optional(entry, "target"), member_flag(entry, "read_only"),
                   new_mount(item, entry));
    }
    json_decref(entry);
}

void volumes_parse_tmpfs(const struct item *item, json_t *service)
{
    static const char flags[] =
        "defaults, ro, rw, exec, noexec, suid, nosuid, dev, nodev, sync, async, dirsync, atime, "
        "noatime, diratime, nodiratime, relatime, norelatime, strictatime";
    static const char settings[] = "size, mode, uid, gid, nr_inodes, nr_blocks";
    if (!value_expect(item, ITEM_SCALAR)) {
        return;
    }
    char *rest = value_copy(item);
    const char *target = strsep(&rest, ":");
    json_t *mount = json_pack("{ss ss}", "type", "tmpfs", "options", rest != NULL ? rest : "");
    bool read_only = false;
    while (rest != NULL && *rest != 0) {
        char *value = strsep(&rest, ",");
        const char *name = strsep(&value, "=");
        if (value == NULL ? !text_is_among(name, flags)
                          : !text_is_among(name, settings) ||
                                !text_consists_of(value, TEXT_DIGITS "kmgtKMGT%")) {
            item_error(item,
                       "the option \"%.64s\" is invalid; write options such as size=64m,mode=1777",
                       name);
            break;
        }
        if (text_is_among(name, "ro, rw")) {
            read_only = strcmp(name, "ro") == 0;
        }
    }
    mounts_add(item, service, target, read_only, mount);
}
