/* Included before each source of the world that is compiled for the host (hosted.mk).
 *
 * The sources are unchanged. The instructions that would reach the host's kernel or change its
 * thread pointer or floating-point modes become assembler macros, so no `syscall` instruction is
 * left in them. */
#ifndef TESTS_FUZZ_HOSTED_SEAMS_H
#define TESTS_FUZZ_HOSTED_SEAMS_H

#include "include/abi/abi.h"
#include "objects/core/limits.h"
#include "tests/fuzz/hosted/places.h"

#undef ABI_OWN_END
#define ABI_OWN_END HOSTED_PROGRAMS_FIRST

/* AddressSanitizer makes frames larger, and writes its report on the same stack. */
#undef THREAD_PROGRAM_STACK_BYTES
#define THREAD_PROGRAM_STACK_BYTES THREAD_SESSION_STACK_BYTES

__asm__(".macro syscall\n call hosted_syscall\n.endm\n"
        ".macro wrfsbase from\n movq \\from, hosted_bases(%rip)\n.endm\n"
        ".macro wrgsbase from\n movq \\from, hosted_bases+8(%rip)\n.endm\n"
        ".macro rdfsbase to\n movq hosted_bases(%rip), \\to\n.endm\n"
        ".macro rdgsbase to\n movq hosted_bases+8(%rip), \\to\n.endm\n"
        ".macro fldcw from\n.endm\n"
        ".macro ldmxcsr from\n.endm\n");

#undef __unused /* the C library's macro is a member's name in <asm/stat.h> */

#endif
