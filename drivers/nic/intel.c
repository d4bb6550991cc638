/* The driver of Intel's NICs: rings and interrupts. intel_family.h has what depends on the chip.
 * One queue each way, no jumbo frames, no offloads: VLAN tags stay in the frames. Registers have
 * the names of the datasheets.
 *
 * The NIC owns a ring's descriptors from `taken` up to `put`. One stays free, as a full ring would
 * look empty; in the transmit ring a second one, for flush_rings. */
#include "drivers/nic/card_kind.h"

#include <assert.h>
#include <string.h>

#include "drivers/dpdk.h"
#include "drivers/ethernet.h"
#include "drivers/limits.h"
#include "drivers/nic/intel_family.h"
#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/registers.h"
#include "drivers/timer.h"
#include "include/check.h"

enum {
    VENDOR_INTEL = 0x8086,
    CLASS_ETHERNET = 0x020000,
    REGISTERS_BYTES = 0x20000,
    CONFIG_RING_STATUS = 0xe4, /* I219 */
    RING_STATUS_FLUSH = 1 << 8,

    CTRL = 0x0000,
    STATUS = 0x0008,
    VET = 0x0038,
    RCTL = 0x0100,
    TCTL = 0x0400,
    TIPG = 0x0410,
    IVAR = 0x1700,
    RECEIVE_RING = 0x2800,
    SRRCTL = 0x280c,
    TRANSMIT_RING = 0x3800,
    RAL = 0x5400,
    RAH = 0x5404,
    FEXTNVM11 = 0x5bbc,
    RING_BYTES = 0x08, /* from the start of a ring's registers */
    RING_HEAD = 0x10,
    RING_TAIL = 0x18,
    RING_CONTROL = 0x28, /* RXDCTL, TXDCTL */

    CTRL_VME = 1 << 30,
    STATUS_LU = 1 << 1,
    ICR_LSC = 1 << 2,
    ICR_RXT0 = 1 << 7,
    RCTL_EN = 1 << 1,
    RCTL_PROMISCUOUS = 1 << 3 | 1 << 4 | 1 << 15, /* UPE, MPE, BAM */
    RCTL_SECRC = 1 << 26,
    TCTL_EN = 1 << 1,
    TCTL_PSP = 1 << 3,
    TCTL_CT = 0xff << 4,
    TCTL_CT_IEEE = 15 << 4,
    TIPG_COPPER = 8 | 8 << 10 | 6 << 20,
    IVAR_VALID = 1 << 7,
    SRRCTL_ADVANCED = 1 << 25,
    FEXTNVM11_DISABLE_MULR_FIX = 1 << 13,
    RING_THRESHOLDS = 0x3fff,   /* PTHRESH, HTHRESH */
    RING_PREFETCH = 8 | 1 << 8, /* with WTHRESH 0, each descriptor is written back at once */
    RING_PREFETCH_ALL = 31 | 1 << 8 | 1 << 24,
    RING_ENABLE = 1 << 25,

    /* In a descriptor. */
    DD = 1 << 0,
    EOP = 1 << 1,
    FRAME_ERRORS = 0x97, /* all but the IP and TCP checksums, which the receiver checks */
    SEND_IFCS = 1 << 25,
    SEND = 1 << 24 | SEND_IFCS | 1 << 27, /* with EOP and RS */
    SEND_ADVANCED = 3 << 20 | 1 << 29,    /* DTYP, DEXT */
    PAYLEN_SHIFT = 14,

    BUFFER_BYTES = 2048,
    PADDED_BYTES = 60,
    FRAME_BYTES_MAX = ETHERNET_HEADER_BYTES + ETHERNET_TAG_BYTES + NET_MTU_DEFAULT,
    FLUSH_BYTES = 512,
    FLUSH_US = 250,
    ENABLE_MS = 100,
    STUCK_MS = 2000, /* without a frame sent, though there are some and a link */
};

/*                      low                         high
 * transmit             length, command             status, and if advanced PAYLEN
 * receive, legacy      length                      status, errors << 8
 * receive, advanced    status, errors << 24        length */
struct descriptor {
    uint64_t address;
    uint32_t low, high;
};

static_assert(sizeof(struct descriptor) == 16, "descriptor");
static_assert(FRAME_BYTES_MAX <= BUFFER_BYTES, "a frame fits a buffer");

static volatile struct descriptor receive_ring[NET_FRAMES_MAX] __attribute__((aligned(4096)));
static volatile struct descriptor transmit_ring[NET_FRAMES_MAX] __attribute__((aligned(4096)));
static uint8_t receive_buffers[NET_FRAMES_MAX][BUFFER_BYTES] __attribute__((aligned(4096)));
static uint8_t transmit_buffers[NET_FRAMES_MAX][BUFFER_BYTES] __attribute__((aligned(4096)));

static unsigned number; /* among Intel's NICs */
static struct pci_function *function;
static const struct intel_family *family;
static struct intel_model model;
static volatile uint8_t *registers;
static bool is_running;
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

static void change32(unsigned offset, uint32_t clear, uint32_t set)
{
    write32(offset, (read32(offset) & ~clear) | set);
}

static void interrupt(void *context)
{
    (void)context;
    interrupted = true;
}

/* -- start and stop -- */

static const struct intel_family *family_of(const struct pci_function *of)
{
    if (of->vendor != VENDOR_INTEL) {
        return NULL;
    }
    if (intel_e1000_family.identify(of->device) != NULL) {
        return &intel_e1000_family;
    }
    return intel_igc_family.identify(of->device) != NULL ? &intel_igc_family : NULL;
}

static struct pci_function *find(unsigned n)
{
    struct pci_function *found;
    for (unsigned i = 0; pci_find_class(CLASS_ETHERNET, i, &found) == STATUS_OK; i++) {
        if (family_of(found) != NULL && n-- == 0) {
            return found;
        }
    }
    return NULL;
}

static unsigned count(void)
{
    unsigned found = 0;
    while (found < CARDS_MAX && find(found) != NULL) {
        found++;
    }
    return found;
}

static bool has_link(void)
{
    return (read32(STATUS) & STATUS_LU) != 0;
}

static bool is_present(void)
{
    return read32(STATUS) != UINT32_MAX;
}

static void give_receive_buffer(unsigned entry)
{
    receive_ring[entry] = (struct descriptor){.address = platform_physical(receive_buffers[entry])};
}

static void set_ring(unsigned ring, const volatile struct descriptor *descriptors)
{
    const uint64_t physical = platform_physical((const void *)descriptors);
    write32(ring, (uint32_t)physical);
    write32(ring + 4, (uint32_t)(physical >> 32));
    write32(ring + RING_BYTES, NET_FRAMES_MAX * sizeof *descriptors);
    write32(ring + RING_HEAD, 0);
    write32(ring + RING_TAIL, 0);
}

static void set_rings(void)
{
    for (unsigned i = 0; i < NET_FRAMES_MAX; i++) {
        give_receive_buffer(i);
    }
    receive_taken = transmit_put = transmit_reported = transmit_taken = 0;
    sent_at_ns = timer_now_ns();
    set_ring(RECEIVE_RING, receive_ring);
    set_ring(TRANSMIT_RING, transmit_ring);
}

static void disable_queues(void)
{
    write32(family->imc, UINT32_MAX);
    write32(RCTL, 0);
    change32(TCTL, TCTL_EN, 0);
}

static bool wants_flush(void)
{
    return (pci_read32(function, CONFIG_RING_STATUS) & RING_STATUS_FLUSH) != 0;
}

/* An I219 that is reset with cached descriptors hangs until the next PCI reset. Intel's remedy is
 * to queue an incomplete frame, and then to enable the receiver briefly. */
static void flush_rings(void)
{
    change32(FEXTNVM11, 0, FEXTNVM11_DISABLE_MULR_FIX);
    if (!wants_flush() || read32(TRANSMIT_RING + RING_BYTES) == 0) {
        return;
    }
    if (!is_running) {
        set_rings(); /* the firmware's are in memory that has been reused */
        pci_enable(function);
    }
    transmit_ring[transmit_reported] = (struct descriptor){
        .address = platform_physical(transmit_buffers), .low = SEND_IFCS | FLUSH_BYTES};
    change32(TCTL, 0, TCTL_EN);
    write32(TRANSMIT_RING + RING_TAIL, (transmit_reported + 1) % NET_FRAMES_MAX);
    dpdk_delay_us(FLUSH_US);
    if (!is_running) {
        pci_disable(function);
    }
    if (wants_flush()) {
        change32(RECEIVE_RING + RING_CONTROL, RING_THRESHOLDS, RING_PREFETCH_ALL);
        write32(RCTL, RCTL_EN);
        (void)read32(STATUS); /* completes the posted writes */
        dpdk_delay_us(FLUSH_US);
    }
    disable_queues();
}

static void prepare_reset(void)
{
    disable_queues();
    if (model.needs_ring_flush) {
        flush_rings();
    }
}

/* An advanced queue ignores its tail until it reports that it is enabled. */
static bool enable_ring(unsigned ring)
{
    const uint64_t deadline_ns = timer_now_ns() + ENABLE_MS * 1000000ull;
    write32(ring + RING_CONTROL, RING_ENABLE | RING_PREFETCH);
    while ((read32(ring + RING_CONTROL) & RING_ENABLE) == 0) {
        if (timer_now_ns() > deadline_ns) {
            return false;
        }
    }
    return true;
}

static bool start_queues(void)
{
    /* The NIC allows four more bytes if it recognizes the tag, and strips it only with VME. */
    write32(VET, ETHERNET_TYPE_VLAN);
    change32(CTRL, CTRL_VME, 0);
    if (model.has_advanced_descriptors) {
        write32(RECEIVE_RING + RING_CONTROL, 0);
        write32(TRANSMIT_RING + RING_CONTROL, 0);
        write32(SRRCTL, SRRCTL_ADVANCED | BUFFER_BYTES / 1024);
        write32(IVAR, IVAR_VALID);
    } else {
        write32(TIPG, TIPG_COPPER);
    }
    set_rings();
    change32(TCTL, TCTL_CT, TCTL_EN | TCTL_PSP | TCTL_CT_IEEE);
    write32(RCTL, RCTL_EN | RCTL_PROMISCUOUS | RCTL_SECRC);
    if (model.has_advanced_descriptors &&
        !(enable_ring(RECEIVE_RING) && enable_ring(TRANSMIT_RING))) {
        return false;
    }
    write32(RECEIVE_RING + RING_TAIL, NET_FRAMES_MAX - 1);
    return true;
}

static enum status refuse(const char *why, enum status status)
{
    platform_log(LOG_ERROR, "net: %s (%04x:%04x): %s; it is not used", model.name, function->vendor,
                 function->device, why);
    pci_disable(function);
    is_running = false;
    return status;
}

static enum status start(unsigned n)
{
    struct pci_function *found = find(n);
    if (found == NULL) {
        return STATUS_NOT_FOUND;
    }
    number = n;
    function = found;
    family = family_of(function);
    model = *family->identify(function->device);
    if (pci_map_window(function, 0) != STATUS_OK || function->window_bytes[0] < REGISTERS_BYTES) {
        return refuse("its registers cannot be reached", STATUS_INVALID);
    }
    registers = function->windows[0];
    pci_enable_registers(function);
    pci_forbid_sleep(function);
    if (!is_present()) {
        return refuse("it does not respond", STATUS_IO_ERROR);
    }
    prepare_reset();
    const char *failure = family->start(function);
    if (failure != NULL) {
        return refuse(failure, STATUS_IO_ERROR);
    }
    pci_enable(function);
    /* With MSI all models use ICR in the same way; with MSI-X each differs. */
    if (pci_set_single_message(function, interrupt, NULL) != STATUS_OK) {
        return refuse("its interrupt cannot be set up", STATUS_UNSUPPORTED);
    }
    if (!start_queues()) {
        return refuse("its queues do not start", STATUS_IO_ERROR);
    }
    is_running = true;
    write32(family->ims, ICR_RXT0 | ICR_LSC);
    if (has_link()) {
        family->link_up();
    }
    return STATUS_OK;
}

static void stop(void)
{
    if (is_running && is_present()) {
        prepare_reset();
        family->stop();
    }
    pci_disable(function);
    is_running = false;
}

static void address(uint8_t *mac)
{
    uint32_t low = read32(RAL), high = read32(RAH);
    memcpy(mac, &low, 4);
    memcpy(mac + 4, &high, 2);
}

static unsigned mtu(void)
{
    return NET_MTU_DEFAULT;
}

/* -- frames -- */

static void take_back_sent(void)
{
    while (transmit_taken != transmit_reported && (transmit_ring[transmit_taken].high & DD) != 0) {
        transmit_taken = (transmit_taken + 1) % NET_FRAMES_MAX;
        sent_at_ns = timer_now_ns();
    }
}

/* A NIC that is gone reads as all ones, so as one with a link. */
static void reset_if_stuck(void)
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

/* Call this before reading the ring, so that each later frame interrupts again. */
static void acknowledge_interrupt(void)
{
    interrupted = false;
    write32(family->imc, UINT32_MAX); /* only then do all models clear ICR when it is read */
    const uint32_t causes = read32(family->icr);
    write32(family->ims, ICR_RXT0 | ICR_LSC);
    if ((causes & ICR_LSC) != 0 && has_link() && is_present()) {
        family->link_up();
    }
}

/* False: no frame has arrived. Each field is read once, as the NIC could change it. */
static bool receive_frame(void (*received)(uint8_t *frame, size_t bytes))
{
    const volatile struct descriptor *entry = &receive_ring[receive_taken];
    const bool is_advanced = model.has_advanced_descriptors;
    const uint32_t status = is_advanced ? entry->low : entry->high;
    if ((status & DD) == 0) {
        return false;
    }
    __atomic_thread_fence(__ATOMIC_ACQUIRE);
    const uint16_t bytes = (uint16_t)(is_advanced ? entry->high : entry->low);
    const uint32_t errors = status >> (is_advanced ? 24 : 8) & FRAME_ERRORS;
    if ((status & EOP) != 0 && errors == 0 && bytes >= NET_FRAME_BYTES_MIN &&
        bytes <= FRAME_BYTES_MAX) {
        received(receive_buffers[receive_taken], bytes);
    }
    give_receive_buffer(receive_taken);
    receive_taken = (receive_taken + 1) % NET_FRAMES_MAX;
    return true;
}

static bool poll(void (*received)(uint8_t *frame, size_t bytes))
{
    reset_if_stuck();
    if (interrupted) {
        acknowledge_interrupt();
    }
    unsigned frames = 0;
    while (frames < NET_POLL_FRAMES_MAX && receive_frame(received)) {
        frames++;
    }
    if (frames > 0) {
        __atomic_thread_fence(__ATOMIC_RELEASE);
        write32(RECEIVE_RING + RING_TAIL, (receive_taken + NET_FRAMES_MAX - 1) % NET_FRAMES_MAX);
    }
    return frames == NET_POLL_FRAMES_MAX;
}

static void flush(void)
{
    if (transmit_reported != transmit_put) {
        if (transmit_taken == transmit_reported) {
            sent_at_ns = timer_now_ns(); /* the last poll may be long ago */
        }
        transmit_reported = transmit_put;
        __atomic_thread_fence(__ATOMIC_RELEASE);
        write32(TRANSMIT_RING + RING_TAIL, transmit_put);
    }
}

static bool is_full(void)
{
    return (transmit_put + 2) % NET_FRAMES_MAX == transmit_taken;
}

static uint8_t *place(void)
{
    if (is_full()) {
        flush();
        take_back_sent();
    }
    return is_full() ? NULL : transmit_buffers[transmit_put];
}

static void commit(size_t bytes)
{
    CHECK(bytes >= NET_FRAME_BYTES_MIN);
    CHECK(bytes <= FRAME_BYTES_MAX);
    uint8_t *frame = transmit_buffers[transmit_put];
    if (bytes < PADDED_BYTES) { /* the NIC cannot pad a frame of less than 17 bytes */
        memset(frame + bytes, 0, PADDED_BYTES - bytes);
        bytes = PADDED_BYTES;
    }
    struct descriptor entry = {.address = platform_physical(frame), .low = SEND | (uint32_t)bytes};
    if (model.has_advanced_descriptors) {
        entry.low |= SEND_ADVANCED;
        entry.high = (uint32_t)bytes << PAYLEN_SHIFT;
    }
    transmit_ring[transmit_put] = entry;
    transmit_put = (transmit_put + 1) % NET_FRAMES_MAX;
}

const struct card_kind intel_kind = {
    .name = model.name,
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
