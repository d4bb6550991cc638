/* Which method of kernel/user/isolation.h this node uses. The faster one relies on how QEMU's
 * software TLB behaves, which no manual promises, so it is tested at each boot. */
#include <string.h>

#include "drivers/processor.h"
#include "include/abi/abi.h"
#include "include/check.h"
#include "kernel/log.h"
#include "kernel/memory/paging.h"
#include "kernel/memory/world_memory.h"
#include "kernel/trap.h"
#include "kernel/user/isolation.h"

enum { CODE_PAGE = 0, DATA_PAGES = 64 };

static uint64_t address_of(uint32_t page)
{
    return ABI_WORLD_BASE + page * PAGE_BYTES;
}

/* mov (%rdi), %al; syscall; and mov %rdi, %rsp; lretq */
static const uint8_t code[] = {0x8a, 0x07, 0x0f, 0x05, 0x48, 0x89, 0xfc, 0x48, 0xcb};
enum { CODE_READ = 0, CODE_FAR_RETURN = 4 };

/* Returns the vector that ends it. */
static uint64_t run_ring_3(unsigned offset, uint64_t address)
{
    static _Alignas(16) struct user_registers registers;
    machine_registers_init((uint8_t *)&registers, address_of(CODE_PAGE) + offset,
                           address_of(CODE_PAGE));
    registers.rdi = address;
    struct user_exit exit;
    do {
        exit = user_run(&registers, ABI_VERSION_OLDEST);
    } while (exit.vector >= TRAP_VECTOR_FIRST && exit.vector != TRAP_VECTOR_SYSCALL);
    return exit.vector;
}

static bool ring_3_can_read(uint64_t address)
{
    return run_ring_3(CODE_READ, address) == TRAP_VECTOR_SYSCALL;
}

/* QEMU 7.2 accesses the stack of far calls and returns with the kernel's rights, whatever the page
 * tables say. It then finds a null selector here, and raises another fault. */
static bool far_returns_are_checked(void)
{
    static const uint64_t zeros[4];
    return run_ring_3(CODE_FAR_RETURN, (uint64_t)zeros) == TRAP_VECTOR_PAGE_FAULT;
}

/* The pages are unmapped behind the back of world_memory.c, which would invalidate each of them. */
static bool closing_works(volatile uint64_t *entries, uint64_t address)
{
    bool works = true;
    isolation_switch.closing_address = address;
    invalidate_page(address == TLB_OF_PROGRAMS ? TLB_OF_OWN_CODE : address);
    for (uint32_t page = 1; page <= DATA_PAGES; page++) {
        entries[page] |= ENTRY_PRESENT;
        works = works && ring_3_can_read(address_of(page));
    }
    works = works && ring_3_can_read(ABI_FLUSH_PAGE);
    for (uint32_t page = 1; page <= DATA_PAGES; page++) {
        entries[page] &= ~ENTRY_PRESENT;
    }
    invalidate_page(address);
    for (uint32_t page = 1; page <= DATA_PAGES; page++) {
        works = works && !ring_3_can_read(address_of(page));
    }
    return works;
}

static unsigned try_emulator(const struct world_memory_map *map)
{
    for (uint32_t page = 0; page <= DATA_PAGES; page++) {
        enum status status = world_memory_page_add(NULL, page);
        CHECK(status == STATUS_OK);
        world_memory_page_protect(NULL, page, page == CODE_PAGE ? PAGE_EXECUTE : PAGE_READ);
    }
    memcpy(world_memory_page_frame(NULL, CODE_PAGE), code, sizeof code);
    unsigned method = ABI_ISOLATION_UNSAFE;
    if (far_returns_are_checked()) {
        const bool has_two = map->has_flush_page && closing_works(map->entries, TLB_OF_PROGRAMS);
        const bool flushes =
            has_two || (map->has_flush_page && closing_works(map->entries, ABI_FLUSH_PAGE));
        isolation_switch.has_two_tlbs = has_two;
        method = flushes ? ABI_ISOLATION_FLUSH : ABI_ISOLATION_ROOTS;
    }
    for (uint32_t page = 0; page <= DATA_PAGES; page++) {
        world_memory_page_remove(NULL, page);
    }
    world_memory_settle(world_memory_roots(0).open, true);
    return method;
}

void isolation_choose(void)
{
    const struct world_memory_map map = world_memory_map();
    isolation_switch.far = map.far;
    isolation_switch.directories = map.directories;
    isolation_switch.offset_max = map.near_bytes - sizeof(struct abi_program);
    if (!processor_is_emulated()) {
        return;
    }
    user_isolation = try_emulator(&map);
    if (user_isolation == ABI_ISOLATION_FLUSH) {
        isolation_switch.flushes_if_possible = map.far[0] != 0 ? FLUSHES_FAR : FLUSHES_NEAR;
    } else if (user_isolation == ABI_ISOLATION_UNSAFE) {
        log_format(LOG_WARNING, "boot: this QEMU's emulation lets programs read and write the "
                                "node's memory; use KVM or Eidolon's QEMU");
    } else if (user_isolation == ABI_ISOLATION_ROOTS && map.has_flush_page) {
        log_format(LOG_WARNING, "boot: this QEMU does not flush its TLB as expected, so process "
                                "isolation makes system calls slower; use Eidolon's QEMU");
    }
}
