/* Single instructions of the processor, and the numbers that go with them. No state. */
#ifndef EIDOLON_DRIVERS_PROCESSOR_H
#define EIDOLON_DRIVERS_PROCESSOR_H

#include <stdbool.h>
#include <stdint.h>

enum {
    CR4_MCE = 1 << 6,
    CR4_PGE = 1 << 7,
    CR4_TSD = 1 << 2,
    CR4_UMIP = 1 << 11,
    CR4_FSGSBASE = 1 << 16,
    CR4_OSXSAVE = 1 << 18,
    CR4_SMEP = 1 << 20,
    CR4_SMAP = 1 << 21,
};

#define MSR_PAT 0x277u
#define MSR_STAR 0xc0000081u
#define MSR_LSTAR 0xc0000082u
#define MSR_SFMASK 0xc0000084u
#define MSR_KERNEL_GS_BASE 0xc0000102u
#define MSR_TSC_AUX 0xc0000103u

#define RFLAGS_ALWAYS_ONE 0x2ull
#define RFLAGS_CARRY 0x1ull
#define RFLAGS_TRAP 0x100ull
#define RFLAGS_INTERRUPT 0x200ull
#define RFLAGS_DIRECTION 0x400ull
#define RFLAGS_NESTED_TASK 0x4000ull
#define RFLAGS_ALIGNMENT_CHECK 0x40000ull
#define RFLAGS_IDENTIFICATION 0x200000ull
/* What ring 3 may set: carry, parity, adjust, zero, sign, direction and overflow. */
#define RFLAGS_OF_PROGRAM 0xcd5ull
/* Linux programs toggle these two to identify the processor; a trap may come in between. */
#define RFLAGS_PROBED (RFLAGS_ALIGNMENT_CHECK | RFLAGS_IDENTIFICATION)
#define RFLAGS_OF_LINUX (RFLAGS_OF_PROGRAM | RFLAGS_PROBED | RFLAGS_TRAP)

struct cpuid_result {
    uint32_t eax, ebx, ecx, edx;
};

static inline struct cpuid_result cpuid(uint32_t leaf, uint32_t subleaf)
{
    struct cpuid_result result;
    __asm__ volatile("cpuid"
                     : "=a"(result.eax), "=b"(result.ebx), "=c"(result.ecx), "=d"(result.edx)
                     : "a"(leaf), "c"(subleaf));
    return result;
}

static inline bool processor_has_hypervisor(const char signature[12])
{
    const struct cpuid_result vendor = cpuid(0x40000000, 0);
    const uint32_t name[] = {vendor.ebx, vendor.ecx, vendor.edx};
    return __builtin_memcmp(name, signature, sizeof name) == 0;
}

/* QEMU's emulation reports itself in CPUID. */
static inline bool processor_is_emulated(void)
{
    return processor_has_hypervisor("TCGTCGTCGTCG");
}

/* Any hypervisor or emulator that reports itself. */
static inline bool processor_is_virtual(void)
{
    return cpuid(1, 0).ecx >> 31 != 0;
}

static inline void write_msr(uint32_t number, uint64_t value)
{
    __asm__ volatile("wrmsr" : : "c"(number), "a"((uint32_t)value), "d"((uint32_t)(value >> 32)) : "memory");
}

static inline uint64_t read_msr(uint32_t number)
{
    uint32_t low, high;
    __asm__ volatile("rdmsr" : "=a"(low), "=d"(high) : "c"(number) : "memory");
    return ((uint64_t)high << 32) | low;
}

static inline uint64_t read_cr2(void)
{
    uint64_t value;
    __asm__ volatile("mov %%cr2, %0" : "=r"(value));
    return value;
}

static inline uint64_t read_cr3(void)
{
    uint64_t value;
    __asm__ volatile("mov %%cr3, %0" : "=r"(value) : : "memory");
    return value;
}

static inline void write_cr3(uint64_t value)
{
    __asm__ volatile("mov %0, %%cr3" : : "r"(value) : "memory");
}

static inline uint64_t read_cr4(void)
{
    uint64_t value;
    __asm__ volatile("mov %%cr4, %0" : "=r"(value));
    return value;
}

static inline void write_cr4(uint64_t value)
{
    __asm__ volatile("mov %0, %%cr4" : : "r"(value) : "memory");
}

static inline uint64_t read_fs_base(void)
{
    uint64_t value;
    __asm__ volatile("rdfsbase %0" : "=r"(value));
    return value;
}

static inline uint64_t read_gs_base(void)
{
    uint64_t value;
    __asm__ volatile("rdgsbase %0" : "=r"(value));
    return value;
}

static inline void invalidate_page(uintptr_t address)
{
    __asm__ volatile("invlpg (%0)" : : "r"(address) : "memory");
}

static inline uint64_t read_tsc(void)
{
    uint32_t low, high;
    __asm__ volatile("lfence; rdtsc" : "=a"(low), "=d"(high) : : "memory");
    return ((uint64_t)high << 32) | low;
}

static inline uint8_t port_in8(uint16_t port)
{
    uint8_t value;
    __asm__ volatile("inb %1, %0" : "=a"(value) : "Nd"(port) : "memory");
    return value;
}

static inline void port_out8(uint16_t port, uint8_t value)
{
    __asm__ volatile("outb %0, %1" : : "a"(value), "Nd"(port) : "memory");
}

static inline uint16_t port_in16(uint16_t port)
{
    uint16_t value;
    __asm__ volatile("inw %1, %0" : "=a"(value) : "Nd"(port) : "memory");
    return value;
}

static inline void port_out16(uint16_t port, uint16_t value)
{
    __asm__ volatile("outw %0, %1" : : "a"(value), "Nd"(port) : "memory");
}

static inline uint32_t port_in32(uint16_t port)
{
    uint32_t value;
    __asm__ volatile("inl %1, %0" : "=a"(value) : "Nd"(port) : "memory");
    return value;
}

static inline void port_out32(uint16_t port, uint32_t value)
{
    __asm__ volatile("outl %0, %1" : : "a"(value), "Nd"(port) : "memory");
}

static inline _Noreturn void processor_stop(void)
{
    for (;;) {
        __asm__ volatile("cli; hlt");
    }
}

static inline void memory_barrier(void)
{
    __asm__ volatile("mfence" : : : "memory");
}

#endif
