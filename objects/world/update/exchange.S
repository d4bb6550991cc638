/* Where old code gives way to new code, and back (live_update.h).
 *
 * int64_t live_update_exchange(uint64_t buffer): 0: the new code was there and has refused; else an error
 * of the kernel. It keeps what the calling convention says is kept. If the new code stays, it never
 * returns. */
#define CALL_RENEW 17
#define TAKES_OVER 1 /* r12 behind the exchange: whose turn it is */
#define GIVES_BACK 2
#define STATE_DIGEST_AT 8 /* in struct code_facts */

    .section .gates.000, "ax"
exchange:
    syscall
    jmp exchanged /* the instruction of the code that has come */

    /* First of all code: the kernel takes what stands behind the older code's end for a program. */
    .section .text.first, "ax"
    .globl live_update_exchange
live_update_exchange:
    pushq %rbx
    pushq %rbp
    pushq %r12
    pushq %r13
    pushq %r14
    pushq %r15
    movq %rdi, %rbx
    movl $TAKES_OVER, %r12d
    movl $CALL_RENEW, %eax
    jmp exchange

exchanged:
    testq %rax, %rax
    jnz back /* nothing has changed: this is the code that asked */
    cmpl $GIVES_BACK, %r12d
    je back
    movq STATE_DIGEST_AT(%rbx), %rax /* where state has another form, no variable of ours is there */
    cmpq live_update_code + STATE_DIGEST_AT, %rax
    je knows_state
    movl $STATE_FORMS_KNOWN, %ecx
1:  subl $1, %ecx
    jb gives_back
    cmpq state_forms(, %rcx, 8), %rax
    jne 1b
knows_state:
    movq %rsp, %r13
    andq $-16, %rsp
    xorl %ebp, %ebp
    movq %rbx, %rdi
    call live_update_take_over
    movq %r13, %rsp /* it has refused */
gives_back:
    movl $GIVES_BACK, %r12d
    movq %rbx, %rdi
    movl $CALL_RENEW, %eax
    jmp exchange
back:
    popq %r15
    popq %r14
    popq %r13
    popq %r12
    popq %rbp
    popq %rbx
    ret

    .section .note.GNU-stack, "", @progbits
