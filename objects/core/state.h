/* How a world's state grows and changes its layout when new code takes over (a live update).
 *
 * objects/world/update/README.md has the rules and the steps. objects/world/update/state_form
 * checks each use of the macros here against the recorded layout. */
#ifndef OBJECTS_CORE_STATE_H
#define OBJECTS_CORE_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* --- New variables ---------------------------------------------------------------------------- */

/* STATE_VARIABLE(uint32_t[1024], counts); defines a variable of this file, of any size, and
 * STATE(counts)[7]++ uses it. It begins as zeros, is aligned to STATE_ALIGNMENT and never moves. It
 * exists once state_adopt has returned, and in a conversion's `apply`.
 *
 * STATE_HOT_VARIABLE is for one that each request changes. These share a page, the large ones last.
 * All of them move at an update that adds one, so the state must have no pointer into any.
 *
 * `name` itself is a constant with the size: a slot. Its index leads to the variable's address. */
#if __STDC_HOSTED__ /* unit tests, which have no linker script */
#define STATE_SLOT(type, name, flags) static __typeof__(type) name
#define STATE(name) (name)
#else
#define STATE_SLOT(type, name, flags) \
    static const union {              \
        uint64_t bytes;               \
        __typeof__(type) *typed;      \
    } name __attribute__((section(".slots." #name))) = {sizeof(type) | (flags)}
#define STATE(name)              \
    (*(__typeof__((name).typed)) \
         state_variables[((uintptr_t) & (name) - (uintptr_t)state_slots) / sizeof *state_slots])
#endif

#define STATE_VARIABLE(type, name) STATE_SLOT(type, name, 0)
#define STATE_HOT_VARIABLE(type, name) STATE_SLOT(type, name, STATE_SLOT_HOT)

#define STATE_ALIGNMENT 64
#define STATE_SLOT_HOT (1ull << 63)

extern const uint64_t state_slots[]; /* from the linker; 0: that variable was removed */
extern void **state_variables;

/* --- Conversions ------------------------------------------------------------------------------ */

/* The memory that the conversions of one live update have reserved. */
struct state_memory;

/* From `prepare`: reserve one block of the heap. False: there is no memory. */
bool state_reserve(struct state_memory *memory, size_t bytes);
/* From `apply`: returns the next reserved block, zeroed; `free` releases it. A conversion takes
 * exactly the blocks that it has reserved, in the same order. */
void *state_take(struct state_memory *memory);

/* Both functions run while no thread does, and must not wait. */
struct state_conversion {
    unsigned form;    /* the layout version; older worlds need the conversion */
    const char *name; /* of the structure */
    /* Reserves what `apply` needs and changes nothing else. False: the update is refused. It runs
     * before any `apply`. NULL: nothing is needed. */
    bool (*prepare)(struct state_memory *memory);
    /* Converts every instance from `struct NAME_before_FORM` to today's `struct NAME`. So of
     * several conversions of one name, only the first that a world needs runs. It cannot fail. */
    void (*apply)(struct state_memory *memory);
};

/* Registers a conversion (objects/world/update/README.md). */
#define STATE_CONVERSION(form, name, prepare, apply) STATE_CONVERSION_OF(form, name, prepare, apply)
#define STATE_CONVERSION_OF(form, name, prepare, apply)                                        \
    __attribute__((                                                                            \
        used, section(".conversions"),                                                         \
        aligned(8))) static const struct state_conversion state_conversion_##form##_##name = { \
        form, #name, prepare, apply}

/* --- For the code that takes over ------------------------------------------------------------- */

/* All slots and conversions of the running code. */
struct state_code {
    unsigned form;
    const uint64_t *slots;
    size_t slot_count;
    const struct state_conversion *conversions;
    size_t conversion_count;
    /* Returns zeroed, permanent memory, aligned to STATE_ALIGNMENT, or NULL. */
    void *(*allocate)(uint64_t bytes);
};

/* Upgrades the state from layout version `form` to that of `code`: creates missing variables, then
 * applies the conversions in version order. A new world has its code's version.
 * False: there is no memory, and nothing has changed. */
bool state_adopt(const struct state_code *code, unsigned form);

#endif
