/* What is typed on a host: `eidolon node run|install|uninstall`. */
#ifndef EIDOLON_COMMAND_NODE_COMMAND_H
#define EIDOLON_COMMAND_NODE_COMMAND_H

#include "cluster-sim/command/base/arguments.h"

enum outcome node_command_run(const struct arguments *arguments);
enum outcome node_command_install(const struct arguments *arguments);
enum outcome node_command_uninstall(const struct arguments *arguments);

#endif
