/* Executes the installer's requests (include/agent/installer.h). Called by kernel/installer/.
 *
 * A disk that holds data is neither read nor written unless the connection has named it for
 * erasure. No node runs beside the installer, so disk I/O blocks. */
#ifndef EIDOLON_REPLICATE_INSTALLER_REQUESTS_H
#define EIDOLON_REPLICATE_INSTALLER_REQUESTS_H

#include "crypto/owner_server.h"
#include "include/agent/installer.h"

struct installer_platform {
    uint64_t memory_bytes, cpu_features;
    const char *cpu_lacks; /* as lacks_for_programs in struct machine */
    bool has_cpu_v3;

    /* As in drivers/disk/disk_select.h, and the raw requests of drivers/disk/disk.h. */
    unsigned (*list)(struct disk_info *disks, unsigned capacity);
    enum status (*open)(const struct disk_info *disk);
    enum status (*read)(uint64_t offset, void *buffer, size_t bytes);
    enum status (*write)(uint64_t offset, const void *buffer, size_t bytes);
    enum status (*flush)(void);
};

/* Zero it, and set `platform`. Its memory must be fit for disk requests. */
struct installer {
    _Alignas(MACHINE_BLOCK_BYTES) uint8_t buffer[OWNER_DATA_BYTES_MAX];
    struct installer_platform platform;
    struct disk_info disks[INSTALLER_DISKS_MAX];
    const struct disk_info *disk; /* the open one, or NULL */
    uint32_t connection;          /* that opened it */
    bool wants_reboot;
    char reply[OWNER_ANSWER_BYTES_MAX + 1];
};

/* Returns the reply, which is valid until the next call. */
const char *installer_execute(struct installer *installer, const struct owner_request *request);

/* Call this before anything else lists or opens disks. */
void installer_close_disk(struct installer *installer);

#endif
