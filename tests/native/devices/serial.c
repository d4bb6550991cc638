#include "drivers/serial.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "drivers/limits.h"
#include "include/check.h"
#include "tests/native/devices/devices.h"
#include "tests/native/devices/port.h"
#include "tests/native/host.h"

static PERSISTENT long log_file = -1;
static PERSISTENT struct port *management;

void serial_open(const struct options *options)
{
    if (options->logs_to_stdout) {
        log_file = STDOUT_FILENO;
    } else if (options->log[0] != 0) {
        log_file = host_require(HOST(open, options->log, O_WRONLY | O_CREAT | O_APPEND, 0666),
                                "open", options->log);
    }
    management = port_open(options->management_socket, SERIAL_TRANSMIT_BYTES);
}

void serial_init(void)
{
}

void serial_management_start(void)
{
    port_restart(management);
    management->taken = management->received;
}

void serial_write(enum serial_port port, const char *text, size_t bytes)
{
    CHECK(port == SERIAL_LOG);
    HOST(write, log_file, text, bytes);
}

size_t serial_try_write(enum serial_port port, const char *text, size_t bytes)
{
    serial_write(port, text, bytes);
    return bytes;
}

bool serial_poll(void)
{
    port_send(management);
    return management->taken == management->received && port_receive(management);
}

size_t serial_management_receive(void *buffer, size_t bytes_max)
{
    const size_t waiting = management->received - management->taken;
    const size_t bytes = waiting < bytes_max ? waiting : bytes_max;
    memcpy(buffer, management->input + management->taken, bytes);
    management->taken += bytes;
    return bytes;
}

size_t serial_management_room(void)
{
    return SERIAL_TRANSMIT_BYTES - management->queued;
}

enum status serial_management_send(const void *data, size_t bytes)
{
    if (bytes > serial_management_room()) {
        return STATUS_FULL;
    }
    memcpy(management->output + management->queued, data, bytes);
    management->queued += bytes;
    return STATUS_OK;
}
