#include "kernel/agent/agent.h"

#include "crypto/random.h"
#include "drivers/disk/disk.h"
#include "drivers/net/owner_address.h"
#include "drivers/net/owner_port.h"
#include "drivers/timer.h"
#include "drivers/watchdog/watchdog.h"
#include "include/agent/rules.h"
#include "include/check.h"
#include "kernel/limits.h"
#include "kernel/log.h"
#include "kernel/loop.h"
#include "kernel/machine.h"
#include "kernel/memory/memory.h"
#include "kernel/user/user.h"
#include "replicate/agent/agent.h"
#include "replicate/node/clock/node_time.h"

static struct builtin_agent *agent;
static struct owner_server *server;
static struct identity identity;
static struct node *running_node;
static uint64_t retry_ns = UINT64_MAX; /* the next boot after a failure */

/* --- The platform --- */

/* The hardware clock may be far off, so the node's time stays in use after a stop. */
static uint64_t wall_clock_ns(void *context)
{
    (void)context;
    static uint64_t booted_ns;
    const uint64_t node_ns = running_node != NULL ? node_time_of_day_ns(running_node) : 0;
    if (node_ns != 0) {
        booted_ns = node_ns - timer_now_ns();
    }
    return booted_ns != 0 ? booted_ns + timer_now_ns() : timer_wall_clock_ns();
}

static uint64_t store_bytes(void *context)
{
    (void)context;
    return disk_bytes();
}

static enum status block_read(void *context, uint64_t offset, void *buffer, size_t bytes)
{
    (void)context;
    return disk_raw_read(offset, buffer, bytes);
}

static enum status block_submit(void *context, struct block_request *request)
{
    (void)context;
    return disk_raw_submit(request);
}

static void reply(void *context, uint64_t ticket, const char *text, const void *data, size_t bytes)
{
    (void)context;
    owner_server_answer_data(server, ticket, text, data, bytes);
}

static void set_monitor(void *context, const uint8_t *key)
{
    (void)context;
    owner_server_set_monitor(server, key);
}

static void set_follow_key(void *context, const uint8_t *key)
{
    (void)context;
    owner_server_set_follow_key(server, key);
}

static void set_keys(void *context, const uint8_t seed[32], const struct owner_keys *owners)
{
    (void)context;
    identity_from_seed(&identity, seed);
    owner_server_set_owners(server, owners);
}

static const struct roster *roster(void *context)
{
    (void)context;
    return node_roster(running_node);
}

static void manage(void *context, const char *line, size_t bytes, node_answer_fn *answer,
                   void *user)
{
    (void)context;
    CHECK(running_node != NULL);
    node_management_line(running_node, line, bytes, answer, user);
}

static bool stop_node(void *context)
{
    (void)context;
    running_node = NULL;
    loop_end_node();
    return disk_abandon_store();
}

static void reboot(void *context, const char *why)
{
    (void)context;
    (void)why;                  /* the agent has logged it */
    owner_server_close(server); /* or clients would wait for their timeouts */
    loop_end_node();
    loop_reboot();
}

static void copy_log(const char *lines, size_t bytes)
{
    builtin_agent_log(agent, lines, bytes);
}

/* --- The loop --- */

static void postpone_retry(void)
{
    retry_ns = timer_now_ns() + AGENT_RETRY_S * 1000000000ull;
}

static bool take_request(void *context, const struct owner_request *request)
{
    (void)context;
    if (retry_ns != UINT64_MAX && !agent_follow_key_may_ask(request->line) &&
        !agent_guest_may_ask(request->line)) {
        postpone_retry();
    }
    builtin_agent_request(agent, request->ticket, request->line, request->data,
                          request->data_bytes);
    return true;
}

static uint64_t poll_agent(uint64_t now_ns)
{
    owner_port_poll(now_ns);
    if (now_ns >= retry_ns) {
        builtin_agent_retry(agent);
    }
    const uint64_t agent_ns = builtin_agent_poll(agent);
    const uint64_t port_ns = owner_port_next_deadline_ns();
    return agent_ns < port_ns ? agent_ns : port_ns;
}

static bool sync_journal(void)
{
    static uint64_t deadline_ns;
    if (deadline_ns == 0) {
        deadline_ns = timer_now_ns() + AGENT_SYNC_MS_MAX * 1000000ull;
    }
    return builtin_agent_sync(agent) || timer_now_ns() >= deadline_ns;
}

/* --- The boot --- */

void kernel_agent_create(const struct disk_layout *layout, const void **module, size_t *bytes)
{
    static struct builtin_platform platform;
    const struct machine *machine = machine_services();
    platform = (struct builtin_platform){
        .layout = *layout,
        .memory_bytes = memory_total(),
        .cpu_level_max = user_has_cpu_v3() ? BOOT_CPU_V3 : BOOT_CPU_V2,
        .command_line = boot_info_command_line(),
        .watchdog = watchdog_name(),
        .watchdog_has_fired = watchdog_has_fired(),
        .now_ns = machine->now_ns,
        .wall_clock_ns = wall_clock_ns,
        .entropy = machine->entropy,
        .log = machine->log,
        .reserve = machine->reserve,
        .block_read = block_read,
        .block_submit = block_submit,
        .store_bytes = store_bytes,
        .reply = reply,
        .set_monitor = set_monitor,
        .set_follow_key = set_follow_key,
        .set_keys = set_keys,
        .roster = roster,
        .manage = manage,
        .stop_node = stop_node,
        .reboot = reboot,
    };
    enum status status = crypto_init(machine);
    CHECK(status == STATUS_OK);
    status = builtin_agent_create(&platform, *module, *bytes, &agent);
    if (status == STATUS_NO_MEMORY) {
        memory_too_small();
    }
    CHECK(status == STATUS_OK);
    log_copy_to(copy_log);
    *module = builtin_agent_module(agent, bytes);
}

void kernel_agent_listen(const struct boot_owner_module *module)
{
    static const struct loop_agent in_loop = {.poll = poll_agent, .sync = sync_journal};
    struct owner_server_config config = {
        .link = {.side = NODE_SIDE,
                 .machine = machine_services(),
                 .identity = &identity,
                 .node = (uint8_t)module->config.node_number},
        .strangers_max = AGENT_STRANGERS_MAX,
        .owners_max = AGENT_OWNERS_MAX,
        .monitors_max = AGENT_MONITORS_MAX,
        .admits_guests = true,
        .asked = take_request,
    };
    memcpy(config.link.cluster_id, module->config.cluster_id, sizeof config.link.cluster_id);
    void *memory = memory_reserve_raw(owner_port_memory_bytes(&config), 64);
    if (memory == NULL) {
        memory_too_small();
    }
    owner_address_start(&module->owner);
    server = owner_port_start(memory, &config, module->owner.port);
    owner_server_set_monitor(server, builtin_agent_monitor(agent));
    owner_server_set_follow_key(server, builtin_agent_follow_key(agent));
    builtin_agent_admit(agent);
    loop_set_agent(&in_loop);
}

void kernel_agent_hold_if_stopped(void)
{
    if (!builtin_agent_wants_node(agent)) {
        log_format(LOG_INFO, "boot: maintenance mode: %s", builtin_agent_why_held(agent));
        postpone_retry(); /* in case its settings were unreadable */
        loop_run_without_node(poll_agent);
    }
}

void kernel_agent_node_failed(const char *reason)
{
    builtin_agent_node_failed(agent, reason);
    log_format(LOG_INFO, "boot: maintenance mode: the node tries again in %d s", AGENT_RETRY_S);
    (void)stop_node(NULL);
    postpone_retry();
    loop_run_without_node(poll_agent);
}

void kernel_agent_node_started(struct node *node)
{
    running_node = node;
    builtin_agent_node_started(agent);
}
