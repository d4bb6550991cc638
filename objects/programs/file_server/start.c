/* What ties the server to Linux: its beginning, and its calls. The fuzzer stands in for this file. */
#include <string.h>

#include "objects/programs/file_server/system.h"

_Noreturn void server_main(const char *const *stack);
_Noreturn void __stack_chk_fail(void);

uintptr_t __stack_chk_guard;

__asm__(".pushsection .text._start,\"ax\",@progbits\n\t.globl _start\n_start:\n\tmovq %rsp, %rdi\n"
        "\tcall server_main\n\t.popsection");

/* On the stack: the number of arguments, then each. */
__attribute__((no_stack_protector)) _Noreturn void server_main(const char *const *stack)
{
    static const char usage[] = "usage: file-server sftp|files\n";
    const char *protocol = (uintptr_t)stack[0] == 2 ? stack[2] : "";
    (void)CALL(getrandom, &__stack_chk_guard, sizeof __stack_chk_guard);
    if (strcmp(protocol, "sftp") == 0)
        sftp_serve();
    if (strcmp(protocol, "files") == 0)
        files_serve();
    (void)system_write(2, usage, sizeof usage - 1);
    system_exit(2);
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
