#include "objects/python/ahead.h"

#include <link.h>
#include <stdbool.h>
#include <sys/auxv.h>
#include <sys/random.h>

#include "objects/python/ask.h"
#include "objects/python/hashes.h"

#define MANGLE_BITS 17 /* glibc keeps a pointer as (pointer ^ guard), rotated left by so many */

/* As glibc has them: at AT_RANDOM, and in each thread from %fs:0x28 on. */
struct guards {
    uintptr_t stack, pointer;
};

struct change {
    struct guards old, new;
    uintptr_t *stack, *stack_end;
};

static bool is_ahead;

void ahead_begin(void)
{
    is_ahead = ask(PYTHON_AHEAD, 0, NULL, 0) == 1;
    if (is_ahead && !hashes_watch())
        _exit(EXIT_FAILURE);
}

/* --- The C library's guards ------------------------------------------------------------------- */

static int holds_address(struct dl_phdr_info *library, size_t bytes, void *address)
{
    (void)bytes;
    for (int i = 0; i < library->dlpi_phnum; i++) {
        const Elf64_Phdr *part = &library->dlpi_phdr[i];
        if (part->p_type == PT_LOAD &&
            (uintptr_t)address - library->dlpi_addr - part->p_vaddr < part->p_memsz)
            return 1;
    }
    return 0;
}

/* A word is a guarded pointer if the guard makes a null one of it, or one into a library or the stack.
 * Of other words one in 2^40 does. */
static void guard_again(const struct change *change, uintptr_t *at, const uintptr_t *end)
{
    for (; at < end; at++) {
        uintptr_t pointer = (*at >> MANGLE_BITS | *at << (64 - MANGLE_BITS)) ^ change->old.pointer;
        bool is_pointer = pointer <= (uintptr_t)change->stack_end &&
                          (pointer == 0 || pointer >= (uintptr_t)change->stack ||
                           dl_iterate_phdr(holds_address, (void *)pointer) != 0);
        pointer ^= change->new.pointer;
        if (is_pointer)
            *at = pointer << MANGLE_BITS | pointer >> (64 - MANGLE_BITS);
    }
}

static int guard_variables(struct dl_phdr_info *library, size_t bytes, void *change)
{
    (void)bytes;
    for (int i = 0; i < library->dlpi_phnum && strstr(library->dlpi_name, "/libc.so") != NULL;
         i++) {
        const Elf64_Phdr *part = &library->dlpi_phdr[i];
        uintptr_t *first = (uintptr_t *)(library->dlpi_addr + part->p_vaddr);
        if (part->p_type == PT_LOAD && (part->p_flags & PF_W) != 0)
            guard_again(change, first, first + part->p_memsz / sizeof *first);
    }
    return 0;
}

/* Functions that have called this one will look for the new guard in their frames. */
__attribute__((no_stack_protector, noinline)) static void regenerate_guards(void)
{
    struct change change = {.stack = __builtin_frame_address(0)};
    void *drawn = (void *)getauxval(AT_RANDOM); /* it stands above all frames */
    change.stack_end = (uintptr_t *)((uintptr_t)drawn & ~(sizeof(uintptr_t) - 1));
    if (getrandom(&change.new, sizeof change.new, 0) != sizeof change.new)
        Py_FatalError("there are no random bytes");
    memcpy(drawn, &change.new, sizeof change.new);
    change.new.stack &= ~(uintptr_t)0xff; /* no text runs over it */
    __asm__("movq %%fs:0x28, %0; movq %%fs:0x30, %1"
            : "=r"(change.old.stack), "=r"(change.old.pointer));
    (void)dl_iterate_phdr(guard_variables, &change);
    guard_again(&change, change.stack, change.stack_end);
    for (uintptr_t *at = change.stack; at < change.stack_end; at++) {
        if (*at == change.old.stack)
            *at = change.new.stack;
    }
    __asm__ volatile("movq %0, %%fs:0x28; movq %1, %%fs:0x30"
                     :
                     : "r"(change.new.stack), "r"(change.new.pointer)
                     : "memory");
}

/* --- All of it -------------------------------------------------------------------------------- */

PyObject *ahead_await_world(PyObject *module, PyObject *none)
{
    (void)module, (void)none;
    if (!is_ahead)
        Py_RETURN_FALSE;
    is_ahead = false;
    const char *obstacle = hashes_find();
    if (obstacle != NULL)
        return PyErr_Format(PyExc_RuntimeError, "a %s would keep its hash", obstacle);
    while (ask(PYTHON_AHEAD, 1, NULL, 0) != 0) {
        if (errno != EINTR)
            return PyErr_SetFromErrno(PyExc_OSError);
    }
    hashes_reseed();
    regenerate_guards();
    Py_RETURN_TRUE;
}
