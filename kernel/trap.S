/* Entry stubs of all 256 vectors. Each leaves a struct trap_frame (kernel/trap.h) and calls trap_kernel or, from ring 3, goes to
 * user_trapped (kernel/user/user.S) or core_trapped (kernel/cores/entry.S). */
#include "include/abi/isolation.h"
#include "kernel/user/isolation.h"
#include "kernel/layout.h"
#include "kernel/memory/paging.h"
#include "kernel/trap_frame.inc"

#define RFLAGS_RING3 0x202
#define RFLAGS_OF_LINUX 0x240dd5        /* as in drivers/processor.h */
#define WORLD_BASE 0x10000000           /* ABI_WORLD_BASE */
#define PROGRAMS_END 0x7ffffffff000     /* ABI_PROGRAMS_END */
#define FRAME_ADDRESS 0x000ffffffffff000 /* ENTRY_ADDRESS */
#define FAR_ENTRY (ROOT_FAR_FIRST * 8)

/* struct abi_program, which begins with the general registers */
#define PROGRAM_RIP 128
#define PROGRAM_FLAGS 136
#define PROGRAM_RSP 144
#define PROGRAM_BYTES 152

#define SWITCH(member) isolation_switch + SWITCH_##member(%rip)

    .text
    .balign 16
trap_stubs:
    vector = 0
    .rept 256
    .balign 16
    .if (vector == 8) || ((vector >= 10) && (vector <= 14)) || (vector == 17) || (vector == 21) || (vector == 29) || (vector == 30)
    .else
    pushq $0                        /* the processor pushes no error code for this one */
    .endif
    pushq $vector
    .if vector == 1
    jmp trap_debug
    .elseif vector == 2
    jmp trap_nmi
    .else
    jmp trap_common
    .endif
    vector = vector + 1
    .endr

trap_common:
    push_registers
    testb $3, FRAME_CS(%rsp)
    jz trap_in_kernel
trap_in_ring_3:
    cmpq $CORE_AREAS_BASE, %rsp
    jb user_trapped
    jmp core_trapped

    /* It never returns to the loop, as a core that has failed may hold the node lock. */
trap_nmi:
    push_registers
trap_in_kernel:
    cld
    movq %rsp, %rdi
    call trap_kernel
    return_from_frame

    /* `mov ss` can delay ring 3's debug trap until after a `syscall` or `int3`. It is dropped. */
trap_debug:
    push_registers
    testb $3, FRAME_CS(%rsp)
    jnz trap_in_ring_3
    movl $DR6_CLEAR, %eax
    movq %rax, %dr6
    return_from_frame

    /* `syscall` on core 0: rflags is masked, and the stack is still the world's. Builds the same
     * frame as a trap. One outside of the world's own code is no call (ABI_CALL_FOREIGN): the
     * world's handler goes on at once, by iretq, as sysretq would want rcx for itself. */
    .globl syscall_entry
    .balign 16
syscall_entry:
    movq %rsp, syscall_user_stack(%rip)
    movq user_kernel_stack(%rip), %rsp
    cmpq user_own_first(%rip), %rcx
    jb syscall_foreign
    cmpq user_own_end(%rip), %rcx
    jae syscall_foreign
    cmpq $ABI_CALL_LEAVE, %rax
    je syscall_leave
syscall_exit:
    push_syscall_frame syscall_user_stack(%rip)
    jmp user_trapped

    /* The fast path of ABI_CALL_LEAVE, with the checks of `leave` in kernel/user/programs.c and of
     * `sanitise` in kernel/user/user.c. Anything unusual is left to them. */
    .balign 16
syscall_leave:
    cmpb $0, SWITCH(IS_FAST)
    je syscall_exit
    cmpb $0, SWITCH(CLOSED)
    jne syscall_exit
    cmpq flush_page(%rip), %rsi
    jne syscall_exit
    leaq -WORLD_BASE(%rdi), %rsi
    cmpq SWITCH(OFFSET_MAX), %rsi
    ja syscall_exit
    movq SWITCH(DIRECTORIES), %r8
    movq %rdi, %rdx
    shrq $21, %rdx
    movabsq $FRAME_ADDRESS, %r9
    movq (%r8,%rdx,8), %r8
    andq %r9, %r8
    jz syscall_exit
    movl %esi, %edx
    shrl $9, %edx
    andl $511 * 8, %edx
    addq %r8, %rdx
    movabsq $DIRECT_MAP_BASE, %r8
    andq (%r8,%rdx), %r9
    andl $4095, %esi
    cmpl $4096 - PROGRAM_BYTES + 1, %esi
    sbbq %rdx, %rdx                 /* 0 if the registers continue in another frame */
    andq %rdx, %r9
    jz syscall_exit
    addq %r9, %rsi
    addq %r8, %rsi
    movq PROGRAM_RIP(%rsi), %rdx
    movabsq $PROGRAMS_END, %r8
    cmpq %r8, %rdx
    jae syscall_exit
    movq PROGRAM_FLAGS(%rsi), %rax
    andl $RFLAGS_OF_LINUX, %eax
    orl $RFLAGS_RING3, %eax
    pushq $SELECTOR_USER_DATA
    pushq PROGRAM_RSP(%rsi)
    pushq %rax
    pushq $SELECTOR_USER_CODE
    pushq %rdx
    movb $1, SWITCH(CLOSED)
    movq SWITCH(TO_CLOSE), %rdx
    movq SWITCH(FIRST_ENTRY), %rax
    cmpb $FLUSHES_NEAR, SWITCH(FLUSHES)
    jne 1f
4:  movq %rdx, (%rax)
    movq SWITCH(CLOSING_ADDRESS), %rax
    invlpg (%rax)
    jmp 2f
5:  movq $0, FAR_ENTRY(%rax)
    movq $0, FAR_ENTRY + 8(%rax)
    jmp 4b
1:  ja 5b
    movq %rdx, %cr3
2:  movq 0(%rsi), %r15
    movq 8(%rsi), %r14
    movq 16(%rsi), %r13
    movq 24(%rsi), %r12
    movq 32(%rsi), %rbp
    movq 40(%rsi), %rbx
    movq 48(%rsi), %r11
    movq 56(%rsi), %r10
    movq 64(%rsi), %r9
    movq 72(%rsi), %r8
    movq 80(%rsi), %rax
    movq 88(%rsi), %rcx
    movq 96(%rsi), %rdx
    movq 112(%rsi), %rdi
    movq 104(%rsi), %rsi
    iretq

    .balign 16
syscall_foreign:
    cmpq $ABI_PROGRAM_CLOCK, %rax
    je syscall_exit
    cmpq $ABI_PROGRAM_WALL_CLOCK, %rax
    je syscall_exit
    cmpb $0, SWITCH(CLOSED)
    je 3f
    movb $0, SWITCH(CLOSED)
    pushq %rax
    cmpb $FLUSHES_NEAR, SWITCH(FLUSHES)
    jne 1f
4:  movq SWITCH(FIRST_ENTRY), %rax  /* no TLB holds an absent entry, so opening needs no flush */
    pushq SWITCH(TO_OPEN)
    popq (%rax)
    cmpb $0, SWITCH(HAS_TWO_TLBS)
    je 2f
    movabsq $TLB_OF_OWN_CODE, %rax
    invlpg (%rax)
    jmp 2f
5:  movq SWITCH(FAR), %rax
    pushq (%rax)
    pushq 8(%rax)
    movq SWITCH(FIRST_ENTRY), %rax
    popq FAR_ENTRY + 8(%rax)
    popq FAR_ENTRY(%rax)
    jmp 4b
1:  ja 5b
    movq SWITCH(TO_OPEN), %rax
    movq %rax, %cr3
2:  popq %rax
3:  pushq $SELECTOR_USER_DATA
    pushq syscall_user_stack(%rip)
    pushq $RFLAGS_RING3
    pushq $SELECTOR_USER_CODE
    pushq user_foreign_handler(%rip)
    iretq

    /* A function, so that the compiler keeps nothing in SSE registers across the interrupt handlers. */
    .globl processor_idle
    .balign 16
processor_idle:
    sti
    hlt
    cli
    ret

    .section .rodata
    .balign 8
flush_page:
    .quad ABI_FLUSH_PAGE
    .globl trap_stub_addresses
trap_stub_addresses:
    vector = 0
    .rept 256
    .quad trap_stubs + vector * 16
    vector = vector + 1
    .endr

    .bss
    .balign 8
syscall_user_stack:
    .skip 8

    .section .note.GNU-stack, "", @progbits
