/* The instruction set extensions that a program can find by CPUID and then relies on, as a set of
 * 64 bits. The set is stored in the world record and sent between nodes: a feature's bit is its
 * place in the table, so new ones are added at the end.
 *
 * The table omits what every x86-64 processor has, and what the kernel never enables, such as
 * AVX-512 and WAITPKG. The names are those of Linux's /proc/cpuinfo. */
#ifndef EIDOLON_CPU_FEATURES_H
#define EIDOLON_CPU_FEATURES_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

enum cpu_register { CPU_EAX, CPU_EBX, CPU_ECX, CPU_EDX };

struct cpu_feature {
    char name[16];
    uint32_t leaf;
    uint8_t subleaf, word, bit; /* word: enum cpu_register */
    bool needs_avx;             /* it faults unless the kernel has enabled XSAVE and AVX */
};

#define CPU_LEAF_AMD 0x80000001u

static const struct cpu_feature cpu_features[] = {
    {"pni", 1, 0, CPU_ECX, 0, false},
    {"pclmulqdq", 1, 0, CPU_ECX, 1, false},
    {"ssse3", 1, 0, CPU_ECX, 9, false},
    {"fma", 1, 0, CPU_ECX, 12, true},
    {"cx16", 1, 0, CPU_ECX, 13, false},
    {"sse4_1", 1, 0, CPU_ECX, 19, false},
    {"sse4_2", 1, 0, CPU_ECX, 20, false},
    {"movbe", 1, 0, CPU_ECX, 22, false},
    {"popcnt", 1, 0, CPU_ECX, 23, false},
    {"aes", 1, 0, CPU_ECX, 25, false},
    {"xsave", 1, 0, CPU_ECX, 26, true},
    {"avx", 1, 0, CPU_ECX, 28, true},
    {"f16c", 1, 0, CPU_ECX, 29, true},
    {"rdrand", 1, 0, CPU_ECX, 30, false},
    {"rdtscp", CPU_LEAF_AMD, 0, CPU_EDX, 27, false},
    {"3dnowext", CPU_LEAF_AMD, 0, CPU_EDX, 30, false},
    {"3dnow", CPU_LEAF_AMD, 0, CPU_EDX, 31, false},
    {"lahf_lm", CPU_LEAF_AMD, 0, CPU_ECX, 0, false},
    {"abm", CPU_LEAF_AMD, 0, CPU_ECX, 5, false},
    {"sse4a", CPU_LEAF_AMD, 0, CPU_ECX, 6, false},
    {"misalignsse", CPU_LEAF_AMD, 0, CPU_ECX, 7, false},
    {"3dnowprefetch", CPU_LEAF_AMD, 0, CPU_ECX, 8, false},
    {"xop", CPU_LEAF_AMD, 0, CPU_ECX, 11, true},
    {"fma4", CPU_LEAF_AMD, 0, CPU_ECX, 16, true},
    {"tbm", CPU_LEAF_AMD, 0, CPU_ECX, 21, false},
    {"mwaitx", CPU_LEAF_AMD, 0, CPU_ECX, 29, false},
    {"bmi1", 7, 0, CPU_EBX, 3, false},
    {"avx2", 7, 0, CPU_EBX, 5, true},
    {"bmi2", 7, 0, CPU_EBX, 8, false},
    {"rtm", 7, 0, CPU_EBX, 11, false},
    {"rdseed", 7, 0, CPU_EBX, 18, false},
    {"adx", 7, 0, CPU_EBX, 19, false},
    {"clflushopt", 7, 0, CPU_EBX, 23, false},
    {"clwb", 7, 0, CPU_EBX, 24, false},
    {"sha_ni", 7, 0, CPU_EBX, 29, false},
    {"gfni", 7, 0, CPU_ECX, 8, false},
    {"vaes", 7, 0, CPU_ECX, 9, true},
    {"vpclmulqdq", 7, 0, CPU_ECX, 10, true},
    {"rdpid", 7, 0, CPU_ECX, 22, false},
    {"movdiri", 7, 0, CPU_ECX, 27, false},
    {"movdir64b", 7, 0, CPU_ECX, 28, false},
    {"serialize", 7, 0, CPU_EDX, 14, false},
    {"tsxldtrk", 7, 0, CPU_EDX, 16, false},
    {"sha512", 7, 1, CPU_EAX, 0, true},
    {"sm3", 7, 1, CPU_EAX, 1, true},
    {"sm4", 7, 1, CPU_EAX, 2, true},
    {"rao_int", 7, 1, CPU_EAX, 3, false},
    {"avx_vnni", 7, 1, CPU_EAX, 4, true},
    {"cmpccxadd", 7, 1, CPU_EAX, 7, false},
    {"avx_ifma", 7, 1, CPU_EAX, 23, true},
    {"avx_vnni_int8", 7, 1, CPU_EDX, 4, true},
    {"avx_ne_convert", 7, 1, CPU_EDX, 5, true},
    {"avx_vnni_int16", 7, 1, CPU_EDX, 10, true},
    {"xsaveopt", 13, 1, CPU_EAX, 0, true},
    {"xsavec", 13, 1, CPU_EAX, 1, true},
    {"xgetbv1", 13, 1, CPU_EAX, 2, true},
    {"clzero", 0x80000008u, 0, CPU_EBX, 0, false},
};

enum { CPU_FEATURES_COUNT = sizeof cpu_features / sizeof cpu_features[0] };
static_assert(CPU_FEATURES_COUNT <= 64, "a set has 64 bits");

/* Those of `features` that work in a world with or without AVX. */
static inline uint64_t cpu_features_usable(uint64_t features, bool has_avx)
{
    for (unsigned at = 0; at < CPU_FEATURES_COUNT && !has_avx; at++) {
        features &= ~((uint64_t)cpu_features[at].needs_avx << at);
    }
    return features;
}

/* A leaf beyond the processor's last one would repeat that one. */
static inline uint32_t cpu_features_word(uint32_t leaf, uint32_t subleaf, unsigned word)
{
    uint32_t last[4] = {leaf & 0x80000000u}, words[4] = {leaf, 0, subleaf};
    __asm__ volatile("cpuid" : "+a"(last[0]), "=b"(last[1]), "+c"(last[2]), "=d"(last[3]));
    __asm__ volatile("cpuid" : "+a"(words[0]), "=b"(words[1]), "+c"(words[2]), "=d"(words[3]));
    return leaf <= last[0] ? words[word] : 0;
}

/* The features of the current processor. */
static inline uint64_t cpu_features_read(void)
{
    uint64_t features = 0;
    for (unsigned at = 0; at < CPU_FEATURES_COUNT; at++) {
        const struct cpu_feature *feature = &cpu_features[at];
        const uint32_t word = cpu_features_word(feature->leaf, feature->subleaf, feature->word);
        features |= (uint64_t)(word >> feature->bit & 1) << at;
    }
    return features;
}

#endif
