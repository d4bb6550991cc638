/* Which version of the world ABI this world speaks (include/abi/abi.h). */
    .section .note.eidolon, "a", @note
    .balign 4
    .long 8, 4, 1 /* bytes of the name and of the content; the type */
    .asciz "Eidolon"
    .long 2

    .section .note.GNU-stack, "", @progbits
