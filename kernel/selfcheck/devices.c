#include "kernel/selfcheck/devices.h"

#include "drivers/disk/disk.h"
#include "drivers/limits.h"
#include "drivers/nic/intel_family.h"
#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/timer.h"

enum {
    CLASS_AHCI = 0x010601,
    CLASS_NVME = 0x010802,
    VENDOR_INTEL = 0x8086,
    INTERRUPT_WAIT_MS = 1000,
};

static_assert((int)SELFCHECK_DEVICES_MAX >= (int)PCI_DEVICES_MAX, "all that pci.c keeps");

static const char *driver_of(const struct pci_identity *found, uint32_t id)
{
    switch (id) {
    case 0x1af41000:
    case 0x1af41041:
        return "virtio-net";
    case 0x1af41001:
    case 0x1af41042:
        return "virtio-blk";
    case 0x1af41004:
    case 0x1af41048:
        return "virtio-scsi";
    default:
        break;
    }
    if (found->vendor == VENDOR_INTEL && (intel_e1000_family.identify(found->device) != NULL ||
                                          intel_igc_family.identify(found->device) != NULL)) {
        return "intel";
    }
    return found->kind == CLASS_NVME ? "nvme" : found->kind == CLASS_AHCI ? "ahci" : NULL;
}

static void add_other_id(struct selfcheck_hardware *hardware, uint32_t id)
{
    for (unsigned i = 0; i < hardware->other_id_count; i++) {
        if (hardware->other_ids[i] == id) {
            return;
        }
    }
    if (hardware->other_id_count < SELFCHECK_OTHER_IDS_MAX) {
        hardware->other_ids[hardware->other_id_count++] = id;
    }
}

static void list_functions(struct selfcheck_hardware *hardware,
                           const struct pci_function **functions)
{
    struct pci_identity found;
    hardware->device_count = hardware->other_id_count = 0;
    for (unsigned next = 0; pci_scan(&next, &found);) {
        const uint32_t id = (uint32_t)found.vendor << 16 | found.device;
        const bool is_nic = found.kind >> 16 == PCI_CLASS_NETWORK;
        if (found.function == NULL || !(is_nic || found.kind >> 16 == PCI_CLASS_STORAGE)) {
            add_other_id(hardware, id);
            continue;
        }
        functions[hardware->device_count] = found.function;
        hardware->devices[hardware->device_count++] = (struct selfcheck_device){
            .id = id,
            .driver = driver_of(&found, id),
            .is_nic = is_nic,
            .is_vmd = pci_is_vmd(found.vendor, found.device),
        };
    }
}

/* The function has done work. Its interrupt stays pending until the processor halts. */
static enum selfcheck_interrupts await_interrupt(const struct pci_function *function)
{
    const uint64_t deadline_ns = timer_now_ns() + INTERRUPT_WAIT_MS * 1000000ull;
    while (function->interrupts == 0 && function->messages_set != 0 &&
           timer_now_ns() < deadline_ns) {
        timer_arm(deadline_ns);
        platform_idle();
    }
    if (function->interrupts != 0) {
        return SELFCHECK_INTERRUPTS;
    }
    return function->is_polled ? SELFCHECK_POLLED : SELFCHECK_SILENT;
}

/* Only the NIC in use and the open disk's controller are enabled. */
static void test_enabled(struct selfcheck_hardware *hardware, const struct pci_function **functions,
                         bool is_nic)
{
    for (unsigned i = 0; i < hardware->device_count; i++) {
        if (hardware->devices[i].is_nic == is_nic && functions[i]->is_enabled) {
            hardware->devices[i].interrupts = await_interrupt(functions[i]);
        }
    }
}

void selfcheck_examine_devices(struct selfcheck_hardware *hardware, bool has_received, void *buffer)
{
    const struct pci_function *functions[SELFCHECK_DEVICES_MAX];
    hardware->disk_count = disk_list(hardware->disks, INSTALLER_DISKS_MAX);
    list_functions(hardware, functions);
    for (unsigned i = 0; i < hardware->disk_count; i++) {
        struct disk_info *disk = &hardware->disks[i];
        if (disk_open(disk) == STATUS_OK &&
            disk_raw_read(0, buffer, MACHINE_BLOCK_BYTES) == STATUS_OK) {
            test_enabled(hardware, functions, false);
        } else {
            disk->holds = DISK_HOLDS_UNKNOWN;
        }
    }
    if (has_received) {
        test_enabled(hardware, functions, true);
    }
}
