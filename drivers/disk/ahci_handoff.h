/* Takes an AHCI controller from the firmware (AHCI 1.3.1, 10.6.3). The firmware may have commands
 * to finish, so drivers/pci.c calls this before it stops the controller's DMA. */
#ifndef EIDOLON_DRIVERS_DISK_AHCI_HANDOFF_H
#define EIDOLON_DRIVERS_DISK_AHCI_HANDOFF_H

#include "drivers/pci.h"

enum { PCI_CLASS_AHCI = 0x010601, AHCI_WINDOW = 5 };

/* The controller must decode memory accesses. Waits at most three seconds; then it warns, and the
 * controller counts as taken. Further calls do nothing. */
void ahci_handoff(struct pci_function *controller);

#endif
