# The executable of a new world. LINUX_IMAGE is the path of its ELF file, given by the Makefile.

	.section .rodata.world_image, "a", @progbits
	.balign 4096
	.globl linux_image_start
linux_image_start:
	.incbin LINUX_IMAGE
	.globl linux_image_end
linux_image_end:

	.section .note.GNU-stack, "", @progbits
