#include "objects/programs/relay/sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "include/check.h"
#include "objects/programs/relay/limits.h"

enum { RESOLVE_NO_SYMLINKS = 4 }; /* musl has no <linux/openat2.h> */

static int fail(int fd, int error)
{
    close(fd);
    errno = error;
    return -1;
}

static int open_path(const char *path)
{
    const uint64_t how[] = {O_PATH, 0, RESOLVE_NO_SYMLINKS};
    return (int)syscall(SYS_openat2, AT_FDCWD, path, how, sizeof how);
}

static int open_socket(const char *path, struct stat *facts)
{
    const int fd = open_path(path);
    return fd < 0 || (fstat(fd, facts) == 0 && S_ISSOCK(facts->st_mode)) ? fd : fail(fd, ENOTSOCK);
}

static int create(const char *path, bool listens)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const struct sockaddr *name = (const struct sockaddr *)&address;
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -1;
    if (strlen(path) >= sizeof address.sun_path)
        return fail(fd, ENAMETOOLONG);
    memcpy(address.sun_path, path, strlen(path) + 1);
    const bool works = listens ? bind(fd, name, sizeof address) == 0 && listen(fd, CALLERS_MAX) == 0
                               : connect(fd, name, sizeof address) == 0;
    return works ? fd : fail(fd, errno);
}

bool socket_stat(const char *path, struct stat *facts)
{
    const int fd = open_socket(path, facts);
    return fd >= 0 && close(fd) == 0;
}

int socket_connect(const char *path, uid_t owner)
{
    struct stat facts;
    char pinned[32];
    const int inode = open_socket(path, &facts);
    if (inode < 0)
        return -1;
    if (facts.st_uid != owner || facts.st_nlink > 1)
        return fail(inode, EPERM);
    (void)snprintf(pinned, sizeof pinned, "/proc/self/fd/%d", inode);
    const int fd = create(pinned, false);
    close(inode);
    return fd;
}

static int listen_in_cwd(const char *name)
{
    struct stat old;
    if (lstat(name, &old) != 0)
        return socket_listen(name, 0600);
    const int other = create(name, false);
    if (other >= 0 || errno != ECONNREFUSED || !S_ISSOCK(old.st_mode))
        return fail(other, EEXIST);
    if (old.st_uid != 0 || old.st_nlink != 1)
        return socket_listen(name, 0600);
    (void)setfsgid(old.st_gid);
    const int fd = socket_listen(name, old.st_mode);
    (void)setfsgid(0);
    return fd;
}

int socket_listen_safely(const char *path)
{
    char parent[PATH_MAX];
    const char *name = strrchr(path, '/') + 1;
    (void)snprintf(parent, sizeof parent, "%.*s", (int)(name - path), path);
    const int directory = open_path(parent);
    if (directory < 0)
        return -1;
    const int fd = fchdir(directory) == 0 ? listen_in_cwd(name) : -1;
    const int returned = chdir("/");
    CHECK(returned == 0);
    close(directory);
    return fd;
}

int socket_listen(const char *path, mode_t mode)
{
    (void)remove(path);
    const mode_t before = umask(~mode & 0777);
    const int fd = create(path, true);
    umask(before);
    return fd;
}

int socket_connect_plain(const char *path)
{
    return create(path, false);
}

bool reference_is_valid(const char *token)
{
    static const char hex[] = "0123456789abcdef";
    const size_t digits = strspn(token, "0123456789");
    const char *rest = token + digits;
    return digits >= 1 && digits <= 10 && rest[0] == '-' && strspn(rest + 1, hex) == 16 &&
           rest[17] == '.' && strspn(rest + 18, hex) == 32 && rest[50] == 0;
}

int reference_connect(const char *token)
{
    char path[sizeof REFERENCES + 32];
    (void)snprintf(path, sizeof path, REFERENCES "/%.*s", (int)strcspn(token, "."), token);
    const int fd = create(path, false);
    return fd < 0 || socket_peer(fd) == strtoul(token, NULL, 10) ? fd : fail(fd, EPERM);
}

void socket_appear_as(uid_t user)
{
    /* musl's wrapper needs further system calls, for threads. */
    const long result = syscall(SYS_setresuid, -1L, (long)user, -1L);
    CHECK(result == 0);
    if (user != 0)
        (void)setfsuid(0);
}

uid_t socket_peer(int fd)
{
    struct ucred peer;
    socklen_t bytes = sizeof peer;
    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 ? peer.uid : (uid_t)-1;
}

const char *socket_error(int error)
{
    switch (error) {
    case ELOOP:
        return "its path contains a symbolic link";
    case ENOTSOCK:
        return "it is a file or directory, not an object's socket";
    case EPERM:
        return "its socket has another owner, or a hard link";
    case ECONNREFUSED:
        return "no program serves it";
    default:
        return strerror(error);
    }
}
