#include "kernel/selfcheck/selfcheck.h"

#include <string.h>

#include "drivers/apic.h"
#include "drivers/disk/disk.h"
#include "drivers/entropy.h"
#include "drivers/iommu.h"
#include "drivers/net/owner_address.h"
#include "drivers/nic/card.h"
#include "drivers/processor.h"
#include "drivers/smbios.h"
#include "drivers/timer.h"
#include "drivers/watchdog/watchdog.h"
#include "include/disk/cpu_features.h"
#include "kernel/boot/boot_info.h"
#include "kernel/cores/start.h"
#include "kernel/cpu_faults.h"
#include "kernel/log.h"
#include "kernel/memory/memory.h"
#include "kernel/random.h"
#include "kernel/selfcheck/arp_probe.h"
#include "kernel/selfcheck/devices.h"
#include "kernel/user/user.h"
#include "replicate/selfcheck/requests.h"

enum { SCREEN_FINDINGS_MAX = 5, BRAND_LEAVES = 3 };

static struct {
    struct selfcheck check;
    struct selfcheck_hardware hardware;
    struct selfcheck_report shown;
    struct smbios_names names;
    char brand[BRAND_LEAVES * sizeof(struct cpuid_result) + 1];
} * state;

static void examine_processor(struct selfcheck_hardware *hardware)
{
    for (uint32_t i = 0; i < BRAND_LEAVES; i++) {
        const struct cpuid_result part = cpuid(0x80000002 + i, 0);
        memcpy(state->brand + i * sizeof part, &part, sizeof part);
    }
    hardware->processor = state->brand + strspn(state->brand, " ");
    hardware->is_virtual = processor_is_virtual();
    hardware->cores = cores_count_listed();
    hardware->features = cpu_features_read();
    hardware->missing_features = user_lacks_for_programs();
    hardware->has_v3 = user_has_cpu_v3();
    hardware->has_meltdown = cpu_faults_has_meltdown();
    hardware->is_meltdown_hidden = cpu_faults_is_meltdown_hidden();
}

static void examine_board(struct selfcheck_hardware *hardware)
{
    static const char *const references[] = {
        [TIMER_BY_PIT] = "the PIT", [TIMER_BY_ACPI] = "the ACPI timer", [TIMER_BY_CPUID] = "CPUID"};
    struct acpi_table table;
    smbios_read(boot_info_efi_system_table(), &state->names);
    hardware->system = state->names.system;
    hardware->board = state->names.board;
    hardware->firmware = state->names.firmware;
    hardware->is_uefi = boot_info_efi_system_table() != 0;
    hardware->has_tpm = acpi_find_table("TPM2", &table) || acpi_find_table("TCPA", &table);
    hardware->ram_bytes = memory_total();
    hardware->entropy = entropy_source();
    hardware->clock_reference = references[timer_reference()];
    hardware->is_x2apic = apic_is_x2apic();
    hardware->is_apic_addressable = apic_is_addressable();
    hardware->has_iommu = iommu_state() != IOMMU_NONE;
    hardware->iommu_stays_on = iommu_state() == IOMMU_STAYS_ON;
    hardware->has_other_segments = acpi_count_other_segments() != 0;
    hardware->watchdog = watchdog_name();
}

static void judge(struct selfcheck_report *report)
{
    state->hardware.has_link = state->hardware.has_nic && card_has_link();
    selfcheck_judge_hardware(report, &state->hardware);
}

static void examine_for_client(struct selfcheck_report *report)
{
    selfcheck_examine_devices(&state->hardware, true, state->check.scratch.buffer);
    judge(report);
}

static uint64_t machine_id(void)
{
    const struct owner_address own = owner_address_get();
    uint64_t id = 0;
    memcpy(&id, own.mac, sizeof own.mac);
    return id;
}

static bool starve_watchdog(bool is_starved)
{
    watchdog_starve(is_starved);
    return watchdog_name() != NULL;
}

void selfcheck_start(bool has_nic)
{
    state = memory_reserve(sizeof *state, SCRATCH_BLOCK_BYTES);
    if (state == NULL) {
        memory_too_small();
    }
    struct selfcheck *check = &state->check;
    check->scratch.read = disk_raw_read;
    check->scratch.write = disk_raw_write;
    check->platform = (struct selfcheck_platform){
        .is_virtual = processor_is_virtual(),
        .examine = examine_for_client,
        .machine_id = machine_id,
        .now_ns = timer_now_ns,
        .wall_clock_ns = timer_wall_clock_ns,
        .probe = selfcheck_probe_neighbours,
        .starve_watchdog = starve_watchdog,
    };
    random_fill(&check->platform.boot_id, sizeof check->platform.boot_id);
    state->hardware.has_nic = has_nic;
    examine_processor(&state->hardware);
    watchdog_start();
    examine_board(&state->hardware);
    selfcheck_examine_devices(&state->hardware, false, check->scratch.buffer);
}

void selfcheck_show(void)
{
    struct selfcheck_report *report = &state->shown;
    report->count = 0;
    judge(report);
    unsigned shown = 0;
    for (enum selfcheck_result result = SELFCHECK_FAIL; result >= SELFCHECK_WARNING; result--) {
        for (unsigned i = 0; i < report->count; i++) {
            const struct selfcheck_line *line = &report->lines[i];
            if (line->result == result && shown++ < SCREEN_FINDINGS_MAX) {
                log_format(LOG_WARNING, "check: %s: %s: %s; %s", selfcheck_result_name(result),
                           line->name, line->finding, line->advice);
            }
        }
    }
    log_format(LOG_INFO, "check: %s; warnings: %u; `eidolon check` tests more",
               selfcheck_count(report, SELFCHECK_FAIL) != 0 ? "unfit" : "no failure so far",
               selfcheck_count(report, SELFCHECK_WARNING));
}

const char *selfcheck_answer(struct installer *installer, const struct owner_request *request)
{
    return selfcheck_execute(&state->check, installer, request);
}
