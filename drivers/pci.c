/* PCI Local Bus Specification 3.0, chapter 6; PCI-to-PCI Bridge Architecture 1.2 for bus numbers. */
#include "drivers/pci.h"

#include <stdbool.h>
#include <stdio.h>

#include "drivers/acpi.h"
#include "drivers/apic.h"
#include "drivers/disk/ahci_handoff.h"
#include "drivers/limits.h"
#include "drivers/platform.h"
#include "drivers/processor.h"
#include "drivers/timer.h"
#include "include/check.h"

enum {
    ADDRESS_PORT = 0xcf8,
    DATA_PORT = 0xcfc,

    REGISTER_IDENTITY = 0x00,
    REGISTER_COMMAND = 0x04,
    REGISTER_STATUS = 0x06,
    REGISTER_KIND = 0x08,              /* behind the revision */
    REGISTER_HEADER = 0x0e,
    REGISTER_WINDOWS = 0x10,
    REGISTER_SECONDARY_BUS = 0x19,
    REGISTER_CAPABILITIES = 0x34,
    CAPABILITIES_START = 0x40,
    CONFIGURATION_BYTES = 256,

    COMMAND_PORTS = 1 << 0,
    COMMAND_MEMORY = 1 << 1,
    COMMAND_MASTER = 1 << 2,
    COMMAND_NO_LINE_INTERRUPT = 1 << 10,
    STATUS_CAPABILITIES = 1 << 4,
    HEADER_KIND = 0x7f,
    HEADER_MANY_FUNCTIONS = 0x80,
    HEADER_ENDPOINT = 0,
    HEADER_BRIDGE = 1,

    WINDOW_IS_PORTS = 1 << 0,
    WINDOW_WIDTH = 3 << 1,
    WINDOW_IS_64_BIT = 2 << 1,
    WINDOW_FLAGS = 15,

    CAPABILITY_MESSAGES = 0x11,
    MESSAGES_CONTROL = 2,
    MESSAGES_TABLE = 4,
    MESSAGES_ENABLE = 1 << 15,
    MESSAGES_MASK_ALL = 1 << 14,
    MESSAGES_COUNT = 0x7ff,
    MESSAGE_ENTRY_BYTES = 16,

    CAPABILITY_SINGLE = 0x05,
    SINGLE_CONTROL = 2,
    SINGLE_ADDRESS = 4,
    SINGLE_DATA = 8,                   /* 4 further on if the address has 64 bits */
    SINGLE_ENABLE = 1 << 0,
    SINGLE_COUNT = 7 << 4,
    SINGLE_64_BIT = 1 << 7,

    CAPABILITY_POWER = 0x01,
    POWER_CONTROL = 4,
    POWER_STATE = 3,                   /* D0 to D3hot */
    WAKE_MS = 10,
    WAKE_BRIDGE_MS = 100,              /* until the devices behind it answer */

    CAPABILITY_EXPRESS = 0x10,
    EXPRESS_DEVICE_CONTROL = 0x08,
    EXPRESS_LINK_CONTROL = 0x10,
    LINK_SLEEPS = 3,

    VENDOR_VIRTIO = 0x1af4,
    VENDOR_INTEL = 0x8086,

    BUSES = 256,
    DEVICES_PER_BUS = 32,
    FUNCTIONS_PER_DEVICE = 8,
};

/* Where windows are put that firmware left without an address: below the interrupt controllers, above RAM and QEMU's and SeaBIOS's
 * own placements on the machines we support. */
static const uint64_t unassigned_end = 0xfc000000;
static uint64_t unassigned_next = 0xf0000000;

static struct pci_function functions[PCI_DEVICES_MAX];
static unsigned function_count;

/* The bridge that leads to each bus; none for a root bus. It is on a bus with a lower number. */
static struct {
    bool exists;
    uint16_t address;
} bridges[BUSES];

static struct interrupt {
    struct pci_function *function;
    void (*handler)(void *context);
    void *context;
} interrupts[PCI_INTERRUPTS_MAX];
static unsigned interrupt_count;
static uint64_t poll_due_ns = UINT64_MAX;

static void select_register(uint16_t address, unsigned offset)
{
    CHECK(offset < CONFIGURATION_BYTES);
    port_out32(ADDRESS_PORT, 0x80000000u | (uint32_t)address << 8 | (offset & 0xfc));
}

/* All ones where there is none: a list that the device keeps may lead to the very end. */
static uint32_t read_register(uint16_t address, unsigned offset)
{
    if (offset >= CONFIGURATION_BYTES) {
        return UINT32_MAX;
    }
    select_register(address, offset);
    return port_in32(DATA_PORT);
}

static void write_register(uint16_t address, unsigned offset, uint32_t value)
{
    select_register(address, offset);
    port_out32(DATA_PORT, value);
}

static uint16_t read_register16(uint16_t address, unsigned offset)
{
    return (uint16_t)(read_register(address, offset) >> 8 * (offset & 2));
}

static uint8_t read_register8(uint16_t address, unsigned offset)
{
    return (uint8_t)(read_register(address, offset) >> 8 * (offset & 3));
}

uint8_t pci_read8(const struct pci_function *function, unsigned offset)
{
    return read_register8(function->address, offset);
}

uint32_t pci_read32(const struct pci_function *function, unsigned offset)
{
    return read_register(function->address, offset);
}

unsigned pci_next_capability(const struct pci_function *function, uint8_t id, unsigned after)
{
    if ((read_register16(function->address, REGISTER_STATUS) & STATUS_CAPABILITIES) == 0) {
        return 0;
    }
    unsigned offset = pci_read8(function, after == 0 ? REGISTER_CAPABILITIES : after + 1) & 0xfcu;
    /* The list may run in a circle if the device is broken. */
    for (unsigned i = 0; i < PCI_CAPABILITIES_MAX && offset >= CAPABILITIES_START; i++) {
        if (pci_read8(function, offset) == id) {
            return offset;
        }
        offset = pci_read8(function, offset + 1) & 0xfcu;
    }
    return 0;
}

static void measure_windows(struct pci_function *function)
{
    uint16_t address = function->address;
    uint32_t command = read_register16(address, REGISTER_COMMAND);
    /* While they are measured the windows stand at the end of the address space. */
    write_register(address, REGISTER_COMMAND, command & ~(uint32_t)(COMMAND_PORTS | COMMAND_MEMORY));
    for (unsigned i = 0; i < PCI_WINDOWS; i++) {
        unsigned offset = REGISTER_WINDOWS + 4 * i;
        uint32_t low = read_register(address, offset);
        write_register(address, offset, 0xffffffff);
        uint64_t mask = read_register(address, offset) | 0xffffffff00000000u;
        write_register(address, offset, low);
        if ((low & WINDOW_IS_PORTS) != 0 || (uint32_t)mask == 0) {
            continue;
        }
        bool wide = (low & WINDOW_WIDTH) == WINDOW_IS_64_BIT;
        if (wide && i + 1 < PCI_WINDOWS) {
            uint32_t high = read_register(address, offset + 4);
            write_register(address, offset + 4, 0xffffffff);
            mask = (mask & 0xffffffff) | (uint64_t)read_register(address, offset + 4) << 32;
            write_register(address, offset + 4, high);
        }
        function->window_bytes[i] = ~(mask & ~(uint64_t)WINDOW_FLAGS) + 1;
        i += wide ? 1 : 0;
    }
    write_register(address, REGISTER_COMMAND, command);
}

/* PCI Bus Power Management 1.2, 5.4: leaving D3hot may reset the function's configuration. */
static void wake(const struct pci_function *function, unsigned delay_ms)
{
    const uint16_t address = function->address;
    const unsigned power = pci_next_capability(function, CAPABILITY_POWER, 0);
    if (power == 0 || power + POWER_CONTROL >= CONFIGURATION_BYTES ||
        (read_register(address, power + POWER_CONTROL) & POWER_STATE) == 0) {
        return;
    }
    const unsigned express = pci_next_capability(function, CAPABILITY_EXPRESS, 0);
    const uint16_t device_control = read_register16(address, express + EXPRESS_DEVICE_CONTROL);
    uint32_t header[CAPABILITIES_START / 4];
    for (unsigned offset = 0; offset < CAPABILITIES_START; offset += 4) {
        header[offset / 4] = read_register(address, offset);
    }
    write_register(address, power + POWER_CONTROL, 0);
    const uint64_t until_ns = timer_now_ns() + delay_ms * 1000000ull;
    while (timer_now_ns() < until_ns) {
    }
    if (express != 0 && express + EXPRESS_DEVICE_CONTROL < CONFIGURATION_BYTES) {
        write_register(address, express + EXPRESS_DEVICE_CONTROL, device_control);
    }
    for (unsigned offset = REGISTER_WINDOWS; offset < CAPABILITIES_START; offset += 4) {
        write_register(address, offset, header[offset / 4]);
    }
    write_register(address, REGISTER_COMMAND, (uint16_t)header[REGISTER_COMMAND / 4]);
}

static void add_bridge(uint16_t address)
{
    const unsigned bus = read_register8(address, REGISTER_SECONDARY_BUS);
    if (bus > (unsigned)address >> 8) {
        bridges[bus].exists = true;
        bridges[bus].address = address;
        wake(&(struct pci_function){.address = address}, WAKE_BRIDGE_MS);
    }
}

/* A machine has dozens of functions, and some of them are in use by it. */
static bool is_wanted(uint32_t identity, uint32_t kind)
{
    return (identity & 0xffff) == VENDOR_VIRTIO || kind >> 16 == PCI_CLASS_STORAGE ||
           kind >> 16 == PCI_CLASS_NETWORK || identity == PCI_ID_I6300ESB;
}

static void add_function(uint16_t address, uint32_t identity)
{
    uint32_t kind = read_register(address, REGISTER_KIND) >> 8;
    if (!is_wanted(identity, kind)) {
        return;
    }
    if (function_count == PCI_DEVICES_MAX) {
        platform_log(LOG_WARNING, "pci: more than %d functions; the rest is not used", PCI_DEVICES_MAX);
        return;
    }
    struct pci_function *function = &functions[function_count++];
    function->address = address;
    function->vendor = (uint16_t)identity;
    function->device = (uint16_t)(identity >> 16);
    function->kind = kind;
    platform_log(LOG_INFO, "pci: %02x:%02x.%u is %04x:%04x, class %06x", (unsigned)address >> 8,
                 (unsigned)address >> 3 & 31, address & 7u, function->vendor, function->device,
                 kind);
    wake(function, WAKE_MS);
    measure_windows(function);
    if (kind == PCI_CLASS_AHCI &&
        (read_register16(address, REGISTER_COMMAND) & COMMAND_MEMORY) != 0) {
        ahci_handoff(function);
    }
    if (kind >> 16 == PCI_CLASS_STORAGE || kind >> 16 == PCI_CLASS_NETWORK) {
        pci_disable(function); /* the firmware's buffers are in memory that we reuse */
    }
    if (apic_is_addressable()) {
        function->single_capability = (uint16_t)pci_next_capability(function, CAPABILITY_SINGLE, 0);
        function->message_capability =
            (uint16_t)pci_next_capability(function, CAPABILITY_MESSAGES, 0);
    }
}

/* All buses, as no bridge leads to the other root buses of a server. */
bool pci_scan(unsigned *next, struct pci_identity *identity)
{
    while (*next < BUSES * DEVICES_PER_BUS * FUNCTIONS_PER_DEVICE) {
        const uint16_t address = (uint16_t)*next;
        const uint32_t id = read_register(address, REGISTER_IDENTITY);
        const bool exists = (id & 0xffff) != 0xffff && (id & 0xffff) != 0;
        const bool has_more =
            address % FUNCTIONS_PER_DEVICE != 0 ||
            (exists && (read_register8(address, REGISTER_HEADER) & HEADER_MANY_FUNCTIONS) != 0);
        *next += has_more ? 1 : FUNCTIONS_PER_DEVICE;
        if (exists) {
            *identity = (struct pci_identity){address, (uint16_t)id, (uint16_t)(id >> 16),
                                              read_register(address, REGISTER_KIND) >> 8, NULL};
            for (unsigned i = 0; i < function_count; i++) {
                if (functions[i].address == address) {
                    identity->function = &functions[i];
                }
            }
            return true;
        }
    }
    return false;
}

bool pci_is_vmd(uint16_t vendor, uint16_t device)
{
    static const uint16_t ids[] = {0x201d, 0x28c0, 0x467f, 0x4c3d, 0x7d0b, 0x9a0b,
                                   0xa77f, 0xad0b, 0xb06f, 0xb07f, 0xb60b};
    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        if (vendor == VENDOR_INTEL && device == ids[i]) {
            return true;
        }
    }
    return false;
}

void pci_start(void)
{
    struct pci_identity found;
    for (unsigned next = 0; pci_scan(&next, &found);) {
        const unsigned header = read_register8(found.address, REGISTER_HEADER) & HEADER_KIND;
        if (header == HEADER_BRIDGE) {
            add_bridge(found.address);
        } else if (header == HEADER_ENDPOINT) {
            add_function(found.address, (uint32_t)found.device << 16 | found.vendor);
        }
        if (pci_is_vmd(found.vendor, found.device)) {
            platform_log(LOG_WARNING, "pci: %04x:%04x is Intel VMD, which is unsupported and hides "
                         "NVMe disks; disable it in the firmware's setup", found.vendor,
                         found.device);
        }
    }
    if (acpi_count_other_segments() != 0) {
        platform_log(LOG_WARNING, "pci: this machine has segments other than 0, which are "
                                  "unsupported; if a disk or NIC is missing, use another slot");
    }
}

bool pci_name_unused(enum pci_class base_class, char *text, size_t bytes)
{
    size_t length = 0;
    for (const struct pci_function *at = functions; at < functions + function_count; at++) {
        if (at->kind >> 16 == base_class && !at->has_driver &&
            length + sizeof " vvvv:dddd" <= bytes) {
            length += (size_t)snprintf(text + length, bytes - length, " %04x:%04x", at->vendor,
                                       at->device);
        }
    }
    return length > 0;
}

enum status pci_find(uint16_t vendor, uint16_t device, unsigned n, struct pci_function **function)
{
    for (unsigned i = 0; i < function_count; i++) {
        if (functions[i].vendor == vendor && functions[i].device == device && n-- == 0) {
            *function = &functions[i];
            return STATUS_OK;
        }
    }
    return STATUS_NOT_FOUND;
}

enum status pci_find_class(uint32_t kind, unsigned n, struct pci_function **function)
{
    for (unsigned i = 0; i < function_count; i++) {
        if (functions[i].kind == kind && n-- == 0) {
            *function = &functions[i];
            return STATUS_OK;
        }
    }
    return STATUS_NOT_FOUND;
}

enum status pci_map_window(struct pci_function *function, unsigned window)
{
    if (window >= PCI_WINDOWS || function->window_bytes[window] == 0 || function->window_bytes[window] > PCI_WINDOW_BYTES_MAX) {
        return STATUS_INVALID;
    }
    if (function->windows[window] != NULL) {
        return STATUS_OK;
    }
    unsigned offset = REGISTER_WINDOWS + 4 * window;
    uint32_t low = pci_read32(function, offset);
    bool wide = (low & WINDOW_WIDTH) == WINDOW_IS_64_BIT && window + 1 < PCI_WINDOWS;
    uint64_t physical = low & ~(uint32_t)WINDOW_FLAGS;
    if (wide) {
        physical |= (uint64_t)pci_read32(function, offset + 4) << 32;
    }
    uint64_t bytes = function->window_bytes[window];
    if (physical == 0) {
        physical = (unassigned_next + bytes - 1) & ~(bytes - 1);
        if (physical + bytes > unassigned_end) {
            return STATUS_NO_SPACE;
        }
        unassigned_next = physical + bytes;
        write_register(function->address, offset, (uint32_t)physical | (low & WINDOW_FLAGS));
        if (wide) {
            write_register(function->address, offset + 4, (uint32_t)(physical >> 32));
        }
    }
    function->windows[window] = platform_map_device(physical, bytes);
    return function->windows[window] != NULL ? STATUS_OK : STATUS_INVALID;
}

void pci_enable_registers(struct pci_function *function)
{
    /* Firmware need not enable a bridge whose devices it has not used. */
    for (unsigned bus = function->address >> 8; bridges[bus].exists;
         bus = bridges[bus].address >> 8) {
        const uint32_t bits = read_register16(bridges[bus].address, REGISTER_COMMAND);
        write_register(bridges[bus].address, REGISTER_COMMAND,
                       bits | COMMAND_MEMORY | COMMAND_MASTER);
    }
    function->has_driver = true;
    /* The upper half of this register is the status; writing zeros to it changes nothing. */
    uint32_t command = read_register16(function->address, REGISTER_COMMAND);
    write_register(function->address, REGISTER_COMMAND,
                   command | COMMAND_MEMORY | COMMAND_NO_LINE_INTERRUPT);
}

void pci_enable(struct pci_function *function)
{
    pci_enable_registers(function);
    function->is_enabled = true;
    poll_due_ns = 0;
    const uint32_t command = read_register16(function->address, REGISTER_COMMAND);
    write_register(function->address, REGISTER_COMMAND, command | COMMAND_MASTER);
}

void pci_disable(struct pci_function *function)
{
    function->is_enabled = false;
    uint32_t command = read_register16(function->address, REGISTER_COMMAND);
    write_register(function->address, REGISTER_COMMAND, command & ~(uint32_t)COMMAND_MASTER);
}

/* PCI Express Base Specification, 7.8.7: active state power management. */
void pci_forbid_sleep(struct pci_function *function)
{
    unsigned capability = pci_next_capability(function, CAPABILITY_EXPRESS, 0);
    if (capability != 0 && capability + EXPRESS_LINK_CONTROL < CONFIGURATION_BYTES) {
        /* The upper half of this register is a status; writing zeros to it changes nothing. */
        uint32_t control = read_register16(function->address, capability + EXPRESS_LINK_CONTROL);
        write_register(function->address, capability + EXPRESS_LINK_CONTROL, control & ~(uint32_t)LINK_SLEEPS);
    }
}

static struct interrupt *add_interrupt(struct interrupt interrupt, bool is_polled)
{
    CHECK(interrupt_count < PCI_INTERRUPTS_MAX);
    interrupt.function->is_polled = is_polled;
    poll_due_ns = 0;
    interrupts[interrupt_count] = interrupt;
    return &interrupts[interrupt_count++];
}

static void handle_message(void *context)
{
    const struct interrupt *interrupt = context;
    interrupt->function->is_polled = false;
    interrupt->function->interrupts++;
    interrupt->handler(interrupt->context);
}

static unsigned claim_vector(struct interrupt interrupt)
{
    return platform_vector_claim(handle_message, add_interrupt(interrupt, apic_is_x2apic()));
}

void pci_set_polled(struct pci_function *function, void (*handler)(void *context), void *context)
{
    if (!function->is_polled) {
        platform_log(LOG_INFO, "pci: %04x:%04x has no MSI, and is polled", function->vendor,
                     function->device);
        add_interrupt((struct interrupt){function, handler, context}, true);
    }
}

void pci_poll(void)
{
    if (poll_due_ns == UINT64_MAX || timer_now_ns() < poll_due_ns) {
        return;
    }
    poll_due_ns = UINT64_MAX;
    for (const struct interrupt *at = interrupts; at < interrupts + interrupt_count; at++) {
        if (at->function->is_polled && at->function->is_enabled) {
            at->handler(at->context);
            poll_due_ns = timer_now_ns() + PCI_POLL_NS;
        }
    }
}

uint64_t pci_next_deadline_ns(void)
{
    return poll_due_ns;
}

enum status pci_set_message(struct pci_function *function, unsigned message, void (*handler)(void *context), void *context)
{
    unsigned capability = function->message_capability;
    if (capability == 0) {
        return STATUS_UNSUPPORTED;
    }
    uint32_t control = read_register16(function->address, capability + MESSAGES_CONTROL);
    uint32_t table = pci_read32(function, capability + MESSAGES_TABLE);
    unsigned window = table & 7;
    uint64_t offset = (table & ~7u) + (uint64_t)message * MESSAGE_ENTRY_BYTES;
    if (message > (control & MESSAGES_COUNT) || message >= PCI_MESSAGES_MAX) {
        return STATUS_INVALID;
    }
    if ((function->messages_set >> message & 1) != 0) {
        return STATUS_OK;
    }
    enum status status = pci_map_window(function, window);
    if (status != STATUS_OK) {
        return status;
    }
    if (offset + MESSAGE_ENTRY_BYTES > function->window_bytes[window]) {
        return STATUS_INVALID;
    }
    unsigned vector = claim_vector((struct interrupt){function, handler, context});
    volatile uint32_t *entry = (volatile uint32_t *)(function->windows[window] + offset);
    uint64_t target = apic_message_address();
    entry[0] = (uint32_t)target;
    entry[1] = (uint32_t)(target >> 32);
    entry[2] = vector;
    entry[3] = 0; /* not masked */
    control = (control | MESSAGES_ENABLE) & ~(uint32_t)MESSAGES_MASK_ALL;
    write_register(function->address, capability, (control << 16) | read_register16(function->address, capability));
    function->messages_set |= 1u << message;
    return STATUS_OK;
}

/* 6.8.1 has MSI. */
enum status pci_set_only_message(struct pci_function *function, void (*handler)(void *context), void *context)
{
    if (function->message_capability != 0) {
        return pci_set_message(function, 0, handler, context);
    }
    unsigned capability = function->single_capability;
    if (capability == 0) {
        pci_set_polled(function, handler, context);
        return STATUS_OK;
    }
    if (capability + SINGLE_DATA + 4 >= CONFIGURATION_BYTES) {
        return STATUS_INVALID;
    }
    if (function->messages_set != 0) {
        return STATUS_OK;
    }
    uint16_t address = function->address;
    uint32_t control = read_register16(address, capability + SINGLE_CONTROL);
    uint64_t target = apic_message_address();
    unsigned data = capability + SINGLE_DATA;
    write_register(address, capability + SINGLE_ADDRESS, (uint32_t)target);
    if ((control & SINGLE_64_BIT) != 0) {
        write_register(address, data, (uint32_t)(target >> 32));
        data += 4;
    }
    write_register(address, data, claim_vector((struct interrupt){function, handler, context}));
    control = (control & ~(uint32_t)SINGLE_COUNT) | SINGLE_ENABLE;
    write_register(address, capability, (control << 16) | read_register16(address, capability));
    function->messages_set = 1;
    return STATUS_OK;
}

enum status pci_set_single_message(struct pci_function *function, void (*handler)(void *context),
                                   void *context)
{
    if (function->message_capability != 0) {
        pci_write16(function, function->message_capability + MESSAGES_CONTROL, 0);
        function->message_capability = 0;
    }
    return pci_set_only_message(function, handler, context);
}

void pci_write8(struct pci_function *function, unsigned offset, uint8_t value)
{
    select_register(function->address, offset);
    port_out8((uint16_t)(DATA_PORT + (offset & 3)), value);
}

void pci_write16(struct pci_function *function, unsigned offset, uint16_t value)
{
    select_register(function->address, offset);
    port_out16((uint16_t)(DATA_PORT + (offset & 2)), value);
}
