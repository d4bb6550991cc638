/* The watchdog of Intel's 6300ESB, which QEMU, libvirt and Proxmox offer. It counts down two stages
 * at about 1 kHz, and resets the machine after the second. */
#include "drivers/pci.h"
#include "drivers/watchdog/device.h"

enum {
    CONFIGURATION = 0x60, /* in configuration space */
    LOCK = 0x68,
    RESET_WITHOUT_INTERRUPT = 3,
    LOCK_LOCKED = 1 << 0,
    LOCK_ENABLE = 1 << 1,

    PRELOAD_1 = 0x00, /* in BAR 0 */
    PRELOAD_2 = 0x04,
    RELOAD = 0x0c,
    WINDOW_BYTES = 0x10,
    RELOAD_NOW = 1 << 8,
    RELOAD_TIMED_OUT = 1 << 9,
    TICKS_PER_S = 1024,
};

static struct pci_function *function;
static volatile uint16_t *reload;

/* Each write to BAR 0 needs this sequence first. */
static void unlock(void)
{
    *reload = 0x80;
    *reload = 0x86;
}

static bool esb_probe(bool *has_fired)
{
    if (pci_find(PCI_ID_I6300ESB & 0xffff, PCI_ID_I6300ESB >> 16, 0, &function) != STATUS_OK ||
        function->window_bytes[0] < WINDOW_BYTES || pci_map_window(function, 0) != STATUS_OK) {
        return false;
    }
    pci_enable_registers(function);
    reload = (volatile uint16_t *)(function->windows[0] + RELOAD);
    *has_fired = (*reload & RELOAD_TIMED_OUT) != 0;
    unlock();
    *reload = RELOAD_TIMED_OUT | RELOAD_NOW;
    return true;
}

static void esb_feed(void)
{
    unlock();
    *reload = RELOAD_NOW;
}

static bool esb_start(unsigned timeout_s)
{
    pci_write16(function, CONFIGURATION, RESET_WITHOUT_INTERRUPT);
    for (unsigned offset = PRELOAD_1; offset <= PRELOAD_2; offset += sizeof(uint32_t)) {
        unlock();
        *(volatile uint32_t *)(function->windows[0] + offset) = timeout_s * TICKS_PER_S / 2;
    }
    esb_feed();
    pci_write8(function, LOCK, LOCK_ENABLE);
    return (pci_read8(function, LOCK) & (LOCK_LOCKED | LOCK_ENABLE)) != LOCK_LOCKED;
}

static void esb_stop(void)
{
    esb_feed();
    pci_write8(function, LOCK, 0);
}

const struct watchdog_device watchdog_i6300esb = {"i6300esb", esb_probe, esb_start, esb_feed,
                                                  esb_stop};
