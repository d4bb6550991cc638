/* The command's connection to a machine that runs the installer (include/agent/installer.h). */
#ifndef EIDOLON_COMMAND_INSTALLER_CLIENT_H
#define EIDOLON_COMMAND_INSTALLER_CLIENT_H

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/network/owner_client.h"
#include "include/agent/installer.h"

/* The timeout of a request that waits for disks: twice that of a disk command. */
enum { INSTALLER_REQUEST_MS = 60000 };

struct installer_machine {
    uint64_t memory_bytes, cpu_features;
    char cpu_lacks[64]; /* empty: nothing */
    bool has_cpu_v3;
    unsigned disk_count;
    struct disk_info disks[INSTALLER_DISKS_MAX]; /* without `id` and `health_reason` */
};

/* USAGE: it is no code; reported. */
MUST_CHECK enum outcome installer_check_code(const char *code);

/* `code` is as the user typed it. The caller frees *client with owner_client_free. USAGE: it is no
 * code. FAILED: nothing answers, or the code is wrong. Both are reported. */
MUST_CHECK enum outcome installer_connect(const char *address, const char *code,
                                          struct owner_client **client);

/* FAILED: reported. */
MUST_CHECK enum outcome installer_describe(struct owner_client *client,
                                           struct installer_machine *machine);

#endif
