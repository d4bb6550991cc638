/* GRUB's script for an installed disk, which chooses a kernel slot (replicate/agent/kernel_slot.h).
 *
 * It boots the first of these that loads: the untested slot, once, if the environment asks for it;
 * the good slots, newest first; a slot whose header is unreadable; the untested slot.
 * Otherwise it reboots. */
#ifndef EIDOLON_COMMAND_BOOT_SCRIPT_H
#define EIDOLON_COMMAND_BOOT_SCRIPT_H

#include <stddef.h>

#include "include/disk/layout.h"

/* The GRUB modules that it needs, besides the firmware's disk and video drivers. */
#define BOOT_SCRIPT_MODULES                                                                  \
    "part_gpt", "fat", "normal", "loadenv", "test", "regexp", "multiboot2", "echo", "sleep", \
        "reboot", "serial", "terminal"

/* The file on the ESP whose only block is `layout->environment`. GRUB cannot write to a
 * block list. */
#define BOOT_SCRIPT_ENVIRONMENT "eidolon/grubenv"

enum { BOOT_SCRIPT_BYTES_MAX = 4096 };

/* Write the script, and return its length. It expects $root to be the ESP. It loads `module_bytes`
 * of the configuration, rounded up to 512. */
size_t boot_script_write(const struct disk_layout *layout, size_t module_bytes,
                         char text[BOOT_SCRIPT_BYTES_MAX]);

#endif
