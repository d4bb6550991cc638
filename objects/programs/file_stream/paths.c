#include "objects/programs/file_stream/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define STEP (O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

static int fail(int error)
{
    errno = error;
    return -1;
}

static int open_step(int directory, const char *path, size_t bytes, bool creates)
{
    char name[NAME_MAX + 1] = "";
    if (bytes > NAME_MAX)
        return fail(ENAMETOOLONG);
    memcpy(name, path, bytes);
    const int next = openat(directory, name, STEP);
    return next < 0 && errno == ENOENT && creates && mkdirat(directory, name, 0755) == 0
               ? openat(directory, name, STEP)
               : next;
}

int paths_open_parent(int top, const char *path, bool creates, const char **name)
{
    int directory = fcntl(top, F_DUPFD_CLOEXEC, 0);
    for (const char *slash; directory >= 0 && (slash = strchr(path, '/')) != NULL;
         path = slash + 1) {
        const int next = open_step(directory, path, (size_t)(slash - path), creates);
        close(directory);
        directory = next;
    }
    *name = path;
    return directory;
}

int paths_resolve(const char *path, bool follows, char name[NAME_MAX + 1])
{
    char copy[PATH_MAX], real[2 * PATH_MAX];
    const char *last;
    if (strlen(path) >= sizeof copy)
        return fail(ENAMETOOLONG);
    if (!follows || realpath(path, real) == NULL) {
        if ((follows && errno != ENOENT) || realpath(dirname(strcpy(copy, path)), real) == NULL)
            return -1;
        (void)snprintf(real + strlen(real), PATH_MAX, "/%s", basename(strcpy(copy, path)));
    }
    const int root = open("/", STEP);
    if (root < 0)
        return -1;
    const int parent = paths_open_parent(root, real + strspn(real, "/"), false, &last);
    close(root);
    if (parent >= 0 && snprintf(name, NAME_MAX + 1, "%s", *last == 0 ? "." : last) > NAME_MAX) {
        close(parent);
        return fail(ENAMETOOLONG);
    }
    return parent;
}

bool paths_names_directory(const char *path)
{
    const char *slash = strrchr(path, '/'), *last = slash == NULL ? path : slash + 1;
    return strlen(last) <= 2 && last[strspn(last, ".")] == 0;
}
