/* For test_ymm.c. */
#include "kernel/user/fpu_image.h"
#include "kernel/user/ymm.inc"

    .text
    .globl ymm_round_trip
ymm_round_trip:
    vcmptrueps %ymm7, %ymm7, %ymm7 /* left by another thread */
    load_ymm
    movq %rdx, %rcx
    movl $XSAVE_X87_SSE_AVX, %eax
    xorl %edx, %edx
    xsave64 (%rcx)
    movq %rsi, %rdi
    for_each_ymm save_ymm_high
    vzeroupper
    ret

    .section .note.GNU-stack, "", @progbits
