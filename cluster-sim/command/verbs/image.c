/* `eidolon image DIR NODE --iso FILE`: builds a node's BIOS and UEFI boot medium with GRUB.
 *
 * It holds the node's current kernel and its boot configuration, with the cluster's keys. So only
 * its owner can read the file, which is created atomically. */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/metal_module.h"
#include "cluster-sim/command/verbs/first_start.h"
#include "cluster-sim/command/verbs/output.h"

static const struct command_option iso_option = {"--iso", "FILE",
                                                 .help = "the file to write (required)"};

#define MAKER "grub-mkrescue"
#define PACKAGES "grub-common grub-pc-bin grub-efi-amd64-bin mtools xorriso"

/* What GRUB needs to boot us from a disc or a stick. Its start by UEFI asks for
 * every kind of partition table. */
static const char modules[] =
    "--install-modules=normal multiboot2 iso9660 fat all_video serial terminal echo test search "
    "part_acorn part_amiga part_apple part_bsd part_dfly part_dvh part_gpt part_msdos part_plan "
    "part_sun part_sunpc";

enum { FILES_OPEN_MAX = 16, EXIT_NOT_FOUND = 127, FIRST_START_WAIT_S = 5 };

/* A private temporary directory beside the output file. */
struct workshop {
    char path[PATH_MAX];
    const struct metal_module *module;
};

/* --- What has to be there --- */

/* Each comes from a different package; without one, GRUB silently builds an incomplete image. */
static enum outcome check_tools(void)
{
    static const char *const needed[] = {
        "/usr/lib/grub/i386-pc/multiboot2.mod",
        "/usr/lib/grub/x86_64-efi/multiboot2.mod",
    };
    static const char *const programs[] = {MAKER, "xorriso", "mformat"};
    const char *missing = NULL;
    for (unsigned at = 0; at < sizeof programs / sizeof programs[0]; at++) {
        missing = missing == NULL && !file_in_path(programs[at]) ? programs[at] : missing;
    }
    for (unsigned at = 0; at < sizeof needed / sizeof needed[0]; at++) {
        missing = missing == NULL && access(needed[at], R_OK) != 0 ? needed[at] : missing;
    }
    if (missing == NULL) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED,
                        "an ISO is made with GRUB's tools, and %s is missing here; install them "
                        "with: apt install " PACKAGES,
                        missing);
}

/* Whoever names a stick's device would lose that name, and get no stick. */
static enum outcome check_target(const char *target, const char *shown)
{
    struct stat about;
    if (stat(target, &about) == 0 && !S_ISREG(about.st_mode)) {
        return outcome_fail(OUTCOME_USAGE,
                            "%s is not a regular file; name one, and write it to a stick "
                            "afterwards, as with: dd if=FILE of=DEVICE bs=4M",
                            shown);
    }
    return output_check(target);
}

/* --- Its content --- */

/* No menu is shown and no other key counts: some firmware types for us what arrives at any serial
 * port, as the words of the command to a node's management port. */
static int write_menu(const char *path, const struct cluster *cluster, unsigned node, bool first)
{
    char text[2048];
    int bytes =
        snprintf(text, sizeof text,
                 "set timeout_style=hidden\n"
                 "set timeout=%d\n"
                 "if [ \"$grub_platform\" = efi ]; then insmod efi_gop; else insmod vbe; fi\n"
                 "if serial --unit=0 --speed=115200; then\n"
                 "    terminal_input console serial\n"
                 "    terminal_output console serial\n"
                 "fi\n"
                 "echo 'Eidolon: node %u of %u'\n"
                 "menuentry 'node %u' {\n"
                 "    multiboot2 /boot/kernel.elf\n"
                 "    module2 /boot/node.conf\n"
                 "}\n",
                 first ? FIRST_START_WAIT_S : 0, node, cluster->nodes, node);
    if (first) {
        bytes += snprintf(text + bytes, sizeof text - (size_t)bytes,
                          "echo 'It starts in %d seconds.'\n"
                          "echo 'FIRST START of the cluster, with a blank disk: press Tab now'\n"
                          "menuentry 'node %u, first start' --hotkey=tab {\n"
                          "    multiboot2 /boot/kernel.elf\n"
                          "    module2 /boot/node.conf\n"
                          "    module2 /boot/first\n"
                          "}\n",
                          FIRST_START_WAIT_S, node);
    }
    return file_write(path, text, (size_t)bytes);
}

static int copy_file(const char *from, const char *to)
{
    int source = open(from, O_RDONLY | O_CLOEXEC);
    int target = source < 0 ? -1 : open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int error = source < 0 || target < 0 ? errno : 0;
    static char part[1 << 16];
    ssize_t got = 1;
    while (error == 0 && got > 0) {
        got = read(source, part, sizeof part);
        error = got < 0 ? errno : file_write_all(target, part, (size_t)got);
    }
    if (source >= 0) {
        close(source);
    }
    if (target >= 0 && close(target) != 0 && error == 0) {
        error = errno;
    }
    return error;
}

/* `path` of the workshop in `whole`; returns `whole`. */
static const char *inside(char whole[PATH_MAX + 64], const struct workshop *workshop,
                          const char *path)
{
    snprintf(whole, PATH_MAX + 64, "%s/%s", workshop->path, path);
    return whole;
}

/* The tree of files that the medium will hold. Returns 0 or an errno value. */
static int fill(const struct workshop *workshop, const struct cluster *cluster, unsigned node,
                const char *kernel)
{
    static const char *const directories[] = {"tree", "tree/boot", "tree/boot/grub"};
    char to[PATH_MAX + 64];
    struct boot_first first;
    int error = 0;
    for (unsigned at = 0; at < sizeof directories / sizeof directories[0] && error == 0; at++) {
        error = mkdir(inside(to, workshop, directories[at]), 0700) == 0 ? 0 : errno;
    }
    if (error == 0) {
        error = copy_file(kernel, inside(to, workshop, "tree/boot/kernel.elf"));
    }
    if (error == 0) {
        error = file_write(inside(to, workshop, "tree/boot/node.conf"), &workshop->module->content,
                           workshop->module->bytes);
    }
    bool has_first = first_start_read(cluster, node, &first);
    if (error == 0 && has_first) {
        error = file_write(inside(to, workshop, "tree/boot/first"), &first, sizeof first);
    }
    if (error == 0) {
        error =
            write_menu(inside(to, workshop, "tree/boot/grub/grub.cfg"), cluster, node, has_first);
    }
    return error;
}

/* --- Making it --- */

/* Runs in the new process. Whatever the tools write for themselves stays in the workshop, too. */
static _Noreturn void become_maker(const struct workshop *workshop)
{
    static const char *const arguments[] = {MAKER, "--locales=", "--themes=", "--fonts=",  modules,
                                            "-o",  "made.iso",   "tree",      (char *)NULL};
    umask(0077);
    int log = chdir(workshop->path) == 0 ? open("log", O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
    if (log < 0 || dup2(log, STDOUT_FILENO) < 0 || dup2(log, STDERR_FILENO) < 0 ||
        setenv("TMPDIR", workshop->path, 1) != 0) {
        _exit(EXIT_NOT_FOUND);
    }
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    signal(SIGPIPE, SIG_DFL);
    execvp(arguments[0], (char *const *)arguments); /* which promises not to write to them */
    _exit(EXIT_NOT_FOUND);
}

static enum outcome run_maker(const struct workshop *workshop)
{
    int status = 0;
    pid_t child = fork();
    if (child == 0) {
        become_maker(workshop);
    }
    while (child > 0 && progress_await(child)) {
        if (interrupt_waits()) {
            (void)kill(child, SIGKILL);
        }
    }
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    char path[PATH_MAX + 64];
    struct stat about;
    bool made = stat(inside(path, workshop, "made.iso"), &about) == 0 && about.st_size > 0;
    if (child > 0 && status == 0 && made) {
        return OUTCOME_OK;
    }
    if (child > 0 && WIFSIGNALED(status)) {
        return outcome_fail(OUTCOME_FAILED,
                            MAKER " was ended by signal %d; nothing was left behind",
                            WTERMSIG(status));
    }
    char why[256];
    file_last_line(inside(path, workshop, "log"), why, sizeof why);
    return outcome_fail(OUTCOME_FAILED, MAKER " could not make the ISO: %s",
                        why[0] != 0 ? why : "it printed nothing");
}

static int remove_one(const char *path, const struct stat *about, int kind, struct FTW *place)
{
    (void)about;
    (void)kind;
    (void)place;
    return remove(path) == 0 ? 0 : errno;
}

/* It is durable before it replaces anything. Returns 0 or an errno value. */
static int put_in_place(const char *made, const char *target)
{
    const int file = open(made, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return errno;
    }
    const bool is_placed = fchmod(file, 0600) == 0 && fsync(file) == 0 && rename(made, target) == 0;
    const int error = is_placed ? file_keep_name(target) : errno;
    close(file);
    return error;
}

static enum outcome make(const struct workshop *workshop, const struct cluster *cluster,
                         unsigned node, const char *kernel, const char *target, const char *shown)
{
    char made[PATH_MAX + 64];
    int error = fill(workshop, cluster, node, kernel);
    if (error == 0) {
        enum outcome outcome = run_maker(workshop);
        if (outcome != OUTCOME_OK) {
            return outcome;
        }
        error = put_in_place(inside(made, workshop, "made.iso"), target);
    }
    return error == 0 ? OUTCOME_OK
                      : outcome_fail(OUTCOME_FAILED, "cannot write %s: %s; nothing was left behind",
                                     shown, strerror(error));
}

/* Interrupts wait until nothing is left to tidy up; they reach the tools at once, which end. */
static enum outcome make_in_workshop(const struct cluster *cluster, unsigned node,
                                     const struct metal_module *module, const char *kernel,
                                     const char *target, const char *shown)
{
    struct workshop workshop = {.module = module};
    int directory = (int)(strrchr(target, '/') - target);
    int bytes = snprintf(workshop.path, sizeof workshop.path, "%.*s/.eidolon-image-XXXXXX",
                         directory, target);
    if (bytes >= PATH_MAX) {
        return outcome_fail(OUTCOME_USAGE, "the name of the file is too long: %s", shown);
    }
    sigset_t interrupts;
    sigset_t before;
    sigemptyset(&interrupts);
    sigaddset(&interrupts, SIGINT);
    sigaddset(&interrupts, SIGTERM);
    sigaddset(&interrupts, SIGHUP);
    sigprocmask(SIG_BLOCK, &interrupts, &before);
    enum outcome outcome;
    if (mkdtemp(workshop.path) == NULL) {
        outcome = outcome_fail(OUTCOME_FAILED, "cannot write %s: %s", shown, strerror(errno));
    } else {
        outcome = make(&workshop, cluster, node, kernel, target, shown);
        nftw(workshop.path, remove_one, FILES_OPEN_MAX, FTW_DEPTH | FTW_PHYS);
    }
    sigprocmask(SIG_SETMASK, &before, NULL);
    return outcome;
}

/* An existing file is replaced. */
static enum outcome image_write_iso(struct cluster *cluster, const struct arguments *arguments)
{
    unsigned node;
    TRY(cluster_parse_node(cluster, arguments_word(arguments, 1), &node));
    const char *file = arguments_option(arguments, &iso_option);
    char target[PATH_MAX];
    char kernel[PATH_MAX];
    if (file[0] == 0 || !cluster_resolve(cluster, file, target)) {
        return outcome_fail(OUTCOME_USAGE, "--iso needs the name of a file");
    }
    TRY(check_target(target, file));
    TRY(check_tools());
    TRY(kernel_choose(cluster, node, kernel)); /* the node's own kernel.elf stays as it is */
    if (access(kernel, R_OK) != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read the kernel %s: %s", kernel,
                            strerror(errno));
    }
    struct metal_module module;
    TRY(metal_module_make(cluster, node, &module));
    const enum outcome outcome = make_in_workshop(cluster, node, &module, kernel, target, file);
    explicit_bzero(&module.content, sizeof module.content);
    TRY(outcome);
    progress("%s boots node %u by BIOS and by UEFI; it holds the cluster's keys", file, node);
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
    .form = "DIR NODE OPTION",
    .summary = "write a bootable ISO image of a node",
    .details =
        "It boots by BIOS or UEFI, from a disc or a USB stick, and contains the cluster's keys.",
    .options = {&iso_option},
    .example = "image demo 1 --iso node1.iso",
    .with = image_write_iso,
};
