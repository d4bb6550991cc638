/* Packs files with GRUB for BIOS and UEFI: as an ISO, or as a directory for a TFTP server.
 * The target appears atomically. */
#ifndef EIDOLON_COMMAND_MEDIA_BOOT_MEDIUM_H
#define EIDOLON_COMMAND_MEDIA_BOOT_MEDIUM_H

#include <stdbool.h>
#include <stddef.h>

#include "cluster-sim/command/base/outcome.h"

/* How every script begins. No menu is shown: some firmware types what arrives at any serial port,
 * such as the command's requests to a node's management port. */
#define BOOT_MEDIUM_PREAMBLE                                                      \
    "set timeout_style=hidden\n"                                                  \
    "if [ \"$grub_platform\" = efi ]; then insmod efi_gop; else insmod vbe; fi\n" \
    "if serial --unit=0 --speed=115200; then\n"                                   \
    "    terminal_input console serial\n"                                         \
    "    terminal_output console serial\n"                                        \
    "fi\n"

struct boot_medium {
    const char *target; /* absolute, without a final slash */
    const char *shown;  /* as the user wrote it */
    bool is_netboot;    /* a new directory; otherwise an ISO, which replaces a file */
    bool is_public;     /* it has no keys, so everybody may read it */
    const char *script;
    /* These are in /boot of an ISO, and in $prefix of a directory. */
    const char *kernel; /* the path of what becomes kernel.elf */
    struct {
        const char *name; /* NULL: none */
        const void *data;
        size_t bytes;
    } modules[2];
};

/* FAILED: reported; nothing is left behind. */
MUST_CHECK enum outcome boot_medium_write(const struct boot_medium *medium);

/* Set script and modules to those of the installer (include/agent/installer.h). That script boots
 * an installed disk if there is one, unless Tab is pressed. */
void boot_medium_set_installer(struct boot_medium *medium);

#endif
