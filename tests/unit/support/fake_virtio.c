#include "tests/unit/support/fake_virtio.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "drivers/platform.h"
#include "drivers/timer.h"

/* Capabilities as PCI shows them: 16 bytes each, of the kinds 1, 2 and 4. */
enum { FIRST = 0x40, STEP = 0x20, CAPABILITIES = 3, STATUS_BIT_NEEDS_RESET = 64 };
enum { MODERN_DEVICES = 0x1040 };

struct fake_virtio fake_virtio;

static struct pci_function function;
static uint64_t armed_ns;
static struct {
    void (*handler)(void *context);
    void *context;
} messages[4];

jmp_buf fake_virtio_restarted;

static const struct {
    uint8_t kind;
    uint32_t offset, bytes;
} capabilities[CAPABILITIES] = {
    {1, offsetof(struct fake_virtio, common), sizeof fake_virtio.common},
    {2, offsetof(struct fake_virtio, doorbells), sizeof fake_virtio.doorbells},
    {4, offsetof(struct fake_virtio, config), sizeof fake_virtio.config},
};

void fake_virtio_reset(uint32_t features)
{
    memset(&fake_virtio, 0, sizeof fake_virtio);
    memset(&function, 0, sizeof function);
    memset(messages, 0, sizeof messages);
    fake_virtio.common.features = features;
    fake_virtio.common.queue_size = VIRTQUEUE_ENTRIES_MAX;
    fake_virtio.now_ns = 1000000000;
    function.window_bytes[0] = sizeof fake_virtio;
    armed_ns = UINT64_MAX;
}

/* The rings of 2.6 (VIRTIO 1.1), as the device finds them at the addresses that it was told. */
struct available_ring {
    uint16_t flags, index, ring[];
};

struct used_ring {
    uint16_t flags, index;
    struct {
        uint32_t entry, bytes;
    } ring[];
};

bool fake_virtio_take(uint16_t *entry, struct virtio_descriptor *descriptor)
{
    /* NOLINTBEGIN(performance-no-int-to-ptr): a device is told addresses as numbers */
    struct available_ring *available = (struct available_ring *)fake_virtio.common.available;
    struct virtio_descriptor *descriptors =
        (struct virtio_descriptor *)fake_virtio.common.descriptors;
    /* NOLINTEND(performance-no-int-to-ptr) */
    if (fake_virtio.taken == available->index) {
        return false;
    }
    *entry = available->ring[fake_virtio.taken++ % fake_virtio.common.queue_size];
    *descriptor = descriptors[*entry];
    return true;
}

void fake_virtio_finish(uint16_t entry, uint32_t bytes)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): as above */
    struct used_ring *used = (struct used_ring *)fake_virtio.common.used;
    used->ring[used->index % fake_virtio.common.queue_size].entry = entry;
    used->ring[used->index % fake_virtio.common.queue_size].bytes = bytes;
    used->index++;
}

void fake_virtio_ask_for_reset(void)
{
    fake_virtio.common.status |= STATUS_BIT_NEEDS_RESET;
    uint16_t message = fake_virtio.common.config_message;
    messages[message].handler(messages[message].context);
}

/* -- drivers/pci.h -- */

enum status pci_find(uint16_t vendor, uint16_t device, unsigned n, struct pci_function **found)
{
    (void)vendor;
    if (n > 0 || device < MODERN_DEVICES) {
        return STATUS_NOT_FOUND;
    }
    *found = &function;
    return STATUS_OK;
}

void pci_enable_registers(struct pci_function *of)
{
    (void)of;
}

void pci_enable(struct pci_function *enabled)
{
    (void)enabled;
}

unsigned pci_next_capability(const struct pci_function *of, uint8_t id, unsigned after)
{
    (void)of;
    (void)id;
    unsigned next = after == 0 ? FIRST : after + STEP;
    return next < FIRST + CAPABILITIES * STEP ? next : 0;
}

uint8_t pci_read8(const struct pci_function *of, unsigned offset)
{
    (void)of;
    return offset % STEP == 3 ? capabilities[(offset - FIRST) / STEP].kind : 0;
}

uint32_t pci_read32(const struct pci_function *of, unsigned offset)
{
    (void)of;
    switch (offset % STEP) {
    case 8:
        return capabilities[(offset - FIRST) / STEP].offset;
    case 12:
        return capabilities[(offset - FIRST) / STEP].bytes;
    default:
        return 0;
    }
}

enum status pci_map_window(struct pci_function *of, unsigned number)
{
    of->windows[number] = (volatile uint8_t *)&fake_virtio;
    return STATUS_OK;
}

void pci_set_polled(struct pci_function *of, void (*handler)(void *context), void *context)
{
    (void)of, (void)handler, (void)context;
}

enum status pci_set_message(struct pci_function *of, unsigned number,
                            void (*handler)(void *context), void *context)
{
    (void)of;
    if (number >= sizeof messages / sizeof messages[0]) {
        return STATUS_INVALID;
    }
    messages[number].handler = handler;
    messages[number].context = context;
    return STATUS_OK;
}

void pci_disable(struct pci_function *disabled)
{
    (void)disabled;
}

/* -- drivers/timer.h, drivers/platform.h -- */

uint64_t timer_now_ns(void)
{
    return fake_virtio.now_ns;
}

void timer_arm(uint64_t deadline_ns)
{
    armed_ns = deadline_ns < armed_ns ? deadline_ns : armed_ns;
}

void platform_idle(void)
{
    if (fake_virtio.halted != NULL) {
        fake_virtio.halted();
    }
    if (armed_ns != UINT64_MAX && armed_ns > fake_virtio.now_ns) {
        fake_virtio.now_ns = armed_ns;
    }
    armed_ns = UINT64_MAX;
}

uint64_t platform_physical(const void *pointer)
{
    return (uintptr_t)pointer;
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)level;
    size_t used = strlen(fake_virtio.log);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(fake_virtio.log + used, sizeof fake_virtio.log - used, format, arguments);
    va_end(arguments);
    used = strlen(fake_virtio.log);
    snprintf(fake_virtio.log + used, sizeof fake_virtio.log - used, "\n");
}

void platform_restart(const char *sentence)
{
    platform_log(LOG_ERROR, "%s", sentence);
    longjmp(fake_virtio_restarted, 1);
}
