/* Moves the upper halves of the YMM registers to and from the struct user_registers at rdi. */
#define REGISTERS_YMM0_HIGH 304
#define REGISTERS_YMM13_HIGH 976

    .macro load_ymm_high n, offset
    vinsertf128 $1, \offset(%rdi), %ymm\n, %ymm\n
    .endm

    .macro save_ymm_high n, offset
    vextractf128 $1, %ymm\n, \offset(%rdi)
    .endm

    .macro or_ymm_high n, offset
    orq \offset(%rdi), %rax
    orq 8 + \offset(%rdi), %rax
    .endm

    .macro for_each_ymm move
    .irp n, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12
    \move \n, (REGISTERS_YMM0_HIGH+16*\n)
    .endr
    .irp n, 13, 14, 15
    \move \n, (REGISTERS_YMM13_HIGH+16*(\n-13))
    .endr
    .endm

    /* Loading a half marks all as in use, even if it is zero. Intel's processors then run SSE code
     * several times slower, until the next vzeroupper. Clobbers rax. */
    .macro load_ymm
    vzeroupper
    xorl %eax, %eax
    for_each_ymm or_ymm_high
    jz 1f
    for_each_ymm load_ymm_high
1:
    .endm
