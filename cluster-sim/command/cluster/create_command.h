/* `eidolon create`: its options, some of which `restore` shares. */
#ifndef EIDOLON_COMMAND_CLUSTER_CREATE_COMMAND_H
#define EIDOLON_COMMAND_CLUSTER_CREATE_COMMAND_H

#include "cluster-sim/command/base/arguments.h"
#include "cluster-sim/command/nodes/create.h"

/* The options that say where the nodes run: `--hosts`, `--accel` and the network's. USAGE:
 * reported. */
MUST_CHECK enum outcome create_take_place(const struct arguments *arguments,
                                          struct create_options *options);

/* Explain the choice of KVM or emulation if `outcome`, which is returned, is OK. Hosts explain
 * their own choice when their nodes are installed. */
MUST_CHECK enum outcome create_explain_place(enum outcome outcome,
                                             const struct create_options *place);

/* Where the nodes run. */
extern const struct command_option accel_option, hosts_option, witness_option, world_address_option,
    gateway_option, resolver_option, vlan_option, mtu_option, node_macs_only_option,
    agent_port_option;
#define PLACE_OPTIONS                                                                      \
    &accel_option, &hosts_option, &witness_option, &world_address_option, &gateway_option, \
        &resolver_option, &vlan_option, &mtu_option, &node_macs_only_option, &agent_port_option

extern const struct command cmd_create;

#endif
