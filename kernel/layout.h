/* Where things stand in the kernel's address space. Included by C, by assembly and by the linker script.
 *
 *   0x0000000010000000  the world (ABI_WORLD_BASE), user pages, 4 KiB each
 *   0x0000400000000000  its far window (ABI_FAR_BASE), if it has one
 *   0xffff800000000000  direct map: all RAM except the kernel image; writable, never executable
 *   0xffffbf8000000000  ABI_OVERLAP_WINDOW, user pages
 *   0xffffc00000000000  device registers, uncached, at the same offset as their physical address
 *   0xffffffff80000000  kernel image: text, rodata, data, and the stack above an absent page
 *   0xffffffffc0000000  the other cores' data and stacks (kernel/cores/area.h) */
#ifndef EIDOLON_KERNEL_LAYOUT_H
#define EIDOLON_KERNEL_LAYOUT_H

#define KERNEL_VIRTUAL_BASE 0xffffffff80000000
/* Where the image is loaded. UEFI keeps tables of its own at 8 MiB; up here memory is free everywhere. */
#define KERNEL_PHYSICAL_START 0x2000000
#define CORE_AREAS_BASE 0xffffffffc0000000
#define DIRECT_MAP_BASE 0xffff800000000000
#define DEVICE_MAP_BASE 0xffffc00000000000
#define DEVICE_MAP_BYTES (KERNEL_VIRTUAL_BASE - DEVICE_MAP_BASE)

/* What kernel/boot/boot.S maps until the final tables stand: boot loaders put what they tell anywhere below. */
#define BOOT_MAP_END 0x100000000

/* The epitaph survives a reset here, unless the firmware clears RAM. GRUB overwrites the memory
 * from 1 MiB up, and its heap grows down from the top. */
#define EPITAPH_PHYSICAL (KERNEL_PHYSICAL_START - 0x1000)

#define KERNEL_STACK_BYTES 65536
#define EMERGENCY_STACK_BYTES 8192

/* The debug status register, with no event. */
#define DR6_CLEAR 0xffff0ff0

/* Segment selectors. The order user data, user code is what `syscall` would want of `sysret`; ring 3 is left by iretq alone. */
#define SELECTOR_KERNEL_CODE 0x08
#define SELECTOR_KERNEL_DATA 0x10
#define SELECTOR_USER_DATA 0x1b
#define SELECTOR_USER_CODE 0x23
#define SELECTOR_TASK 0x28

#endif
