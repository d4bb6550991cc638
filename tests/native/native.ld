/* Just below the world. The kernel's code model reaches the lowest 2 GiB as well as the highest. */
ENTRY(_start)

SECTIONS
{
    . = 0x0e000000;
    native_start = .;
    .text : { *(.text .text.*) }
    .rodata : { *(.rodata .rodata.* .eh_frame) }

    . = ALIGN(4096);
    .persistent : { native_persistent = .; *(.persistent) }
    . = ALIGN(4096);
    .data : { native_data = .; *(.data .data.* .got .got.plt) . = ALIGN(4096); }
    .bss : { native_bss = .; *(.bss .bss.* COMMON) . = ALIGN(4096); }
    native_end = .;
    ASSERT(native_end <= 0x10000000, "the native node overlaps the world")

    /DISCARD/ : { *(.note.*) }
}
