#include <sys/syscall.h>

    .macro suspend
    .irp register, rbx, rbp, r12, r13, r14, r15
    pushq %\register
    .endr
    movq %rsp, (%rdi)
    movq %rsi, %rsp
    .endm

    .text
    .globl _start
_start:
    movq %rsp, %rdi
    call native_main

    .globl context_call
context_call:
    movq %rcx, %rsp
    call *%rdx

    .globl context_switch
context_switch:
    suspend
    .irp register, r15, r14, r13, r12, rbp, rbx
    popq %\register
    .endr
    ret

    .globl context_load, context_return_from_signal
context_load:
    suspend
context_return_from_signal:
    movl $SYS_rt_sigreturn, %eax
    syscall
    ud2 /* the call's return address must be inside the program: see ring3_prepare_process */

    .section .note.GNU-stack, "", @progbits
