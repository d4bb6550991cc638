/* The Intel 82574 NIC driver (e1000e in Linux and QEMU), from its datasheet. Legacy descriptors,
 * one queue each way, no jumbo frames.
 *
 * The NIC owns a ring's descriptors from `taken` up to `put`. One stays free, as a full ring would
 * look empty. */
#include "drivers/card_kind.h"

#include <assert.h>
#include <string.h>

#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/registers.h"
#include "drivers/timer.h"
#include "include/check.h"

enum {
    VENDOR_INTEL = 0x8086,
    REGISTERS_WINDOW = 0,
    REGISTERS_BYTES = 0x5408,

    CONTROL = 0x0000,
    STATUS = 0x0008,
    STORED = 0x0010,
    CONTROL_EXTENDED = 0x0018,
    CAUSES_ENABLE = 0x00d0,
    CAUSES_DISABLE = 0x00d8,
    CAUSES_AUTO_CLEAR = 0x00dc,
    VECTORS = 0x00e4,
    RECEIVE_CONTROL = 0x0100,
    TRANSMIT_CONTROL = 0x0400,
    TRANSMIT_GAP = 0x0410,
    RECEIVE_RING = 0x2800,
    TRANSMIT_RING = 0x3800,
    ADDRESS = 0x5400,
    RING_BYTES = 0x08, /* from the start of a ring's registers */
    RING_HEAD = 0x10,
    RING_TAIL = 0x18,
    RING_CONTROL = 0x28,

    CONTROL_NO_MEMORY = 1 << 2,
    CONTROL_LINK_UP = 1 << 6,
    CONTROL_FORCED = 3 << 11, /* speed and duplex, instead of what both ends agree on */
    CONTROL_RESET = 1 << 26,
    STATUS_LINK = 1 << 1,
    STATUS_MEMORY = 1 << 19, /* it may have an access under way */
    STORED_READ = 1 << 9,    /* behind a reset it has read what it keeps: its address among that */
    EXTENDED_OURS = 1 << 28, /* not the board's management's */
    EXTENDED_MESSAGES = 1u << 31,
    CAUSE_RECEIVED = 1 << 20, /* of the first queue */
    VECTOR_VALID = 1 << 3,
    RECEIVE_ENABLE = 1 << 1,
    RECEIVE_ALL = 1 << 3,
    RECEIVE_ALL_GROUPS = 1 << 4,
    RECEIVE_BROADCAST = 1 << 15,
    RECEIVE_STRIP_CHECKSUM = 1 << 26,
    TRANSMIT_ENABLE = 1 << 1,
    TRANSMIT_PAD = 1 << 3,
    TRANSMIT_COLLISIONS = 15 << 4 | 63 << 12,
    GAP = 8 | 8 << 10 | 6 << 20,
    RING_IN_ENTRIES = 1 << 24 | 1 << 22 | 1 << 16, /* thresholds; each entry is written back */

    DONE = 1,
    WHOLE = 2,        /* the frame ends here */
    SEND = 1 | 2 | 8, /* a whole frame, with its checksum; say when it has left */
    BUFFER_BYTES = 2048,
    STEP_MS = 100,   /* for it to do what a register asks */
    STUCK_MS = 2000, /* without a frame sent, though there are some and a link */
};

static const uint16_t devices[] = {0x10d3, 0x10f6};

/* Legacy descriptors. */
struct receive_entry {
    uint64_t address;
    uint16_t bytes, checksum;
    uint8_t status, errors;
    uint16_t special;
};

struct transmit_entry {
    uint64_t address;
    uint16_t bytes;
    uint8_t checksum_offset, command, status, checksum_start;
    uint16_t special;
};

static_assert(sizeof(struct receive_entry) == 16, "entry of the receive ring");
static_assert(sizeof(struct transmit_entry) == 16, "entry of the transmit ring");
static_assert(NET_MTU_DEFAULT + ETHERNET_HEADER_BYTES <= BUFFER_BYTES, "a frame fits a buffer");

static volatile struct receive_entry receive_ring[NET_FRAMES_MAX] __attribute__((aligned(4096)));
static volatile struct transmit_entry transmit_ring[NET_FRAMES_MAX] __attribute__((aligned(4096)));
static uint8_t receive_buffers[NET_FRAMES_MAX][BUFFER_BYTES] __attribute__((aligned(4096)));
static uint8_t transmit_buffers[NET_FRAMES_MAX][BUFFER_BYTES] __attribute__((aligned(4096)));

static unsigned number; /* of the card, among those of its kind */
static struct pci_function *function;
static volatile uint8_t *registers;
static unsigned receive_taken;
static unsigned transmit_put, transmit_reported, transmit_taken;
static uint64_t sent_at_ns; /* or nothing was to be sent then */
static volatile bool interrupted;

static void write32(unsigned offset, uint32_t value)
{
    register_write(registers, offset, value);
}

static uint32_t read32(unsigned offset)
{
    return register_read(registers, offset);
}

static void interrupt(void *context)
{
    (void)context;
    interrupted = true;
}

/* -- the start -- */

static enum status find(unsigned n, struct pci_function **found)
{
    for (unsigned i = 0; i < sizeof devices / sizeof devices[0]; i++) {
        for (unsigned of_device = 0;
             pci_find(VENDOR_INTEL, devices[i], of_device, found) == STATUS_OK; of_device++) {
            if (n-- == 0) {
                return STATUS_OK;
            }
        }
    }
    return STATUS_NOT_FOUND;
}

static unsigned count(void)
{
    unsigned found = 0;
    for (struct pci_function *ignored; found < CARDS_MAX && find(found, &ignored) == STATUS_OK;) {
        found++;
    }
    return found;
}

static bool wait_for(unsigned offset, uint32_t mask, uint32_t wanted)
{
    uint64_t deadline_ns = timer_now_ns() + STEP_MS * 1000000ull;
    while ((read32(offset) & mask) != wanted) {
        if (timer_now_ns() > deadline_ns) {
            return false;
        }
    }
    return true;
}

/* Behind a reset it neither touches memory nor interrupts. */
static bool reset(void)
{
    write32(CAUSES_DISABLE, UINT32_MAX);
    write32(RECEIVE_CONTROL, 0);
    write32(TRANSMIT_CONTROL, 0);
    /* First it ends what it has under way, or the board may hang. */
    write32(CONTROL, read32(CONTROL) | CONTROL_NO_MEMORY);
    (void)wait_for(STATUS, STATUS_MEMORY, 0);
    write32(CONTROL, read32(CONTROL) | CONTROL_RESET);
    if (!wait_for(CONTROL, CONTROL_RESET, 0) || !wait_for(STORED, STORED_READ, STORED_READ)) {
        return false;
    }
    write32(CAUSES_DISABLE, UINT32_MAX);
    return true;
}

static void start_ring(unsigned ring, const volatile void *entries, unsigned bytes)
{
    uint64_t physical = platform_physical((const void *)entries);
    write32(ring, (uint32_t)physical);
    write32(ring + 4, (uint32_t)(physical >> 32));
    write32(ring + RING_BYTES, bytes);
    write32(ring + RING_HEAD, 0);
    write32(ring + RING_TAIL, 0);
    write32(ring + RING_CONTROL, RING_IN_ENTRIES);
}

static void give_receive_buffer(unsigned entry)
{
    receive_ring[entry].address = platform_physical(receive_buffers[entry]);
    receive_ring[entry].status = 0;
}

static void start_queues(void)
{
    for (unsigned i = 0; i < NET_FRAMES_MAX; i++) {
        give_receive_buffer(i);
    }
    receive_taken = transmit_put = transmit_reported = transmit_taken = 0;
    sent_at_ns = timer_now_ns();
    start_ring(RECEIVE_RING, receive_ring, sizeof receive_ring);
    start_ring(TRANSMIT_RING, transmit_ring, sizeof transmit_ring);
    write32(TRANSMIT_GAP, GAP);
    write32(TRANSMIT_CONTROL, TRANSMIT_ENABLE | TRANSMIT_PAD | TRANSMIT_COLLISIONS);
    write32(RECEIVE_CONTROL, RECEIVE_ENABLE | RECEIVE_ALL | RECEIVE_ALL_GROUPS | RECEIVE_BROADCAST |
                                 RECEIVE_STRIP_CHECKSUM);
    write32(RECEIVE_RING + RING_TAIL, NET_FRAMES_MAX - 1);
}

static enum status refuse(const char *why, enum status status)
{
    platform_log(LOG_ERROR, "net: 82574: %s; it is not used", why);
    return status;
}

static enum status start(unsigned n)
{
    number = n;
    enum status status = find(n, &function);
    if (status != STATUS_OK) {
        return status;
    }
    if (pci_map_window(function, REGISTERS_WINDOW) != STATUS_OK ||
        function->window_bytes[REGISTERS_WINDOW] < REGISTERS_BYTES) {
        return refuse("its registers cannot be reached", STATUS_INVALID);
    }
    registers = function->windows[REGISTERS_WINDOW];
    pci_enable(function);
    pci_forbid_sleep(function);
    if (!reset()) {
        return refuse("it does not answer to a reset", STATUS_IO_ERROR);
    }
    if (pci_set_message(function, 0, interrupt, NULL) != STATUS_OK) {
        return refuse("it has no message interrupts", STATUS_UNSUPPORTED);
    }
    write32(CONTROL,
            (read32(CONTROL) & ~(uint32_t)(CONTROL_FORCED | CONTROL_NO_MEMORY)) | CONTROL_LINK_UP);
    write32(CONTROL_EXTENDED, read32(CONTROL_EXTENDED) | EXTENDED_OURS | EXTENDED_MESSAGES);
    start_queues();
    write32(VECTORS, VECTOR_VALID);
    write32(CAUSES_AUTO_CLEAR, CAUSE_RECEIVED);
    write32(CAUSES_ENABLE, CAUSE_RECEIVED);
    return STATUS_OK;
}

static void stop(void)
{
    if (!reset()) {
        pci_disable(function);
    }
}

static void address(uint8_t *mac)
{
    uint32_t low = read32(ADDRESS), high = read32(ADDRESS + 4);
    memcpy(mac, &low, 4);
    memcpy(mac + 4, &high, 2);
}

static bool has_link(void)
{
    return (read32(STATUS) & STATUS_LINK) != 0;
}

static unsigned mtu(void)
{
    return NET_MTU_DEFAULT;
}

/* -- frames -- */

static void take_back_sent(void)
{
    while (transmit_taken != transmit_reported &&
           (transmit_ring[transmit_taken].status & DONE) != 0) {
        transmit_taken = (transmit_taken + 1) % NET_FRAMES_MAX;
        sent_at_ns = timer_now_ns();
    }
}

/* Without a link frames wait. A card that is gone reads as all ones, so as one with a link. */
static void look_whether_stuck(void)
{
    take_back_sent();
    uint64_t now_ns = timer_now_ns();
    if (transmit_taken == transmit_reported) {
        sent_at_ns = now_ns;
    }
    if (now_ns - sent_at_ns < STUCK_MS * 1000000ull) {
        return;
    }
    sent_at_ns = now_ns;
    if (has_link()) {
        platform_log(LOG_WARNING,
                     "net: the card sends nothing; it is reset, and queued frames are lost");
        if (start(number) != STATUS_OK) {
            platform_restart(card_stays_broken);
        }
    }
}

static bool poll(void (*received)(uint8_t *frame, size_t bytes))
{
    look_whether_stuck();
    unsigned frames = 0;
    while (frames < NET_POLL_FRAMES_MAX && (receive_ring[receive_taken].status & DONE) != 0) {
        volatile struct receive_entry *entry = &receive_ring[receive_taken];
        __atomic_thread_fence(__ATOMIC_ACQUIRE);
        /* Read once: the card could change it between check and use. */
        size_t bytes = entry->bytes;
        if ((entry->status & WHOLE) != 0 && entry->errors == 0 && bytes >= NET_FRAME_BYTES_MIN &&
            bytes <= ETHERNET_HEADER_BYTES + NET_MTU_DEFAULT) {
            received(receive_buffers[receive_taken], bytes);
        }
        give_receive_buffer(receive_taken);
        receive_taken = (receive_taken + 1) % NET_FRAMES_MAX;
        frames++;
    }
    if (frames > 0) {
        __atomic_thread_fence(__ATOMIC_RELEASE);
        write32(RECEIVE_RING + RING_TAIL, (receive_taken + NET_FRAMES_MAX - 1) % NET_FRAMES_MAX);
    }
    if (interrupted) {
        /* With each message the card forbids itself the next. What came behind our look
         * interrupts now. */
        interrupted = false;
        write32(CAUSES_ENABLE, CAUSE_RECEIVED);
    }
    return frames == NET_POLL_FRAMES_MAX;
}

static void flush(void)
{
    if (transmit_reported != transmit_put) {
        transmit_reported = transmit_put;
        __atomic_thread_fence(__ATOMIC_RELEASE);
        write32(TRANSMIT_RING + RING_TAIL, transmit_put);
    }
}

static uint8_t *place(void)
{
    unsigned after = (transmit_put + 1) % NET_FRAMES_MAX;
    if (after == transmit_taken) {
        flush();
        take_back_sent();
    }
    return after != transmit_taken ? transmit_buffers[transmit_put] : NULL;
}

static void commit(size_t bytes)
{
    CHECK(bytes >= NET_FRAME_BYTES_MIN);
    CHECK(bytes <= ETHERNET_HEADER_BYTES + NET_MTU_DEFAULT);
    volatile struct transmit_entry *entry = &transmit_ring[transmit_put];
    entry->address = platform_physical(transmit_buffers[transmit_put]);
    entry->bytes = (uint16_t)bytes;
    entry->checksum_offset = entry->checksum_start = 0;
    entry->command = SEND;
    entry->status = 0;
    entry->special = 0;
    transmit_put = (transmit_put + 1) % NET_FRAMES_MAX;
}

const struct card_kind e1000e_kind = {
    .name = "82574",
    .count = count,
    .start = start,
    .stop = stop,
    .address = address,
    .has_link = has_link,
    .mtu = mtu,
    .poll = poll,
    .place = place,
    .commit = commit,
    .flush = flush,
};
