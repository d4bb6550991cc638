#include "kernel/installer/installer.h"

#include <stdio.h>
#include <string.h>

#include "crypto/random.h"
#include "drivers/disk/disk.h"
#include "drivers/entropy.h"
#include "drivers/net/net.h"
#include "drivers/net/owner_address.h"
#include "drivers/net/owner_port.h"
#include "drivers/pci.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "include/agent/agent.h"
#include "include/check.h"
#include "include/disk/cpu_features.h"
#include "include/release.h"
#include "kernel/log.h"
#include "kernel/loop.h"
#include "kernel/machine.h"
#include "kernel/memory/memory.h"
#include "kernel/random.h"
#include "kernel/selfcheck/selfcheck.h"
#include "kernel/user/user.h"
#include "replicate/installer/code.h"
#include "replicate/installer/requests.h"

#define MS_NS 1000000ull

enum {
    NO_ADDRESS_MS = 30000, /* then the self-check is shown without one */
    LAST_REPLY_MS = 2000,  /* a reboot waits so long for its reply to be acknowledged */
    DISK_WAIT_MS = 45000,  /* longer than a driver's timeout, shorter than the client's */
};

static struct installer *installer;
static struct owner_server *server;
static struct installer_code code;

bool installer_is_requested(void)
{
    const void *module;
    size_t bytes;
    return boot_info_module(BOOT_MODULE_CONFIGURATION, &module, &bytes) == STATUS_OK &&
           bytes == strlen(INSTALLER_MODULE) && memcmp(module, INSTALLER_MODULE, bytes) == 0;
}

/* --- The disk --- */

static void note_result(struct block_request *request, enum status status)
{
    *(enum status *)request->context = status;
}

/* disk_raw_write would flush after each write. */
static enum status submit_and_wait(struct block_request request)
{
    const uint64_t deadline_ns = timer_now_ns() + DISK_WAIT_MS * MS_NS;
    enum status result = STATUS_BUSY;
    request.done = note_result;
    request.context = &result;
    const enum status status = disk_raw_submit(&request);
    if (status != STATUS_OK) {
        return status;
    }
    while (result == STATUS_BUSY) {
        if (timer_now_ns() >= deadline_ns) {
            platform_restart("installer: the disk does not answer; check it, then deploy again");
        }
        pci_poll();
        if (!disk_poll() && result == STATUS_BUSY) {
            timer_arm(timer_now_ns() + MS_NS);
            platform_idle();
        }
    }
    return result;
}

static enum status write_disk(uint64_t offset, const void *buffer, size_t bytes)
{
    return submit_and_wait((struct block_request){
        .operation = BLOCK_WRITE, .offset = offset, .buffer = buffer, .bytes = bytes});
}

static enum status flush_disk(void)
{
    return submit_and_wait((struct block_request){.operation = BLOCK_FLUSH});
}

/* --- The screen --- */

static void show_screen(const struct owner_address *own)
{
    char address[sizeof "255.255.255.255"];
    (void)snprintf(address, sizeof address, "%u.%u.%u.%u", own->address[0], own->address[1],
                   own->address[2], own->address[3]);
    log_flush(); /* of deferred lines, the screen would show only warnings */
    selfcheck_show();
    if (own->source == OWNER_ADDRESS_LINK_LOCAL) {
        log_line(LOG_INFO, "installer: no DHCP; your workstation needs a 169.254.x.x/16 address");
    }
    log_format(LOG_INFO, "installer: address %s code %s", address, code.text);
    log_line(LOG_INFO, "installer: to install a node here, run on your workstation:");
    log_line(LOG_INFO, "    eidolon deploy DIR HOST \\");
    log_format(LOG_INFO, "        --address %s --code %s", address, code.text);
    log_defer();
}

static void watch_address(void)
{
    static struct owner_address shown;
    static bool is_check_shown;
    const struct owner_address own = owner_address_get();
    is_check_shown |= own.source != OWNER_ADDRESS_NONE;
    if (!is_check_shown && timer_now_ns() >= NO_ADDRESS_MS * MS_NS) {
        is_check_shown = true;
        log_flush();
        selfcheck_show();
        log_defer();
    }
    if (own.source != OWNER_ADDRESS_NONE &&
        (own.source != shown.source || memcmp(own.address, shown.address, 4) != 0)) {
        show_screen(&own);
    } else if (own.source == OWNER_ADDRESS_NONE && shown.source != OWNER_ADDRESS_NONE) {
        log_line(LOG_WARNING, "installer: waiting for an address again");
    }
    shown = own;
}

static uint64_t poll_nothing(uint64_t now_ns)
{
    (void)now_ns;
    return UINT64_MAX;
}

/* A reboot would clear the screen before anybody has read it. */
static _Noreturn void stay_without_network(enum status status)
{
    char ids[4 * sizeof " vvvv:dddd"];
    selfcheck_show();
    if (status == STATUS_NOT_FOUND && pci_name_unused(PCI_CLASS_NETWORK, ids, sizeof ids)) {
        log_format(LOG_ERROR, "installer: no driver for PCI device%s", ids);
    }
    log_line(LOG_ERROR, "installer: no usable NIC; add one that docs/devices.md lists");
    loop_run_without_node(poll_nothing);
}

/* --- Serving --- */

static bool asked(void *context, const struct owner_request *request)
{
    (void)context;
    const bool is_check = strncmp(request->line, "check ", strlen("check ")) == 0;
    owner_server_answer(server, request->ticket,
                        is_check ? selfcheck_answer(installer, request)
                                 : installer_execute(installer, request));
    return true;
}

static uint64_t poll(uint64_t now_ns)
{
    static uint64_t reboot_ns = UINT64_MAX;
    watch_address();
    owner_port_poll(now_ns);
    if (installer->wants_reboot && reboot_ns == UINT64_MAX) {
        log_line(LOG_INFO, "installer: rebooting");
        reboot_ns = timer_now_ns() + LAST_REPLY_MS * MS_NS;
    } else if (installer->wants_reboot && (owner_port_is_drained() || now_ns >= reboot_ns)) {
        loop_reboot();
    }
    const uint64_t port_ns = owner_port_next_deadline_ns();
    return port_ns < reboot_ns ? port_ns : reboot_ns;
}

static void *reserve(size_t bytes)
{
    void *memory = memory_reserve(bytes, MACHINE_BLOCK_BYTES);
    if (memory == NULL) {
        memory_too_small();
    }
    return memory;
}

static void start_server(void)
{
    static struct identity identity;
    uint8_t random[INSTALLER_CODE_DIGITS];
    const enum status status = crypto_init(machine_services());
    CHECK(status == STATUS_OK);
    random_fill(random, sizeof random);
    code = installer_code_generate(random);
    struct owner_server_config config = {
        .link = installer_code_link(&code, NODE_SIDE, &identity),
        .strangers_max = 4,
        .owners_max = 2,
        .asked = asked,
    };
    config.link.machine = machine_services();
    server = owner_port_start(reserve(owner_port_memory_bytes(&config)), &config, AGENT_PORT);
}

_Noreturn void installer_run(void)
{
    entropy_start();
    random_init();
    installer = reserve(sizeof *installer);
    installer->platform = (struct installer_platform){
        .memory_bytes = memory_total(),
        .cpu_features = cpu_features_read(),
        .cpu_lacks = user_lacks_for_programs(),
        .has_cpu_v3 = user_has_cpu_v3(),
        .list = disk_list,
        .open = disk_open,
        .read = disk_raw_read,
        .write = write_disk,
        .flush = flush_disk,
    };
    const enum status status = net_open(NULL, NULL);
    selfcheck_start(status == STATUS_OK);
    if (status != STATUS_OK) {
        stay_without_network(status);
    }
    log_line(LOG_INFO, "installer: Eidolon " RELEASE_TEXT ", waiting for a link and an address");
    owner_address_start_dhcp();
    start_server();
    loop_run_without_node(poll);
}
