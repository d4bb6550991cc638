/* The kernel image: linked in the top 2 GiB, loaded at 32 MiB. Each section group starts on a page of its own,
 * so that kernel/memory/memory.c can give text, rodata and data their own rights. */
OUTPUT_FORMAT(elf64-x86-64)
ENTRY(boot_entry)

KERNEL_VIRTUAL_BASE = 0xffffffff80000000;
KERNEL_PHYSICAL_START = 0x2000000;

PHDRS
{
    text PT_LOAD FLAGS(5);
    rodata PT_LOAD FLAGS(4);
    data PT_LOAD FLAGS(6);
    note PT_NOTE FLAGS(4);
}

SECTIONS
{
    . = KERNEL_VIRTUAL_BASE + KERNEL_PHYSICAL_START;
    kernel_image_start = .;

    .text : AT(ADDR(.text) - KERNEL_VIRTUAL_BASE) {
        kernel_text_start = .;
        KEEP(*(.multiboot2)) /* loaders look for it in the first 32 KiB of the file */
        KEEP(*(.text.boot))
        *(.text .text.*)
    } :text
    . = ALIGN(4096);
    kernel_text_end = .;

    .rodata : AT(ADDR(.rodata) - KERNEL_VIRTUAL_BASE) {
        kernel_rodata_start = .;
        *(.rodata .rodata.*)
        *(.eh_frame .eh_frame.*)
    } :rodata
    .note.pvh : AT(ADDR(.note.pvh) - KERNEL_VIRTUAL_BASE) {
        KEEP(*(.note.pvh))
    } :rodata :note
    . = ALIGN(4096);
    kernel_rodata_end = .;

    .data : AT(ADDR(.data) - KERNEL_VIRTUAL_BASE) {
        kernel_data_start = .;
        *(.data .data.*)
    } :data
    .bss : AT(ADDR(.bss) - KERNEL_VIRTUAL_BASE) {
        . = ALIGN(4096);
        kernel_bss_start = .;
        /* Lowest first: the stack grows down into its guard page. */
        kernel_stack_guard = .;
        . += 4096;
        *(.bss.stack)
        . = ALIGN(16);
        *(.bss .bss.* COMMON)
        . = ALIGN(4096);
        kernel_bss_end = .;
    } :data
    kernel_image_end = .;

    /DISCARD/ : {
        *(.comment)
        *(.note.GNU-stack)
        *(.note.gnu.*)
    }
}
