/* The commands that run on a host: `eidolon node run|install|uninstall`. */
#ifndef EIDOLON_COMMAND_NODE_COMMAND_H
#define EIDOLON_COMMAND_NODE_COMMAND_H

#include "cluster-sim/command/base/arguments.h"

extern const struct command_option install_force_option;

#endif
