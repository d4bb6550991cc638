#include "cluster-sim/command/install/media/boot_medium.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/install/media/boot_script.h"
#include "cluster-sim/command/install/media/workshop.h"
#include "include/agent/installer.h"
#include "replicate/agent/kernel_slot.h"

/* The installer's script runs that of an installed disk. */
#define MODULES BOOT_SCRIPT_MODULES, "search", "configfile"

#define INSTALLER_SCRIPT(directory)                                                         \
    BOOT_MEDIUM_PREAMBLE                                                                    \
    "set timeout=0\n"                                                                       \
    "echo 'Eidolon: looking for an installed node'\n"                                       \
    "search --no-floppy --file --set=installed /eidolon/grub.cfg\n"                         \
    "clear\n" /* its errors about file systems that it cannot load */                       \
    "if [ -n \"$installed\" ]; then\n"                                                      \
    "    set timeout=5\n"                                                                   \
    "    echo 'The installed node starts in 5 seconds. For the installer, press Tab now'\n" \
    "    menuentry 'installed node' {\n"                                                    \
    "        set root=$installed\n"                                                         \
    "        configfile /eidolon/grub.cfg\n"                                                \
    "    }\n"                                                                               \
    "else\n"                                                                                \
    "    echo 'No node is installed; starting the installer'\n"                             \
    "fi\n"                                                                                  \
    "menuentry 'installer' --hotkey=tab {\n"                                                \
    "    multiboot2 " directory "/kernel.elf\n"                                             \
    "    module2 " directory "/installer\n"                                                 \
    "}\n"

void boot_medium_set_installer(struct boot_medium *medium)
{
    medium->is_public = true;
    medium->script = medium->is_netboot ? INSTALLER_SCRIPT("$prefix") : INSTALLER_SCRIPT("/boot");
    medium->modules[0].name = "installer";
    medium->modules[0].data = INSTALLER_MODULE;
    medium->modules[0].bytes = strlen(INSTALLER_MODULE);
}

static enum outcome report(const struct boot_medium *medium, int error)
{
    if (medium->is_netboot && (error == EEXIST || error == ENOTEMPTY || error == ENOTDIR) &&
        access(medium->target, F_OK) == 0) {
        return outcome_fail(OUTCOME_FAILED, "%s exists already; remove it, or name a new directory",
                            medium->shown);
    }
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot write %s: %s; nothing was left behind",
                                     medium->shown, strerror(error));
}

/* Set the mode of a file or directory, and make it durable. Returns 0 or an errno value. */
static int settle(const char *path, mode_t mode)
{
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    const int error = file >= 0 && fchmod(file, mode) == 0 && fsync(file) == 0 ? 0 : errno;
    if (file >= 0) {
        close(file);
    }
    return error;
}

/* --- The content, in tree/boot --- */

static int add_file(const struct workshop *workshop, const struct boot_medium *medium,
                    const char *name, const void *data, size_t bytes)
{
    char path[WORKSHOP_PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/tree/boot/%s", workshop->path, name);
    const int error = file_write(path, data, bytes);
    return error == 0 && medium->is_public ? settle(path, 0644) : error;
}

static enum outcome add_kernel(const struct workshop *workshop, const struct boot_medium *medium)
{
    char *kernel;
    size_t bytes;
    int error = file_load(medium->kernel, COMMAND_KERNEL_BYTES_MAX, &kernel, &bytes);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read the kernel %s: %s", medium->kernel,
                            strerror(error));
    }
    /* Or GRUB would load the debug sections too, which are most of the file. */
    if (medium->is_public && bytes >= KERNEL_SECTION_COUNT_OFFSET + sizeof(uint16_t)) {
        memset(kernel + KERNEL_SECTION_COUNT_OFFSET, 0, sizeof(uint16_t));
    }
    error = add_file(workshop, medium, "kernel.elf", kernel, bytes);
    free(kernel);
    return report(medium, error);
}

static enum outcome fill(const struct workshop *workshop, const struct boot_medium *medium)
{
    char path[WORKSHOP_PATH_BYTES];
    if (mkdir(workshop_path(path, workshop, "tree"), 0700) != 0 ||
        mkdir(workshop_path(path, workshop, "tree/boot"), 0700) != 0 ||
        (!medium->is_netboot &&
         mkdir(workshop_path(path, workshop, "tree/boot/grub"), 0700) != 0)) {
        return report(medium, errno);
    }
    int error = add_file(workshop, medium, medium->is_netboot ? "grub.cfg" : "grub/grub.cfg",
                         medium->script, strlen(medium->script));
    for (unsigned at = 0; at < sizeof medium->modules / sizeof medium->modules[0]; at++) {
        if (error == 0 && medium->modules[at].name != NULL) {
            error = add_file(workshop, medium, medium->modules[at].name, medium->modules[at].data,
                             medium->modules[at].bytes);
        }
    }
    TRY(report(medium, error));
    return add_kernel(workshop, medium);
}

/* --- GRUB --- */

static enum outcome put_in_place(const struct workshop *workshop, const struct boot_medium *medium,
                                 const char *name, mode_t mode)
{
    char path[WORKSHOP_PATH_BYTES];
    TRY(report(medium, settle(workshop_path(path, workshop, name), mode)));
    return report(medium,
                  rename(path, medium->target) == 0 ? file_keep_name(medium->target) : errno);
}

static enum outcome make_iso(const struct workshop *workshop, const struct boot_medium *medium)
{
    static const char *const needed[] = {MODULES};
    /* Its start by UEFI asks for every kind of partition table. */
    char modules[1024] = "--install-modules=iso9660 all_video part_acorn part_amiga part_apple "
                         "part_bsd part_dfly part_dvh part_msdos part_plan part_sun part_sunpc";
    for (unsigned at = 0; at < sizeof needed / sizeof needed[0]; at++) {
        const size_t used = strlen(modules);
        (void)snprintf(modules + used, sizeof modules - used, " %s", needed[at]);
    }
    const char *const maker[] = {
        "grub-mkrescue", "--locales=", "--themes=", "--fonts=", modules, "-o",
        "made.iso",      "tree",       NULL};
    TRY(workshop_run(workshop, maker, "made.iso", "the ISO"));
    return put_in_place(workshop, medium, "made.iso", medium->is_public ? 0644 : 0600);
}

/* With an empty prefix, GRUB uses the directory from which it was loaded. */
static enum outcome make_netboot(const struct workshop *workshop, const struct boot_medium *medium)
{
    static const char *const bios[] = {"grub-mkimage",  "-o",        "tree/boot/bios.0",
                                       "-Oi386-pc-pxe", "--prefix=", "pxe",
                                       "tftp",          "biosdisk",  "vbe",
                                       MODULES,         NULL};
    static const char *const uefi[] = {"grub-mkimage",
                                       "-o",
                                       "tree/boot/uefi.efi",
                                       "-Ox86_64-efi",
                                       "--prefix=",
                                       "efinet",
                                       "tftp",
                                       "efi_gop",
                                       MODULES,
                                       NULL};
    const char *const *const makers[] = {bios, uefi};
    char path[WORKSHOP_PATH_BYTES];
    for (unsigned at = 0; at < sizeof makers / sizeof makers[0]; at++) {
        const char *output = makers[at][2];
        TRY(workshop_run(workshop, makers[at], output, "the boot loader"));
        TRY(report(medium, settle(workshop_path(path, workshop, output), 0644)));
    }
    return put_in_place(workshop, medium, "tree/boot", 0755);
}

enum outcome boot_medium_write(const struct boot_medium *medium)
{
    static const char *const iso_tools[] = {"grub-mkrescue", "xorriso", "mformat", NULL};
    static const char *const netboot_tools[] = {"grub-mkimage", NULL};
    struct workshop workshop;
    char parent[PATH_MAX];
    TRY(medium->is_netboot ? workshop_check_tools(netboot_tools, "a PXE directory")
                           : workshop_check_tools(iso_tools, "an ISO"));
    text_copy(parent, sizeof parent, medium->target);
    *strrchr(parent, '/') = '\0';
    TRY(report(medium, workshop_open(&workshop, parent)));
    enum outcome outcome = fill(&workshop, medium);
    if (outcome == OUTCOME_OK) {
        outcome =
            medium->is_netboot ? make_netboot(&workshop, medium) : make_iso(&workshop, medium);
    }
    workshop_close(&workshop);
    return outcome;
}
