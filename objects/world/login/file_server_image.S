/* The program of objects/programs/file_server, as data. */
    .section .rodata.file_server_image, "a"
    .balign 16
    .globl file_server_image, file_server_image_end
file_server_image:
    .incbin FILE_SERVER
file_server_image_end:

    .section .note.GNU-stack, "", @progbits
