#include "objects/programs/container/tags.h"

#include <string.h>

#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/store.h"

void tags_take_incoming(void)
{
    const struct list names = directory_names("incoming/tags");
    path_make_directories("tags");
    for (size_t at = 0; at < names.count; at++)
        file_move(text_of("incoming/tags/%s", names.items[at]),
                  text_of("tags/%s", names.items[at]));
}

static const struct spec *find_user(const struct specs *specs, const struct spec *tag)
{
    for (const struct spec *spec = specs->all; spec < specs->all + specs->count; spec++) {
        if (strcmp(spec_text(spec, "image", ""), spec_text(tag, "image", "")) == 0)
            return spec;
    }
    return NULL;
}

struct specs tags_collect(const struct specs *specs)
{
    const struct specs tags = specs_of_tags();
    struct specs users = {pool_take((specs->count + tags.count) * sizeof *tags.all), specs->count};
    memcpy(users.all, specs->all, specs->count * sizeof *specs->all);
    for (const struct spec *tag = tags.all; tag < tags.all + tags.count; tag++) {
        if (spec_has(tag, "pulled") || find_user(specs, tag) != NULL)
            users.all[users.count++] = *tag;
        else
            tree_remove(text_of("tags/%s", tag->name));
    }
    return users;
}

static bool is_named(const struct spec *spec, const struct list *words)
{
    return list_has(words, text_of("image=%s", spec_text(spec, "image", "")));
}

void tags_remove(const struct list *words)
{
    const struct specs all = specs_installed(), tags = specs_of_tags();
    struct specs users = {.all = all.all};
    for (const struct spec *spec = all.all; spec < all.all + all.count; spec++) {
        if (!is_named(spec, words) || file_exists(spec_path(spec, "rootfs")))
            users.all[users.count++] = *spec;
    }
    for (const struct spec *tag = tags.all; tag < tags.all + tags.count; tag++) {
        const struct spec *user = find_user(&users, tag);
        if (is_named(tag, words) && user != NULL) {
            say("the image %s stays, since %s uses it", spec_text(tag, "image", ""), user->name);
        } else if (is_named(tag, words)) {
            tree_remove(text_of("tags/%s", tag->name));
            say("removed the image %s", spec_text(tag, "image", ""));
        }
    }
    users = tags_collect(&users);
    store_collect_images(&users);
}
