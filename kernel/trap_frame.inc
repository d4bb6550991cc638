/* Assembly macros for struct trap_frame (kernel/trap.h). */
#include "kernel/layout.h"

#define FRAME_CS 144
#define FRAME_BYTES 176

    .macro push_registers
    .irp register, rax, rbx, rcx, rdx, rsi, rdi, rbp, r8, r9, r10, r11, r12, r13, r14, r15
    pushq %\register
    .endr
    .endm

    /* After `syscall`, rcx has ring 3's rip, and r11 its rflags. */
    .macro push_syscall_frame user_rsp
    pushq $SELECTOR_USER_DATA
    pushq \user_rsp
    pushq %r11
    pushq $SELECTOR_USER_CODE
    pushq %rcx
    pushq $0
    pushq $254                      /* TRAP_VECTOR_SYSCALL */
    push_registers
    .endm

    .macro return_from_frame
    .irp register, r15, r14, r13, r12, r11, r10, r9, r8, rbp, rdi, rsi, rdx, rcx, rbx, rax
    popq %\register
    .endr
    addq $16, %rsp
    iretq
    .endm
