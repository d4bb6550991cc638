/* lwIP's port to the compiler and the background process. Included by lwIP's arch.h. */
#ifndef COMMAND_LWIP_ARCH_CC_H
#define COMMAND_LWIP_ARCH_CC_H

#include <endian.h> /* BYTE_ORDER */
#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#define LWIP_NO_UNISTD_H 1
#define LWIP_DONT_PROVIDE_BYTEORDER_FUNCTIONS 1 /* the system has them */

/* Ends the background process with file and line. */
_Noreturn void stack_assert_failed(const char *what, const char *file, int line);

uint32_t stack_random(void);

/* The first sequence number of a connection: unpredictable, and higher than that of an earlier
 * one between the same ports. */
uint32_t stack_first_sequence(uint16_t local_port, uint16_t remote_port);

#define LWIP_PLATFORM_DIAG(message)
#define LWIP_PLATFORM_ASSERT(what) stack_assert_failed(what, __FILE__, __LINE__)
#define LWIP_RAND() stack_random()

#endif
