/* ACPI Specification 6.4, 4.8.3: the registers of the fixed hardware. */
#include "drivers/power.h"

#include "drivers/limits.h"
#include "drivers/platform.h"
#include "drivers/processor.h"
#include "drivers/timer.h"

enum {
    EVENT_BUTTON = 1 << 8,
    CONTROL_ACPI = 1 << 0, /* power is ours, not the firmware's */
    CONTROL_SLEEP_TYPE = 10,
    CONTROL_SLEEP_TYPE_BITS = 7 << CONTROL_SLEEP_TYPE,
    CONTROL_SLEEP = 1 << 13,

    PCI_ADDRESS_PORT = 0xcf8,
    PCI_DATA_PORT = 0xcfc,
    RESET_WAIT_TICKS = 250000000, /* of the TSC: 50 ms at 5 GHz */
};

static struct acpi_power power;
static volatile uint8_t *reset_register; /* if it is in memory */
static bool listening;
static uint64_t looked_at_ns;

uint16_t power_start(const uint8_t root[ACPI_ROOT_BYTES])
{
    if (!acpi_read(root, &power)) {
        platform_log(LOG_INFO,
                     "power: no usable ACPI tables: the machine has to be switched off by hand");
    }
    if (power.reset.address != 0 && power.reset.space == ACPI_SPACE_MEMORY) {
        reset_register = platform_map_device(power.reset.address, 1);
    }
    return power.timer;
}

static bool wait_for_acpi(void)
{
    uint64_t until_ns = timer_now_ns() + POWER_MODE_NS_MAX;
    while ((port_in16(power.controls[0]) & CONTROL_ACPI) == 0) {
        if (timer_now_ns() > until_ns) {
            return false;
        }
    }
    return true;
}

/* The second half of the events, what is enabled, stands behind their status. */
static uint16_t enabled_port(unsigned half)
{
    return (uint16_t)(power.events[half] + power.event_bytes / 2);
}

void power_listen(void)
{
    if (!power.button || power.controls[0] == 0) {
        return;
    }
    if ((port_in16(power.controls[0]) & CONTROL_ACPI) == 0 && power.mode != 0) {
        port_out8(power.mode, power.enable);
    }
    if (!wait_for_acpi()) {
        platform_log(LOG_WARNING, "power: the firmware keeps the power button to itself");
        return;
    }
    /* Nothing else may pull the interrupt line, which nobody serves. */
    for (unsigned half = 0; half < 2; half++) {
        if (power.events[half] != 0) {
            port_out16(enabled_port(half), EVENT_BUTTON);
            port_out16(power.events[half], EVENT_BUTTON);
        }
    }
    listening = true;
}

bool power_button_pressed(void)
{
    uint64_t now_ns = timer_now_ns();
    if (!listening || now_ns - looked_at_ns < POWER_LOOK_NS) {
        return false;
    }
    looked_at_ns = now_ns;
    bool pressed = false;
    for (unsigned half = 0; half < 2; half++) {
        if (power.events[half] != 0 && (port_in16(power.events[half]) & EVENT_BUTTON) != 0) {
            port_out16(power.events[half], EVENT_BUTTON); /* writing it takes it back */
            pressed = true;
        }
    }
    return pressed;
}

void power_off(void)
{
    if (!power.can_end || power.controls[0] == 0) {
        return;
    }
    for (unsigned half = 0; half < 2; half++) {
        if (power.controls[half] != 0) {
            unsigned others = port_in16(power.controls[half]) & ~(unsigned)CONTROL_SLEEP_TYPE_BITS;
            unsigned type = (unsigned)power.end[half] << CONTROL_SLEEP_TYPE;
            port_out16(power.controls[half], (uint16_t)(others | type | CONTROL_SLEEP));
        }
    }
    uint64_t until_ns = timer_now_ns() + POWER_OFF_NS_MAX;
    while (timer_now_ns() < until_ns) {
    }
}

void power_reset(void)
{
    const uint64_t address = power.reset.address;
    if (address == 0) {
        return;
    }
    if (power.reset.space == ACPI_SPACE_PORTS) {
        port_out8((uint16_t)address, power.reset.value);
    } else if (power.reset.space == ACPI_SPACE_PCI) {
        const uint32_t device = address >> 32 & 31, function = address >> 16 & 7;
        port_out32(PCI_ADDRESS_PORT, 1u << 31 | device << 11 | function << 8 | (address & 0xfc));
        port_out8((uint16_t)(PCI_DATA_PORT + (address & 3)), power.reset.value);
    } else if (reset_register != NULL) {
        *reset_register = power.reset.value;
    }
    for (const uint64_t start = read_tsc(); read_tsc() - start < RESET_WAIT_TICKS;) {
    }
}
