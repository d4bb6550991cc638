/* The installer: what the kernel runs in place of a node when it boots from a generic image. It
 * shows an address and a code, and serves include/agent/installer.h. */
#ifndef EIDOLON_KERNEL_INSTALLER_H
#define EIDOLON_KERNEL_INSTALLER_H

#include <stdbool.h>

/* Is the loader's first module INSTALLER_MODULE? After boot_info_read. */
bool installer_is_requested(void);

/* After pci_start. */
_Noreturn void installer_run(void);

#endif
