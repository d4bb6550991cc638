/* The way from a Linux program to the Linux layer and back (registers.h). */
#include "include/abi/isolation.h"

#define XSAVE_PARTS 0xe7 /* x87, SSE, AVX, AVX-512 */
#define ABI_WORLD_BASE_VALUE 0x10000000
#define RED_ZONE 128
#define RETURNS_ISOLATED 2 /* ENTRY_RETURNS_ISOLATED */
#define FAULT_ERROR 24     /* in struct abi_fault; its sign is ABI_FAULT_OWN */
#define ENOSYS 38
#define FLAG_TRAP 0x100
/* struct registers */
#define RCX 88
#define WHOLE 120
#define RIP 128
#define FLAGS 136
#define RSP 144
#define AREA_BYTES 2784  /* ENTRY_AREA_BYTES: for them; with the 160 of struct registers a multiple of 64 */

/* rcx: the return address; r11: the flags. The caller chooses what is pushed for rcx and r11. */
    .macro enter rcx, r11, whole, handler, own
    movq %rsp, program_rsp
    .ifb \own
    movq entry_stack, %rsp
    .else
    leaq -2*RED_ZONE(%rsp), %rsp /* the Linux layer itself: on the stack that it runs on */
    andq $-64, %rsp
    .endif
    pushq $0
    pushq program_rsp
    pushq %r11
    pushq %rcx
    pushq $\whole
    pushq %rdi
    pushq %rsi
    pushq %rdx
    pushq \rcx
    pushq %rax
    pushq %r8
    pushq %r9
    pushq %r10
    pushq \r11
    pushq %rbx
    pushq %rbp
    pushq %r12
    pushq %r13
    pushq %r14
    pushq %r15
    movq $\handler, %r12
    jmp work
    .endm

/* Those that `enter` has pushed last. */
    .macro pop_general
    popq %r15
    popq %r14
    popq %r13
    popq %r12
    popq %rbp
    popq %rbx
    popq %r11
    popq %r10
    popq %r9
    popq %r8
    popq %rax
    popq %rcx
    popq %rdx
    popq %rsi
    popq %rdi
    .endm

    .section .text.foreign_entry, "ax"
    .globl entry_again, entry_call, entry_tick, entry_fault, entry_go
entry_call:
    enter %rcx, %r11, 0, entry_on_call
entry_tick:
    enter entry_tick_words, entry_tick_words+8, 1, entry_on_tick
entry_fault:
    cmpq $0, entry_fault_words+FAULT_ERROR
    js 2f
    cmpq $world_code_first, %rcx
    jb 1f
    cmpq $world_code_end, %rcx
    jae 1f
2:  cmpq $ABI_WORLD_BASE_VALUE, %rsp /* the direct return ends on the program's stack */
    jb 1f
    cmpq entry_memory_end, %rsp
    ja 1f
    enter entry_fault_words, entry_fault_words+8, 1, entry_on_own_fault, own
1:  enter entry_fault_words, entry_fault_words+8, 1, entry_on_fault

work:
    movq %rsp, %rbx
    subq $AREA_BYTES, %rsp
    cmpq $0, entry_xsave
    je 1f
    xorl %eax, %eax
    movq %rax, 512(%rsp)
    movq %rax, 520(%rsp)
    movq %rax, 528(%rsp)
    movq %rax, 536(%rsp)
    movq %rax, 544(%rsp)
    movq %rax, 552(%rsp)
    movq %rax, 560(%rsp)
    movq %rax, 568(%rsp)
    movl $XSAVE_PARTS, %eax
    xorl %edx, %edx
    xsave64 (%rsp)
    jmp 2f
1:  fxsave64 (%rsp)
2:  cld
entry_again: /* a task that rested is taken up here: rbx, r12 and rsp are as before */
    xorl %ebp, %ebp
    movq %rbx, %rdi
    call *%r12
    cmpq $0, entry_xsave
    je 3f
    movl $XSAVE_PARTS, %eax
    xorl %edx, %edx
    xrstor64 (%rsp)
    jmp 4f
3:  fxrstor64 (%rsp)
4:  movq %rbx, %rdi
    cmpq $entry_on_own_fault, %r12 /* back to our own code, which is no program */
    je return_to_own_code

/* With isolation the kernel loads all registers, as a program cannot read them here. That returns
 * only from a kernel that does not know how. */
entry_go:
    cmpq $0, entry_keys
    je 6f
    movl $ABI_CALL_LEAVE, %eax
    xorl %esi, %esi
    cmpq $RETURNS_ISOLATED, entry_keys
    jne 7f
    movabsq $ABI_FLUSH_PAGE, %rsi
    movb (%rsi), %cl
7:  syscall
    cmpq $-ENOSYS, %rax
    je 6f
    movl $ABI_CALL_LEAVE, %edi
    movq %rax, %rsi
    andq $-16, %rsp
    call abi_call_refused
6:  testl $FLAG_TRAP, FLAGS(%rdi)
    jnz 8f
    cmpq $0, WHOLE(%rdi)
    jne 8f
    movq %rdi, %rsp
    movq RIP(%rsp), %rcx
    movq %rcx, RCX(%rsp)
    pop_general
    addq $16, %rsp
    popfq
    popq %rsp
    jmp *%rcx

/* Only `iretq` loads all registers without using the program's stack, and sets the trap flag without
 * a trap in our own code. QEMU 7.2 lets it fault where the kernel has SMAP; the kernel does it then. */
8:  pushq $0 /* with the nested-task flag it would fault */
    popfq
    movl %ss, %eax
    pushq %rax
    pushq RSP(%rdi)
    pushq FLAGS(%rdi)
    movl %cs, %eax
    pushq %rax
    pushq RIP(%rdi)
    movl $WHOLE, %eax
9:  pushq -8(%rdi,%rax)
    subl $8, %eax
    jnz 9b
    pop_general
    iretq

return_to_own_code:
    movq %rdi, %rsp
    movq RSP(%rsp), %rax /* flags and address go below the red zone */
    movq FLAGS(%rsp), %rcx
    movq %rcx, -RED_ZONE-16(%rax)
    movq RIP(%rsp), %rcx
    movq %rcx, -RED_ZONE-8(%rax)
    pop_general
    movq RSP-WHOLE(%rsp), %rsp
    leaq -RED_ZONE-16(%rsp), %rsp
    popfq
    ret $RED_ZONE

/* memory/kernel_calls.h. At a miss, entry_on_own_fault skips the load and sets the result. */
    .globl kernel_probe, kernel_probe_first, kernel_probe_end
kernel_probe:
    xorl %eax, %eax
kernel_probe_first:
    movb (%rdi), %cl
kernel_probe_end:
    ret

    .section .bss.foreign_entry, "aw", @nobits
    .globl entry_stack, entry_memory_end, entry_xsave, entry_keys, entry_undos_seen, entry_watch
    .globl entry_tick_words, entry_fault_words
    .balign 64
    .skip 16
entry_memory_end: .skip 8
entry_xsave: .skip 8
entry_tick_words: .skip 16
entry_keys: .skip 32
    entry_undos_seen = entry_keys + 8
entry_fault_words: .skip 48

/* These are written at each entry or switch, so they share a page with the small variables. */
    .section .bss.entry_written, "aw", @nobits
    .balign 8
program_rsp: .skip 8
entry_stack: .skip 8
entry_watch: .skip 16

    .section .note.GNU-stack, "", @progbits
