/* From the loader to C in the higher half. Both kinds of loader enter with 32-bit protected mode, paging off, and ebx = physical
 * address of PVH's hvm_start_info or Multiboot2's information (kernel/boot/boot_info.h).
 *
 * The tables made here map the first 4 GiB at 0 and at DIRECT_MAP_BASE, the first one at KERNEL_VIRTUAL_BASE, all of it writable
 * and executable. Each core leaves them for those of memory_init. */
#include "kernel/user/fpu_image.h"
#include "kernel/layout.h"

#define PHYSICAL(symbol) ((symbol) - KERNEL_VIRTUAL_BASE)

#define BOOT_DIRECTORIES (BOOT_MAP_END >> 30)
#define PAGE_PRESENT_WRITABLE 0x003
#define PAGE_LARGE 0x080
#define CR0_WANTED 0x80010033       /* PG WP NE ET MP PE; EM and TS clear: SSE works */
#define CR0_PROTECTED 0x11          /* ET PE; caches on */
#define CR4_WANTED 0x00000620       /* OSXMMEXCPT OSFXSR PAE */
#define MSR_EFER 0xc0000080
#define EFER_WANTED 0x901           /* NXE LME SCE */

    /* From 32 bits without paging to the higher half, on the boot tables. */
    .macro enter_long_mode
    movl $CR4_WANTED, %eax
    movl %eax, %cr4
    movl $PHYSICAL(boot_root), %eax
    movl %eax, %cr3
    movl $MSR_EFER, %ecx
    movl $EFER_WANTED, %eax
    xorl %edx, %edx
    wrmsr
    movl $CR0_WANTED, %eax
    movl %eax, %cr0

    lgdt PHYSICAL(boot_gdt_pointer)
    ljmp $SELECTOR_KERNEL_CODE, $PHYSICAL(8f)

    .code64
8:  movabsq $9f, %rax
    jmp *%rax
9:  xorl %eax, %eax
    movl %eax, %ds
    movl %eax, %es
    movl %eax, %ss
    movl %eax, %fs
    movl %eax, %gs
    .endm

    .macro prepare_for_c
    movl $MXCSR_DEFAULT, -4(%rsp)
    ldmxcsr -4(%rsp)
    fninit
    xorl %ebp, %ebp
    .endm

    .section .note.pvh, "a", @note
    .balign 4
    .long 4, 8, 18                  /* XEN_ELFNOTE_PHYS32_ENTRY */
    .asciz "Xen"
    .quad PHYSICAL(boot_entry)

    /* Multiboot2 Specification 2.0, 3.1. The screen is a wish: any size, 32 bits a pixel. */
#define MULTIBOOT_MAGIC 0xe85250d6
#define MULTIBOOT_TAG_SCREEN 5
#define MULTIBOOT_TAG_OPTIONAL 1
    .section .multiboot2, "a", @progbits
    .balign 8
multiboot_header:
    .long MULTIBOOT_MAGIC, 0, multiboot_header_end - multiboot_header
    .long -(MULTIBOOT_MAGIC + (multiboot_header_end - multiboot_header))
    .word MULTIBOOT_TAG_SCREEN, MULTIBOOT_TAG_OPTIONAL
    .long 20, 0, 0, 32
    .balign 8
    .word 0, 0
    .long 8
multiboot_header_end:

    .section .text.boot, "ax"
    .code32
    .globl boot_entry
boot_entry:
    cli
    cld
    movl %ebx, %esi

    /* The loader has zeroed it at the first start; at a reset not every loader does. */
    movl $PHYSICAL(kernel_bss_start), %edi
    movl $PHYSICAL(kernel_bss_end), %ecx
    subl %edi, %ecx
    shrl $2, %ecx
    xorl %eax, %eax
    rep stosl

    movl $PHYSICAL(boot_directory), %edi
    movl $(PAGE_LARGE | PAGE_PRESENT_WRITABLE), %eax
    movl $(BOOT_DIRECTORIES * 512), %ecx
1:  movl %eax, (%edi)
    addl $0x200000, %eax
    addl $8, %edi
    loop 1b

    movl $(PHYSICAL(boot_directory) + PAGE_PRESENT_WRITABLE), %eax
    movl %eax, PHYSICAL(boot_pointers) + 510 * 8
    movl $PHYSICAL(boot_pointers), %edi
    movl $BOOT_DIRECTORIES, %ecx
1:  movl %eax, (%edi)
    addl $4096, %eax
    addl $8, %edi
    loop 1b
    movl $(PHYSICAL(boot_pointers) + PAGE_PRESENT_WRITABLE), %eax
    movl %eax, PHYSICAL(boot_root)
    movl %eax, PHYSICAL(boot_root) + 256 * 8
    movl %eax, PHYSICAL(boot_root) + 511 * 8

    enter_long_mode
    leaq kernel_stack_top(%rip), %rsp
    movl %esi, %edi                 /* zero-extended: the start info lies below 4 GiB */

    /* The stack protector's guard, before the first function that uses it: a counter where the processor offers nothing better.
     * Its low byte stays zero, so that no string function reads past it. */
    rdtsc
    shlq $32, %rdx
    orq %rdx, %rax
    movabsq $0x9e3779b97f4a7c15, %rcx
    mulq %rcx
    movq %rax, %r8
    movl $1, %eax
    xorl %ecx, %ecx
    cpuid
    testl $(1 << 30), %ecx
    jz 2f
    movl $10, %ecx                  /* it may have nothing to give for a moment: Intel DRNG guide, 5.2.1 */
1:  rdrand %rax
    jc 1f
    loop 1b
1:  xorq %rax, %r8                  /* zero if it gave nothing */
2:  xorb %r8b, %r8b
    movq %r8, __stack_chk_guard(%rip)

    prepare_for_c
    call kernel_main
    ud2

    /* Another core, from the trampoline (kernel/cores/start.c). */
    .code32
core_entry:
    movl $SELECTOR_KERNEL_DATA, %eax
    movl %eax, %ds
    enter_long_mode
    movq core_boot_root(%rip), %rax
    movq %rax, %cr3
    movl $1, %eax
    cpuid
    shrl $24, %ebx                  /* the low byte of its APIC id */
    movq core_boot_ticket(%rip), %rsp
    testq %rsp, %rsp
    jz 1f
    xorb %bl, %spl
    jnz 1f
    prepare_for_c
    call core_main
1:  hlt                             /* it is too late */
    jmp 1b

    .section .rodata
    /* Runs in real mode, from a copy at the start of any page. */
    .code16
    .globl core_trampoline, core_trampoline_end
core_trampoline:
    cli
    lgdtl %cs:(1f - core_trampoline)
    movl $CR0_PROTECTED, %eax
    movl %eax, %cr0
    ljmpl $SELECTOR_KERNEL_CODE, $PHYSICAL(core_entry)
1:  .word 3 * 8 - 1
    .long PHYSICAL(core_gdt)
core_trampoline_end:
    .code64

    .balign 8
core_gdt:
    .quad 0
    .quad 0x00cf9b000000ffff        /* 32-bit code */
    .quad 0x00cf93000000ffff        /* data */

    .balign 8
boot_gdt:
    .quad 0
    .quad 0x00209a0000000000        /* 64-bit code, ring 0 */
boot_gdt_pointer:
    .word boot_gdt_pointer - boot_gdt - 1
    .long PHYSICAL(boot_gdt)

    .section .bss.stack, "aw", @nobits
    .balign 4096
    .globl kernel_stack_bottom, kernel_stack_top
kernel_stack_bottom:
    .skip KERNEL_STACK_BYTES
kernel_stack_top:

    .bss
    .balign 4096
boot_root:
    .skip 4096
boot_pointers:
    .skip 4096
boot_directory:
    .skip 4096 * BOOT_DIRECTORIES
    .globl __stack_chk_guard
    .balign 8
__stack_chk_guard:
    .skip 8

    .section .note.GNU-stack, "", @progbits
