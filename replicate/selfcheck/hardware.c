#include "replicate/selfcheck/hardware.h"

#include <stdio.h>
#include <string.h>

#include "include/abi/cores.h"
#include "include/disk/cpu_features.h"
#include "include/release.h"

enum {
    RAM_MIB_MIN = 352,   /* 384 MiB, less what firmware keeps */
    DISK_MIB_MIN = 1024, /* the boot partitions and a small world; `deploy` knows the real need */
    LIST_COLUMNS = 70,
    SERIAL_LENGTH_MIN = 4, /* a shorter one matches a model by chance */
};

/* Append to the last line if it has this name and room; else begin another. */
static void add_word(struct selfcheck_report *report, const char *name, const char *word)
{
    struct selfcheck_line *last = &report->lines[report->count - 1];
    const size_t length = strlen(last->finding);
    if (strcmp(last->name, name) == 0 && length + strlen(word) < LIST_COLUMNS) {
        snprintf(last->finding + length, sizeof last->finding - length, " %s", word);
    } else {
        selfcheck_add(report, name, SELFCHECK_INFO, "", "%s", word);
    }
}

static const char *or_unknown(const char *text)
{
    return text[0] != '\0' ? text : "unknown";
}

static void describe(struct selfcheck_report *report, const struct selfcheck_hardware *hardware)
{
    selfcheck_add(report, "kernel", SELFCHECK_INFO, "", "Eidolon " RELEASE_TEXT);
    selfcheck_add(report, "system", SELFCHECK_INFO, "", "%s%s", or_unknown(hardware->system),
                  hardware->is_virtual ? ", virtual" : "");
    selfcheck_add(report, "board", SELFCHECK_INFO, "", "%s", or_unknown(hardware->board));
    selfcheck_add(report, "firmware", SELFCHECK_INFO, "", "%s, %s",
                  hardware->is_uefi ? "UEFI" : "BIOS", or_unknown(hardware->firmware));
    selfcheck_add(report, "watchdog-type", SELFCHECK_INFO, "", "%s",
                  hardware->watchdog != NULL ? hardware->watchdog : "none");
    selfcheck_add(report, "tpm", SELFCHECK_INFO, "", "%s",
                  hardware->has_tpm ? "listed by ACPI; Eidolon does not use it"
                                    : "none listed by ACPI");
}

static void judge_processor(struct selfcheck_report *report,
                            const struct selfcheck_hardware *hardware)
{
    if (hardware->missing_features != NULL) {
        selfcheck_add(
            report, "processor", SELFCHECK_FAIL,
            "use Intel since Broadwell or AMD since Zen; in a hypervisor, the host's type",
            "%s lacks %s", or_unknown(hardware->processor), hardware->missing_features);
    } else {
        selfcheck_add(report, "processor", SELFCHECK_PASS, "", "%s, %s x86-64-v3",
                      or_unknown(hardware->processor), hardware->has_v3 ? "with" : "without");
    }
    selfcheck_add(report, "cores", SELFCHECK_INFO, "", "%u listed by ACPI; a node can use up to %d",
                  hardware->cores, ABI_CORES_MAX);
    for (unsigned i = 0; i < CPU_FEATURES_COUNT; i++) {
        if ((hardware->features >> i & 1) != 0) {
            add_word(report, "features", cpu_features[i].name);
        }
    }
    if (hardware->has_meltdown) {
        selfcheck_add(report, "meltdown", SELFCHECK_WARNING,
                      "run only programs that you trust, or use a newer processor",
                      "vulnerable: any program can read the cluster's keys");
    } else if (hardware->is_meltdown_hidden) {
        selfcheck_add(report, "meltdown", SELFCHECK_NOT_TESTED, "run lscpu on the host",
                      "the hypervisor hides IA32_ARCH_CAPABILITIES");
    } else {
        selfcheck_add(report, "meltdown", SELFCHECK_PASS, "",
                      "not affected, according to the processor");
    }
}

static void judge_platform(struct selfcheck_report *report,
                           const struct selfcheck_hardware *hardware)
{
    const unsigned long long ram_mib = hardware->ram_bytes >> 20;
    selfcheck_add(report, "ram-size", ram_mib < RAM_MIB_MIN ? SELFCHECK_FAIL : SELFCHECK_PASS,
                  "give the machine at least 384 MiB", "%llu MiB", ram_mib);
    selfcheck_add(report, "entropy", SELFCHECK_PASS, "", "%s", hardware->entropy);
    selfcheck_add(report, "timer", SELFCHECK_INFO, "", "TSC, with its rate from %s",
                  hardware->clock_reference);
    if (hardware->is_apic_addressable) {
        selfcheck_add(report, "apic", SELFCHECK_INFO, "", "%s",
                      hardware->is_x2apic ? "x2APIC" : "xAPIC");
    } else {
        selfcheck_add(report, "apic", SELFCHECK_WARNING, "disable x2APIC in the firmware's setup",
                      "x2APIC with an id above 254, so all devices are polled");
    }
    if (hardware->has_iommu) {
        selfcheck_add(report, "iommu", hardware->iommu_stays_on ? SELFCHECK_FAIL : SELFCHECK_PASS,
                      "disable DMA protection in the firmware's setup", "%s",
                      hardware->iommu_stays_on ? "it cannot be disabled" : "disabled");
    } else {
        selfcheck_add(report, "iommu", SELFCHECK_INFO, "", "none listed by ACPI");
    }
    if (hardware->has_other_segments) {
        selfcheck_add(report, "pci-segments", SELFCHECK_WARNING,
                      "if a disk or NIC is missing, use another slot",
                      "devices outside segment 0 are unsupported, and not listed");
    }
}

/* NVMe, AHCI and virtio are standards, whereas each Intel NIC has code of its own. */
static bool has_run_on_emulator(const struct selfcheck_device *device)
{
    const uint32_t id = device->id;
    return strcmp(device->driver, "intel") != 0 || id == 0x8086100e || id == 0x8086100f ||
           id == 0x808610c9 || id == 0x808610d3;
}

static void judge_interrupts(struct selfcheck_report *report, const struct selfcheck_device *device,
                             const char *label)
{
    if (device->interrupts == SELFCHECK_INTERRUPTS) {
        selfcheck_add(report, "interrupts", SELFCHECK_PASS, "", "%s: received", label);
    } else if (device->interrupts == SELFCHECK_POLLED) {
        selfcheck_add(report, "interrupts", SELFCHECK_WARNING,
                      "for lower latency, use a device with MSI and disable x2APIC",
                      "%s: none, so it is polled each millisecond", label);
    } else if (device->interrupts == SELFCHECK_SILENT) {
        selfcheck_add(report, "interrupts", SELFCHECK_FAIL,
                      "disable interrupt remapping in the firmware's setup, or use another slot",
                      "%s: none has arrived", label);
    } else if (device->is_nic) {
        selfcheck_add(report, "interrupts", SELFCHECK_NOT_TESTED,
                      "connect only this NIC, and run `eidolon check`", "%s: not in use", label);
    }
}

static void format_id(uint32_t id, char text[sizeof "vvvv:dddd"])
{
    snprintf(text, sizeof "vvvv:dddd", "%04x:%04x", id >> 16, id & 0xffff);
}

static void judge_device(struct selfcheck_report *report, const struct selfcheck_device *device,
                         bool has_alternative)
{
    const char *name = device->is_nic ? "nic" : "controller";
    char id[sizeof "vvvv:dddd"];
    format_id(device->id, id);
    if (device->is_vmd) {
        selfcheck_add(report, name, SELFCHECK_WARNING, "disable VMD in the firmware's setup",
                      "%s: Intel VMD is unsupported, and hides NVMe disks", id);
    } else if (device->driver == NULL) {
        selfcheck_add(report, name, has_alternative ? SELFCHECK_INFO : SELFCHECK_WARNING,
                      "see docs/devices.md", "%s: no driver", id);
    } else {
        const bool is_tested = has_run_on_emulator(device);
        selfcheck_add(report, name, is_tested ? SELFCHECK_INFO : SELFCHECK_WARNING,
                      "try a cluster under load before you rely on it", "%s: driver %s, %s", id,
                      device->driver,
                      is_tested ? "tested on emulators only" : "untested with this chip");
        judge_interrupts(report, device, id);
    }
}

static bool is_usable(const struct disk_info *disk)
{
    return disk->holds != DISK_HOLDS_UNKNOWN && disk->bytes >> 20 >= DISK_MIB_MIN;
}

static void judge_disk(struct selfcheck_report *report, const struct disk_info *disk,
                       unsigned number)
{
    static const char *const contents[] = {
        [DISK_HOLDS_NOTHING] = "blank",      [DISK_HOLDS_UNFINISHED] = "an unfinished installation",
        [DISK_HOLDS_NODE] = "a node's data", [DISK_HOLDS_OTHER] = "other data",
        [DISK_HOLDS_UNKNOWN] = "unreadable",
    };
    const bool shows_serial =
        strlen(disk->serial) >= SERIAL_LENGTH_MIN && strstr(disk->model, disk->serial) != NULL;
    selfcheck_add(report, "disk", is_usable(disk) ? SELFCHECK_PASS : SELFCHECK_WARNING,
                  "install on a readable disk of at least 1 GiB",
                  "disk %u: %s, model %s, %llu MiB, %s", number, disk->driver,
                  shows_serial ? "withheld" : or_unknown(disk->model),
                  (unsigned long long)(disk->bytes >> 20), contents[disk->holds]);
    if (disk->health == DISK_HEALTH_FAILING) {
        selfcheck_add(report, "disk-health", SELFCHECK_FAIL, "replace or remove the disk",
                      "disk %u: %s", number, disk->health_reason);
    } else if (disk->health == DISK_HEALTH_GOOD) {
        selfcheck_add(report, "disk-health", SELFCHECK_PASS, "", "disk %u: SMART reports no fault",
                      number);
    } else {
        selfcheck_add(report, "disk-health", SELFCHECK_NOT_TESTED,
                      "check the physical disk with smartctl", "disk %u: no SMART data", number);
    }
}

void selfcheck_judge_hardware(struct selfcheck_report *report,
                              const struct selfcheck_hardware *hardware)
{
    describe(report, hardware);
    judge_processor(report, hardware);
    judge_platform(report, hardware);
    for (unsigned i = 0; i < hardware->device_count; i++) {
        const struct selfcheck_device *device = &hardware->devices[i];
        judge_device(report, device,
                     device->is_nic ? hardware->has_link : hardware->disk_count > 0);
    }
    for (unsigned i = 0; i < hardware->other_id_count; i++) {
        char id[sizeof "vvvv:dddd"];
        format_id(hardware->other_ids[i], id);
        add_word(report, "other-pci", id);
    }
    bool has_disk = false;
    for (unsigned i = 0; i < hardware->disk_count; i++) {
        judge_disk(report, &hardware->disks[i], i + 1);
        has_disk |= is_usable(&hardware->disks[i]);
    }
    if (!has_disk) {
        selfcheck_add(report, "disk", SELFCHECK_FAIL,
                      "add an NVMe, SATA or virtio disk; set the SATA mode to AHCI",
                      "no usable disk");
    }
    if (hardware->has_nic) {
        selfcheck_add(report, "link", hardware->has_link ? SELFCHECK_PASS : SELFCHECK_FAIL,
                      "check the cable and the switch", "%s", hardware->has_link ? "up" : "down");
    } else {
        selfcheck_add(report, "link", SELFCHECK_FAIL, "add an Intel or virtio NIC",
                      "no usable NIC");
    }
}
