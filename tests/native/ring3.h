/* Ring 3 (kernel/user/user.S, kernel/trap.S). A return from a signal enters it, and each trap is a
 * signal: Linux's syscall user dispatch turns `syscall` outside this program into SIGSYS. */
#ifndef EIDOLON_TESTS_NATIVE_RING3_H
#define EIDOLON_TESTS_NATIVE_RING3_H

#include <stdint.h>

/* Before the first carrier starts. `hwcap2` is AT_HWCAP2 of getauxval(3). Fails, and says what the
 * machine "lacks", if it cannot run ring 3. */
void ring3_create(uint64_t hwcap2);

/* In each carrier: from now on `cpuid` and the world's `syscall` trap. */
void ring3_prepare_process(void);

/* CR2. */
uint64_t ring3_fault_address(void);

#endif
