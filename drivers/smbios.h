/* The names of the machine, its board and its firmware, from SMBIOS (DMTF DSP0134). For the
 * self-check. Serial numbers, asset tags and the UUID are never copied. */
#ifndef EIDOLON_DRIVERS_SMBIOS_H
#define EIDOLON_DRIVERS_SMBIOS_H

#include <stdint.h>

enum { SMBIOS_NAME_BYTES = 96 };

/* Terminated, but otherwise untrusted. Empty: unknown. */
struct smbios_names {
    char firmware[SMBIOS_NAME_BYTES], system[SMBIOS_NAME_BYTES], board[SMBIOS_NAME_BYTES];
};

/* `efi_system_table` is physical; with 0, the BIOS area is searched. During boot only. */
void smbios_read(uint64_t efi_system_table, struct smbios_names *names);

#endif
