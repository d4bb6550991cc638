#include "objects/programs/common/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/common/limits.h"

enum { RESOLVE_NO_SYMLINKS = 4, RESOLVE_IN_ROOT = 16 };

bool file_exists(const char *path)
{
    struct stat facts;
    return lstat(path, &facts) == 0;
}

/* It is never empty in between: a program may be resolving a name. */
void file_overwrite(const char *path, const char *text)
{
    struct stat facts;
    const size_t bytes = strlen(text);
    const int file = must(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644), "open %s", path);
    for (size_t done = 0; done < bytes;)
        done += (size_t)must(write(file, text + done, bytes - done), "write %s", path);
    if (fstat(file, &facts) == 0 && facts.st_size > (off_t)bytes)
        must(ftruncate(file, (off_t)bytes), "truncate %s", path);
    close(file);
}

void file_replace(const char *path, const char *text)
{
    const char *next = text_of("%s.new", path);
    file_overwrite(next, text);
    file_move(next, path);
}

void file_move(const char *from, const char *to)
{
    must(rename(from, to), "rename %s to %s", from, to);
}

void file_lock(const char *path)
{
    const int file = must(open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600), "open %s", path);
    must(fcntl(file, F_SETLKW, &(struct flock){.l_type = F_WRLCK}), "lock %s", path);
}

pid_t file_lock_holder(const char *path)
{
    struct flock lock = {.l_type = F_WRLCK};
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0 && errno == ENOENT)
        return 0;
    must(fcntl(must(file, "open %s", path), F_GETLK, &lock), "test the lock of %s", path);
    close(file);
    return lock.l_type == F_UNLCK ? 0 : lock.l_pid;
}

int directory_open(const char *path)
{
    return must(open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), "open %s", path);
}

static DIR *list_at(int directory, const char *name)
{
    DIR *entries = fdopendir(must(
        openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), "open %s", name));
    if (entries == NULL)
        die("cannot list %s: %s", name, strerror(errno));
    return entries;
}

static const char *next_name(DIR *entries)
{
    errno = 0;
    for (const struct dirent *entry; (entry = readdir(entries)) != NULL;) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            return entry->d_name;
    }
    must(-errno, "read a directory");
    return NULL;
}

struct list directory_names(const char *path)
{
    struct list names = {0};
    if (!file_exists(path))
        return names;
    DIR *entries = list_at(AT_FDCWD, path);
    for (const char *name; (name = next_name(entries)) != NULL;)
        list_add(&names, name);
    (void)closedir(entries);
    return names;
}

bool directory_is_empty(const char *path)
{
    DIR *entries = list_at(AT_FDCWD, path);
    const bool is_empty = next_name(entries) == NULL;
    (void)closedir(entries);
    return is_empty;
}

/* False: it is a directory with entries. */
static bool remove_at(int directory, const char *name)
{
    if (unlinkat(directory, name, 0) == 0 || errno == ENOENT ||
        (errno == EISDIR && unlinkat(directory, name, AT_REMOVEDIR) == 0))
        return true;
    must(errno == ENOTEMPTY ? 0 : -1, "remove %s", name);
    return false;
}

void directory_clear(const char *path)
{
    DIR *entries = list_at(AT_FDCWD, path);
    for (size_t depth = 1; depth > 0;) {
        const char *name = next_name(entries);
        if (name != NULL && remove_at(dirfd(entries), name))
            continue;
        DIR *next = list_at(dirfd(entries), name == NULL ? ".." : name);
        depth = name == NULL ? depth - 1 : depth + 1;
        (void)closedir(entries);
        entries = next;
    }
    (void)closedir(entries);
}

void tree_remove(const char *path)
{
    if (remove_at(AT_FDCWD, path))
        return;
    directory_clear(path);
    must(rmdir(path), "remove %s", path);
}

bool tree_stat(int root, const char *path, struct stat *facts)
{
    const uint64_t how[] = {O_PATH | O_CLOEXEC, 0, RESOLVE_IN_ROOT};
    const int file = (int)syscall(SYS_openat2, root, path, how, sizeof how);
    if (file < 0)
        return false;
    must(fstat(file, facts), "look at %s", path);
    close(file);
    return true;
}

int tree_open(int root, const char *resolved)
{
    const uint64_t how[] = {O_PATH | O_CLOEXEC, 0, RESOLVE_NO_SYMLINKS | RESOLVE_IN_ROOT};
    return must(syscall(SYS_openat2, root, *resolved == 0 ? "/" : resolved, how, sizeof how),
                "open %s", resolved);
}

int tree_open_directory(int root, const char *resolved)
{
    const uint64_t how[] = {O_PATH | O_DIRECTORY | O_CLOEXEC, 0,
                            RESOLVE_NO_SYMLINKS | RESOLVE_IN_ROOT};
    const long file = syscall(SYS_openat2, root, *resolved == 0 ? "/" : resolved, how, sizeof how);
    return file < 0 && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP)
               ? -1
               : must(file, "open %s", resolved);
}

/* Returns the text of the link `name`. NULL: it is none, and has been made if it was missing. */
static const char *read_link_or_make(int root, const char *parent, const char *name, mode_t type)
{
    char link[PATH_MAX];
    const int directory = tree_open(root, parent);
    const ssize_t bytes = readlinkat(directory, name, link, sizeof link);
    if (bytes < 0 && errno != EINVAL)
        must(type == S_IFDIR ? mkdirat(directory, name, 0755)
                             : mknodat(directory, name, type | 0644, 0),
             "create %s/%s", parent, name);
    close(directory);
    return bytes < 0 ? NULL : text_of("%.*s", (int)bytes, link);
}

const char *tree_resolve(int root, const char *path, mode_t type)
{
    char *done = text_of("%s", "");
    unsigned links = 0;
    for (const char *rest = path; *(rest += strspn(rest, "/")) != 0;) {
        const char *name = text_of("%.*s", (int)strcspn(rest, "/"), rest);
        rest += strlen(name);
        if (strcmp(name, "..") == 0 && *done != 0)
            *strrchr(done, '/') = 0;
        if (text_is_one_of(name, ". .."))
            continue;
        const char *link = read_link_or_make(root, done, name, *rest == 0 ? type : S_IFDIR);
        if (link == NULL) {
            done = text_of("%s/%s", done, name);
            continue;
        }
        if (++links > LINKS_MAX)
            die("cannot resolve %s: %s", path, strerror(ELOOP));
        if (*link == '/')
            *done = 0;
        rest = text_of("%s%s", link, rest);
    }
    return *done == 0 ? "/" : done;
}
