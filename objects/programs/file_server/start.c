/* The server's entry point and raw system calls. The fuzzer replaces this file. */
#include <string.h>

#include "objects/programs/file_server/system.h"

_Noreturn void server_main(char *const *stack);
_Noreturn void __stack_chk_fail(void);

uintptr_t __stack_chk_guard;

__asm__(".pushsection .text._start,\"ax\",@progbits\n\t.globl _start\n_start:\n\tmovq %rsp, %rdi\n"
        "\tcall server_main\n\t.popsection");

/* On the stack: the number of arguments, then each, NULL, and the environment. */
__attribute__((no_stack_protector)) _Noreturn void server_main(char *const *stack)
{
    uintptr_t count = (uintptr_t)stack[0];
    (void)CALL(getrandom, &__stack_chk_guard, sizeof __stack_chk_guard);
    if (count == 2 && strcmp(stack[2], "files") == 0)
        files_serve();
    command_line_serve(stack + 1 + (count > 0), stack + count + 2);
}

_Noreturn void __stack_chk_fail(void)
{
    __builtin_trap();
}

int64_t system_call(int64_t number, int64_t a, int64_t b, int64_t c, int64_t d, int64_t e)
{
    register int64_t fourth __asm__("r10") = d, fifth __asm__("r8") = e;
    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(fourth), "r"(fifth)
                     : "rcx", "r11", "memory");
    return number;
}
