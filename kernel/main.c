/* The boot, in order. */
#include <stdio.h>
#include <string.h>

#include "drivers/apic.h"
#include "drivers/disk/disk.h"
#include "drivers/display.h"
#include "drivers/entropy.h"
#include "drivers/iommu.h"
#include "drivers/net/net.h"
#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/power.h"
#include "drivers/processor.h"
#include "drivers/serial.h"
#include "drivers/timer.h"
#include "drivers/watchdog/watchdog.h"
#include "include/disk/boot_config.h"
#include "include/disk/boot_first.h"
#include "include/disk/boot_owner.h"
#include "include/check.h"
#include "include/disk/cpu_features.h"
#include "include/release.h"
#include "kernel/agent/agent.h"
#include "kernel/boot/boot_info.h"
#include "kernel/cores/hardware.h"
#include "kernel/cores/jobs.h"
#include "kernel/cores/lending.h"
#include "kernel/cores/start.h"
#include "kernel/cpu_faults.h"
#include "kernel/epitaph.h"
#include "kernel/installer/installer.h"
#include "kernel/user/isolation.h"
#include "kernel/libc.h"
#include "kernel/limits.h"
#include "kernel/log.h"
#include "kernel/loop.h"
#include "kernel/machine.h"
#include "kernel/memory/memory.h"
#include "kernel/random.h"
#include "kernel/trap.h"
#include "kernel/memory/world_memory.h"
#include "replicate/agent/kernel_slot.h"
#include "replicate/node/node.h"
#include "replicate/node/health/node_conditions.h"
#include "replicate/node/node_features.h"
#include "replicate/node/node_soundness.h"

/* From boot.S: long mode, interrupts off, on the kernel's stack. `start_info` is the physical address of what the loader tells. */
static void check_disk_health(struct node *node, unsigned number)
{
    const struct disk_info *disk = disk_selected();
    if (disk != NULL && disk->health == DISK_HEALTH_FAILING) {
        node_condition_raise(node, CONDITION_DISK_FAILING, "the disk %s of node %u is failing: %s",
                             disk->serial, number, disk->health_reason);
    }
}

_Noreturn void kernel_main(uint64_t start_info);

static const char nic_remedy[] = "give the node a network card: virtio (QEMU: a virtio-net-pci "
                                 "device) or Intel (see docs/devices.md)";

static bool agent_listens;

/* The node cannot run. A built-in agent stays to tell its owner why. */
static _Noreturn void fail(const char *sentence)
{
    if (agent_listens) {
        cores_stop();
        kernel_agent_node_failed(sentence);
    }
    platform_restart(sentence);
}

/* Boot cannot go on without this one: say what, why and what to do. */
static void require(enum status status, const char *what, const char *remedy)
{
    if (status != STATUS_OK) {
        char sentence[EPITAPH_TEXT_BYTES_MAX];
        snprintf(sentence, sizeof sentence, "boot: %s: %s; %s", what, status_sentence(status), remedy);
        fail(sentence);
    }
}

/* The same after every driver of the class was tried: name the devices that none of them took. */
static void require_device(enum pci_class base_class, enum status status, const char *what,
                           const char *remedy)
{
    char ids[4 * sizeof " vvvv:dddd"];
    if (status == STATUS_NOT_FOUND && pci_name_unused(base_class, ids, sizeof ids)) {
        char sentence[EPITAPH_TEXT_BYTES_MAX];
        snprintf(sentence, sizeof sentence, "boot: %s: no driver for PCI device%s; %s", what, ids,
                 remedy);
        fail(sentence);
    }
    require(status, what, remedy);
}

static void start_processor(uint64_t start_info)
{
    static struct boot_info info;
    serial_init();
    trap_init();
    require(boot_info_read(start_info, &info), "what the boot loader told", "start the node as `eidolon start` or an image of `eidolon image` does");
    memory_init(&info);
    display_start(&info.display);
    epitaph_init();
    cpu_faults_init();
    libc_init();
    apic_start();
    timer_start(power_start(info.acpi_root));
    pci_start();
    iommu_disable_all(info.acpi_root);
    power_listen();
}

/* QEMU's emulation reports itself in CPUID, and our patch of it (cluster-sim/qemu/README.md) adds
 * a mark. Nobody else can warn of a node that libvirt or a boot medium started. */
static bool is_emulator_unsound(void)
{
    const struct cpuid_result mark = cpuid(0x40000001, 0);
    return processor_is_emulated() && memcmp(&mark.ebx, "Eido", 4) != 0;
}

static void check_emulator(void)
{
    if (is_emulator_unsound()) {
        log_format(LOG_WARNING, "boot: this QEMU's emulation loses the flags when a SETcc "
                                "instruction faults, so programs can compute wrong results; use "
                                "KVM or Eidolon's QEMU");
    }
}

/* What the loader gave: who this node is, and what else the cluster was given. */
struct boot {
    const struct boot_config *config;
    const struct boot_ssh *ssh;         /* NULL: nothing */
    const struct boot_network *network; /* NULL: nothing */
    const struct boot_owner_module *with_agent; /* all of it; NULL: there is no built-in agent */
    const void *roster;                 /* NULL: the module has none */
};

/* Something stands there, and this kernel cannot use it. */
static bool is_usable(enum status status, const char *what)
{
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) {
        log_format(LOG_WARNING, "boot: what stands behind the boot configuration is not used, so "
                                "the world learns no %s: %s", what, status_sentence(status));
    }
    return status == STATUS_OK;
}

/* The result is valid until the next call. */
static struct boot parse_boot_module(const void *bytes, size_t count)
{
    static struct boot_owner_module module;
    char reason[REASON_BYTES_MAX];
    if (boot_config_check(bytes, count, reason) != STATUS_OK) {
        fail(reason);
    }
    const size_t whole = count;
    count = roster_module_offset(whole);
    memcpy(&module.config, bytes, sizeof module.config);
    bool has_ssh = is_usable(boot_ssh_find(bytes, count, &module.ssh), "keys for ssh");
    bool has_network =
        is_usable(boot_network_find(bytes, count, &module.network), "network of its own");
    const enum status owner = boot_owner_find(bytes, count, &module.owner);
    const bool has_agent = owner == STATUS_OK && has_ssh && has_network;
    if (!has_agent && owner != STATUS_NOT_FOUND) {
        log_line(LOG_WARNING, "boot: the end of the boot configuration is unusable, so this node "
                              "has no built-in agent");
    }
    /* On the user's LAN only the owner address has a route to a time server. */
    if (!has_agent && has_network && module.network.ssh_only != 0) {
        memset(module.config.time_server_port, 0, sizeof module.config.time_server_port);
    }
    return (struct boot){
        .config = &module.config,
        .ssh = has_ssh ? &module.ssh : NULL,
        .network = has_network ? &module.network : NULL,
        .with_agent = has_agent ? &module : NULL,
        .roster = count < whole ? (const uint8_t *)bytes + count : NULL,
    };
}

/* The incarnations of the first start, if a person has chosen it at the boot loader; else NULL. */
static const struct boot_first *read_boot_first(const struct boot_config *boot)
{
    static struct boot_first first;
    const void *bytes;
    size_t count;
    if (boot_info_module(BOOT_MODULE_FIRST, &bytes, &count) != STATUS_OK) {
        return NULL;
    }
    require(boot_first_read(bytes, count, boot, &first), "the first start (the loader's second module)", "make the image anew with `eidolon image`");
    return &first;
}

static void refuse_after_crashes(void)
{
    if (epitaph_early_crashes() >= AGENT_EARLY_CRASHES_MAX) {
        char sentence[LOG_LINE_BYTES_MAX];
        snprintf(sentence, sizeof sentence, "boot: the node has crashed %u times in a row: %s",
                 epitaph_early_crashes(), epitaph_last_words());
        fail(sentence);
    }
}

/* Disk, settings, network and agent. Returns the effective module, unless the node is not to run. */
static struct boot start_with_agent(const struct boot_config *loaded, const void *module,
                                    size_t bytes)
{
    struct disk_layout layout;
    struct kernel_slot_boot slot;
    char reason[REASON_BYTES_MAX];
    const bool is_installed = kernel_slot_parse_boot(boot_info_command_line(), &slot);
    const bool has_disk = disk_select(loaded, is_installed, &layout, reason) == STATUS_OK;
    kernel_agent_create(&layout, &module, &bytes);
    const struct boot given = parse_boot_module(module, bytes);
    CHECK(given.with_agent != NULL); /* the agent has checked it */
    require_device(PCI_CLASS_NETWORK, net_open(given.config, given.network), "the network",
                   nic_remedy);
    kernel_agent_listen(given.with_agent);
    agent_listens = true;
    if (!has_disk) {
        fail(reason);
    }
    disk_place_store(given.config, (uint64_t)given.with_agent->owner.disk_mib << 20);
    kernel_agent_hold_if_stopped();
    refuse_after_crashes();
    return given;
}

static struct boot start_devices(void)
{
    const void *module;
    size_t bytes;
    require(boot_info_module(BOOT_MODULE_CONFIGURATION, &module, &bytes),
            "the boot configuration (the loader's first module)",
            "give the node its boot.conf (QEMU: -initrd), as `eidolon start` does");
    struct boot given = parse_boot_module(module, bytes);
    if (given.with_agent != NULL) {
        watchdog_start();
    }
    check_emulator();
    entropy_start();
    random_init();
    if (given.with_agent != NULL) {
        given = start_with_agent(given.config, module, bytes);
    } else {
        require_device(PCI_CLASS_STORAGE, disk_start(given.config), "the disk",
                       "give the node a disk that it may write: virtio (QEMU: a virtio-blk-pci "
                       "device), virtio-scsi, NVMe or SATA");
    }
    serial_management_start();
    return given;
}

static void create_pool(struct machine *machine)
{
    const uint64_t missing = world_memory_init_pool();
    if (missing != 0) {
        char sentence[EPITAPH_TEXT_BYTES_MAX];
        snprintf(sentence, sizeof sentence,
                 "boot: the world's memory: too little RAM is left for %d MiB of it, or for all of "
                 "a smaller world; give the node at least %u MiB more",
                 FRAME_POOL_BYTES_MIN >> 20, (unsigned)((missing + missing / 16) >> 20) + 1);
        fail(sentence);
    }
    machine->frames_max = world_memory_frames_max();
    log_format(LOG_INFO, "boot: RAM holds %u MiB of the world's %u MiB", machine->frames_max >> 8,
               machine->pages_max >> 8);
}

static void set_roster(struct node *node, const void *roster)
{
    const char *refusal = node_set_roster(node, roster);
    if (refusal != NULL) {
        char sentence[EPITAPH_TEXT_BYTES_MAX];
        snprintf(sentence, sizeof sentence,
                 "boot: the boot configuration's roster is unusable: %s; install the node again",
                 refusal);
        fail(sentence);
    }
}

static struct node *create_node(const struct boot *given)
{
    const struct boot_config *boot = given->config;
    struct node *node;
    char reason[REASON_BYTES_MAX];
    uint64_t key;
    random_fill(&key, sizeof key);
    require(world_memory_init(boot->world_memory_bytes, key), "the world's page tables",
            "give the node more memory");
    struct machine *machine = machine_init(boot);
    jobs_attach(machine);
    if (node_create(&node, machine, boot, reason) != STATUS_OK) {
        fail(reason);
    }
    if (core_count() > 1) {
        struct lending *lending = lending_create(machine, node, memory_physical);
        require(lending != NULL ? STATUS_OK : STATUS_NO_MEMORY, "the other cores",
                "give the node more memory");
        loop_set_cores(lending, machine->cores);
    }
    create_pool(machine);
    isolation_choose();
    node_set_last_words(node, epitaph_last_words());
    node_features_set(node, cpu_features_read());
    node_set_ssh(node, given->ssh);
    node_set_network(node, given->network);
    if (given->roster != NULL) { /* the cluster has run, so this is no first start */
        set_roster(node, given->roster);
    } else {
        node_set_first(node, read_boot_first(boot));
    }
    log_format(LOG_INFO, "boot: node %u of %u, release %s, %zu MiB of memory left", boot->node_number,
               node_set_count(roster_members(node_roster_head(node))), RELEASE_TEXT,
               memory_left() >> 20);
    return node;
}

_Noreturn void kernel_main(uint64_t start_info)
{
    start_processor(start_info);
    if (installer_is_requested()) {
        installer_run();
    }
    const struct boot given = start_devices();
    cores_start(boot_config_cores(given.config));
    struct node *node = create_node(&given);
    node_start(node);
    check_disk_health(node, given.config->node_number);
    if (is_emulator_unsound()) {
        node_soundness_deny(node);
    }
    if (cpu_faults_has_meltdown()) {
        node_condition_raise(node, CONDITION_MELTDOWN,
                             "the processor of node %u is vulnerable to Meltdown: any program in "
                             "the world can read all memory, including the cluster's keys",
                             given.config->node_number);
    }
    require_device(PCI_CLASS_NETWORK, loop_start(node, given.config, given.network), "the network",
                   nic_remedy);
    if (agent_listens) {
        kernel_agent_node_started(node);
    }
    loop_run(node, processor_is_emulated());
}
