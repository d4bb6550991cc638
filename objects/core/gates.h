/* Fixed places of functions to which the world's state points.
 *
 * A release may replace the code of a running world and keeps its state. So state never has the address
 * of a function, but that of its gate: a jump in a table at a fixed place, under a number that is never
 * given to another function. Worlds whose code is not replaced have gates too, wherever they stand.
 *
 * Constants to which state points, such as tables of functions, have fixed places too: KEPT.
 *
 * Numbers: 0 is for the entry of new code; 1 to 19 objects/core and objects/network, 20 to 39
 * objects/session, 40 to 59 objects/ssh, 170 to 179 objects/web, all others up to 199
 * objects/linux and objects/world. */
#ifndef OBJECTS_GATES_H
#define OBJECTS_GATES_H

/* Behind the definition of `function` in its file; GATE_DECLARE before it, where the file uses the gate
 * itself, or in a header. The gate is called gate_FUNCTION. The number has three digits. */
#define GATE_DECLARE(function) extern __typeof__(function) gate_##function
#define GATE(number, function)                                                                 \
    GATE_DECLARE(function);                                                                    \
    extern const void *const gate_keeps_##function;                                            \
    __attribute__((used, section(".discard.gates"))) const void *const gate_keeps_##function = \
        (const void *)(function);                                                              \
    __asm__(".pushsection .gates." #number ",\"ax\",@progbits\n\t.globl gate_" #function       \
            "\n\tgate_" #function ":\n\tjmp " #function "\n\t.popsection")

/* Of a constant that state may point to; at most KEPT_BYTES. The number has three digits, apart from
 * those of gates. */
#define KEPT_BYTES 256
#define KEPT(number) __attribute__((section(".rodata.kept." #number)))

#endif
