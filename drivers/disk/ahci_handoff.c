#include "drivers/disk/ahci_handoff.h"

#include "drivers/platform.h"
#include "drivers/registers.h"
#include "drivers/timer.h"

enum {
    REGISTER_CAP2 = 0x24,
    REGISTER_BOHC = 0x28,
    CAP2_HANDOFF = 1 << 0,
    BOHC_BIOS_OWNS = 1 << 0,
    BOHC_OS_OWNS = 1 << 1,
    BOHC_BIOS_BUSY = 1 << 4,
    HANDOFF_MS = 3000, /* a busy firmware must get at least two seconds */
};

void ahci_handoff(struct pci_function *controller)
{
    if (pci_map_window(controller, AHCI_WINDOW) != STATUS_OK ||
        controller->window_bytes[AHCI_WINDOW] <= REGISTER_BOHC) {
        return;
    }
    volatile uint8_t *registers = controller->windows[AHCI_WINDOW];
    if ((register_read(registers, REGISTER_CAP2) & CAP2_HANDOFF) == 0) {
        return;
    }
    const uint32_t before = register_read(registers, REGISTER_BOHC);
    if ((before & BOHC_OS_OWNS) != 0) {
        return;
    }
    register_write(registers, REGISTER_BOHC, before | BOHC_OS_OWNS);
    const uint64_t deadline_ns = timer_now_ns() + HANDOFF_MS * 1000000ull;
    while ((register_read(registers, REGISTER_BOHC) & (BOHC_BIOS_OWNS | BOHC_BIOS_BUSY)) != 0) {
        if (timer_now_ns() > deadline_ns) {
            platform_log(LOG_WARNING, "disk: sata: the firmware does not release the controller");
            return;
        }
    }
}
