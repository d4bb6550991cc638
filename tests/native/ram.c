#include "tests/native/ram.h"

#include <string.h>
#include <sys/mman.h>

#include "kernel/epitaph.h"
#include "kernel/memory/memory.h"
#include "kernel/memory/paging.h"
#include "tests/native/host.h"
#include "tests/native/layout.h"

#define ROOT_TABLE (NATIVE_RAM_BASE + PAGE_BYTES) /* after the epitaph */
#define FIRMWARE_BYTES (1ull << 20)

/* Its address is the size of kernel.elf in memory (native.mk). */
extern char kernel_image_bytes[];

static PERSISTENT long file;
static PERSISTENT uint64_t end;
static PERSISTENT bool
    is_used; /* otherwise it has zeros, and takes no memory until it is touched */
static uint64_t next = ROOT_TABLE + PAGE_BYTES;

void ram_create(uint64_t bytes)
{
    const uint64_t taken = (uint64_t)kernel_image_bytes + FIRMWARE_BYTES;
    if (bytes < taken + LARGE_PAGE_BYTES || bytes > NATIVE_ALLOCATED_BASE - NATIVE_RAM_BASE) {
        host_fail("-m must be more than the kernel's %lu MiB, and at most 1 TiB", taken >> 20);
    }
    end = NATIVE_RAM_BASE + bytes - taken;
    file = host_require(HOST(memfd_create, "ram"), "create", "the RAM");
    host_require(HOST(ftruncate, file, bytes - taken), "resize", "the RAM");
    host_require(HOST(mmap, NATIVE_RAM_BASE, bytes - taken, PROT_READ | PROT_WRITE,
                      MAP_SHARED | MAP_FIXED_NOREPLACE, file),
                 "map", "the RAM");
}

void ram_reset(void)
{
    is_used = true;
}

long ram_map(uint64_t address, uint64_t physical, uint64_t bytes, int rights)
{
    return HOST(mmap, address, bytes, rights, MAP_SHARED | MAP_FIXED | MAP_POPULATE, file,
                physical - NATIVE_RAM_BASE);
}

/* --- kernel/memory/memory.h --- */

void memory_init(const struct boot_info *info)
{
    (void)info;
    memset(memory_root_table(), 0, PAGE_BYTES);
}

void *memory_reserve_raw(size_t bytes, size_t alignment)
{
    const uint64_t address = next + -next % alignment;
    if (address > end || bytes > end - address) {
        return NULL;
    }
    next = address + bytes;
    return (void *)address;
}

void *memory_reserve(size_t bytes, size_t alignment)
{
    void *memory = memory_reserve_raw(bytes, alignment);
    return memory != NULL && is_used ? memset(memory, 0, bytes) : memory;
}

uint64_t memory_total(void)
{
    return end - NATIVE_RAM_BASE;
}

size_t memory_left(void)
{
    return end - next;
}

size_t memory_largest(void)
{
    return memory_left();
}

uint64_t memory_physical(const void *address)
{
    return (uint64_t)address;
}

void *memory_direct(uint64_t physical)
{
    return (void *)physical;
}

void memory_too_small(void)
{
    epitaph_write_and_reset("boot: the node has too little memory for the kernel");
}

uint64_t *memory_root_table(void)
{
    return (uint64_t *)ROOT_TABLE;
}
