/* Intel SDM volume 3, "Machine-Check Architecture"; AMD's has the same registers. */
#include "kernel/cpu_faults.h"

#include <string.h>

#include "drivers/processor.h"
#include "kernel/log.h"

enum {
    CPUID_MCA = 1 << 14,               /* leaf 1, edx */
    CPUID_ARCH_CAPABILITIES = 1 << 29, /* leaf 7, edx */
    MSR_ARCH_CAPABILITIES = 0x10a,
    RDCL_NO = 1 << 0,

    MSR_MCG_CAP = 0x179,
    MSR_MCG_CTL = 0x17b,
    MCG_COUNT = 0xff,
    MCG_CTL_PRESENT = 1 << 8,
    MSR_MC0_CTL = 0x400,
    MSR_MC0_STATUS = 0x401,
    MSRS_PER_BANK = 4,
    BANKS_MAX = 32, /* other registers follow these */
    STATUS_VALID_BIT = 63,
    STATUS_UNCORRECTED_BIT = 61,
};

/* Cores may differ in their banks. */
static uint64_t read_capabilities(void)
{
    return (cpuid(1, 0).edx & CPUID_MCA) != 0 ? read_msr(MSR_MCG_CAP) : 0;
}

static unsigned count_banks(void)
{
    const unsigned count = read_capabilities() & MCG_COUNT;
    return count < BANKS_MAX ? count : BANKS_MAX;
}

void cpu_faults_init(void)
{
    cpu_faults_log();
    cpu_faults_enable();
}

void cpu_faults_enable(void)
{
    if ((read_capabilities() & MCG_CTL_PRESENT) != 0) {
        write_msr(MSR_MCG_CTL, UINT64_MAX);
    }
    for (unsigned bank = 0, count = count_banks(); bank < count; bank++) {
        write_msr(MSR_MC0_CTL + MSRS_PER_BANK * bank, UINT64_MAX);
        write_msr(MSR_MC0_STATUS + MSRS_PER_BANK * bank, 0);
    }
}

void cpu_faults_log(void)
{
    for (unsigned bank = 0, count = count_banks(); bank < count; bank++) {
        const uint64_t status = read_msr(MSR_MC0_STATUS + MSRS_PER_BANK * bank);
        if (status >> STATUS_VALID_BIT != 0) {
            log_format(LOG_WARNING, "machine check: %s error in bank %u, status 0x%lx",
                       (status >> STATUS_UNCORRECTED_BIT & 1) != 0 ? "uncorrected" : "corrected",
                       bank, status);
        }
    }
}

static bool is_real_intel(void)
{
    const struct cpuid_result first = cpuid(0, 0);
    const uint32_t vendor[] = {first.ebx, first.edx, first.ecx};
    return memcmp(vendor, "GenuineIntel", sizeof vendor) == 0 && !processor_is_emulated();
}

static bool has_capabilities(void)
{
    return cpuid(0, 0).eax >= 7 && (cpuid(7, 0).edx & CPUID_ARCH_CAPABILITIES) != 0;
}

bool cpu_faults_has_meltdown(void)
{
    return is_real_intel() && (has_capabilities() ? (read_msr(MSR_ARCH_CAPABILITIES) & RDCL_NO) == 0
                                                  : !processor_is_virtual());
}

bool cpu_faults_is_meltdown_hidden(void)
{
    return is_real_intel() && !has_capabilities() && processor_is_virtual();
}
