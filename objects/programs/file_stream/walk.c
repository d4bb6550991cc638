#include "objects/programs/file_stream/walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Of the current entry. The path has room for the top's, one below that, and one name too many. */
struct texts {
    char path[2 * PATH_MAX + NAME_MAX + 2], link[PATH_MAX];
};

static void apply_policy(struct walk_entry *entry)
{
    struct stat *facts = &entry->facts;
    const mode_t mode = facts->st_mode;
    entry->is_special = S_ISSOCK(mode) || !(entry->walk->copies_devices || S_ISREG(mode) ||
                                            S_ISDIR(mode) || S_ISLNK(mode));
    if (entry->walk->gives_to_root && geteuid() != 0) {
        facts->st_uid = facts->st_uid == geteuid() ? 0 : facts->st_uid;
        facts->st_gid = facts->st_gid == getegid() ? 0 : facts->st_gid;
    }
    for (const struct walk_entry *one = entry->above; one != NULL && S_ISDIR(mode);
         one = one->above)
        entry->is_loop |= one->facts.st_dev == facts->st_dev && one->facts.st_ino == facts->st_ino;
}

/* Returns 0 or an errno value. */
static int look_up(struct walk_entry *entry, char link[PATH_MAX])
{
    if (entry->depth > WALK_DEPTH_MAX || strlen(entry->below) >= PATH_MAX)
        return ENAMETOOLONG;
    if (fstatat(entry->parent, entry->name, &entry->facts, AT_SYMLINK_NOFOLLOW) != 0)
        return errno;
    if (S_ISLNK(entry->facts.st_mode) && entry->walk->follows_links &&
        fstatat(entry->parent, entry->name, &entry->facts, 0) != 0)
        return errno;
    apply_policy(entry);
    if (!S_ISLNK(entry->facts.st_mode))
        return 0;
    const ssize_t bytes = readlinkat(entry->parent, entry->name, link, PATH_MAX - 1);
    if (bytes < 0)
        return errno;
    link[bytes] = 0;
    entry->link = link;
    return 0;
}

bool walk_open(struct walk_entry *entry)
{
    const int flags = O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
    entry->file =
        openat(entry->parent, entry->name, flags | (entry->walk->follows_links ? 0 : O_NOFOLLOW));
    entry->error = entry->file < 0 || fstat(entry->file, &entry->facts) != 0 ? errno : 0;
    apply_policy(entry);
    return entry->error == 0;
}

static bool walk_entry(struct walk_entry entry, struct texts *texts);

/* The recursion ends at WALK_DEPTH_MAX. */
static bool walk_child(const struct walk_entry *above, int parent, const char *name,
                       struct texts *texts)
{
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
        return true;
    char *end = texts->path + strlen(texts->path);
    char *own = stpcpy(end, end[-1] == '/' ? "" : "/");
    strcpy(own, name);
    const bool continues =
        walk_entry((struct walk_entry){.below = above->depth == 0 ? own : above->below,
                                       .name = name,
                                       .depth = above->depth + 1,
                                       .parent = parent,
                                       .walk = above->walk,
                                       .above = above},
                   texts);
    *end = 0;
    return continues;
}

static bool walk_sorted(struct walk_entry *entry, struct texts *texts)
{
    struct dirent **children = NULL;
    bool continues = true;
    const int count = scandir(entry->path, &children, NULL, alphasort);
    entry->error = count < 0 ? errno : 0;
    for (int at = 0; at < count; at++) {
        continues = continues && walk_child(entry, entry->file, children[at]->d_name, texts);
        free(children[at]);
    }
    free(children);
    return continues;
}

static bool walk_unsorted(struct walk_entry *entry, struct texts *texts)
{
    const struct dirent *child;
    DIR *directory = fdopendir(entry->file);
    if (directory == NULL) {
        entry->error = errno;
        return true;
    }
    do {
        errno = 0;
        child = readdir(directory);
    } while (child != NULL && walk_child(entry, entry->file, child->d_name, texts));
    const bool continues = child == NULL;
    entry->error = continues ? errno : 0;
    entry->file = -1;
    (void)closedir(directory);
    return continues;
}

static bool walk_entry(struct walk_entry entry, struct texts *texts)
{
    const struct walk *walk = entry.walk;
    entry.path = texts->path;
    entry.link = "";
    entry.file = -1;
    entry.error = look_up(&entry, texts->link);
    enum walk_step step = walk->visit(walk->context, &entry);
    const bool is_mount = entry.above != NULL && entry.facts.st_dev != entry.above->facts.st_dev;
    if (step == WALK_CONTINUE && entry.error == 0 && S_ISDIR(entry.facts.st_mode) &&
        !(walk->stays_on_mount && is_mount)) {
        if ((entry.file >= 0 || walk_open(&entry)) &&
            !(walk->is_sorted ? walk_sorted : walk_unsorted)(&entry, texts))
            step = WALK_STOP;
        else if (entry.error != 0)
            step = walk->visit(walk->context, &entry);
    }
    if (entry.file >= 0)
        close(entry.file);
    return step != WALK_STOP;
}

bool walk_tree_at(const struct walk *walk, const char *path, int parent, const char *name)
{
    struct texts texts;
    (void)snprintf(texts.path, PATH_MAX, "%s", path);
    return walk_entry(
        (struct walk_entry){.below = "", .name = name, .parent = parent, .walk = walk}, &texts);
}

bool walk_tree(const struct walk *walk, const char *path)
{
    return walk_tree_at(walk, path, AT_FDCWD, path);
}
