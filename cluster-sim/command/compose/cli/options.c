#include "cluster-sim/command/compose/cli/options.h"

const struct command_option compose_grace_option = {"--timeout", "S", .letter = 't',
                                                    .help = "seconds that a service gets to stop",
                                                    .fallback = "its stop_grace_period, or 10"};
const struct command_option compose_orphans_option = {
    "--remove-orphans", .help = "also remove the containers of services that the file lacks"};
const struct command_option compose_wait_option = {
    "--wait", .help = "return when the services are running or healthy"};
const struct command_option compose_wait_timeout_option = {
    "--wait-timeout", "S", .help = "seconds to wait for that",
    .fallback = "0: as their health checks allow"};
