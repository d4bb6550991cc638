/* The rest of the machine: one core, a boot module, entropy, a reset. It has no PCI bus, display,
 * watchdog or power button, and cannot be a bare-metal node. */
#include <fcntl.h>

#include "drivers/apic.h"
#include "drivers/disk/disk_kind.h"
#include "drivers/display.h"
#include "drivers/entropy.h"
#include "drivers/iommu.h"
#include "drivers/nic/card_kind.h"
#include "drivers/pci.h"
#include "drivers/power.h"
#include "drivers/watchdog/watchdog.h"
#include "kernel/agent/agent.h"
#include "kernel/boot/boot_info.h"
#include "kernel/cores/hardware.h"
#include "kernel/cores/start.h"
#include "kernel/cpu_faults.h"
#include "kernel/installer/installer.h"
#include "kernel/trap.h"
#include "tests/native/carriers.h"
#include "tests/native/devices/devices.h"
#include "tests/native/host.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

/* --- Boot, entropy and power --- */

static PERSISTENT char module[BOOT_MODULE_BYTES_MAX];
static PERSISTENT size_t module_bytes;
static PERSISTENT char command_line[OPTIONS_TEXT_BYTES];

uintptr_t __stack_chk_guard = 0x5d3a91c7e4b86f00;

void board_open(const struct options *options)
{
    const char *path = options->boot_configuration;
    if (path[0] != 0) {
        const long file = host_require(HOST(open, path, O_RDONLY), "open", path);
        module_bytes = (size_t)host_require(HOST(read, file, module, sizeof module), "read", path);
        HOST(close, file);
    }
    memcpy(command_line, options->command_line, sizeof command_line);
}

const char *boot_info_command_line(void)
{
    return command_line;
}

enum status boot_info_module(enum boot_module which, const void **bytes, size_t *count)
{
    if (which != BOOT_MODULE_CONFIGURATION || module_bytes == 0) {
        return STATUS_NOT_FOUND;
    }
    *bytes = module;
    *count = module_bytes;
    return STATUS_OK;
}

void entropy_fill(void *buffer, size_t bytes)
{
    if (HOST(getrandom, buffer, bytes) != (long)bytes) {
        host_fail("getrandom has failed");
    }
}

void processor_reset(void)
{
    for (;;) {
        HOST(exit, CARRIER_EXIT_RESET);
    }
}

void power_off(void)
{
    HOST(exit, CARRIER_EXIT_POWER_OFF);
}

void cores_start(unsigned configured)
{
    if (configured > 1) {
        host_fail("only QEMU has several cores; mark the test with @on_qemu");
    }
}

/* clang-format off */

/* --- What is absent --- */

static enum status find_no_disk(unsigned n, struct disk_shape *shape) { return STATUS_NOT_FOUND; }
static unsigned count_no_nic(void) { return 0; }

const struct disk_kind virtio_scsi_kind = {.start = find_no_disk};
const struct disk_kind nvme_kind = {.start = find_no_disk};
const struct disk_kind ahci_kind = {.start = find_no_disk};
const struct card_kind intel_kind = {.count = count_no_nic};

enum status boot_info_read(uint64_t reported, struct boot_info *info) { return STATUS_OK; }
bool installer_is_requested(void) { return false; }
void trap_init(void) {}
void trap_allow_bases(bool allowed) {}
void trap_allow_avx(bool allowed) {}
void cpu_faults_init(void) {}
void cpu_faults_log(void) {}
bool cpu_faults_has_meltdown(void) { return false; }
void apic_start(void) {}
void entropy_start(void) {}
void display_start(const struct display_mode *mode) {}
void display_line(const char *text, size_t bytes) {}
uint16_t power_start(const uint8_t root[ACPI_ROOT_BYTES]) { return 0; }
void power_listen(void) {}
bool power_button_pressed(void) { return false; }
void iommu_disable_all(const uint8_t root[ACPI_ROOT_BYTES]) {}
void pci_start(void) {}
void pci_poll(void) {}
uint64_t pci_next_deadline_ns(void) { return UINT64_MAX; }
bool pci_name_unused(enum pci_class base_class, char *text, size_t bytes) { return false; }
void watchdog_feed(void) {}
void watchdog_stop(void) {}
void cores_stop(void) {}
unsigned core_count(void) { return 1; }
unsigned core_count_configured(void) { return 1; }
unsigned core_self(void) { return 0; }
bool core_runs_stale_code(void) { return false; }
void core_set_cpu_number(uint32_t cpu) {}

/* --- What only several cores or a bare-metal node call --- */

#define UNSUPPORTED { host_fail("only QEMU has %s; mark the test with @on_qemu", __func__); }

void core_wake(unsigned core) UNSUPPORTED
bool core_spin_until(bool (*is_done)(void *), void *context, uint64_t timeout_ns) UNSUPPORTED
uint64_t core_now_ns(void) UNSUPPORTED
void cores_report_failure(const bool *is_known) UNSUPPORTED
void installer_run(void) UNSUPPORTED
void watchdog_start(void) UNSUPPORTED
void kernel_agent_create(const struct disk_layout *on, const void **bytes, size_t *n) UNSUPPORTED
void kernel_agent_listen(const struct boot_owner_module *with) UNSUPPORTED
void kernel_agent_hold_if_stopped(void) UNSUPPORTED
void kernel_agent_node_failed(const char *reason) UNSUPPORTED
void kernel_agent_node_started(struct node *node) UNSUPPORTED
