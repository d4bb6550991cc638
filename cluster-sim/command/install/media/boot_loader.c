#include "cluster-sim/command/install/media/boot_loader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/install/media/boot_script.h"
#include "cluster-sim/command/install/media/partition_table.h"
#include "cluster-sim/command/install/media/workshop.h"
#include "replicate/agent/kernel_slot.h"

#define PRODUCT "the boot loader"
#define PREFIX "(,gpt2)/eidolon"

enum {
    BIOS_SECTOR_BYTES = 512,
    /* What grub-install would patch: in boot.img, the first sector of the core image, and a jump
     * over the check of the BIOS's drive number; in the core image, its second sector. */
    MBR_CORE_SECTOR = 0x5c,
    MBR_DRIVE_CHECK = 0x66,
    CORE_NEXT_SECTOR = 0x1f4,
    X86_NOP = 0x90,
    CLUSTER_BYTES = KERNEL_SLOT_BLOCK_BYTES,
    FAT_BYTES = 16 << 10, /* of each FAT, and of the root directory */
};

static enum outcome save(const struct workshop *workshop, const char *name, const void *data,
                         size_t bytes)
{
    char path[WORKSHOP_PATH_BYTES];
    const int error = file_write(workshop_path(path, workshop, name), data, bytes);
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot write %s: %s", path, strerror(error));
}

static enum outcome load(const char *path, size_t bytes_max, struct boot_loader_image *image)
{
    const int error = file_load(path, bytes_max, &image->data, &image->bytes);
    if (error != 0 || image->bytes < BIOS_SECTOR_BYTES) {
        return outcome_fail(OUTCOME_FAILED, "cannot use %s: %s; reinstall GRUB's packages", path,
                            error != 0 ? strerror(error) : "it is too short");
    }
    return OUTCOME_OK;
}

static enum outcome build_for_bios(const struct workshop *workshop, struct boot_loader *loader)
{
    static const char *const arguments[] = {
        "grub-mkimage", "-Oi386-pc",         "-p", PREFIX, "-ocore", "biosdisk",
        "vbe",          BOOT_SCRIPT_MODULES, NULL};
    const struct disk_extent partition = partition_extent(GPT_BIOS_BOOT, 0);
    const uint64_t first = partition.offset / BIOS_SECTOR_BYTES, second = first + 1;
    char path[WORKSHOP_PATH_BYTES];
    TRY(workshop_run(workshop, arguments, "core", PRODUCT));
    TRY(load(workshop_path(path, workshop, "core"), partition.bytes, &loader->core));
    TRY(load("/usr/lib/grub/i386-pc/boot.img", BIOS_SECTOR_BYTES, &loader->mbr));
    memcpy(loader->mbr.data + MBR_CORE_SECTOR, &first, sizeof first);
    memset(loader->mbr.data + MBR_DRIVE_CHECK, X86_NOP, 2);
    memcpy(loader->core.data + CORE_NEXT_SECTOR, &second, sizeof second);
    return OUTCOME_OK;
}

/* FAT16, with all clusters aligned to blocks: the kernel writes the environment as one. */
static enum outcome format_esp(const struct workshop *workshop, uint32_t sector_bytes)
{
    const struct disk_extent esp = partition_extent(GPT_ESP, 0);
    char total[16], hidden[16], cluster[16], fat[16];
    (void)snprintf(total, sizeof total, "%u", (unsigned)(esp.bytes / sector_bytes));
    (void)snprintf(hidden, sizeof hidden, "%u", (unsigned)(esp.offset / sector_bytes));
    (void)snprintf(cluster, sizeof cluster, "%u", CLUSTER_BYTES / sector_bytes);
    (void)snprintf(fat, sizeof fat, "%u", FAT_BYTES / sector_bytes);
    const char *size_code = sector_bytes == BIOS_SECTOR_BYTES ? "-S2" : "-S5";
    const char *const arguments[] = {"mformat", "-iesp", "-C", size_code, "-h64", "-s32",  "-m0xf8",
                                     "-T",      total,   "-H", hidden,    "-c",   cluster, "-R",
                                     cluster,   "-L",    fat,  "-r",      fat,    "::",    NULL};
    return workshop_run(workshop, arguments, "esp", PRODUCT);
}

static enum outcome save_script(const struct workshop *workshop, size_t module_bytes)
{
    char script[BOOT_SCRIPT_BYTES_MAX];
    const struct disk_layout layout = {
        .kernels = {partition_extent(GPT_KERNEL_0, 0), partition_extent(GPT_KERNEL_1, 0)},
        .configuration = partition_extent(GPT_CONFIGURATION, 0),
    };
    return save(workshop, "grub.cfg", script, boot_script_write(&layout, module_bytes, script));
}

/* The environment was copied last, so only unused clusters follow it. The very last is skipped:
 * mformat writes uninitialized memory there. */
static enum outcome find_environment(const uint8_t environment[CLUSTER_BYTES],
                                     struct boot_loader *loader)
{
    static const uint8_t zeros[CLUSTER_BYTES];
    for (size_t cluster = (loader->esp.bytes - 1) / CLUSTER_BYTES; cluster-- > 0;) {
        const char *content = loader->esp.data + cluster * CLUSTER_BYTES;
        if (memcmp(content, environment, CLUSTER_BYTES) == 0) {
            loader->environment_offset = cluster * CLUSTER_BYTES;
            loader->esp.bytes = (cluster + 1) * CLUSTER_BYTES;
            return OUTCOME_OK;
        }
        if (memcmp(content, zeros, CLUSTER_BYTES) != 0) {
            break;
        }
    }
    return outcome_fail(OUTCOME_FAILED, "mtools did not place GRUB's environment as expected; "
                                        "check ~/.mtoolsrc, or report this with its version");
}

static enum outcome build_esp(const struct workshop *workshop, uint32_t sector_bytes,
                              size_t module_bytes, struct boot_loader *loader)
{
    static const char *const grub[] = {"grub-mkimage", "-Ox86_64-efi",      "-p", PREFIX, "-oefi",
                                       "efi_gop",      BOOT_SCRIPT_MODULES, NULL};
    static const char environment_path[] = "::" BOOT_SCRIPT_ENVIRONMENT;
    static const char *const steps[][6] = {
        {"mmd", "-iesp", "::EFI", "::EFI/BOOT", "::eidolon"},
        {"mcopy", "-iesp", "efi", "::EFI/BOOT/BOOTX64.EFI"},
        {"mcopy", "-iesp", "grub.cfg", "::eidolon"},
        {"mcopy", "-iesp", "environment", environment_path},
    };
    char path[WORKSHOP_PATH_BYTES];
    uint8_t environment[CLUSTER_BYTES];
    kernel_slot_environment(false, environment);
    TRY(save(workshop, "environment", environment, sizeof environment));
    TRY(save_script(workshop, module_bytes));
    TRY(workshop_run(workshop, grub, "efi", PRODUCT));
    TRY(format_esp(workshop, sector_bytes));
    for (unsigned at = 0; at < sizeof steps / sizeof steps[0]; at++) {
        TRY(workshop_run(workshop, steps[at], "esp", PRODUCT));
    }
    TRY(load(workshop_path(path, workshop, "esp"), partition_extent(GPT_ESP, 0).bytes,
             &loader->esp));
    return find_environment(environment, loader);
}

enum outcome boot_loader_build(uint32_t sector_bytes, size_t module_bytes,
                               struct boot_loader *loader)
{
    struct workshop workshop;
    const char *parent = getenv("TMPDIR");
    parent = parent != NULL && parent[0] == '/' ? parent : "/tmp";
    *loader = (struct boot_loader){0};
    const int error = workshop_open(&workshop, parent);
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "cannot write to %s: %s; set TMPDIR to another directory", parent,
                            strerror(error));
    }
    enum outcome outcome = build_for_bios(&workshop, loader);
    if (outcome == OUTCOME_OK) {
        outcome = build_esp(&workshop, sector_bytes, module_bytes, loader);
    }
    workshop_close(&workshop);
    return outcome;
}

void boot_loader_free(struct boot_loader *loader)
{
    free(loader->mbr.data);
    free(loader->core.data);
    free(loader->esp.data);
}
