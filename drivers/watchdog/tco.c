/* The TCO timer of Intel's chipsets. Its ports and its NO_REBOOT bit have moved:
 *
 *   ICH6 to the 9 series   ports: LPC bridge's PMBASE + 0x60   NO_REBOOT: GCS, behind RCBA
 *   100 and 200 series     ports: SMBus controller's TCOBASE   NO_REBOOT: behind the hidden P2SB
 *   later ones             the same                            NO_REBOOT: TCO1_CNT
 *
 * The P2SB is left hidden, so there the firmware's setting applies. */
#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/processor.h"
#include "drivers/watchdog/device.h"

enum {
    LPC_ADDRESS = 31 << 3,
    LPC_CLASS = 0x0601,
    LPC_PMBASE = 0x40,
    LPC_ACPI_CONTROL = 0x44,
    LPC_RCBA = 0xf0,
    ACPI_ENABLE = 1 << 7,
    PMBASE_TCO = 0x60,
    RCBA_ENABLE = 1 << 0,
    RCBA_GCS = 0x3410,
    GCS_NO_REBOOT = 1 << 5,

    SMBUS_ADDRESS = 31 << 3 | 4,
    SMBUS_CLASS = 0x0c05,
    SMBUS_TCOBASE = 0x50,
    SMBUS_TCOCTL = 0x54,
    TCOCTL_ENABLE = 1 << 8,

    TCO_RLD = 0x00,
    TCO1_STS = 0x04,
    TCO2_STS = 0x06,
    TCO1_CNT = 0x08,
    TCO_TMR = 0x12,
    STS1_TIMEOUT = 1 << 3,
    STS2_SECOND_TIMEOUT = 1 << 1,
    STS2_BOOT = 1 << 2,
    CNT_NO_REBOOT = 1 << 0, /* reserved and zero in older chipsets */
    CNT_NMI_NOW = 1 << 8,   /* writing 1 toggles it */
    CNT_HALT = 1 << 11,
    TMR_TICKS = 0x3ff,
    TICK_MS = 600,
};

static uint16_t base;
static volatile uint32_t *gcs; /* NULL: the chipset has none */

static uint16_t tco_read(unsigned offset)
{
    return port_in16((uint16_t)(base + offset));
}

static void tco_change(unsigned offset, unsigned clear, unsigned set)
{
    port_out16((uint16_t)(base + offset), (uint16_t)((tco_read(offset) & ~clear) | set));
}

static bool is_intel(const struct pci_function *function, uint32_t class)
{
    return (pci_read32(function, 0) & 0xffff) == 0x8086 && pci_read32(function, 8) >> 16 == class;
}

static bool find_by_smbus(void)
{
    const struct pci_function smbus = {.address = SMBUS_ADDRESS};
    if (!is_intel(&smbus, SMBUS_CLASS) || (pci_read32(&smbus, SMBUS_TCOCTL) & TCOCTL_ENABLE) == 0) {
        return false;
    }
    base = pci_read32(&smbus, SMBUS_TCOBASE) & 0xffe0;
    return base != 0;
}

/* Atom SoCs have another layout, in which ACPI_ENABLE reads as zero. */
static bool find_by_lpc(void)
{
    const struct pci_function lpc = {.address = LPC_ADDRESS};
    if (!is_intel(&lpc, LPC_CLASS) || (pci_read32(&lpc, LPC_ACPI_CONTROL) & ACPI_ENABLE) == 0) {
        return false;
    }
    const uint32_t rcba = pci_read32(&lpc, LPC_RCBA), ports = pci_read32(&lpc, LPC_PMBASE) & 0xff80;
    if ((rcba & RCBA_ENABLE) == 0 || ports == 0) {
        return false;
    }
    base = (uint16_t)(ports + PMBASE_TCO);
    gcs = platform_map_device((rcba & 0xffffc000) + RCBA_GCS, sizeof *gcs);
    return gcs != NULL;
}

static bool tco_probe(bool *has_fired)
{
    if (!find_by_smbus() && !find_by_lpc()) {
        return false;
    }
    *has_fired = (tco_read(TCO2_STS) & STS2_SECOND_TIMEOUT) != 0;
    port_out16(base + TCO1_STS, STS1_TIMEOUT);
    port_out16(base + TCO2_STS, STS2_SECOND_TIMEOUT);
    if (gcs != NULL) {
        port_out16(base + TCO2_STS, STS2_BOOT);
    }
    return true;
}

static void tco_feed(void)
{
    port_out16(base + TCO_RLD, 1);
}

/* The reset follows the second timeout, so it can take twice `timeout_s`, as it does in QEMU. */
static bool tco_start(unsigned timeout_s)
{
    const unsigned ticks = timeout_s * 1000 / TICK_MS;
    tco_change(TCO_TMR, TMR_TICKS, ticks);
    if ((tco_read(TCO_TMR) & TMR_TICKS) != ticks) {
        return false;
    }
    tco_feed();
    if (gcs != NULL) {
        *gcs &= ~(uint32_t)GCS_NO_REBOOT;
    }
    tco_change(TCO1_CNT, CNT_NMI_NOW | CNT_HALT | CNT_NO_REBOOT, 0);
    return (tco_read(TCO1_CNT) & (CNT_HALT | CNT_NO_REBOOT)) == 0 &&
           (gcs == NULL || (*gcs & GCS_NO_REBOOT) == 0);
}

static void tco_stop(void)
{
    tco_change(TCO1_CNT, CNT_NMI_NOW, CNT_HALT);
}

const struct watchdog_device watchdog_tco = {"tco", tco_probe, tco_start, tco_feed, tco_stop};
