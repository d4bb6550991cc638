#include "cluster-sim/command/nodes/qemu.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/process.h"
#include "cluster-sim/command/disks/overlay.h"
#include "cluster-sim/command/nodes/confinement.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/state/accel.h"
#include "cluster-sim/command/state/cores.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/event_file.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/log_rotation.h"
#include "cluster-sim/command/state/placement.h"
#include "include/check.h"

#define DISTRIBUTION_QEMU "qemu-system-x86_64"

/* It comes with the distribution's QEMU, like all firmware that ours uses, and only loads the
 * kernel: the usual one takes 0.15 s longer under emulation. */
#define QUICK_FIRMWARE "/usr/share/qemu/qboot.rom"

/* NULL: the user has named none. */
static const char *named_qemu(void)
{
    const char *named = getenv("EIDOLON_QEMU");
    return named != NULL && named[0] != 0 ? named : NULL;
}

static bool has_quick_firmware(void)
{
    return named_qemu() == NULL && access(QUICK_FIRMWARE, R_OK) == 0;
}

/* Without its firmware ours cannot start, and installing the distribution's QEMU is the remedy. */
static bool find_ours(char path[PATH_MAX])
{
    return has_quick_firmware() && own_file_exists(OWN_FILE_QEMU, path);
}

/* The program to run: a name to look for, or a path. FAILED: EIDOLON_QEMU is too long. */
static enum outcome qemu_find(const struct cluster *cluster, char path[PATH_MAX])
{
    if (find_ours(path)) {
        return OUTCOME_OK;
    }
    const char *named = named_qemu() != NULL ? named_qemu() : DISTRIBUTION_QEMU;
    bool fits = strchr(named, '/') != NULL ? cluster_resolve(cluster, named, path) : snprintf(path, PATH_MAX, "%s", named) < PATH_MAX;
    return fits ? OUTCOME_OK : outcome_fail(OUTCOME_FAILED, "EIDOLON_QEMU is too long a path");
}

bool qemu_is_ours(void)
{
    char path[PATH_MAX];
    return find_ours(path);
}

bool qemu_is_there(void)
{
    return named_qemu() != NULL || qemu_is_ours() || file_in_path(DISTRIBUTION_QEMU);
}

static bool file_has_text(const char *path, const char *text)
{
    char *data = NULL;
    size_t bytes;
    const bool has = file_load(path, COMMAND_KERNEL_BYTES_MAX, &data, &bytes) == 0 &&
                     memmem(data, bytes, text, strlen(text)) != NULL;
    free(data);
    return has;
}

/* Warn, once, if the running QEMU of `node` is not our build. The version that `--version` prints
 * is read from the executable of the process, so that a script in between does not matter. A
 * service may not follow the link `exe` of another user, and takes the first argument. */
static void warn_of_defect(unsigned node, const char *qemu)
{
    static const char version[] = " (eidolon)\nCopyright";
    static bool warned;
    char executable[NODE_PATH_BYTES], path[NODE_PATH_BYTES], words[2 * PATH_MAX];
    pid_t pid;
    if (warned || !qemu_running(node, &pid)) {
        return;
    }
    snprintf(executable, sizeof executable, "/proc/%ld/exe", (long)pid);
    snprintf(path, sizeof path, "/proc/%ld/cmdline", (long)pid);
    if (file_has_text(executable, version) ||
        (file_read(path, words, sizeof words, NULL) == 0 && file_has_text(words, version)) ||
        !qemu_running(node, NULL)) {
        return;
    }
    warned = true;
    progress("warning: %s is not Eidolon's patched QEMU: its emulation " QEMU_DEFECT
             "; use KVM, or %s",
             qemu, named_qemu() != NULL ? "unset EIDOLON_QEMU"
                                        : "install Eidolon again with its QEMU");
}

static enum outcome check_files(const struct cluster *cluster, unsigned node)
{
    char path[NODE_PATH_BYTES];
    struct stat about;
    if (access(ROSTER_PENDING_FILE, F_OK) == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "node %u cannot start: %s has not finished adopting a roster; see why: "
                            "%s status %s", node, cluster->shown, command_name(), cluster->shown);
    }
    if (stat(node_path(path, node, "disk.img"), &about) != 0) {
        if (cluster_size(cluster) == 1) {
            return outcome_fail(OUTCOME_FAILED, "node %u has no disk: %s/%s: %s; put it back, or a copy of it: the world is nowhere else", node,
                                cluster->shown, path, strerror(errno));
        }
        return outcome_fail(OUTCOME_FAILED, "node %u has no disk: %s/%s: %s; put it back; if it is lost and the other nodes have theirs, a blank "
                            "one will do: %s node lose-disk %s %u", node, cluster->shown, path, strerror(errno), command_name(), cluster->shown, node);
    }
    const char *wrong = disk_check_boot_configuration(cluster, node, node_path(path, node, "boot.conf"));
    if (wrong != NULL) {
        return outcome_fail(OUTCOME_FAILED, "node %u cannot start with its boot configuration %s/%s: %s; restore it from a copy: its keys "
                            "exist nowhere else", node, cluster->shown, path, wrong);
    }
    return OUTCOME_OK;
}

enum { COMMAND_LINE_WORDS_MAX = 64 };

struct command_line {
    const char *words[COMMAND_LINE_WORDS_MAX]; /* ends with NULL */
    unsigned count;
    char memory[16], topology[CORES_TOPOLOGY_BYTES];
};

static void append_words(struct command_line *line, const char *const words[])
{
    for (; *words != NULL; words++) {
        CHECK(line->count + 1 < COMMAND_LINE_WORDS_MAX);
        line->words[line->count++] = *words;
    }
}

/* The machine of `node`, and of the probe for KVM, which must differ only in `devices` and has no
 * `name`. The name comes early, where a shortened line of `ps` still shows it. */
static void build_command_line(const struct cluster *cluster, unsigned node, const char *qemu,
                               const char *name, bool kvm, const char *kernel,
                               const char *const devices[], struct command_line *line)
{
    *line = (struct command_line){.count = 0};
    snprintf(line->memory, sizeof line->memory, "%u", cluster_node_memory_mib(cluster, node));
    const char *const front[] = {
        qemu,
        "-smp", cores_topology(cluster_node_cores(cluster, node), line->topology),
        name != NULL ? "-name" : NULL, name,
        NULL,
    };
    const char *const machine[] = {
        "-no-user-config", "-nodefaults",
        "-M", "q35", "-cpu", accel_processor(cluster), "-accel", kvm ? "kvm" : "tcg",
        "-m", line->memory, "-display", "none", "-kernel", kernel,
        has_quick_firmware() ? "-bios" : NULL, QUICK_FIRMWARE,
        NULL,
    };
    append_words(line, front);
    append_words(line, machine);
    append_words(line, devices);
}

static bool choose_kvm(const struct cluster *cluster, unsigned node, const char *qemu,
                       const char *kernel)
{
    static const char *const devices[] = {"-no-reboot", "-serial", "stdio", NULL};
    struct command_line probe;
    build_command_line(cluster, node, qemu, NULL, true, kernel, devices, &probe);
    return accel_choose_kvm(cluster, probe.words);
}

static bool shares_host(bool is_crowded)
{
    const char *said = getenv("EIDOLON_SHARED_HOST");
    return said != NULL && said[0] != 0 ? strcmp(said, "0") != 0 : is_crowded;
}

/* `netdev` has the id `network`. `is_crowded`: the nodes here have more cores than the host. */
static int launch(const struct cluster *cluster, unsigned node, const char *qemu, bool kvm,
                  const char *kernel, const char *netdev, unsigned mtu, bool is_crowded,
                  const struct confinement_options *confinement)
{
    char id[2 * CLUSTER_ID_BYTES + 1];
    format_hex(cluster->id, CLUSTER_ID_BYTES, id);
    char name[64], boot[NODE_PATH_BYTES], log[128], management[128], card[128];
    char drive[192];
    char pid_path[NODE_PATH_BYTES], log_path[NODE_PATH_BYTES];
    snprintf(name, sizeof name, "eidolon-%.8s-node%u", id, node);
    snprintf(log, sizeof log, "file,id=log,path=node%u/node.log,append=on", node);
    snprintf(management, sizeof management, "socket,id=management,path=node%u/mgmt.sock,server=on,wait=off", node);
    char disk[NODE_PATH_BYTES];
    const bool is_overlay = access(node_path(disk, node, OVERLAY_SOCKET), F_OK) == 0;
    snprintf(drive, sizeof drive,
             "if=none,id=disk,file=%s%s,format=raw,cache=writeback,werror=report,rerror=report%s",
             is_overlay ? "nbd:unix:" : "", is_overlay ? disk : node_path(disk, node, "disk.img"),
             is_overlay ? "" : ",discard=unmap");
    uint8_t mac[6];
    cluster_node_mac(cluster, node, mac);
    snprintf(card, sizeof card, "virtio-net-pci,netdev=network,disable-legacy=on,romfile=,host_mtu=%u,mac=%02x:%02x:%02x:%02x:%02x:%02x",
             mtu, mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
    /* The devices keep their event descriptors (ioeventfd): without them an answer takes a tenth
     * less, but the emulated processor does the devices' work itself, and programs wait for it. */
    const char *const devices[] = {
        "-initrd", node_path(boot, node, "boot.conf"),
        "-chardev", log, "-serial", "chardev:log",
        "-chardev", management, "-serial", "chardev:management",
        "-drive", drive, "-device", "virtio-blk-pci,drive=disk,disable-legacy=on",
        "-netdev", netdev, "-device", card,
        shares_host(is_crowded) ? "-append" : NULL, BOOT_SHARED_HOST,
        NULL,
    };
    struct command_line line;
    build_command_line(cluster, node, qemu, name, kvm, kernel, devices, &line);
    append_words(&line, confinement->words);
    return process_start(line.words, node_path(pid_path, node, "qemu.pid"),
                         node_path(log_path, node, "qemu.log"));
}

/* QEMU runs on either way. An agent looks after it from now on, and knows no cluster's folder that
 * `node kill` would take. */
static enum outcome explain_slowness(const struct cluster *cluster, unsigned node, bool has_agent)
{
    static const char slow[] = "has not opened its sockets in";
    if (has_agent) {
        return outcome_fail(
            OUTCOME_TIMED_OUT,
            "QEMU of node %u runs but %s %d s, as on a host that is very busy; it keeps running, "
            "and the node joins once it gets its share of the processor",
            node, slow, COMMAND_SPAWN_DEADLINE_MS / 1000);
    }
    return outcome_fail(OUTCOME_TIMED_OUT,
                        "QEMU of node %u runs but %s %d s, as on a machine that is very busy; it "
                        "keeps running: see whether the node comes up with: %s status %s; if it "
                        "never does, end it with: %s node kill %s %u",
                        node, slow, COMMAND_SPAWN_DEADLINE_MS / 1000, command_name(),
                        cluster->shown, command_name(), cluster->shown, node);
}

/* Until the node's management port is there, and the other end of `card` unless that is NULL. QEMU makes them before it runs the first instruction. */
static enum outcome wait_for_sockets(const struct cluster *cluster, unsigned node, const char *card)
{
    char management[NODE_PATH_BYTES], path[NODE_PATH_BYTES];
    node_path(management, node, "mgmt.sock");
    uint64_t deadline = clock_ms() + COMMAND_SPAWN_DEADLINE_MS;
    struct stat about;
    while ((card != NULL && stat(card, &about) != 0) || stat(management, &about) != 0) {
        if (!qemu_running(node, NULL)) {
            char line[256];
            file_last_line(node_path(path, node, "qemu.log"), line, sizeof line);
            unlink(node_path(path, node, "qemu.pid"));
            return outcome_fail(
                OUTCOME_FAILED, "QEMU of node %u ended at once%s%s%s %s/node%u/qemu.log", node,
                line[0] != 0 ? ": " : "", line,
                line[0] != 0 ? "; its output is in" : " and left nothing in", cluster->shown, node);
        }
        if (clock_ms() > deadline) {
            return explain_slowness(cluster, node, card == NULL);
        }
        sleep_ms(5);
    }
    return OUTCOME_OK;
}

/* From here on, what was said of the last life is no longer why the node is down. */
static void forget_last_life(unsigned node)
{
    static const char *const stale[] = {"net.sock", "mgmt.sock", "note", "qemu.pid"};
    char path[NODE_PATH_BYTES];
    for (unsigned at = 0; at < sizeof stale / sizeof stale[0]; at++) {
        unlink(node_path(path, node, stale[at]));
    }
    log_rotate_stopped(node);
}

static enum outcome explain_launch(unsigned node, const char *qemu, int error)
{
    if (error == ENOENT) {
        return outcome_fail(OUTCOME_FAILED, "cannot start node %u: %s is not installed; QEMU is, after: apt-get install qemu-system-x86",
                            node, qemu);
    }
    return error == 0 ? OUTCOME_OK : outcome_fail(OUTCOME_FAILED, "cannot start QEMU of node %u, %s: %s", node, qemu, strerror(error));
}

enum outcome qemu_start(const struct cluster *cluster, unsigned node, bool *for_all)
{
    *for_all = false;
    if (qemu_running(node, NULL)) {
        return OUTCOME_OK;
    }
    char kernel[NODE_PATH_BYTES], qemu[PATH_MAX];
    enum outcome outcome = qemu_find(cluster, qemu);
    if (outcome == OUTCOME_OK) {
        outcome = kernel_for_node(cluster, node, kernel);
    }
    *for_all = outcome != OUTCOME_OK;
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    forget_last_life(node);
    outcome = check_files(cluster, node);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    char card[NODE_PATH_BYTES], network[128];
    node_path(card, node, "net.sock");
    snprintf(network, sizeof network, "stream,id=network,server=on,addr.type=unix,addr.path=%s", card);
    bool kvm = choose_kvm(cluster, node, qemu, kernel);
    const bool is_crowded = cores_of_all_nodes(cluster) > cores_of_this_machine();
    static const struct confinement_options unconfined;
    outcome = explain_launch(
        node, qemu,
        launch(cluster, node, qemu, kvm, kernel, network, COMMAND_MTU, is_crowded, &unconfined));
    *for_all = outcome != OUTCOME_OK;
    outcome = outcome == OUTCOME_OK ? wait_for_sockets(cluster, node, card) : outcome;
    if (!kvm) {
        warn_of_defect(node, qemu);
    }
    return outcome;
}

enum outcome qemu_start_on_wire(const struct cluster *cluster, unsigned node, const char *netdev,
                                unsigned mtu)
{
    char kernel[NODE_PATH_BYTES], qemu[PATH_MAX];
    enum outcome outcome = qemu_find(cluster, qemu);
    if (outcome == OUTCOME_OK) {
        forget_last_life(node);
        outcome = check_files(cluster, node);
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    bool kvm = choose_kvm(cluster, node, qemu, node_path(kernel, node, "kernel.elf"));
    struct confinement_options confinement;
    confinement_choose(cluster, node, qemu, strncmp(netdev, "bridge,", 7) == 0, &confinement);
    outcome = explain_launch(
        node, qemu, launch(cluster, node, qemu, kvm, kernel, netdev, mtu, false, &confinement));
    outcome = outcome == OUTCOME_OK ? wait_for_sockets(cluster, node, NULL) : outcome;
    if (!kvm) {
        warn_of_defect(node, qemu);
    }
    return outcome;
}

bool qemu_running(unsigned node, pid_t *pid)
{
    char path[NODE_PATH_BYTES];
    return process_alive(node_path(path, node, "qemu.pid"), pid);
}

enum outcome qemu_end(const struct cluster *cluster, unsigned node, int signal_number, const char *note)
{
    /* A removed node may still run. */
    const node_set nodes = node == 0 ? node_set_up_to(COMMAND_NODES_MAX) : node_set_of(node);
    char path[NODE_PATH_BYTES];
    bool was_running[COMMAND_NODES_MAX + 1] = {false};
    FOR_EACH_NODE (at, nodes) {
        was_running[at] = qemu_running(at, NULL);
        if (was_running[at]) {
            event_note(at, EVENT_INFO, EVENT_STOP, "node %u is ended%s%s", at, note != NULL ? ": " : " with its service", note != NULL ? note : "");
        }
        process_signal(node_path(path, at, "qemu.pid"), signal_number);
    }
    enum outcome outcome = OUTCOME_OK;
    FOR_EACH_NODE (at, nodes) {
        if (!process_end(node_path(path, at, "qemu.pid"), signal_number)) {
            outcome = outcome_fail(OUTCOME_FAILED, "QEMU of node %u does not end, not even by SIGKILL; look for what holds it", at);
            continue;
        }
        unlink(node_path(path, at, "net.sock"));
        unlink(node_path(path, at, "mgmt.sock"));
        if (was_running[at] && note != NULL && file_write(node_path(path, at, "note"), note, strlen(note)) != 0) {
            progress("cannot write %s/%s; status will not know why node %u is down", cluster->shown, path, at);
        }
    }
    return outcome;
}

void qemu_explain_absence(unsigned node, char *reason, size_t reason_bytes)
{
    char path[NODE_PATH_BYTES];
    char line[256];
    struct stat about;
    file_last_line(node_path(path, node, "note"), line, sizeof line);
    if (line[0] != 0) {
        snprintf(reason, reason_bytes, "%s", line);
    } else if (stat(node_path(path, node, "qemu.pid"), &about) == 0) {
        file_last_line(node_path(path, node, "qemu.log"), line, sizeof line);
        snprintf(reason, reason_bytes, "its QEMU is gone, and no command ended it%s%s", line[0] != 0 ? "; it said: " : "", line);
    } else {
        snprintf(reason, reason_bytes, "not started");
    }
}
