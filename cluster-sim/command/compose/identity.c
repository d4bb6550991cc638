#include "cluster-sim/command/compose/identity.h"

#include "cluster-sim/command/base/json_member.h"

json_t *identity_of(json_t *project)
{
    static const char *const keys[] = {"name", "is_named", "directory", "file", "inactive"};
    json_t *services = json_object(), *identity = json_pack("{so}", "services", services), *service;
    const char *name;
    for (size_t at = 0; at < sizeof keys / sizeof *keys; at++) {
        json_object_set(identity, keys[at], json_object_get(project, keys[at]));
    }
    json_object_foreach (json_object_get(project, "services"), name, service) {
        json_object_set(services, name, json_object_get(service, "image"));
    }
    return identity;
}

static const char *without(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
}

/* The reference without Docker Hub's defaults, and its length without tag and digest. */
static const char *image_name(const char *reference, size_t *bytes)
{
    static const char *const transports[] = {
        "docker-archive:", "oci-archive:", "docker-daemon:", "containers-storage:"};
    const char *name = without(without(without(reference, "docker://"), "docker.io/"), "library/");
    const char *end = name + strcspn(name, "@"), *last = name;
    for (size_t at = 0; at < sizeof transports / sizeof *transports; at++) {
        last = without(last, transports[at]);
    }
    for (const char *at = last; at < end; at++) {
        last = *at == '/' ? at : last;
    }
    *bytes = (size_t)(last - name) + strcspn(last, ":@");
    return name;
}

static bool is_same_image(const char *one, const char *other)
{
    size_t bytes, other_bytes;
    one = image_name(one, &bytes);
    other = image_name(other, &other_bytes);
    return bytes == other_bytes && memcmp(one, other, bytes) == 0;
}

static bool is_inactive(const json_t *file, const char *name)
{
    const json_t *item;
    for (size_t at = 0; (item = member_item(file, "inactive", at)) != NULL; at++) {
        if (strcmp(json_string_value(item), name) == 0) {
            return true;
        }
    }
    return false;
}

bool identity_matches(json_t *known, json_t *file)
{
    json_t *before = json_object_get(known, "services"), *now = json_object_get(file, "services");
    const bool has_name = !member_is(known, "name", "");
    const bool is_same_name = member_is(known, "name", member_text(file, "name"));
    size_t same_names = 0, same_images = 0, inactive = 0;
    if (has_name && !is_same_name &&
        (member_flag(known, "is_named") || member_flag(file, "is_named"))) {
        return false;
    }
    for (void *at = json_object_iter(before); at != NULL; at = json_object_iter_next(before, at)) {
        const char *name = json_object_iter_key(at);
        const bool is_there = json_object_get(now, name) != NULL;
        same_names += is_there;
        same_images += is_there && is_same_image(member_text(before, name), member_text(now, name));
        inactive += is_inactive(file, name);
    }
    if ((is_same_name && member_flag(file, "is_named")) ||
        (member_is(known, "directory", member_text(file, "directory")) &&
         (member_is(known, "file", member_text(file, "file")) || same_names + inactive > 0))) {
        return true;
    }
    const bool none_left = same_images + inactive == json_object_size(before);
    const bool none_came = same_images == json_object_size(now);
    return is_same_name || !has_name ? none_left || none_came : none_left && none_came;
}
