#include "objects/programs/libeidolon/sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "objects/programs/libeidolon/limits.h"

static void close_keeping_errno(int fd)
{
    const int reason = errno;
    if (fd >= 0)
        close(fd);
    errno = reason;
}

/* If `path` is too long, the part before `rest` is opened as `helper` and named through /proc. */
static bool make_address(const char *path, const char *rest, struct sockaddr_un *address,
                         int *helper)
{
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    if (path[0] != '\0' && strlen(path) < sizeof address->sun_path) {
        strcpy(address->sun_path, path);
        return true;
    }
    char *first = strndup(path, (size_t)(rest - path));
    *helper = first == NULL ? -1 : open(first, O_PATH | O_CLOEXEC);
    free(first);
    if (*helper < 0)
        return false;
    (void)snprintf(address->sun_path, sizeof address->sun_path, "/proc/self/fd/%d%s", *helper,
                   rest);
    return true;
}

int socket_connect(const char *path, bool waits)
{
    struct sockaddr_un address;
    int helper = -1,
        fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | (waits ? 0 : SOCK_NONBLOCK), 0);
    bool ok = fd >= 0 && make_address(path, strchr(path, '\0'), &address, &helper);
    while (ok && connect(fd, (struct sockaddr *)&address, sizeof address) != 0)
        ok = errno == EINTR;
    close_keeping_errno(helper);
    if (ok && (waits || fcntl(fd, F_SETFL, 0) == 0))
        return fd;
    close_keeping_errno(fd);
    return -1;
}

int socket_listen(const char *path)
{
    struct sockaddr_un address;
    int helper = -1, fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    /* The file gets the mode of the socket, less the umask. */
    const bool is_bound = fd >= 0 && fchmod(fd, 0600) == 0 &&
                          make_address(path, strrchr(path, '/'), &address, &helper) &&
                          bind(fd, (struct sockaddr *)&address, sizeof address) == 0;
    close_keeping_errno(helper);
    if (is_bound && listen(fd, OWNER_CONNECTIONS_MAX) == 0)
        return fd;
    if (is_bound)
        unlink(path);
    close_keeping_errno(fd);
    return -1;
}

uid_t socket_peer(int fd)
{
    struct ucred peer;
    socklen_t bytes = sizeof peer;
    return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 ? peer.uid : NO_UID;
}

int64_t deadline_after(int timeout_ms)
{
    if (timeout_ms < 0)
        return NO_DEADLINE;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000 + timeout_ms;
}

int deadline_left_ms(int64_t deadline)
{
    if (deadline == NO_DEADLINE)
        return -1;
    const int64_t left = deadline - deadline_after(0);
    return left < 0 ? 0 : (int)left;
}

bool socket_wait(int fd, short events, int64_t deadline)
{
    struct pollfd wanted = {.fd = fd, .events = events};
    int count;
    do {
        count = poll(&wanted, 1, deadline_left_ms(deadline));
    } while (count < 0 && errno == EINTR);
    return count > 0;
}
