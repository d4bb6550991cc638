#include "objects/programs/container/store.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/output.h"
#include "objects/programs/container/rootfs.h"
#include "objects/programs/container/tags.h"

static void take_all(const char *directory)
{
    const struct list names = directory_names(text_of("incoming/%s", directory));
    path_make_directories(directory);
    for (size_t i = 0; i < names.count; i++) {
        const char *path = text_of("%s/%s", directory, names.items[i]);
        if (!file_exists(path))
            file_move(text_of("incoming/%s", path), path);
    }
}

/* The records come first, so that no bind is ever without one. */
void store_take_incoming(void)
{
    const struct list keys = directory_names("incoming/copied");
    if (file_exists("incoming/projects"))
        file_move("incoming/projects", "projects");
    path_make_directories("copied");
    for (size_t i = 0; i < keys.count; i++) {
        if (!file_exists(text_of("incoming/edits/%s", keys.items[i])))
            file_move(text_of("incoming/copied/%s", keys.items[i]),
                      text_of("copied/%s", keys.items[i]));
    }
    take_all("copies");
    take_all("binds");
}

static void fill(const struct spec *spec, const char *path, const char *subtree)
{
    const char *image = text_of("images/%s", spec_text(spec, "image_id", ""));
    const int index = must(open(image, O_RDONLY | O_CLOEXEC), "open %s", image);
    const int layers = directory_open("layers"), directory = directory_open(path);
    if (!rootfs_create(index, layers, directory, subtree)) {
        directory_clear(path);
        tree_remove("incoming");
        die("%s: its container cannot be created; no service was changed", spec->name);
    }
    close(directory);
    close(layers);
    close(index);
}

static const char *next_root(const struct spec *spec)
{
    return text_of("incoming/next/%s", spec->name);
}

/* Data that the user expects at a mount point may be elsewhere. */
static void explain_mount(const struct spec *old, const struct spec *spec, size_t index)
{
    const char *source = spec_field(spec, "mount.source", index), *before;
    const char *target = spec_field(spec, "mount.target", index);
    const char *subpath = spec_field(spec, "mount.subpath", index);
    const char *path = text_of("%s/%s", source, subpath + (*subpath == '/'));
    if (*subpath != 0 && access(path, F_OK) != 0)
        say("%s: %s starts empty, since the world has no " CONTAINER_STORE "/%s; `put` can fill it",
            spec->name, target, path);
    for (size_t i = 0; old != NULL && (before = spec_at(old, "mount.source", i)) != NULL; i++) {
        if (strcmp(spec_field(old, "mount.target", i), target) == 0 &&
            strcmp(before, source) != 0 && !text_begins(before, "copies/") && file_exists(before))
            say("%s: %s has a new source; the old one stays as " CONTAINER_STORE "/%s", spec->name,
                target, before);
    }
}

void store_build(const struct spec *old, const struct spec *spec, bool renews)
{
    const struct list sources = spec_list(spec, "mount.source");
    path_make_directories(next_root(spec));
    fill(spec, next_root(spec), "/");
    const int root = directory_open(next_root(spec));
    for (size_t i = 0; i < sources.count; i++) {
        const char *source = sources.items[i];
        explain_mount(old, spec, i);
        if (renews && text_begins(source, "anonymous/") && file_exists(source))
            source = text_of("incoming/%s", source);
        if (*source != 0 && !file_exists(source))
            path_make_directories(source);
        if (text_is_one_of("fill", spec_field(spec, "mount.flags", i)) &&
            directory_is_empty(source))
            fill(spec, source, tree_resolve(root, spec_field(spec, "mount.target", i), S_IFDIR));
    }
    close(root);
}

/* Removal takes seconds, so it waits until the services run again. */
void store_switch(const struct spec *spec)
{
    const char *root = spec_path(spec, "rootfs");
    output_remove(spec);
    if (!file_exists(next_root(spec))) {
        tree_remove(root);
        return;
    }
    path_make_directories("incoming/replaced");
    path_make_directories(spec_path(spec, ""));
    if (file_exists(root))
        file_move(root, text_of("incoming/replaced/%s", spec->name));
    tree_remove(spec_path(spec, "state"));
    file_move(next_root(spec), root);
}

static bool is_used(const struct specs *specs, const char *key, const char *value)
{
    bool found = false;
    for (size_t i = 0, mark = pool_mark(); i < specs->count && !found; i++, pool_back_to(mark)) {
        const struct list values = spec_list(&specs->all[i], key);
        found = list_has(&values, value);
    }
    return found;
}

/* Specs refer to its files by `key`, as `prefix` and name. */
static void collect_in(const struct specs *specs, const char *directory, const char *key,
                       const char *prefix)
{
    const struct list names = directory_names(directory);
    for (size_t i = 0; i < names.count; i++) {
        char *value = text_of("%s%s", prefix, names.items[i]);
        if (text_ends(value, CONTAINER_COPY_LIST))
            *strrchr(value, '.') = 0;
        if (!is_used(specs, key, value))
            tree_remove(text_of("%s/%s", directory, names.items[i]));
    }
}

/* Images first: one that is there has all its layers. */
void store_collect_images(const struct specs *users)
{
    collect_in(users, "images", "image_id", "");
    collect_in(users, "layers", "layer", "");
}

void store_collect(void)
{
    const struct specs specs = specs_with_one_offs();
    tree_remove("incoming");
    tree_remove("deleted");
    const struct specs users = tags_collect(&specs);
    store_collect_images(&users);
    collect_in(&specs, "copies", "mount.source", "copies/");
}

/* The first service that mounts `source`, among those that `names` has or among the others. */
static const char *find_user(const struct specs *specs, const char *source,
                             const struct list *names, bool is_named)
{
    for (struct spec *spec = specs->all; spec < specs->all + specs->count; spec++) {
        if (list_has(names, spec->name) == is_named &&
            is_used(&(struct specs){spec, 1}, "mount.source", source))
            return spec->name;
    }
    return NULL;
}

/* It leaves its name first: a volume that is half deleted must not be mounted again. */
static void remove_volume(const char *path)
{
    file_move(path, "deleted");
    tree_remove("deleted");
    say("deleted " CONTAINER_STORE "/%s", path);
}

void store_renew_volumes(void)
{
    const struct list names = directory_names("incoming/anonymous");
    for (size_t i = 0; i < names.count; i++) {
        const char *path = text_of("anonymous/%s", names.items[i]);
        remove_volume(path);
        file_move(text_of("incoming/%s", path), path);
    }
}

static void remove_volumes_in(const struct specs *specs, const char *directory,
                              const struct list *services, const struct list *words)
{
    const struct list names = directory_names(directory);
    const char *suffix = specs->count == 0 ? "" : spec_text(specs->all, "project", "");
    for (size_t i = 0, mark = pool_mark(); i < names.count; i++, pool_back_to(mark)) {
        const char *name = names.items[i], *path = text_of("%s/%s", directory, name);
        const int bytes = (int)strcspn(name, "@");
        const char *other = find_user(specs, path, services, false);
        if (find_user(specs, path, services, true) == NULL) {
            if (other == NULL && services->count == specs->count &&
                strcmp(name + bytes, suffix) == 0)
                say(CONTAINER_STORE "/%s stays, since no service of the project mounts it", path);
        } else if (is_used(specs, "external", text_of("%.*s", bytes, name))) {
            say(CONTAINER_STORE "/%s stays, since it is external", path);
        } else if (list_has(words, "volume=") &&
                   !list_has(words, text_of("volume=%.*s", bytes, name))) {
            say(CONTAINER_STORE "/%s stays, since the file no longer mounts it as its own", path);
        } else if (other != NULL) {
            say(CONTAINER_STORE "/%s stays, since %s also mounts it", path, other);
        } else {
            remove_volume(path);
        }
    }
}

void store_remove_volumes(const struct list *services, const struct list *words)
{
    const struct specs specs = specs_with_one_offs();
    if (!list_has(words, "anonymous="))
        remove_volumes_in(&specs, "volumes", services, words);
    remove_volumes_in(&specs, "anonymous", services, &(struct list){0});
}
