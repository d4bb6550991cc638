#include "tests/native/cpu_model.h"

#include <cpuid.h>
#include <string.h>

#include "tests/native/host.h"

#define LEAF_HYPERVISOR 0x40000000u
#define LEAF_EXTENDED 0x80000000u

#define LEAF_1_ECX                                                                               \
    (bit_SSE3 | bit_PCLMUL | bit_SSSE3 | bit_CMPXCHG16B | bit_SSE4_1 | bit_SSE4_2 | bit_POPCNT | \
     bit_AES | bit_RDRND)
#define LEAF_1_ECX_HYPERVISOR (1u << 31)
#define LEAF_7_EBX_SMEP_SMAP (1u << 7 | 1u << 20)
#define EXTENDED_1_EDX (1u << 11 | 1u << 20 | 1u << 27 | 1u << 29) /* syscall, nx, rdtscp, lm */

enum { LEAF_CACHES = 4, CACHES_MAX = 8, BASIC_LEAVES = 8, EXTENDED_LEAVES = 9 };

static PERSISTENT struct cpuid_result basic[BASIC_LEAVES], caches[CACHES_MAX],
    extended[EXTENDED_LEAVES];

static uint32_t require(uint32_t offered, uint32_t wanted, const char *place)
{
    if ((wanted & ~offered) != 0) {
        host_fail("this processor lacks the bits %#x of CPUID %s", wanted & ~offered, place);
    }
    return wanted;
}

void cpu_model_create(void)
{
    for (uint32_t at = 0; at < BASIC_LEAVES && at <= cpuid(0, 0).eax; at++) {
        basic[at] = cpuid(at, 0);
    }
    for (uint32_t at = 0; at < CACHES_MAX; at++) {
        caches[at] = cpuid(LEAF_CACHES, at);
    }
    for (uint32_t at = 0; at < EXTENDED_LEAVES; at++) {
        extended[at] = cpuid(LEAF_EXTENDED + at, 0);
    }
    basic[0].eax = BASIC_LEAVES - 1;
    basic[1].ecx = require(basic[1].ecx, LEAF_1_ECX, "1, ecx") | LEAF_1_ECX_HYPERVISOR;
    basic[7] = (struct cpuid_result){.ebx = require(basic[7].ebx, bit_FSGSBASE, "7, ebx") |
                                            LEAF_7_EBX_SMEP_SMAP};
    extended[0].eax = LEAF_EXTENDED + EXTENDED_LEAVES - 1;
    extended[1].ecx = require(extended[1].ecx, bit_LAHF_LM, "0x80000001, ecx");
    extended[1].edx = require(extended[1].edx, EXTENDED_1_EDX, "0x80000001, edx");
    extended[8].ebx = 0;
}

struct cpuid_result cpu_model_answer(uint32_t leaf, uint32_t subleaf)
{
    struct cpuid_result result = {0};
    if (leaf == LEAF_CACHES) {
        return subleaf < CACHES_MAX ? caches[subleaf] : result;
    }
    if (leaf < BASIC_LEAVES) {
        return leaf == 7 && subleaf != 0 ? result : basic[leaf];
    }
    if (leaf - LEAF_EXTENDED < EXTENDED_LEAVES) {
        return extended[leaf - LEAF_EXTENDED];
    }
    if (leaf == LEAF_HYPERVISOR) {
        result.eax = LEAF_HYPERVISOR;
    }
    return result;
}
