/* How a node gets onto its machine: options of `deploy`, `node add` and `node replace`. */
#ifndef EIDOLON_COMMAND_INSTALL_OPTIONS_H
#define EIDOLON_COMMAND_INSTALL_OPTIONS_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/state/cluster.h"

extern const struct command_option install_bridge_option, install_code_option,
    install_address_option, install_disk_option, install_erase_option;

struct install_options {
    const char *bridge;                        /* of a host; br0 unless it was given */
    const char *code, *address, *disk, *erase; /* of a bare machine; NULL: not given */
    bool force;
};

/* The command must have all five options. Leaves `force` false. USAGE: reported. */
MUST_CHECK enum outcome install_options_parse(const struct arguments *arguments,
                                              unsigned host_count, struct install_options *out);

#endif
