#include "cluster-sim/command/install/media/boot_script.h"

#include <inttypes.h>
#include <stdio.h>

#include "replicate/agent/kernel_slot.h"

/* The unit of GRUB's block lists, whatever the disk's sector size. */
enum { SECTOR_BYTES = 512 };

/* Values get a prefix in comparisons, so that damaged ones cannot pass for operators. */
static const char logic[] =
    "if serial --unit=0 --speed=115200; then terminal_output console serial; fi\n"
    "regexp --set=disk '^([^,]*)' \"$root\"\n"
    "function read_slot {\n"
    "    set header=$header0; set kernel=$kernel0\n"
    "    if [ $1 = 1 ]; then set header=$header1; set kernel=$kernel1; fi\n"
    "    set state=lost; set generation=0; set hash=\n"
    "    load_env -f ($disk)$header state generation hash\n"
    "}\n"
    "function boot_first {\n"
    "    for slot in $order; do\n"
    "        read_slot $slot\n"
    "        if [ \"x$state\" = x$1 ]; then\n"
    "            echo \"Eidolon: kernel slot $slot ($state)\"\n"
    "            if multiboot2 ($disk)$kernel slot=$slot state=$state \\\n"
    "                    \"generation=$generation\" \"hash=$hash\" \"failed=$failed\"; then\n"
    "                if module2 ($disk)$module; then boot; fi\n"
    "            fi\n"
    "            set failed=\"$hash\"\n"
    "        fi\n"
    "    done\n"
    "}\n"
    "set failed=; set trial=none; set order='0 1'\n"
    "read_slot 0; set generation0=\"$generation\"; read_slot 1\n"
    "if [ \"x$generation\" '>' \"x$generation0\" ]; then set order='1 0'; fi\n"
    "load_env -f /" BOOT_SCRIPT_ENVIRONMENT " trial\n"
    "if [ \"x$trial\" = xnext ]; then\n"
    "    set trial=used\n"
    "    save_env -f /" BOOT_SCRIPT_ENVIRONMENT " trial\n"
    /* Read it back: if the firmware cannot write, a hanging kernel would be tried for ever. */
    "    set trial=next\n"
    "    load_env -f /" BOOT_SCRIPT_ENVIRONMENT " trial\n"
    "    if [ \"x$trial\" = xused ]; then boot_first test; fi\n"
    "fi\n"
    "for slot in $order; do\n"
    "    read_slot $slot\n"
    "    if [ \"x$state\" = xtest -a \"x$trial\" != xnone ]; then set failed=\"$hash\"; fi\n"
    "done\n"
    "boot_first good\n"
    "boot_first lost\n"
    "boot_first test\n"
    "echo 'Eidolon: no kernel on this disk can be loaded; install the node again'\n"
    "sleep 30\n"
    "reboot\n";

_Static_assert(sizeof logic + 512 < BOOT_SCRIPT_BYTES_MAX, "room for the five block lists");

size_t boot_script_write(const struct disk_layout *layout, size_t module_bytes,
                         char text[BOOT_SCRIPT_BYTES_MAX])
{
    size_t used = 0;
    for (unsigned slot = 0; slot < DISK_KERNEL_SLOTS; slot++) {
        const uint64_t start = layout->kernels[slot].offset / SECTOR_BYTES;
        used += (size_t)snprintf(text + used, BOOT_SCRIPT_BYTES_MAX - used,
                                 "set header%u=%" PRIu64 "+1\nset kernel%u=%" PRIu64 "+%d\n", slot,
                                 start, slot, start + KERNEL_SLOT_BLOCK_BYTES / SECTOR_BYTES,
                                 KERNEL_SLOT_FILE_BYTES_MAX / SECTOR_BYTES);
    }
    return used + (size_t)snprintf(text + used, BOOT_SCRIPT_BYTES_MAX - used,
                                   "set module=%" PRIu64 "+%zu\n%s",
                                   layout->configuration.offset / SECTOR_BYTES,
                                   (module_bytes + SECTOR_BYTES - 1) / SECTOR_BYTES, logic);
}
