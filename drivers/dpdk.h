/* What Intel's base code (dpdk.mk) needs of DPDK's runtime and of PCI. */
#ifndef EIDOLON_DRIVERS_DPDK_H
#define EIDOLON_DRIVERS_DPDK_H

#include <stdbool.h>
#include <stdint.h>

#include "drivers/registers.h"

#define RTE_LOG(...) ((void)0)
#define rte_compiler_barrier() __atomic_signal_fence(__ATOMIC_SEQ_CST)
#define rte_cpu_to_le_16(value) (value)
#define rte_cpu_to_le_32(value) (value)
#define rte_le_to_cpu_16(value) (value)
#define rte_le_to_cpu_32(value) (value)
#define rte_read16(address) (*(volatile uint16_t *)(address))
#define rte_write16(value, address) (*(volatile uint16_t *)(address) = (value))
#define rte_read32(address) register_read((volatile uint8_t *)(address), 0)
#define rte_write32(value, address) register_write((volatile uint8_t *)(address), 0, value)
#define rte_delay_us dpdk_delay_us
#define rte_delay_us_sleep dpdk_delay_us

struct pci_function;

/* Busy-wait. */
void dpdk_delay_us(unsigned delay_us);

/* Read configuration space at an even offset. */
uint16_t dpdk_read_config(const struct pci_function *function, unsigned offset);

/* Access a register of the PCI Express capability. False: the function has no such register. */
bool dpdk_read_express(const struct pci_function *function, unsigned offset, uint16_t *value);
bool dpdk_write_express(struct pci_function *function, unsigned offset, uint16_t value);

#endif
