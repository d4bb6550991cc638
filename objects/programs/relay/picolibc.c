/* What the world's libsodium expects of picolibc, against which it was compiled. */
#include "include/check.h"

/* Written only for invalid arguments, and never read. */
int picolibc_errno __asm__("errno");

_Noreturn void __assert_func(const char *file, int line, const char *function, const char *claim);

_Noreturn void __assert_func(const char *file, int line, const char *function, const char *claim)
{
    (void)function;
    check_failed(file, line, claim);
}
