/* The program of objects/programs/systemctl, as data. */
    .section .rodata.systemctl_image, "a"
    .globl systemctl_image, systemctl_image_end
systemctl_image:
    .incbin "build/linux/systemctl"
systemctl_image_end:

    .section .note.GNU-stack, "", @progbits
