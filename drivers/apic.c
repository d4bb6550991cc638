/* Intel SDM volume 3, chapter 11 (local APIC); 82093AA datasheet (I/O APIC); 8259A datasheet. */
#include "drivers/apic.h"

#include <stdbool.h>
#include <stddef.h>

#include "drivers/platform.h"
#include "drivers/processor.h"
#include "include/check.h"

enum {
    LOCAL_BYTES = 4096,
    LOCAL_ID = 0x20,
    LOCAL_TASK_PRIORITY = 0x80,
    LOCAL_END = 0xb0,
    LOCAL_SPURIOUS = 0xf0,
    LOCAL_COMMAND = 0x300,
    LOCAL_DESTINATION = 0x310,
    LOCAL_TIMER = 0x320,
    LOCAL_LINT0 = 0x350,
    LOCAL_LINT1 = 0x360,
    LOCAL_ERROR = 0x370,
    LOCAL_TIMER_INITIAL = 0x380,
    LOCAL_TIMER_CURRENT = 0x390,
    LOCAL_TIMER_DIVIDE = 0x3e0,
    SPURIOUS_ENABLE = 1 << 8,
    ENTRY_MASKED = 1 << 16,
    ENTRY_NMI = 4 << 8,
    COMMAND_PENDING = 1 << 12,
    COMMAND_ASSERT = 1 << 14,
    COMMAND_POLLS_MAX = 1000000, /* over 10 ms; a delivery takes microseconds */
    DIVIDE_BY_16 = 3,
    ID_BROADCAST = 0xff, /* without interrupt remapping, a device can name only lower ids */

    /* Of the model-specific registers (volume 4, 2.1) and of CPUID's seventh leaf. */
    MSR_BASE = 0x1b,
    BASE_BY_MSR = 1 << 10, /* x2APIC mode */
    BASE_ON = 1 << 11,
    MSR_CAPABILITIES = 0x10a,
    CAPABILITIES_LOCK = 1 << 21,
    MSR_LOCK = 0xbd,
    LOCK_BY_MSR = 1 << 0,
    MSR_X2APIC = 0x800, /* plus a register's offset / 16 */
    CPUID_FEATURES = 7,
    FEATURES_CAPABILITIES = 1 << 29,

    IO_BYTES = 4096,
    IO_SELECT = 0x00,
    IO_WINDOW = 0x10,
    IO_REDIRECTION = 0x10,

    LEGACY_1_COMMAND = 0x20,
    LEGACY_1_DATA = 0x21,
    LEGACY_2_COMMAND = 0xa0,
    LEGACY_2_DATA = 0xa1,
    LEGACY_VECTORS = 32,
};

static const uint64_t local_physical = 0xfee00000;
static const uint64_t io_physical = 0xfec00000;

static volatile uint8_t *local;
static volatile uint8_t *io;
static bool is_x2apic;

static void local_write(size_t offset, uint32_t value)
{
    if (is_x2apic) {
        write_msr(MSR_X2APIC + (uint32_t)offset / 16, value);
    } else {
        *(volatile uint32_t *)(local + offset) = value;
    }
}

static uint32_t local_read(size_t offset)
{
    return is_x2apic ? (uint32_t)read_msr(MSR_X2APIC + (uint32_t)offset / 16)
                     : *(volatile uint32_t *)(local + offset);
}

uint32_t apic_id(void)
{
    return is_x2apic ? local_read(LOCAL_ID) : local_read(LOCAL_ID) >> 24;
}

static void io_write(uint32_t offset, uint32_t value)
{
    *(volatile uint32_t *)(io + IO_SELECT) = offset;
    *(volatile uint32_t *)(io + IO_WINDOW) = value;
}

static void mask_legacy_controllers(void)
{
    /* Their vectors are moved away from the processor's exceptions first: a spurious interrupt can still come once masked.
     * Four initialisation words each: cascade with fourth word; vectors; wiring of the two; 8086 mode. */
    port_out8(LEGACY_1_COMMAND, 0x11);
    port_out8(LEGACY_2_COMMAND, 0x11);
    port_out8(LEGACY_1_DATA, LEGACY_VECTORS);
    port_out8(LEGACY_2_DATA, LEGACY_VECTORS + 8);
    port_out8(LEGACY_1_DATA, 0x04);
    port_out8(LEGACY_2_DATA, 0x02);
    port_out8(LEGACY_1_DATA, 0x01);
    port_out8(LEGACY_2_DATA, 0x01);
    port_out8(LEGACY_1_DATA, 0xff);
    port_out8(LEGACY_2_DATA, 0xff);
}

/* Can the processor not leave x2APIC mode until it is reset? */
static bool is_locked(void)
{
    return (cpuid(CPUID_FEATURES, 0).edx & FEATURES_CAPABILITIES) != 0 &&
           (read_msr(MSR_CAPABILITIES) & CAPABILITIES_LOCK) != 0 &&
           (read_msr(MSR_LOCK) & LOCK_BY_MSR) != 0;
}

static void leave_x2apic_mode(uint64_t base)
{
    base &= ~(uint64_t)(BASE_BY_MSR | BASE_ON);
    write_msr(MSR_BASE, base);
    write_msr(MSR_BASE, base | BASE_ON);
}

/* Firmware may hand the processor over in x2APIC mode. A physical machine then need not deliver
 * interrupts that are not remapped, so it returns to xAPIC mode if it can, by way of off. A large
 * id would be truncated there, and shared with another processor. */
static void choose_mode(void)
{
    uint64_t base = read_msr(MSR_BASE);
    is_x2apic = (base & BASE_BY_MSR) != 0 && (processor_is_virtual() || is_locked() ||
                                              read_msr(MSR_X2APIC + LOCAL_ID / 16) >= ID_BROADCAST);
    if (!apic_is_addressable()) {
        platform_log(LOG_INFO, "apic: x2APIC id %u is too large for devices, so all are polled",
                     apic_id());
    } else if (is_x2apic) {
        platform_log(LOG_INFO, "apic: x2APIC mode; each device is polled until it interrupts");
    }
    if (!is_x2apic && (base & BASE_BY_MSR) != 0) {
        leave_x2apic_mode(base);
    }
}

static void enable_local(uint32_t lint1)
{
    local_write(LOCAL_TASK_PRIORITY, 0);
    local_write(LOCAL_TIMER, ENTRY_MASKED);
    local_write(LOCAL_LINT0, ENTRY_MASKED);
    local_write(LOCAL_LINT1, lint1);
    local_write(LOCAL_ERROR, ENTRY_MASKED);
    local_write(LOCAL_SPURIOUS, SPURIOUS_ENABLE | APIC_SPURIOUS_VECTOR);
}

void apic_start(void)
{
    mask_legacy_controllers();
    choose_mode();
    local = platform_map_device(local_physical, LOCAL_BYTES);
    io = platform_map_device(io_physical, IO_BYTES);
    /* LINT1 reports failures of the machine (MultiProcessor Specification 1.4, 3.6.2.2). */
    enable_local(ENTRY_NMI);
}

bool apic_start_core(void)
{
    const uint64_t base = read_msr(MSR_BASE);
    if (is_x2apic) {
        write_msr(MSR_BASE, base | BASE_BY_MSR);
    } else if ((base & BASE_BY_MSR) != 0) {
        if (is_locked()) {
            return false;
        }
        leave_x2apic_mode(base);
    }
    enable_local(ENTRY_MASKED);
    return true;
}

void apic_send(uint32_t id, uint32_t message)
{
    /* A write to an x2APIC register may overtake earlier stores. */
    __asm__ volatile("mfence; lfence" : : : "memory");
    if (is_x2apic) {
        write_msr(MSR_X2APIC + LOCAL_COMMAND / 16, (uint64_t)id << 32 | COMMAND_ASSERT | message);
        return;
    }
    for (unsigned polls = 0;
         polls < COMMAND_POLLS_MAX && (local_read(LOCAL_COMMAND) & COMMAND_PENDING) != 0; polls++) {
    }
    local_write(LOCAL_DESTINATION, id << 24);
    local_write(LOCAL_COMMAND, COMMAND_ASSERT | message);
}

bool apic_is_x2apic(void)
{
    return is_x2apic;
}

bool apic_is_addressable(void)
{
    return !is_x2apic || apic_id() < ID_BROADCAST;
}

void apic_end_of_interrupt(void)
{
    local_write(LOCAL_END, 0);
}

void apic_route_legacy(unsigned line, unsigned vector)
{
    CHECK(line < 16);
    CHECK(vector >= LEGACY_VECTORS);
    CHECK(vector < APIC_SPURIOUS_VECTOR);
    if (!apic_is_addressable()) {
        return;
    }
    uint32_t id = apic_id() << 24;
    io_write(IO_REDIRECTION + 2 * line + 1, id);
    io_write(IO_REDIRECTION + 2 * line, vector);
}

uint64_t apic_message_address(void)
{
    CHECK(apic_is_addressable());
    return local_physical | (uint64_t)apic_id() << 12;
}

void apic_timer_prepare(unsigned vector)
{
    local_write(LOCAL_TIMER_DIVIDE, DIVIDE_BY_16);
    local_write(LOCAL_TIMER, vector);
    local_write(LOCAL_TIMER_INITIAL, 0);
}

void apic_timer_arm(uint32_t ticks)
{
    local_write(LOCAL_TIMER_INITIAL, ticks);
}

uint32_t apic_timer_remaining(void)
{
    return local_read(LOCAL_TIMER_CURRENT);
}
