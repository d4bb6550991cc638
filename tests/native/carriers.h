/* The processes that run the kernel and ring 3. They share the kernel's data, its stack and all
 * descriptors, and one runs at a time. Each keeps the TLB of one address space, so that a switch
 * between programs maps nothing again. With more spaces than carriers it is only slower. */
#ifndef EIDOLON_TESTS_NATIVE_CARRIERS_H
#define EIDOLON_TESTS_NATIVE_CARRIERS_H

#include <stdint.h>

/* The exit status of a carrier that ends the boot on purpose. */
enum { CARRIER_EXIT_POWER_OFF = 0, CARRIER_EXIT_RESET = 2 };

/* In the first process: start them, and kernel_main in one. They end when the caller does. */
void carriers_start(void);

/* In the first process: wait for the one that has ended, and end the others. Returns its status,
 * as wait(2). */
int carriers_end(void);

/* Return in the carrier of `space`, which is not 0. */
void carriers_switch(uint64_t space);

#endif
