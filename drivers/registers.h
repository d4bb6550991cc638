/* 32-bit MMIO access to a PCI BAR (pci.h), like Linux's readl and writel. Not inline, so that tests
 * can emulate the device. The driver checks the BAR's size. */
#ifndef EIDOLON_DRIVERS_REGISTERS_H
#define EIDOLON_DRIVERS_REGISTERS_H

#include <stdint.h>

uint32_t register_read(volatile uint8_t *window, unsigned offset);
void register_write(volatile uint8_t *window, unsigned offset, uint32_t value);

#endif
