#include "cluster-sim/command/base/replacement.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"

static const char *name_beside(struct replacement *file, const char *name)
{
    const int bytes = (int)(strrchr(file->place, '/') - file->place);
    (void)snprintf(file->temporary, sizeof file->temporary, "%.*s/%s", bytes, file->place, name);
    return file->temporary;
}

static int open_beside(struct replacement *file)
{
    file->descriptor = open(name_beside(file, ""), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (file->descriptor < 0 && errno == EOPNOTSUPP) {
        name_beside(file, ".eidolon-XXXXXX");
        file->descriptor = mkostemp(file->temporary, O_CLOEXEC);
        if (file->descriptor >= 0) {
            return 0;
        }
    }
    file->temporary[0] = 0;
    return file->descriptor < 0 ? errno : 0;
}

int replacement_open(struct replacement *file, const char *path, unsigned mode)
{
    struct stat old;
    const bool is_output = strcmp(path, "-") == 0;
    *file = (struct replacement){.descriptor = -1};
    file->replaces = !is_output && stat(path, &old) == 0;
    if (is_output || (file->replaces && !S_ISREG(old.st_mode))) {
        file->descriptor = is_output ? dup(STDOUT_FILENO) : open(path, O_WRONLY | O_CLOEXEC);
        return file->descriptor < 0 ? errno : 0;
    }
    if (file->replaces && access(path, W_OK) != 0) {
        return errno;
    }
    if (!file->replaces || realpath(path, file->place) == NULL) {
        text_copy(file->place, sizeof file->place, path);
    }
    const int error = open_beside(file);
    if (error != 0) {
        return error;
    }
    const mode_t mask = umask(0);
    umask(mask);
    mode &= ~mask;
    if (file->replaces) {
        const bool keeps_owner = fchown(file->descriptor, old.st_uid, old.st_gid) == 0;
        mode = old.st_mode & (keeps_owner ? 07777 : 0777);
    }
    return fchmod(file->descriptor, mode) == 0 ? 0 : errno;
}

/* linkat(2) replaces nothing, so the file gets a temporary name first. */
static int give_name(struct replacement *file)
{
    char link[32], name[32];
    struct stat facts;
    if (fstat(file->descriptor, &facts) != 0) {
        return errno;
    }
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", file->descriptor);
    (void)snprintf(name, sizeof name, ".eidolon-%llx", (unsigned long long)facts.st_ino);
    if (linkat(AT_FDCWD, link, AT_FDCWD, name_beside(file, name), AT_SYMLINK_FOLLOW) != 0) {
        file->temporary[0] = 0;
        return errno;
    }
    return 0;
}

int replacement_close(struct replacement *file, int error)
{
    if (file->descriptor < 0) {
        return error;
    }
    const bool is_beside = file->place[0] != 0;
    if (error == 0 && is_beside && file->replaces && fsync(file->descriptor) != 0) {
        error = errno;
    }
    if (error == 0 && is_beside && file->temporary[0] == 0) {
        error = give_name(file);
    }
    if (close(file->descriptor) != 0 && error == 0) {
        error = errno;
    }
    if (error == 0 && is_beside && rename(file->temporary, file->place) != 0) {
        error = errno;
    }
    if (error != 0 && file->temporary[0] != 0) {
        unlink(file->temporary);
    }
    return error;
}
