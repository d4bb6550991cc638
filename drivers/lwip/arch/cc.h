/* What lwIP needs to know of the compiler and of the kernel around it. Read by lwIP's arch.h, in kernel code only. */
#ifndef DRIVERS_LWIP_ARCH_CC_H
#define DRIVERS_LWIP_ARCH_CC_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "../../../include/inet_sum.h"

#ifndef SSIZE_MAX
#define SSIZE_MAX LONG_MAX
#endif

#define BYTE_ORDER LITTLE_ENDIAN
#define LWIP_NO_UNISTD_H 1

/* Stops the node with file and line, like CHECK. */
_Noreturn void lwip_assert_failed(const char *what, const char *file, int line);

/* Unpredictable, from the kernel's entropy: initial sequence numbers and ports come from it. */
uint32_t lwip_random(void);

#define LWIP_PLATFORM_DIAG(message)
#define LWIP_PLATFORM_ASSERT(what) lwip_assert_failed(what, __FILE__, __LINE__)
#define LWIP_CHKSUM inet_sum
#define LWIP_RAND() lwip_random()

#endif
