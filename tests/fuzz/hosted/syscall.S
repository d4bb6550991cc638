/* What the world's `syscall` instruction becomes (seams.h): a call of hosted_kernel that keeps all
 * registers but rax, rcx and r11. */
    .text
    .globl hosted_syscall
hosted_syscall:
    pushq %rbp
    movq %rsp, %rbp
    .irp register, rdi, rsi, rdx, r8, r9, r10
    pushq %\register
    .endr
    subq $256, %rsp
    andq $-16, %rsp
    .irp n, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15
    movaps %xmm\n, 16 * \n(%rsp)
    .endr
    movq %rax, %rcx
    call hosted_kernel
    .irp n, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15
    movaps 16 * \n(%rsp), %xmm\n
    .endr
    leaq -48(%rbp), %rsp
    .irp register, r10, r9, r8, rdx, rsi, rdi, rbp
    popq %\register
    .endr
    ret

    .section .note.GNU-stack, "", @progbits
