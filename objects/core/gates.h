/* Stable addresses for functions that the world's state points to, like an ELF PLT.
 *
 * A live update replaces the code and keeps the state. So state never holds a function's address,
 * but that of its gate (unrelated to the output gate): a jump in a table at a fixed address. A
 * gate's number is never reused. Worlds without live updates have gates too, at any address.
 *
 * Constants that state points to, such as operation tables, get fixed addresses with KEPT.
 *
 * Numbers: 0 is for the entry of new code; 1 to 19 objects/core and objects/network, 20 to 39
 * objects/session, 40 to 59 objects/ssh, 170 to 179 objects/web, all others up to 199 objects/linux
 * and objects/world. */
#ifndef OBJECTS_GATES_H
#define OBJECTS_GATES_H

/* GATE defines gate_FUNCTION, in the file that defines `function`. The number has three digits.
 * GATE_DECLARE declares the gate, for earlier use in that file or in a header. */
#define GATE_DECLARE(function) extern __typeof__(function) gate_##function
#define GATE(number, function)                                                                 \
    GATE_DECLARE(function);                                                                    \
    extern const void *const gate_keeps_##function;                                            \
    __attribute__((used, section(".discard.gates"))) const void *const gate_keeps_##function = \
        (const void *)(function);                                                              \
    __asm__(".pushsection .gates." #number ",\"ax\",@progbits\n\t.globl gate_" #function       \
            "\n\tgate_" #function ":\n\tjmp " #function "\n\t.popsection")

/* Gives a constant of at most KEPT_BYTES a fixed address. The number has three digits, and is
 * independent of gate numbers. */
#define KEPT_BYTES 256
#define KEPT(number) __attribute__((section(".rodata.kept." #number)))

#endif
