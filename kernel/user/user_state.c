/* Inspects and redirects ring 3's saved registers. Portable, so tests and the simulator link it. */
#include <stdio.h>

#include "include/abi/abi.h"
#include "kernel/limits.h"
#include "kernel/trap.h"
#include "kernel/user/user.h"

unsigned user_isolation = ABI_ISOLATION_ROOTS;

bool user_is_in_own_code(const struct user_registers *registers)
{
    return registers->rip >= registers->own_first && registers->rip < registers->own_end;
}

bool user_is_foreign(const struct user_registers *registers)
{
    return registers->foreign_handler != 0 &&
           (registers->keys != 0 || (registers->isolated == 0 && !user_is_in_own_code(registers)));
}

void user_divert(struct user_registers *registers, uint64_t handler)
{
    /* The handler would take a program that has strayed there for the world's own code. */
    bool strayed = registers->keys != 0 && user_is_in_own_code(registers);
    registers->rcx = strayed ? 0 : registers->rip;
    registers->r11 = registers->rflags;
    registers->rip = handler;
    registers->rflags = 0;
    registers->keys = 0;
}

void user_describe_fault(const struct user_registers *registers, const struct user_exit *exit,
                         char *reason)
{
    static const char *const names[] = {
        [0] = "division error",
        [1] = "debug trap",
        [3] = "breakpoint",
        [4] = "overflow",
        [5] = "bound exceeded",
        [6] = "invalid instruction",
        [13] = "forbidden instruction or address",
        [16] = "floating-point error",
        [17] = "misaligned access",
        [19] = "SIMD floating-point error",
    };
    const char *name = exit->vector < sizeof names / sizeof names[0] ? names[exit->vector] : NULL;
    if (exit->vector == TRAP_VECTOR_PAGE_FAULT) {
        const char *access = (exit->error & FAULT_FETCH) != 0   ? "execution"
                             : (exit->error & FAULT_WRITE) != 0 ? "write"
                                                                : "read";
        snprintf(reason, FAULT_REASON_BYTES_MAX,
                 "the world faulted: %s of address 0x%lx outside its memory, at instruction 0x%lx",
                 access, exit->address, registers->rip);
    } else {
        snprintf(reason, FAULT_REASON_BYTES_MAX,
                 "the world faulted: %s (exception %lu) at instruction 0x%lx",
                 name != NULL ? name : "unexpected exception", exit->vector, registers->rip);
    }
}
