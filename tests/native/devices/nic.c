#include <errno.h>
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <string.h>
#include <sys/ioctl.h>

#include "drivers/limits.h"
#include "drivers/nic/card_kind.h"
#include "include/check.h"
#include "tests/native/devices/devices.h"
#include "tests/native/devices/port.h"
#include "tests/native/host.h"
#include "tests/native/interrupts.h"

enum {
    LENGTH_BYTES = 4, /* big-endian, before each frame of a stream */
    SLOT_BYTES = LENGTH_BYTES + NET_FRAME_BYTES_MAX,
    OUTPUT_BYTES = NET_FRAMES_MAX * SLOT_BYTES,
    TAP_BUSY_MS = 5000,
};

static PERSISTENT struct port *stream;
static PERSISTENT long tap = -1;
static PERSISTENT uint8_t own_address[6];
static PERSISTENT unsigned mtu; /* 0: the machine has no NIC */

static void open_tap(const char *name)
{
    struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
    if (strlen(name) >= sizeof request.ifr_name) {
        host_fail("%s is too long for the name of a tap", name);
    }
    memcpy(request.ifr_name, name, strlen(name));
    tap = host_require(HOST(open, "/dev/net/tun", O_RDWR), "open", "/dev/net/tun");
    /* The carriers of a killed node end after its first process, and have the tap until then. */
    long result = HOST(ioctl, tap, TUNSETIFF, &request);
    for (unsigned ms = 0; result == -EBUSY && ms < TAP_BUSY_MS; ms++) {
        host_sleep_ms(1);
        result = HOST(ioctl, tap, TUNSETIFF, &request);
    }
    host_require(result, "attach to", name);
    host_require(HOST(ioctl, tap, TUNSETOFFLOAD, 0), "switch off the offloads of", name);
    interrupts_watch(tap);
}

void nic_open(const struct options *options)
{
    mtu = options->mtu < NET_MTU_MAX ? (unsigned)options->mtu : NET_MTU_MAX;
    memcpy(own_address, options->mac, sizeof own_address);
    stream = port_open(options->nic_socket, OUTPUT_BYTES);
    if (options->tap[0] != 0) {
        open_tap(options->tap);
    }
}

/* --- Receiving. Each returns the next frame, or NULL. --- */

static uint8_t *next_of_tap(size_t *bytes)
{
    static uint8_t frame[NET_FRAME_BYTES_MAX + 1];
    const long result = HOST(read, tap, frame, sizeof frame);
    *bytes = (size_t)result;
    return result >= 0 ? frame : NULL;
}

static uint8_t *next_of_stream(size_t *bytes)
{
    do {
        uint8_t *next = stream->input + stream->taken;
        const size_t waiting = stream->received - stream->taken;
        uint32_t length = 0;
        if (waiting >= LENGTH_BYTES) {
            memcpy(&length, next, LENGTH_BYTES);
        }
        *bytes = __builtin_bswap32(length);
        if (waiting >= LENGTH_BYTES + *bytes) {
            stream->taken += LENGTH_BYTES + *bytes;
            return next + LENGTH_BYTES;
        }
    } while (port_receive(stream));
    return NULL;
}

static bool nic_poll(void (*received)(uint8_t *frame, size_t bytes))
{
    for (unsigned count = 0; count < NET_POLL_FRAMES_MAX; count++) {
        size_t bytes;
        uint8_t *frame = tap >= 0 ? next_of_tap(&bytes) : next_of_stream(&bytes);
        if (frame == NULL) {
            return false;
        }
        if (bytes >= NET_FRAME_BYTES_MIN && bytes <= NET_FRAME_BYTES_MAX) {
            received(frame, bytes);
        }
    }
    return true;
}

/* --- Sending --- */

static uint8_t *nic_place(void)
{
    const bool has_room = stream->queued + SLOT_BYTES <= OUTPUT_BYTES;
    return has_room ? stream->output + stream->queued + LENGTH_BYTES : NULL;
}

static void nic_commit(size_t bytes)
{
    CHECK(nic_place() != NULL);
    CHECK(bytes >= NET_FRAME_BYTES_MIN);
    CHECK(bytes <= mtu + NET_FRAME_BYTES_MAX - NET_MTU_MAX);
    if (tap >= 0) {
        HOST(write, tap, nic_place(), bytes); /* a tap that is down loses it, as a cable would */
        return;
    }
    const uint32_t length = __builtin_bswap32((uint32_t)bytes);
    memcpy(stream->output + stream->queued, &length, LENGTH_BYTES);
    stream->queued += LENGTH_BYTES + bytes;
}

static void nic_flush(void)
{
    port_send(stream);
}

/* --- The rest of the interface --- */

static unsigned nic_count(void)
{
    return mtu != 0;
}

static enum status nic_start(unsigned n)
{
    (void)n;
    port_restart(stream);
    return STATUS_OK;
}

static void nic_stop(void)
{
}

static void nic_address(uint8_t *mac)
{
    memcpy(mac, own_address, sizeof own_address);
}

static bool nic_has_link(void)
{
    return true;
}

static unsigned nic_mtu(void)
{
    return mtu;
}

const struct card_kind virtio_net_kind = {
    .name = "native",
    .count = nic_count,
    .start = nic_start,
    .stop = nic_stop,
    .address = nic_address,
    .has_link = nic_has_link,
    .mtu = nic_mtu,
    .poll = nic_poll,
    .place = nic_place,
    .commit = nic_commit,
    .flush = nic_flush,
};
