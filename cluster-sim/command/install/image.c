/* `eidolon image`: writes a boot medium (install/media/boot_medium.h). It is either one node's,
 * with its current kernel and the cluster's keys, or the installer's, without keys. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/first_start.h"
#include "cluster-sim/command/cluster/output.h"
#include "cluster-sim/command/install/media/boot_medium.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/metal_module.h"

static const struct command_option iso_option = {
    "--iso", "FILE", .help = "the ISO to write (required without --netboot)"};
static const struct command_option generic_option = {
    "--generic", .help = "write the installer, which has no keys; takes no DIR or NODE"};
static const struct command_option netboot_option = {
    "--netboot", "FOLDER", .help = "write the installer to this new directory, for PXE",
    .fallback = "write an ISO"};

enum { FIRST_START_WAIT_S = 5, SCRIPT_BYTES_MAX = 2048 };

static enum outcome refuse_form(void)
{
    return outcome_fail(OUTCOME_USAGE, "image takes one of `--generic --iso FILE`, `--netboot "
                                       "FOLDER` and `DIR NODE --iso FILE`");
}

/* Makes medium->shown absolute in `target`. Of `cluster`, only `caller` is used. */
static enum outcome set_target(const struct cluster *cluster, struct boot_medium *medium,
                               char target[PATH_MAX])
{
    struct stat about;
    if (medium->shown[0] == '\0' || !cluster_resolve(cluster, medium->shown, target)) {
        return outcome_fail(OUTCOME_USAGE, "the name after %s is empty or too long",
                            medium->is_netboot ? "--netboot" : "--iso");
    }
    for (size_t end = strlen(target); medium->is_netboot && end > 1 && target[end - 1] == '/';) {
        target[--end] = '\0';
    }
    medium->target = target;
    /* Renaming onto a stick's device would remove the device, and write nothing to the stick. */
    if (!medium->is_netboot && stat(target, &about) == 0 && !S_ISREG(about.st_mode)) {
        return outcome_fail(OUTCOME_USAGE,
                            "%s is not a regular file; name one, and write it to a stick "
                            "afterwards, as with: dd if=FILE of=DEVICE bs=4M",
                            medium->shown);
    }
    return output_check(target);
}

static enum outcome write_installer(const struct arguments *arguments)
{
    static struct cluster place;
    char target[PATH_MAX], kernel[PATH_MAX];
    const char *iso = arguments_option(arguments, &iso_option);
    const char *netboot = arguments_option(arguments, &netboot_option);
    if (iso != NULL ? netboot != NULL || !arguments_has(arguments, &generic_option)
                    : netboot == NULL) {
        return refuse_form();
    }
    struct boot_medium medium = {
        .shown = iso != NULL ? iso : netboot, .is_netboot = iso == NULL, .kernel = kernel};
    if (medium.shown[0] != '/' && getcwd(place.caller, sizeof place.caller) == NULL) {
        return outcome_fail(OUTCOME_FAILED, "the working directory is gone; give an absolute path");
    }
    TRY(set_target(&place, &medium, target));
    TRY(own_file_find(OWN_FILE_KERNEL, kernel));
    boot_medium_set_installer(&medium);
    TRY(boot_medium_write(&medium));
    progress("%s boots the installer by BIOS and by UEFI; it holds no keys", medium.shown);
    if (medium.is_netboot) {
        progress("serve it by TFTP; the boot files are bios.0 and uefi.efi "
                 "(see docs/bare-metal.md)");
    }
    return OUTCOME_OK;
}

static void write_node_script(unsigned node, bool has_first, char text[SCRIPT_BYTES_MAX])
{
    const int bytes = snprintf(text, SCRIPT_BYTES_MAX,
                               BOOT_MEDIUM_PREAMBLE "set timeout=%d\n"
                                                    "echo 'Eidolon: node %u'\n"
                                                    "menuentry 'node %u' {\n"
                                                    "    multiboot2 /boot/kernel.elf\n"
                                                    "    module2 /boot/node.conf\n"
                                                    "}\n",
                               has_first ? FIRST_START_WAIT_S : 0, node, node);
    if (has_first) {
        (void)snprintf(text + bytes, SCRIPT_BYTES_MAX - (size_t)bytes,
                       "echo 'It starts in %d seconds.'\n"
                       "echo 'FIRST START of the cluster, with a blank disk: press Tab now'\n"
                       "menuentry 'node %u, first start' --hotkey=tab {\n"
                       "    multiboot2 /boot/kernel.elf\n"
                       "    module2 /boot/node.conf\n"
                       "    module2 /boot/first\n"
                       "}\n",
                       FIRST_START_WAIT_S, node);
    }
}

static enum outcome write_node(struct cluster *cluster, const struct arguments *arguments)
{
    char target[PATH_MAX], kernel[PATH_MAX], script[SCRIPT_BYTES_MAX];
    struct metal_module module;
    struct boot_first first;
    unsigned node;
    if (arguments->word_count != 2 || !arguments_has(arguments, &iso_option) ||
        arguments_has(arguments, &generic_option) || arguments_has(arguments, &netboot_option)) {
        return refuse_form();
    }
    TRY(cluster_parse_node(cluster, arguments_word(arguments, 1), &node));
    const bool has_first = first_start_read(cluster, node, &first);
    write_node_script(node, has_first, script);
    struct boot_medium medium = {
        .shown = arguments_option(arguments, &iso_option),
        .script = script,
        .kernel = kernel,
        .modules = {{"node.conf", module.data, 0},
                    {has_first ? "first" : NULL, &first, sizeof first}},
    };
    TRY(set_target(cluster, &medium, target));
    TRY(kernel_choose(cluster, node, kernel)); /* the node's own kernel.elf stays as it is */
    TRY(metal_module_make(cluster, node, &module));
    medium.modules[0].bytes = module.bytes;
    const enum outcome outcome = boot_medium_write(&medium);
    explicit_bzero(&module.content, sizeof module.content);
    TRY(outcome);
    progress("%s boots node %u by BIOS and by UEFI; it holds the cluster's keys", medium.shown,
             node);
    if (!module.has_agent) {
        progress("it has no built-in agent, so commands cannot reach the node over the network: %s",
                 module.why_no_agent);
    }
    progress("warning: in a virtual machine boot it with KVM: the emulation of any QEMU but "
             "Eidolon's " QEMU_DEFECT);
    return OUTCOME_OK;
}

const struct command cmd_image = {
    .name = "image",
    .form = "[DIR] [NODE] [OPTIONS]",
    .summary = "write a boot image of the installer, or of a node",
    .details = "It boots by BIOS or UEFI, from a disc, a USB stick or the network. The installer "
               "shows a code for `deploy --code`. With DIR and NODE, the ISO runs that node "
               "instead, and contains the cluster's keys.",
    .options = {&iso_option, &generic_option, &netboot_option},
    .example = "image --generic --iso eidolon.iso",
    .refresh = REFRESH_ALWAYS,
    .alone = write_installer,
    .with = write_node,
};
