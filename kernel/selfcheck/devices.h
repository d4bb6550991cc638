/* Lists the PCI functions and disks for the self-check, and tests their interrupts. */
#ifndef EIDOLON_KERNEL_SELFCHECK_DEVICES_H
#define EIDOLON_KERNEL_SELFCHECK_DEVICES_H

#include "replicate/selfcheck/hardware.h"

/* Replace the three lists of *hardware. It opens each disk, and reads a block into `buffer`. The
 * NIC's interrupts are judged only if it `has_received` frames. */
void selfcheck_examine_devices(struct selfcheck_hardware *hardware, bool has_received,
                               void *buffer);

#endif
