#include "objects/programs/container/edits.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "include/world/container_edits.h"
#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/limits.h"

struct edit {
    const char *key, *path;                    /* of the bind; of the file in it */
    const char *content;                       /* where the workstation's file is, if it was sent */
    const char *name;                          /* in `parent` */
    int parent;                                /* -1: the world has no such directory */
    struct container_file_state before, after; /* on the workstation */
    struct container_file_state found, wanted; /* in the world */
    bool replaces, conflicts;
};

struct pass {
    const struct specs *installed;
    const struct list *stopped; /* NULL: nothing is changed yet */
    bool *is_user, *is_direct;  /* by service */
    unsigned changes, conflicts;
};

static unsigned long long checksum_at(int parent, const char *name, mode_t mode)
{
    static char piece[EDITS_PIECE_BYTES];
    unsigned long long sum = CONTAINER_CHECKSUM_START;
    if (S_ISLNK(mode)) {
        const int bytes = must(readlinkat(parent, name, piece, sizeof piece), "read %s", name);
        return container_checksum(sum, piece, (size_t)bytes);
    }
    if (!S_ISREG(mode))
        return 0;
    const int file =
        must(openat(parent, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC), "open %s", name);
    for (int got; (got = must(read(file, piece, sizeof piece), "read %s", name)) > 0;)
        sum = container_checksum(sum, piece, (size_t)got);
    close(file);
    return sum;
}

/* Services control the tree, so no symbolic link in it is followed. */
static void look(struct edit *edit)
{
    struct stat facts;
    char *path = text_of("/%s%s", edit->key, edit->path), *slash = strrchr(path, '/');
    const int binds = directory_open("binds");
    *slash = 0;
    edit->name = slash + 1;
    edit->parent = tree_open_directory(binds, path);
    close(binds);
    if (edit->parent < 0)
        return;
    if (fstatat(edit->parent, edit->name, &facts, AT_SYMLINK_NOFOLLOW) != 0) {
        must(errno == ENOENT ? 0 : -1, "look at %s", edit->name);
        return;
    }
    edit->found = (struct container_file_state){facts.st_mode, facts.st_uid, facts.st_gid, 0};
    if (!container_same_content(&edit->before, &edit->after))
        edit->found.checksum = checksum_at(edit->parent, edit->name, facts.st_mode);
}

/* An empty directory may give way: it is what the mount of a missing file leaves. */
static bool holds_nothing_new(const struct edit *edit, enum container_edit verdict)
{
    if (S_ISDIR(edit->found.mode))
        return directory_is_empty(text_of("binds/%s%s", edit->key, edit->path));
    return edit->parent >= 0 && verdict == CONTAINER_EDIT_REPLACES;
}

static void decide(struct edit *edit)
{
    const struct container_file_state *before = &edit->before, *found = &edit->found;
    const enum container_edit verdict = container_compare(before, &edit->after, found);
    const bool differs = verdict != CONTAINER_EDIT_NONE;
    edit->replaces = differs && holds_nothing_new(edit, verdict);
    edit->conflicts = differs && !edit->replaces;
    if ((found->mode & S_IFMT) != (edit->after.mode & S_IFMT) || S_ISLNK(found->mode)) {
        edit->wanted = edit->replaces ? edit->after : *found;
        return;
    }
    edit->wanted = *found;
    /* An earlier release kept no record of a mounted file. */
    if (found->mode == before->mode ||
        (before->mode == 0 && *edit->path == 0 && S_ISREG(found->mode)))
        edit->wanted.mode = edit->after.mode;
    if (before->mode != 0 && found->uid == before->uid && found->gid == before->gid) {
        edit->wanted.uid = edit->after.uid;
        edit->wanted.gid = edit->after.gid;
    }
}

static bool changes(const struct edit *edit)
{
    return edit->replaces || edit->wanted.mode != edit->found.mode ||
           edit->wanted.uid != edit->found.uid || edit->wanted.gid != edit->found.gid;
}

static void mark_users(const struct pass *pass, const struct edit *edit)
{
    const char *bind = text_of("binds/%s", edit->key), *source;
    for (size_t at = 0; at < pass->installed->count; at++) {
        const struct spec *spec = &pass->installed->all[at];
        for (size_t i = 0; (source = spec_at(spec, "mount.source", i)) != NULL; i++) {
            const char *part = spec_field(spec, "mount.subpath", i);
            if (strcmp(source, bind) != 0 || !text_begins(edit->path, part))
                continue;
            const char next = edit->path[strlen(part)];
            pass->is_user[at] |= next == 0 || next == '/';
            pass->is_direct[at] |= next == 0 && S_ISREG(edit->after.mode);
        }
    }
}

/* A service that was not stopped may write to the file at any time. */
static bool is_in_use(const struct pass *pass, const struct edit *edit)
{
    memset(pass->is_user, 0, pass->installed->count * sizeof *pass->is_user);
    mark_users(pass, edit);
    for (size_t at = 0; at < pass->installed->count; at++) {
        if (pass->is_user[at] && !list_has(pass->stopped, pass->installed->all[at].name))
            return true;
    }
    return false;
}

static void set_attributes(int parent, const char *name, const struct container_file_state *state)
{
    must(fchownat(parent, name, state->uid, state->gid, AT_SYMLINK_NOFOLLOW), "chown %s", name);
    if (!S_ISLNK(state->mode))
        must(fchmodat(parent, name, state->mode & 07777, 0), "chmod %s", name);
}

/* Returns the end of a sentence about the old file. */
static const char *replace(const struct edit *edit)
{
    const char *previous =
        text_of("previous/%s-%016llx", edit->key,
                container_checksum(CONTAINER_CHECKSUM_START, edit->path, strlen(edit->path)));
    set_attributes(AT_FDCWD, edit->content, &edit->wanted);
    if (S_ISREG(edit->found.mode)) {
        path_make_directories("previous");
        tree_remove(previous);
        must(linkat(edit->parent, edit->name, AT_FDCWD, previous, 0), "create %s", previous);
    }
    if (edit->found.mode != 0 && S_ISDIR(edit->found.mode) != S_ISDIR(edit->after.mode))
        must(unlinkat(edit->parent, edit->name, S_ISDIR(edit->found.mode) ? AT_REMOVEDIR : 0),
             "remove %s", edit->name);
    must(renameat(AT_FDCWD, edit->content, edit->parent, edit->name), "replace %s", edit->name);
    return S_ISREG(edit->found.mode)
               ? text_of("; the old one stays as " CONTAINER_STORE "/%s", previous)
               : "";
}

static void carry_out(struct pass *pass, const struct edit *edit)
{
    const char *shown = text_of(CONTAINER_STORE "/binds/%s%s", edit->key, edit->path);
    const bool is_blocked = changes(edit) && is_in_use(pass, edit);
    if ((edit->conflicts || is_blocked) && pass->conflicts++ < EDITS_NAMED_MAX)
        say("conflict: %s differs from the workstation's new version, and may have been changed in "
            "the world; it stays, and `put` can replace it",
            shown);
    if (!changes(edit) || is_blocked)
        return;
    const char *rest = edit->replaces ? replace(edit) : "";
    if (!edit->replaces)
        set_attributes(edit->parent, edit->name, &edit->wanted);
    if (pass->changes++ < EDITS_NAMED_MAX)
        say("%s: %s the workstation%s", shown,
            edit->replaces ? "copied from" : "has the new mode or owner from", rest);
}

static void visit_bind(struct pass *pass, const char *key)
{
    char *record = NULL;
    size_t room = 0;
    FILE *list = fopen(text_of("incoming/edits/%s/list", key), "re");
    must(list == NULL ? -1 : 0, "open the edits of %s", key);
    for (size_t number = 0, mark = pool_mark(); getdelim(&record, &room, 0, list) > 0;
         number++, pool_back_to(mark)) {
        struct edit edit = {.key = key, .content = text_of("incoming/edits/%s/%zu", key, number)};
        struct container_file_state *before = &edit.before, *after = &edit.after;
        int path = 0;
        if (sscanf(record, CONTAINER_FILE_STATE " " CONTAINER_FILE_STATE ":%n", &before->mode,
                   &before->uid, &before->gid, &before->checksum, &after->mode, &after->uid,
                   &after->gid, &after->checksum, &path) != 8 ||
            path == 0)
            die("the edits of %s are damaged; run `up` again", key);
        edit.path = record + path;
        look(&edit);
        decide(&edit);
        if (pass->stopped != NULL)
            carry_out(pass, &edit);
        else if (changes(&edit))
            mark_users(pass, &edit);
        if (edit.parent >= 0)
            close(edit.parent);
    }
    must(ferror(list) ? -1 : 0, "read the edits of %s", key);
    (void)fclose(list);
    free(record);
}

static struct pass visit_all(const struct specs *installed, const struct list *stopped)
{
    const struct list keys = directory_names("incoming/edits");
    struct pass pass = {.installed = installed,
                        .stopped = stopped,
                        .is_user = pool_take(installed->count * sizeof(bool)),
                        .is_direct = pool_take(installed->count * sizeof(bool))};
    for (size_t at = 0; at < keys.count; at++) {
        visit_bind(&pass, keys.items[at]);
        if (stopped != NULL)
            file_move(text_of("incoming/copied/%s", keys.items[at]),
                      text_of("copied/%s", keys.items[at]));
    }
    return pass;
}

void edits_find_users(const struct specs *installed, struct list *users, struct list *direct)
{
    const struct pass pass = visit_all(installed, NULL);
    for (size_t at = 0; at < installed->count; at++) {
        if (pass.is_user[at])
            list_add(users, installed->all[at].name);
        if (pass.is_direct[at])
            list_add(direct, installed->all[at].name);
    }
}

void edits_apply(const struct specs *installed, const struct list *stopped)
{
    const struct pass pass = visit_all(installed, stopped);
    if (pass.changes > EDITS_NAMED_MAX || pass.conflicts > EDITS_NAMED_MAX)
        say("in all, %u files have changed, and %u have conflicts", pass.changes, pass.conflicts);
}
