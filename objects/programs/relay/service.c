#include "objects/programs/relay/service.h"

#include <fcntl.h>
#include <poll.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "include/world/object_links.h"
#include "objects/programs/relay/limits.h"
#include "objects/programs/relay/sockets.h"
#include "objects/programs/systemctl/manager.h"
#include "objects/world/services/places.h"

static const char unit[] = "# Written by `eidolon object grant` and `eidolon object link`.\n"
                           "[Unit]\nDescription=Object links between clusters\n"
                           "StartLimitIntervalSec=0\n\n"
                           "[Service]\nType=notify\nExecStart=" RELAY_PROGRAM " serve\n"
                           "Restart=always\n\n"
                           "[Install]\nWantedBy=multi-user.target\n";

static bool systemctl(const char *verb)
{
    int status;
    const char *program = manager_await_systemd() ? "systemctl" : SERVICES_PROGRAM;
    const pid_t child = fork();
    if (child == 0) {
        (void)dup2(STDERR_FILENO, STDOUT_FILENO);
        execlp(program, "systemctl", verb, SERVICE, NULL);
        _exit(127);
    }
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

static bool install(void)
{
    static const char *const directories[] = {"/etc", "/etc/systemd", SERVICES_UNITS,
                                              "/var", "/var/lib",     "/var/lib/eidolon"};
    umask(022);
    for (size_t i = 0; i < sizeof directories / sizeof *directories; i++)
        (void)mkdir(directories[i], 0755);
    (void)mkdir(STORE, 0700);
    /* Without O_TRUNC: another command may be starting it, and an empty unit is masked. */
    const int fd = open(SERVICES_UNITS "/" SERVICE, O_WRONLY | O_CREAT | O_NOFOLLOW, 0644);
    if (fd < 0)
        return false;
    const bool is_written =
        write(fd, unit, sizeof unit - 1) == sizeof unit - 1 && ftruncate(fd, sizeof unit - 1) == 0;
    close(fd);
    return is_written && systemctl("enable") && systemctl("start");
}

int service_connect(void)
{
    int fd = socket_connect_plain(SERVICE_SOCKET);
    if (fd < 0 && !install())
        return -1;
    for (int waited_ms = 0; fd < 0 && waited_ms < START_MS; waited_ms += RETRY_MS_MIN) {
        (void)poll(NULL, 0, RETRY_MS_MIN);
        fd = socket_connect_plain(SERVICE_SOCKET);
    }
    if (fd >= 0)
        (void)fcntl(fd, F_SETFL, 0);
    return fd;
}

void service_notify(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *name = getenv("NOTIFY_SOCKET");
    if (name == NULL || strlen(name) >= sizeof address.sun_path)
        return;
    memcpy(address.sun_path, name, strlen(name) + 1);
    if (name[0] == '@')
        address.sun_path[0] = 0;
    const int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
    (void)sendto(fd, "READY=1", strlen("READY=1"), 0, (const struct sockaddr *)&address,
                 (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(name)));
    close(fd);
}
