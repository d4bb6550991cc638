#include "cluster-sim/command/agent/status_socket.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"

#define SOCKET_FILE "status.sock"

static int listener = -1, client = -1, poll_index = -1, site = -1, site_index = -1;
static const struct sockaddr_un site_address = {AF_UNIX, "site.sock"};

void status_socket_open(void)
{
    listener = unix_listen(SOCKET_FILE);
    if (listener < 0) {
        progress("`node ready` will fail on this host: cannot listen on " SOCKET_FILE ": %s",
                 strerror(-listener));
    }
    unlink(site_address.sun_path);
    site = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (site < 0 || fchmod(site, 0600) != 0 ||
        bind(site, (const struct sockaddr *)&site_address, sizeof site_address) != 0) {
        progress("`backup --follow` on this host cannot obey a take-over: cannot listen on %s: %s",
                 site_address.sun_path, strerror(errno));
    }
}

void status_socket_close(void)
{
    if (listener >= 0) {
        close(listener);
        listener = -1;
        unlink(SOCKET_FILE);
    }
    if (site >= 0) {
        close(site);
        site = -1;
        unlink(site_address.sun_path);
    }
}

void status_socket_fill(struct poll_set *set)
{
    poll_index = poll_set_add(set, client < 0 ? listener : -1, POLLIN);
    site_index = poll_set_add(set, site, POLLIN);
}

static void serve_site(struct management_link *link)
{
    char line[16] = "site ";
    const size_t start = strlen(line);
    if (recv(site, line + start, sizeof line - start - 1, 0) > 0) {
        line[start + strspn(line + start, "abcdefghijklmnopqrstuvwxyz")] = 0;
        const enum status status = management_submit(
            link, line, clock_ms() + COMMAND_STATUS_DEADLINE_MS, SITE_SOCKET_TICKET);
        (void)status; /* the sender repeats it */
    }
}

void status_socket_serve(struct management_link *link, const struct poll_set *set)
{
    if (poll_set_result(set, site_index) != 0) {
        serve_site(link);
    }
    if (poll_set_result(set, poll_index) == 0) {
        return;
    }
    client = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (client >= 0 && management_submit(link, "status", clock_ms() + COMMAND_STATUS_DEADLINE_MS,
                                         STATUS_SOCKET_TICKET) != STATUS_OK) {
        status_socket_answer(STATUS_FULL, "");
    }
}

void status_socket_answer(enum status status, const char *text)
{
    if (status == STATUS_OK) {
        (void)send(client, text, strlen(text), MSG_NOSIGNAL); /* it fits the socket's buffer */
    }
    close(client);
    client = -1;
}

const char *status_socket_ask(char *answer, size_t bytes_max)
{
    static const char end[] = "\nok\n";
    const uint64_t deadline_ms = clock_ms() + 2 * COMMAND_STATUS_DEADLINE_MS;
    const int agent = unix_connect(SOCKET_FILE);
    if (agent < 0) {
        return "its agent does not run";
    }
    size_t bytes = 0;
    ssize_t got;
    while (descriptor_wait(agent, POLLIN, deadline_ms) &&
           (got = read(agent, answer + bytes, bytes_max - 1 - bytes)) > 0) {
        bytes += (size_t)got;
    }
    close(agent);
    answer[bytes] = 0;
    const bool is_complete = bytes > strlen(end) && strcmp(answer + bytes - strlen(end), end) == 0;
    return is_complete ? NULL : "it does not answer";
}

void status_socket_tell_site(const char *finding)
{
    const int agent = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (agent >= 0) {
        (void)sendto(agent, finding, strlen(finding), 0, (const struct sockaddr *)&site_address,
                     sizeof site_address);
        close(agent);
    }
}
