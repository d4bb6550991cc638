#include "cluster-sim/command/install/options.h"

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/hosts/check.h"

const struct command_option install_bridge_option = {
    "--bridge", "BRIDGE", .help = "the bridge on the hosts that the nodes connect to",
    .fallback = "br0"};
const struct command_option install_code_option = {
    "--code", "CODE", .help = "install on the bare machine whose screen shows this code",
    .fallback = "install over ssh"};
const struct command_option install_address_option = {
    "--address", "ADDRESS", .help = "the address on that screen", .fallback = "HOST"};
const struct command_option install_disk_option = {
    "--disk", "SERIAL", .help = "the blank disk to install on", .fallback = "the only one"};
const struct command_option install_erase_option = {
    "--erase", "SERIAL", .help = "install on this disk, and destroy the data on it",
    .fallback = "none"};

enum outcome install_options_parse(const struct arguments *arguments, unsigned host_count,
                                   struct install_options *out)
{
    const char *bridge = arguments_option(arguments, &install_bridge_option);
    *out = (struct install_options){
        .bridge = bridge != NULL ? bridge : "br0",
        .code = arguments_option(arguments, &install_code_option),
        .address = arguments_option(arguments, &install_address_option),
        .disk = arguments_option(arguments, &install_disk_option),
        .erase = arguments_option(arguments, &install_erase_option),
    };
    TRY(host_check_bridge_name(out->bridge));
    if (out->code == NULL) {
        return out->address != NULL || out->disk != NULL || out->erase != NULL
                   ? outcome_fail(OUTCOME_USAGE, "--address, --disk and --erase are for a bare "
                                                 "machine; add the --code on its screen")
                   : OUTCOME_OK;
    }
    if (bridge != NULL) {
        return outcome_fail(OUTCOME_USAGE, "a bare machine has no bridge; leave --bridge out");
    }
    return host_count == 1
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "--code installs one machine; name exactly one HOST");
}
