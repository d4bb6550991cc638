/* Included before those of the kernel's files that use the MMU's instructions or the direct map.
 * tlb.c and ring3.c stand in for the instructions. */
#ifndef EIDOLON_TESTS_NATIVE_PRIVILEGED_H
#define EIDOLON_TESTS_NATIVE_PRIVILEGED_H

#include "drivers/processor.h"
#include "kernel/layout.h"
#include "tests/native/layout.h"
#include "tests/native/ring3.h"
#include "tests/native/tlb.h"

#define read_cr2 ring3_fault_address
#define read_cr3 tlb_root
#define write_cr3 tlb_load_root
#define invalidate_page tlb_invalidate_page

#undef DIRECT_MAP_BASE
#define DIRECT_MAP_BASE 0
#undef EPITAPH_PHYSICAL
#define EPITAPH_PHYSICAL NATIVE_RAM_BASE

#endif
