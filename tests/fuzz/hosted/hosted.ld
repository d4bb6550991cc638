/* Gathers the variables that each input finds as they were (snapshot.h), on pages of their own. */
SECTIONS
{
    .hosted_data : ALIGN(4096) {
        hosted_data = .;
        EXCLUDE_FILE(*/hosted/snapshot.c.o */hosted/blocks.c.o) */hosted*/*(.data .data.*)
        */hosted/liblwip.a:*(.data .data.*)
        . = ALIGN(4096);
        hosted_data_end = .;
    }
} INSERT AFTER .data;

SECTIONS
{
    .hosted_bss : ALIGN(4096) {
        hosted_bss = .;
        EXCLUDE_FILE(*/hosted/snapshot.c.o */hosted/blocks.c.o) */hosted*/*(.bss .bss.* COMMON)
        */hosted/liblwip.a:*(.bss .bss.* COMMON)
        . = ALIGN(4096);
        hosted_bss_end = .;
    }
} INSERT AFTER .bss;

PROVIDE(world_code_first = __executable_start);
PROVIDE(world_code_end = etext);
