/* Ring 3 entry and exit on the other cores. Traps come through kernel/trap.S. */
#include "kernel/cores/area.h"
#include "kernel/user/fpu_image.h"
#include "kernel/trap_frame.inc"

#define RFLAGS_QUIET 2

    .macro own_area register
    movq %rsp, \register
    andq $-CORE_AREA_BYTES, \register
    .endm

    /* rsi: the image; dl: has_avx. */
    .macro move_fpu without_avx, with_avx
    testb %dl, %dl
    jnz 1f
    \without_avx (%rsi)
    jmp 2f
1:  movl $XSAVE_X87_SSE_AVX, %eax
    xorl %edx, %edx
    \with_avx (%rsi)
2:
    .endm

    .text
    /* void core_enter(struct trap_frame *frame, uint8_t *fpu, bool has_avx) */
    .globl core_enter
    .balign 16
core_enter:
    .irp register, rbx, rbp, r12, r13, r14, r15, rdi, rsi, rdx
    pushq %\register
    .endr
    own_area %rax
    movq %rsp, AREA_KERNEL_RSP(%rax)
    move_fpu fxrstor64, xrstor64
    movq %rdi, %rsp                 /* whatever can interrupt this has a stack of its own */
    return_from_frame

    /* Only this code uses gs, so no handler has to know whether it is swapped. */
    .globl core_syscall_entry
    .balign 16
core_syscall_entry:
    swapgs
    movq %rsp, %gs:AREA_USER_RSP
    movq %gs:AREA_KERNEL_RSP, %rsp
    push_syscall_frame %gs:AREA_USER_RSP
    swapgs

    /* A struct trap_frame of ring 3 is on one of the core's stacks. */
    .globl core_trapped
core_trapped:
    pushq $RFLAGS_QUIET             /* AC would switch SMAP off */
    popfq
    movq %rsp, %rbx
    own_area %rax
    movq AREA_KERNEL_RSP(%rax), %rsp
    movq (%rsp), %rdx
    movq 8(%rsp), %rsi
    move_fpu fxsave64, xsave64
    cmpb $0, (%rsp)
    je 3f
    vzeroupper
3:  fninit
    movl $MXCSR_DEFAULT, (%rsp)
    ldmxcsr (%rsp)
    movq 16(%rsp), %rdi
    offset = 0
    .rept FRAME_BYTES / 8
    movq offset(%rbx), %rax
    movq %rax, offset(%rdi)
    offset = offset + 8
    .endr
    addq $24, %rsp
    .irp register, r15, r14, r13, r12, rbp, rbx
    popq %\register
    .endr
    ret

    .section .note.GNU-stack, "", @progbits
