#include "objects/world/python/installation.h"

#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/world/object_upgrade.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/process/process.h"
#include "objects/world/python/loss.h"
#include "objects/world/python/requests.h"
#include "objects/world/services/own_text.h"

#define RETIRED "/usr/lib/eidolon/retired"
#define LIBRARY_PREFIX "python3."

enum { PATH_BYTES = INSTALLATION_PATH_BYTES };

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static const char *path_of(uint64_t view, const char *rest, char path[PATH_BYTES])
{
    (void)snprintf(path, PATH_BYTES, RETIRED "/%lu%s", view, rest);
    return path;
}

/* NULL: the view has no files of its own. */
static struct inode *retired(uint64_t view)
{
    char path[PATH_BYTES];
    struct inode *dir = own_inode(path_of(view, "/", path), false);
    return dir != NULL && dir->volume == dir->parent->volume ? dir : NULL;
}

struct inode *installation_view(const struct path_lookup *lookup, uint64_t view)
{
    if (strcmp(lookup->name, "python") != 0 || lookup->inode != own_inode(PYTHON_PLACE, false))
        return lookup->inode;
    struct inode *dir = retired(view);
    return dir != NULL && dir->volume == lookup->inode->volume ? dir : lookup->inode;
}

/* In preorder, below `top`. *twin, unless it is NULL, ascends with the walk. */
static struct dentry *next_below(const struct inode *top, const struct dentry *dentry,
                                 struct inode **twin)
{
    if (S_ISDIR(dentry->inode->mode) && dentry->inode->first != NULL)
        return dentry->inode->first;
    for (; dentry->next == NULL && dentry->dir != top; dentry = dentry->dir->aliases) {
        if (twin != NULL)
            *twin = (*twin)->parent;
    }
    return dentry->next;
}

/* objects/python/pack gives its files the time 0. All others are the user's, except byte code. */
static bool is_ours(const struct dentry *dentry)
{
    return S_ISREG(dentry->inode->mode) && dentry->inode->mounts == NULL &&
           (dentry->inode->mtime_ns == 0 || strcmp(dentry->dir->aliases->name, "__pycache__") == 0);
}

/* --- Changing --------------------------------------------------------------------------------- */

static bool link_all(const struct inode *top, struct inode *twin)
{
    for (const struct dentry *at = top->first; at != NULL; at = next_below(top, at, &twin)) {
        struct path_lookup place = {.dir = twin};
        strcpy(place.name, at->name);
        if (!S_ISDIR(at->inode->mode)) {
            if (tree_link(&place, at->inode) != 0)
                return false;
        } else if (at->inode->first != NULL) {
            twin = tree_add(&place, at->inode->mode);
            if (twin == NULL)
                return false;
            twin->uid = at->inode->uid;
            twin->gid = at->inode->gid;
        }
    }
    return true;
}

/* The module `eidolon` of the system's own Python imports lazily from our files, too. */
static bool may_import(const struct process *process)
{
    const struct inode *exe = process->exe.inode;
    if (exe == NULL || process->root.inode != tree_root())
        return false;
    const struct dentry *name = exe->aliases != NULL ? exe->aliases : exe->unlinked_dentry;
    return name != NULL && begins_with(name->name, "python");
}

static const char *retire(void)
{
    char path[PATH_BYTES];
    const struct inode *top = own_inode(PYTHON_PLACE "/", false);
    const struct inode *program = own_inode(PYTHON_PROGRAM, false);
    installation_sweep();
    if (top == NULL || program == NULL)
        return NULL;
    if (retired(program->ino) == NULL) {
        struct inode *twin = tree_make(path_of(program->ino, "", path), S_IFDIR | 0755, NULL, 0);
        if (twin == NULL || twin->volume != top->volume || !link_all(top, twin)) {
            own_remove(path);
            return "its files cannot be linked into " RETIRED;
        }
    }
    for (struct process *one = processes_next(NULL); one != NULL; one = processes_next(one)) {
        if (may_import(one) && retired(process_view(one)) == NULL)
            one->view = program->ino;
    }
    return NULL;
}

const char *installation_retire(void)
{
    return loss_is_upgrading() ? "an `object upgrade` is unfinished" : retire();
}

const char *installation_clear(void)
{
    const char *refusal = loss_is_upgrading() ? retire() : OBJECT_UPGRADE_NONE;
    const struct inode *top = own_inode(PYTHON_PLACE "/", false);
    if (refusal != NULL || top == NULL)
        return refusal;
    for (struct dentry *at = top->first, *next; at != NULL; at = next) {
        next = next_below(top, at, NULL);
        bool goes = is_ours(at) && (at->dir != top || strcmp(at->name, "manifest") != 0);
        while (goes) { /* and each directory that this leaves empty */
            const struct inode *dir = at->dir;
            dentry_remove(at);
            at = dir->aliases;
            goes = dir != top && dir->first == NULL && dir->mounts == NULL;
        }
    }
    installation_sweep();
    return NULL;
}

static bool is_seen(uint64_t view)
{
    const struct inode *program = own_inode(PYTHON_PROGRAM, false);
    const struct process *process = processes_next(NULL);
    while (process != NULL && process_view(process) != view)
        process = processes_next(process);
    return process != NULL || (program != NULL && program->ino == view);
}

void installation_sweep(void)
{
    struct inode *all = own_inode(RETIRED "/", false);
    for (const struct dentry *at = all == NULL ? NULL : all->first, *next; at != NULL; at = next) {
        next = at->next;
        if (!is_seen(strtoull(at->name, NULL, 10)))
            directory_remove(all, at->name);
    }
}

void installation_note_arrival(void)
{
    own_remove(RETIRED);
}

/* --- Telling ---------------------------------------------------------------------------------- */

const char *installation_program(char path[INSTALLATION_PATH_BYTES])
{
    const struct process *process = processes_next(NULL);
    while (process != NULL &&
           (!process->is_builtin || process->ending || retired(process_view(process)) == NULL))
        process = processes_next(process);
    return process == NULL ? PYTHON_PROGRAM : path_of(process_view(process), "/bin/python3", path);
}

/* 0: the files are missing. */
static unsigned minor_version(void)
{
    const struct inode *lib = own_inode(PYTHON_PLACE "/lib/", false);
    for (const struct dentry *at = lib == NULL ? NULL : lib->first; at != NULL; at = at->next) {
        if (begins_with(at->name, LIBRARY_PREFIX) && S_ISDIR(at->inode->mode) &&
            directory_lookup(at->inode, "_sessions") != NULL)
            return (unsigned)strtoull(at->name + strlen(LIBRARY_PREFIX), NULL, 10);
    }
    return 0;
}

static bool has_our_version(const struct inode *program, const char *dir)
{
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/" LIBRARY_PREFIX "%u", dir, minor_version());
    return program == own_inode(path, true);
}

bool installation_has_rival(void)
{
    const struct inode *first = own_inode("/usr/local/bin/python3", true);
    const struct inode *found = first != NULL ? first : own_inode("/usr/bin/python3", true);
    return found != NULL && found != own_inode(PYTHON_PROGRAM, true) &&
           !has_our_version(found, "/usr/local/bin") && !has_our_version(found, "/usr/bin");
}

static uint64_t bytes_below(const char *path)
{
    uint64_t bytes = 0;
    const struct inode *top = own_inode(path, false);
    const struct dentry *at = top == NULL ? NULL : top->first;
    for (; at != NULL; at = next_below(top, at, NULL))
        bytes += is_ours(at) ? at->inode->size / at->inode->nlink : 0;
    return bytes;
}

void installation_report(struct text *text, bool measures)
{
    const struct inode *program = own_inode(PYTHON_PROGRAM, false);
    bool is_due = program != NULL && retired(program->ino) != NULL, is_held = false;
    unsigned outdated = 0;
    for (const struct process *one = processes_next(NULL); one != NULL; one = processes_next(one)) {
        const bool is_old = retired(process_view(one)) != NULL;
        is_due |= is_old && one->is_builtin;
        is_held |= !one->is_builtin && (is_old || may_import(one));
        outdated += is_old && !one->is_builtin && process_view(one) == one->exe.inode->ino;
    }
    text_add(text, "Y %u %u %u %lu\n", minor_version(), is_due, outdated,
             is_held || !measures ? 0 : bytes_below(PYTHON_PLACE "/") + bytes_below(RETIRED "/"));
}
