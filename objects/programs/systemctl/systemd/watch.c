#include "objects/programs/systemctl/systemd/watch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "objects/programs/common/pool.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/systemd/ignored.h"
#include "objects/programs/systemctl/systemd/restarts.h"
#include "objects/programs/systemctl/systemd/systemd.h"
#include "objects/world/services/places.h"

/* systemd sends all its D-Bus signals to each client of its private socket. Only those about the
 * manager's properties have this name, so the messages need not be parsed. */
#define PROPERTY "NFailedUnits"
#define GREETING "\0AUTH EXTERNAL 30\r\nBEGIN\r\n" /* as user 0 */

static void remove_list(void)
{
    (void)unlink(SERVICES_FAILED);
    (void)unlink(SERVICES_FAILED_NEXT);
}

static void end(int number)
{
    (void)number;
    remove_list();
    _exit(0);
}

static void write_list(void)
{
    static const char *const words[] = {"systemctl", "--failed",    "--plain",
                                        "--full",    "--no-legend", NULL};
    const int file = open(SERVICES_FAILED_NEXT, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file < 0 || systemd_call(words, file) != 0 ||
        rename(SERVICES_FAILED_NEXT, SERVICES_FAILED) != 0)
        remove_list();
    if (file >= 0)
        close(file);
    record_note_failures();
}

/* Returns as read(2). */
static ssize_t read_bus(int bus, int watches, char *buffer, size_t bytes)
{
    struct pollfd files[] = {{.fd = bus, .events = POLLIN}, {.fd = watches, .events = POLLIN}};
    while (poll(files, 2, -1) > 0 && files[0].revents == 0)
        systemd_ignored_note_all(watches);
    return read(bus, buffer, bytes);
}

int systemd_watch(void)
{
    enum { OVERLAP = sizeof PROPERTY - 2 }; /* the name may lie across two reads */
    static char buffer[64 << 10];
    const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = SYSTEMD_SOCKET};
    const int bus = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bus < 0 || connect(bus, (const struct sockaddr *)&address, sizeof address) != 0 ||
        write(bus, GREETING, sizeof GREETING - 1) < 0)
        return complain("cannot connect to systemd: %s", strerror(errno));
    (void)signal(SIGTERM, end);
    const int watches = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    systemd_ignored_note_all(watches);
    ssize_t got;
    for (bool is_first = true;
         (got = read_bus(bus, watches, buffer + OVERLAP, sizeof buffer - OVERLAP)) > 0;
         is_first = false) {
        systemd_restarts_take(buffer + OVERLAP, (size_t)got);
        if (is_first || memmem(buffer, OVERLAP + (size_t)got, PROPERTY, strlen(PROPERTY)) != NULL)
            write_list();
        memmove(buffer, buffer + got, OVERLAP);
    }
    remove_list();
    return 0;
}
