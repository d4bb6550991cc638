/* The addresses of a native node. A physical address is the same as the virtual one.
 *
 *   0                       programs
 *   native_start            this program (native.ld)
 *   ABI_WORLD_BASE          the world's own memory, and programs
 *   NATIVE_RAM_BASE         RAM
 *   NATIVE_ALLOCATED_BASE   host_allocate
 *   NATIVE_HIGH_BASE        programs; in the first process, its stack and the vDSO */
#ifndef EIDOLON_TESTS_NATIVE_LAYOUT_H
#define EIDOLON_TESTS_NATIVE_LAYOUT_H

#define NATIVE_RAM_BASE (108ull << 40)
#define NATIVE_ALLOCATED_BASE (109ull << 40)
#define NATIVE_HIGH_BASE (110ull << 40)

/* In this order, each at a page boundary. Text and constants come before `native_persistent`. */
extern char native_start[], native_persistent[], native_data[], native_bss[], native_end[];

#endif
