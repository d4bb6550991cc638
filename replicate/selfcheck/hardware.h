/* Judges what the kernel knows about its machine. kernel/selfcheck/ gathers the facts.
 *
 * No serial number or address enters the report. */
#ifndef EIDOLON_SELFCHECK_HARDWARE_H
#define EIDOLON_SELFCHECK_HARDWARE_H

#include <stdint.h>

#include "include/agent/installer.h"
#include "replicate/selfcheck/report.h"

enum {
    SELFCHECK_DEVICES_MAX = 64,
    SELFCHECK_OTHER_IDS_MAX = 256,
};

enum selfcheck_interrupts {
    SELFCHECK_UNUSED,
    SELFCHECK_POLLED,
    SELFCHECK_SILENT, /* it has done work, and is not polled, but no interrupt has arrived */
    SELFCHECK_INTERRUPTS,
};

/* A disk controller or a NIC. */
struct selfcheck_device {
    uint32_t id;        /* vendor << 16 | device */
    const char *driver; /* NULL: none */
    bool is_nic, is_vmd;
    enum selfcheck_interrupts interrupts;
};

struct selfcheck_hardware {
    const char *system, *board, *firmware, *processor; /* empty: unknown */
    const char *watchdog;                              /* NULL: none */
    bool is_uefi, is_virtual, has_tpm;

    uint64_t features;            /* include/disk/cpu_features.h */
    const char *missing_features; /* that the kernel requires; NULL: none */
    bool has_v3, has_meltdown, is_meltdown_hidden;
    unsigned cores;
    uint64_t ram_bytes;
    const char *entropy, *clock_reference;
    bool is_x2apic, is_apic_addressable;
    bool has_iommu, iommu_stays_on, has_other_segments;

    bool has_nic, has_link;
    struct selfcheck_device devices[SELFCHECK_DEVICES_MAX];
    uint32_t other_ids[SELFCHECK_OTHER_IDS_MAX]; /* all other PCI functions, each id once */
    struct disk_info disks[INSTALLER_DISKS_MAX];
    unsigned device_count, other_id_count, disk_count;
};

void selfcheck_judge_hardware(struct selfcheck_report *report,
                              const struct selfcheck_hardware *hardware);

#endif
