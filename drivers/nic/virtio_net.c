/* A virtio network device, VIRTIO 1.0, section 5.1: one queue each way, plain frames.
 *
 * No offloads, no mergeable buffers: a received frame is one buffer. The device may say that its wire takes larger packets than usual,
 * or only smaller ones (VIRTIO_NET_F_MTU). It is told to pass frames to every address (VIRTIO_NET_F_CTRL_RX): by itself it need not pass
 * those for the world's. */
#include "drivers/nic/card_kind.h"

#include <assert.h>
#include <string.h>

#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "drivers/virtio.h"
#include "include/check.h"

enum {
    QUEUE_RECEIVE = 0,
    QUEUE_TRANSMIT = 1,
    QUEUE_CONTROL = 2,                 /* 5.1.2: with one pair of queues */
    HEADER_BYTES = 12,                 /* 5.1.6: with version 1 the header always has its last field */
    BUFFER_BYTES = 9216,
    CONFIG_ADDRESS = 0,
    CONFIG_STATUS = 6,
    CONFIG_MTU = 10,
    STATUS_LINK_UP = 1,
    NO_ENTRY = 0xffff,
    CONTROL_RECEIVE = 0,
    CONTROL_RECEIVE_ALL = 0,
    CONTROL_OK = 0,
    CONTROL_PENDING = 0xff,            /* ours: the device has not answered yet */
};

#define FEATURE_MTU (1ull << 3)
#define FEATURE_ADDRESS (1ull << 5)
#define FEATURE_STATUS (1ull << 16)
#define FEATURE_CONTROL (1ull << 17)
#define FEATURE_CONTROL_RECEIVE (1ull << 18)

static unsigned number;                /* of the device, among those of its kind */
static uint64_t features;              /* agreed on */
static struct virtio_device device;
static struct virtqueue receive_queue;
static struct virtqueue transmit_queue;
static struct virtqueue control_queue;

static uint8_t receive_buffers[NET_FRAMES_MAX][BUFFER_BYTES] __attribute__((aligned(4096)));
static uint8_t transmit_buffers[NET_FRAMES_MAX][BUFFER_BYTES] __attribute__((aligned(4096)));
static uint16_t transmit_free[NET_FRAMES_MAX];
static unsigned transmit_free_count;
static uint16_t transmit_place = NO_ENTRY;
static bool started;
static uint64_t started_at_ns;
static unsigned mtu;                   /* 0: not known yet */

/* 5.1.6.5: what the device reads, and its answer. */
static struct control {
    uint8_t kind, command, on, answer;
} control;
static bool control_asked;

static_assert(HEADER_BYTES + NET_FRAME_BYTES_MAX <= BUFFER_BYTES, "header and frame fit a buffer");

static void interrupt(void *context)
{
    (void)context;
}

static unsigned smaller(unsigned a, unsigned b)
{
    return a < b ? a : b;
}

static void put_receive_buffer(uint16_t entry)
{
    virtqueue_put(&receive_queue, entry, platform_physical(receive_buffers[entry]), BUFFER_BYTES, VIRTIO_DESCRIPTOR_WRITE);
}

/* A wire for more than our buffers hold is used for what they hold: nobody but other nodes sends us more than ordinary frames. When the card is set
 * up again lwIP and its connections rely on what it said first. */
static enum status find_mtu(void)
{
    unsigned told = (features & FEATURE_MTU) != 0 ? virtio_config_read16(&device, CONFIG_MTU) : NET_MTU_DEFAULT;
    unsigned least = mtu != 0 ? mtu : NET_MTU_MIN;
    if (told < least) {
        platform_log(LOG_ERROR, "net: the card says that its wire takes packets of %u bytes; at least %u are needed", told, least);
        return STATUS_UNSUPPORTED;
    }
    mtu = mtu != 0 ? mtu : smaller(told, NET_MTU_MAX);
    return STATUS_OK;
}

static void warn_of_filter(const char *why)
{
    platform_log(LOG_WARNING, "net: the card %s pass frames for all addresses; where it keeps back those for the world's, nobody reaches the "
                              "world while it runs here", why);
}

/* A device need not pass frames for other addresses than its own (5.1.6.5.2), and the world's is another one. */
static enum status ask_for_all_frames(void)
{
    control_asked = (features & FEATURE_CONTROL) != 0 && (features & FEATURE_CONTROL_RECEIVE) != 0;
    if (!control_asked) {
        warn_of_filter("cannot be told to");
        return STATUS_OK;
    }
    enum status status = virtio_start_queue(&device, QUEUE_CONTROL, &control_queue, NULL, NULL);
    if (status != STATUS_OK) {
        return status;
    }
    control = (struct control){.kind = CONTROL_RECEIVE, .command = CONTROL_RECEIVE_ALL, .on = 1, .answer = CONTROL_PENDING};
    virtqueue_put(&control_queue, 0, platform_physical(&control), offsetof(struct control, answer), VIRTIO_DESCRIPTOR_NEXT);
    control_queue.descriptors[0].next = 1;
    control_queue.descriptors[1] =
        (struct virtio_descriptor){.address = platform_physical(&control.answer), .bytes = 1, .flags = VIRTIO_DESCRIPTOR_WRITE};
    return STATUS_OK;
}

static void look_at_answer(void)
{
    uint16_t entry;
    uint32_t bytes;
    if (control_asked && virtqueue_take(&control_queue, &entry, &bytes) == STATUS_OK) {
        control_asked = false;
        if (*(volatile uint8_t *)&control.answer != CONTROL_OK) {
            warn_of_filter("refuses to");
        }
    }
}

static enum status set_up(void)
{
    enum status status = virtio_open(&device, VIRTIO_NETWORK, number);
    if (status != STATUS_OK) {
        return status;
    }
    status = virtio_negotiate(&device, 0, FEATURE_MTU | FEATURE_ADDRESS | FEATURE_STATUS | FEATURE_CONTROL | FEATURE_CONTROL_RECEIVE, &features);
    if (status != STATUS_OK) {
        return status;
    }
    status = find_mtu();
    if (status != STATUS_OK) {
        return status;
    }
    status = virtio_start_queue(&device, QUEUE_RECEIVE, &receive_queue, interrupt, NULL);
    if (status != STATUS_OK) {
        return status;
    }
    /* Sent buffers are taken back when room is needed: nobody waits for them. */
    status = virtio_start_queue(&device, QUEUE_TRANSMIT, &transmit_queue, NULL, NULL);
    if (status != STATUS_OK) {
        return status;
    }
    return ask_for_all_frames();
}

static enum status start_device(void)
{
    started_at_ns = timer_now_ns();
    enum status status = set_up();
    if (status != STATUS_OK) {
        return status;
    }
    virtio_start(&device);
    virtqueue_notify(&control_queue);
    for (unsigned i = 0; i < smaller(NET_FRAMES_MAX, receive_queue.size); i++) {
        put_receive_buffer((uint16_t)i);
    }
    virtqueue_notify(&receive_queue);
    transmit_place = NO_ENTRY;
    transmit_free_count = 0;
    for (unsigned i = 0; i < smaller(NET_FRAMES_MAX, transmit_queue.size); i++) {
        transmit_free[transmit_free_count++] = (uint16_t)i;
    }
    started = true;
    return STATUS_OK;
}

static unsigned virtio_net_count(void)
{
    return virtio_count(VIRTIO_NETWORK);
}

static enum status virtio_net_start(unsigned n)
{
    number = n;
    mtu = 0;
    enum status status = start_device();
    if (status != STATUS_OK) {
        platform_log(LOG_ERROR, "net: the virtio card is not used: %s", status_sentence(status));
    }
    return status;
}

static void virtio_net_stop(void)
{
    virtio_reset(&device);
    started = false;
}

static void virtio_net_address(uint8_t *mac)
{
    bool has_address = (features & FEATURE_ADDRESS) != 0;
    for (unsigned i = 0; i < ETHERNET_ADDRESS_BYTES; i++) {
        mac[i] = has_address ? virtio_config_read8(&device, CONFIG_ADDRESS + i) : 0;
    }
}

static bool virtio_net_has_link(void)
{
    return (features & FEATURE_STATUS) == 0 || (virtio_config_read16(&device, CONFIG_STATUS) & STATUS_LINK_UP) != 0;
}

static unsigned virtio_net_mtu(void)
{
    return mtu;
}

/* Does the device work? One that does not is reset and begins anew, now or when its time has come. */
static bool device_works(void)
{
    if (started && !receive_queue.broken && !transmit_queue.broken && !virtio_wants_reset(&device)) {
        return true;
    }
    if (started) {
        platform_log(LOG_WARNING, "net: the card asks for a reset, or needs one; it gets it, and what was on its way is lost");
        virtio_reset(&device);
        started = false;
    }
    if (timer_now_ns() - started_at_ns < NET_RESET_MS * 1000000ull) {
        return false;
    }
    if (start_device() != STATUS_OK) {
        platform_restart(card_stays_broken);
    }
    return true;
}

static bool virtio_net_poll(void (*received)(uint8_t *frame, size_t bytes))
{
    if (!device_works()) {
        return false;
    }
    look_at_answer();
    bool more = true;
    for (unsigned i = 0; i < NET_POLL_FRAMES_MAX; i++) {
        uint16_t entry;
        uint32_t bytes;
        if (virtqueue_take(&receive_queue, &entry, &bytes) != STATUS_OK) {
            more = receive_queue.broken;
            break;
        }
        /* The device may tell a length that no frame has. */
        if (bytes >= HEADER_BYTES + NET_FRAME_BYTES_MIN && bytes <= HEADER_BYTES + NET_FRAME_BYTES_MAX) {
            received(receive_buffers[entry] + HEADER_BYTES, bytes - HEADER_BYTES);
        }
        put_receive_buffer(entry);
    }
    virtqueue_notify(&receive_queue);
    return more;
}

static void take_back_sent(void)
{
    uint16_t entry;
    uint32_t bytes;
    while (virtqueue_take(&transmit_queue, &entry, &bytes) == STATUS_OK) {
        transmit_free[transmit_free_count++] = entry;
    }
}

static uint8_t *virtio_net_place(void)
{
    if (!started) {
        return NULL;
    }
    if (transmit_place == NO_ENTRY) {
        if (transmit_free_count == 0) {
            virtqueue_notify(&transmit_queue);
            take_back_sent();
        }
        if (transmit_free_count == 0) {
            return NULL;
        }
        transmit_place = transmit_free[--transmit_free_count];
    }
    return transmit_buffers[transmit_place] + HEADER_BYTES;
}

static void virtio_net_commit(size_t bytes)
{
    CHECK(transmit_place != NO_ENTRY);
    CHECK(bytes >= NET_FRAME_BYTES_MIN);
    CHECK(bytes <= ETHERNET_HEADER_BYTES + ETHERNET_TAG_BYTES + mtu);
    uint8_t *buffer = transmit_buffers[transmit_place];
    memset(buffer, 0, HEADER_BYTES);
    virtqueue_put(&transmit_queue, transmit_place, platform_physical(buffer), (uint32_t)(HEADER_BYTES + bytes), 0);
    transmit_place = NO_ENTRY;
}

static void virtio_net_flush(void)
{
    if (started) {
        virtqueue_notify(&transmit_queue);
    }
}

const struct card_kind virtio_net_kind = {
    .name = "virtio",
    .count = virtio_net_count,
    .start = virtio_net_start,
    .stop = virtio_net_stop,
    .address = virtio_net_address,
    .has_link = virtio_net_has_link,
    .mtu = virtio_net_mtu,
    .poll = virtio_net_poll,
    .place = virtio_net_place,
    .commit = virtio_net_commit,
    .flush = virtio_net_flush,
};
