/* A world whose code can be replaced while its state stays (objects/world/update/live_update.h).
 * Constants and code have 1 MiB each, whatever they need; state begins behind them. The build puts
 * the fixed places of KEPT constants and of gates (objects/core/gates.h) where KEPT_PLACES and
 * GATE_PLACES stand. HOT_PLACES is the list hot_functions. All other PLACES are of forms/: the
 * digests of all forms, and the addresses of recorded variables. */
ENTRY(world_start)

PHDRS
{
    readonly PT_LOAD FLAGS(4);
    note PT_NOTE FLAGS(4);
    code PT_LOAD FLAGS(5);
    data PT_LOAD FLAGS(6);
    stack PT_GNU_STACK FLAGS(6);
}

SECTIONS
{
    /DISCARD/ : { *(.discard.gates) *(.comment) *(.note.GNU-stack) *(.note.gnu.*) *(.init_array .fini_array .ctors .dtors) }
    .kept 0x10200000 : {
        world_kept_first = .;
        KEPT_PLACES
        world_kept_end = .;
        state_slots = .;
        SLOTS_PLACES
        *(.slots.*)
        state_slots_end = .;
    } :readonly
    .note.eidolon : { *(.note.eidolon) } :readonly :note
    /* Tables of functions that libsodium and libvterm never write to, though they could. */
    .rodata : {
        . = ALIGN(8);
        state_forms = .;
        FORM_PLACES
        state_conversions = .;
        KEEP(*(.conversions))
        state_conversions_end = .;
        *(.data.crypto_*_implementation) *libvterm.a:*(.data .data.*) KEEP(*(.rodata.padding)) *(.rodata .rodata.*) *(.eh_frame .eh_frame.*)
    } :readonly
    /* Zeros up to the end, which the file does not have. */
    constants_left = 0x10300000 - .;
    .constants_end (NOLOAD) : { . += constants_left; } :readonly
    .text 0x10300000 : {
        world_code_first = .;
        world_gates_first = .;
        GATE_PLACES
        world_gates_end = .;
        *(.text.first) KEEP(*(.text.padding)) *(.text.world_start)
        HOT_PLACES
        . = ALIGN(4096); /* the emulator is slow in a loop that crosses a page boundary */
        *:*ssse3*(.text.chacha20_encrypt_bytes*) *(.text.poly1305_blocks)
        *(.text .text.*)
    } :code
    code_left = 0x10400000 - .;
    .code_end (NOLOAD) : { . += code_left; } :code
    world_code_end = 0x10400000; /* of all code that may come: newer one is no program, however long */
    .data 0x10400000 : {
        DATA_PLACES
        recorded_data_end = .;
        *(.data .data.*)
        ASSERT(. == recorded_data_end,
            "a variable with an initial value is new or renamed: objects/world/update/README.md");
    } :data
    /* Each page that an epoch writes to costs a fault and a comparison: so the arrays, which are
     * aligned more, stand first, and all small variables, many of which change with each call,
     * together behind them. Its address is where running worlds have it. */
    .bss 0x10400940 : {
        BSS_PLACES
        *(SORT_BY_ALIGNMENT(.bss*))
        *(COMMON)
        . = ALIGN(4096);
    } :data
}
