#include "cluster-sim/command/network/holders.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"

/* A process that has ended holds nothing. */
static enum status status_of(int error)
{
    return error == ENOENT || error == ESRCH   ? STATUS_NOT_FOUND
           : error == EACCES || error == EPERM ? STATUS_UNSUPPORTED
                                               : STATUS_IO_ERROR;
}

static enum status check_arguments(pid_t pid, enum holders_kind kind)
{
    char path[64], text[2 * PATH_MAX + 64];
    size_t bytes;
    (void)snprintf(path, sizeof path, "/proc/%ld/cmdline", (long)pid);
    int error = file_read(path, text, sizeof text, &bytes);
    if (error != 0) {
        return error == EFBIG || status_of(error) != STATUS_IO_ERROR ? STATUS_NOT_FOUND
                                                                     : STATUS_IO_ERROR;
    }
    const char *words[4];
    unsigned count = 0;
    for (size_t at = 0; at < bytes && count < 4; at += strlen(text + at) + 1) {
        words[count++] = text + at;
    }
    bool matches = (count == 3 || (count == 4 && kind == HOLDERS_ALL)) && words[0][0] == '/' &&
                   strcmp(words[1], "switch") == 0 && words[2][0] == '/';
    return matches ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status check_descriptors(pid_t pid, uint32_t inode)
{
    char path[64], wanted[32], target[32];
    (void)snprintf(path, sizeof path, "/proc/%ld/fd", (long)pid);
    int wanted_bytes = snprintf(wanted, sizeof wanted, "socket:[%u]", inode);
    DIR *descriptors = opendir(path);
    if (descriptors == NULL) {
        return status_of(errno);
    }
    enum status status = STATUS_NOT_FOUND;
    for (const struct dirent *entry;
         status == STATUS_NOT_FOUND && (entry = readdir(descriptors)) != NULL;) {
        if (entry->d_name[0] == '.') {
            continue;
        }
        ssize_t bytes = readlinkat(dirfd(descriptors), entry->d_name, target, sizeof target);
        if (bytes < 0) {
            status = status_of(errno);
        } else if (bytes == wanted_bytes && memcmp(target, wanted, (size_t)bytes) == 0) {
            status = STATUS_OK;
        }
    }
    (void)closedir(descriptors);
    return status;
}

enum status holders_find(const struct socket_facts *socket, enum holders_kind kind)
{
    DIR *processes = opendir("/proc");
    if (processes == NULL) {
        return STATUS_IO_ERROR;
    }
    enum status result = STATUS_NOT_FOUND;
    for (const struct dirent *entry; result != STATUS_OK && (entry = readdir(processes)) != NULL;) {
        uint64_t pid;
        struct stat about;
        if (!parse_number(entry->d_name, 1, INT_MAX, &pid) ||
            fstatat(dirfd(processes), entry->d_name, &about, 0) != 0 ||
            about.st_uid != socket->user) {
            continue;
        }
        enum status status = check_arguments((pid_t)pid, kind);
        if (status == STATUS_OK) {
            status = check_descriptors((pid_t)pid, socket->inode);
        }
        result = status == STATUS_NOT_FOUND ? result : status;
    }
    (void)closedir(processes);
    return result;
}
