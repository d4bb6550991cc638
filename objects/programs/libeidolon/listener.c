#include "objects/programs/libeidolon/listener.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

#include "objects/programs/libeidolon/error.h"
#include "objects/programs/libeidolon/sockets.h"
#include "objects/programs/libeidolon/token.h"

#define ACL_ATTRIBUTE "system.posix_acl_access"
#define ACL_BYTES_MAX 65536
/* A younger socket may be between bind(2) and listen(2). */
#define SWEPT_AGE_SECONDS_MIN 60

/* musl has no renameat2. */
enum rename_flag { NOREPLACE = 1, EXCHANGE = 2 };

static bool rename_with(const char *from, const char *to, enum rename_flag flag)
{
    return syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, flag) == 0;
}

static char *join(const char *directory, const char *name)
{
    char *path;
    return asprintf(&path, "%s/%s", strcmp(directory, "/") == 0 ? "" : directory, name) < 0 ? NULL
                                                                                            : path;
}

static bool is_same_file(const char *path, const struct stat *file)
{
    struct stat found;
    return lstat(path, &found) == 0 && found.st_dev == file->st_dev && found.st_ino == file->st_ino;
}

/* A socket with a device number is an object of the world's Python. */
static bool is_stale(const char *path, struct stat *file)
{
    if (lstat(path, file) != 0 || !S_ISSOCK(file->st_mode) || file->st_rdev != 0)
        return false;
    const int fd = socket_connect(path, false);
    if (fd >= 0)
        close(fd);
    return fd < 0 && errno == ECONNREFUSED;
}

static bool set_mode(const struct listener *listener, mode_t mode)
{
    return fchmodat(AT_FDCWD, listener->temporary, mode & 0777, AT_SYMLINK_NOFOLLOW) == 0;
}

bool listener_open(struct listener *listener, const char *path, mode_t mode,
                   struct eidolon_error *error)
{
    const char *slash = strrchr(path, '/'), *name = slash == NULL ? path : slash + 1;
    char hidden[sizeof ".eidolon-" + SERVER_DIGITS] = ".eidolon-";
    char *given = slash == NULL ? strdup(".") : strndup(path, (size_t)(name - path));
    char *directory = given == NULL ? NULL : realpath(given, NULL), *temporary = NULL;
    if (directory != NULL && token_random(strchr(hidden, '\0'), SERVER_DIGITS)) {
        listener->path = join(directory, name);
        temporary = listener->path == NULL ? NULL : join(directory, hidden);
    }
    free(given);
    free(directory);
    listener->fd = temporary == NULL ? -1 : socket_listen(temporary);
    if (listener->fd < 0) {
        free(temporary);
        return FAIL_ERRNO(error, "create", path);
    }
    listener->temporary = temporary;
    if (lstat(temporary, &listener->file) != 0 ||
        ((listener->file.st_mode & 0777) != mode && !set_mode(listener, mode)))
        return FAIL_ERRNO(error, "set the mode of", path);
    return true;
}

bool listener_publish(struct listener *listener, struct eidolon_error *error)
{
    struct stat old = {0};
    if (rename_with(listener->temporary, listener->path, NOREPLACE))
        return true;
    if (errno != EEXIST)
        return FAIL_ERRNO(error, "create", listener->path);
    if (is_stale(listener->path, &old)) {
        if (!listener_exchange(listener, listener->temporary, error))
            return false;
        if (is_stale(listener->temporary, &old)) {
            unlink(listener->temporary);
            return true;
        }
        /* Another server has just taken the name. */
        (void)rename_with(listener->temporary, listener->path, EXCHANGE);
    }
    return FAIL(error, EIDOLON_DENIED, "%s %s, or choose another path", listener->path,
                S_ISSOCK(old.st_mode) ? "is in use; stop or replace its server"
                                      : "exists and is not a socket; remove it");
}

static bool copy_acl(const char *from, const char *to)
{
    char *acl = malloc(ACL_BYTES_MAX);
    const ssize_t bytes = acl == NULL ? -1 : lgetxattr(from, ACL_ATTRIBUTE, acl, ACL_BYTES_MAX);
    bool ok = bytes < 0 && errno == ENOTSUP;
    if (bytes >= 0)
        ok = lsetxattr(to, ACL_ATTRIBUTE, acl, (size_t)bytes, 0) == 0;
    else if (errno == ENODATA) /* the directory may have a default ACL */
        ok = lremovexattr(to, ACL_ATTRIBUTE) == 0 || errno == ENODATA;
    free(acl);
    return ok;
}

bool listener_inherit(struct listener *listener, struct eidolon_error *error)
{
    struct stat old = {0};
    if (lstat(listener->path, &old) != 0 || !S_ISSOCK(old.st_mode))
        return FAIL(error, EIDOLON_DENIED, "%s is not the socket itself", listener->path);
    return (lchown(listener->temporary, old.st_uid, old.st_gid) == 0 &&
            copy_acl(listener->path, listener->temporary) && set_mode(listener, old.st_mode)) ||
           FAIL_ERRNO(error, "copy the permissions of", listener->path);
}

bool listener_has_name(const struct listener *listener)
{
    return listener->temporary != NULL && is_same_file(listener->path, &listener->file);
}

bool listener_exchange(const struct listener *listener, const char *other,
                       struct eidolon_error *error)
{
    struct stat file;
    if (lstat(other, &file) != 0 || !S_ISSOCK(file.st_mode) || is_same_file(listener->path, &file))
        return FAIL(error, EIDOLON_INVALID_PARAMS, "%s is not the socket of a new server", other);
    return rename_with(other, listener->path, EXCHANGE) ||
           FAIL_ERRNO(error, "replace", listener->path);
}

void listener_close(struct listener *listener)
{
    if (listener->temporary != NULL) {
        if (listener_has_name(listener))
            unlink(listener->path);
        if (is_same_file(listener->temporary, &listener->file))
            unlink(listener->temporary);
        close(listener->fd);
    }
    free(listener->path);
    free(listener->temporary);
    *listener = (struct listener){0};
}

void listener_sweep(void)
{
    DIR *directory = opendir(token_directory());
    if (directory == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        uid_t uid;
        struct stat file;
        if (token_server_bytes(entry->d_name, &uid) != strlen(entry->d_name) || uid != geteuid())
            continue;
        char *path = join(token_directory(), entry->d_name);
        if (path != NULL && is_stale(path, &file) &&
            file.st_mtime < time(NULL) - SWEPT_AGE_SECONDS_MIN && is_same_file(path, &file))
            unlink(path);
        free(path);
    }
    closedir(directory);
}
