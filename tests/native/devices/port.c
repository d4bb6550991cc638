#include "tests/native/devices/port.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "tests/native/host.h"
#include "tests/native/interrupts.h"

struct sockaddr_un port_address(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof address.sun_path) {
        host_fail("the path %s is too long for a socket", path);
    }
    memcpy(address.sun_path, path, strlen(path));
    return address;
}

struct port *port_open(const char *path, size_t output_bytes)
{
    struct port *port = host_allocate(sizeof *port + output_bytes, MAP_SHARED);
    port->listener = port->client = -1;
    if (path[0] != 0) {
        const struct sockaddr_un address = port_address(path);
        port->listener = host_require(HOST(socket, AF_UNIX, SOCK_STREAM), "create", path);
        HOST(unlink, path);
        host_require(HOST(bind, port->listener, &address, sizeof address), "bind", path);
        host_require(HOST(listen, port->listener, 1), "listen at", path);
        interrupts_watch(port->listener);
    }
    return port;
}

static bool accept_client(struct port *port)
{
    struct pollfd waiting = {.fd = (int)port->listener, .events = POLLIN};
    if (HOST(poll, &waiting, 1, 0) != 1) { /* far cheaper than an accept that fails */
        return false;
    }
    const long client = HOST(accept, port->listener);
    if (client < 0) {
        return false;
    }
    port->client = client;
    port->taken = port->received = port->queued = port->offered = 0;
    interrupts_watch(client);
    return true;
}

bool port_receive(struct port *port)
{
    while (port->client >= 0 || accept_client(port)) {
        port->received -= port->taken;
        memmove(port->input, port->input + port->taken, port->received);
        port->taken = 0;
        const long bytes = HOST(read, port->client, port->input + port->received,
                                sizeof port->input - port->received);
        if (bytes > 0 || bytes == -EAGAIN) {
            port->received += bytes > 0 ? (size_t)bytes : 0;
            return bytes > 0;
        }
        interrupts_close(port->client);
        port->client = -1;
    }
    return false;
}

void port_send(struct port *port)
{
    if (port->queued == 0) {
        return;
    }
    const long bytes = HOST(sendto, port->client, port->output, port->queued, MSG_NOSIGNAL);
    if (bytes > 0) {
        port->queued -= (size_t)bytes;
        memmove(port->output, port->output + bytes, port->queued);
    } else if (bytes != -EAGAIN) {
        port->queued = 0;
    }
    port->offered = port->queued;
}

void port_restart(struct port *port)
{
    port->queued = port->offered;
}
