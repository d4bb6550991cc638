/* An installer whose machine has five small disks in memory. Disk N has the serial number "N", and
 * holds N as an enum disk_holds. A disk request that no driver would accept fails a CHECK. */
#ifndef EIDOLON_TESTS_FAKE_INSTALLER_H
#define EIDOLON_TESTS_FAKE_INSTALLER_H

#include "replicate/installer/requests.h"

enum {
    FAKE_INSTALLER_DISKS = DISK_HOLDS_UNKNOWN + 1,
    FAKE_INSTALLER_DISK_BYTES = OWNER_DATA_BYTES_MAX + 4096 + 512, /* it ends within a block */
};

extern struct fake_installer {
    struct installer installer;
    struct disk_info disks[FAKE_INSTALLER_DISKS];
    uint8_t content[FAKE_INSTALLER_DISK_BYTES]; /* of whichever is open */
    const struct disk_info *open;
    unsigned accesses[FAKE_INSTALLER_DISKS];
    enum status result; /* of each open, read, write and flush */
    bool is_inert;      /* reads and writes transfer nothing */
} fake_installer;

void fake_installer_reset(void);

/* Returns the reply. */
const char *fake_installer_ask(uint32_t connection, const char *line, const void *data,
                               size_t bytes);

#endif
