#include "cluster-sim/command/agent/status_socket.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"

#define SOCKET_FILE "status.sock"

static int listener = -1, client = -1, poll_index = -1;

void status_socket_open(void)
{
    listener = unix_listen(SOCKET_FILE);
    if (listener < 0) {
        progress("`node ready` will fail on this host: cannot listen on " SOCKET_FILE ": %s",
                 strerror(-listener));
    }
}

void status_socket_close(void)
{
    if (listener >= 0) {
        close(listener);
        listener = -1;
        unlink(SOCKET_FILE);
    }
}

void status_socket_fill(struct poll_set *set)
{
    poll_index = poll_set_add(set, client < 0 ? listener : -1, POLLIN);
}

void status_socket_serve(struct management_link *link, const struct poll_set *set)
{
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
