#include "cluster-sim/command/network/background.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/network/host_watch.h"
#include "cluster-sim/command/network/stack.h"
#include "cluster-sim/command/network/switch_log.h"
#include "cluster-sim/command/state/disk_cache.h"
#include "cluster-sim/command/state/placement.h"

static volatile sig_atomic_t terminated;

static void on_terminate(int signal_number)
{
    (void)signal_number;
    terminated = 1;
}

/* --- How the parts are joined --- */

static void frame_to_gateway(void *context, const uint8_t *frame, size_t bytes)
{
    struct background *background = context;
    const unsigned sender = switch_port_of(&background->ethernet, frame + 6);
    if (!way_in_input(&background->way_in, sender, frame, bytes)) {
        gateway_input(&background->gateway, frame, bytes,
                      background->cluster.hosts.reach == HOSTS_OFFLINE);
    }
}

static void frame_from_gateway(void *context, const uint8_t *frame, size_t bytes)
{
    struct background *background = context;
    switch_input(&background->ethernet, SWITCH_GATEWAY, frame, bytes);
}

static void frame_observed(void *context, const uint8_t *frame, size_t bytes)
{
    struct background *background = context;
    capture_frame(&background->capture, frame, bytes);
}

/* --- Nodes and taps --- */

/* Plug in every node whose QEMU listens and is not plugged in. */
static void reach_nodes(struct background *background, uint64_t now_ms)
{
    FOR_EACH_NODE (node, background->cluster.members) {
        if (background->ethernet.ports[node].descriptor >= 0 || now_ms < background->node_attempt_ms[node - 1]) {
            continue;
        }
        background->node_attempt_ms[node - 1] = now_ms + COMMAND_RECONNECT_MS;
        char path[NODE_PATH_BYTES];
        int descriptor = unix_connect(node_path(path, node, "net.sock"));
        if (descriptor >= 0) {
            switch_attach(&background->ethernet, node, descriptor);
        }
    }
}

static void wake_for_nodes(struct background *background, struct poll_set *set, uint64_t now_ms)
{
    FOR_EACH_NODE (node, background->cluster.members) {
        if (background->ethernet.ports[node].descriptor < 0) {
            poll_set_wake_at(set, now_ms, background->node_attempt_ms[node - 1]);
        }
    }
}

static void accept_tap(struct background *background)
{
    int descriptor = accept4(background->taps, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (descriptor < 0) {
        return;
    }
    for (unsigned port = SWITCH_TAP_FIRST; port < COMMAND_PORTS_MAX; port++) {
        if (background->ethernet.ports[port].descriptor < 0) {
            switch_attach(&background->ethernet, port, descriptor);
            return;
        }
    }
    close(descriptor);
}

/* --- DIR/network --- */

uint64_t background_save_network(struct background *background)
{
    char text[COMMAND_SMALL_FILE_BYTES_MAX];
    size_t bytes = 0;
    const struct way_in *way_in = &background->way_in;
    for (unsigned at = 0; at < way_in->forward_count; at++) {
        char line[FORWARD_LINE_BYTES];
        bytes += (size_t)snprintf(text + bytes, sizeof text - bytes, "%s\n",
                                  forward_rule_format(&way_in->forwards[at].rule, line));
    }
    for (unsigned from = 0; from <= COMMAND_NODES_MAX; from++) {
        if (background->ethernet.isolated[from]) {
            bytes += (size_t)snprintf(text + bytes, sizeof text - bytes, "isolated %u\n", from);
        }
        for (unsigned to = 0; to <= COMMAND_NODES_MAX; to++) {
            if (background->ethernet.cut[from][to]) {
                bytes += (size_t)snprintf(text + bytes, sizeof text - bytes, "cut %u %u\n", from, to);
            }
        }
    }
    return keeper_keep(&background->keeper, text, bytes);
}

static void load_forward(struct background *background, struct forward_rule rule, bool may_move)
{
    uint16_t opened, wanted = rule.host_port;
    if (!background_has_port(background, rule.target) ||
        way_in_forward(&background->way_in, rule, &opened) == STATUS_OK) {
        return;
    }
    rule.host_port = 0;
    if (may_move && way_in_forward(&background->way_in, rule, &opened) == STATUS_OK) {
        fprintf(stderr, "switch: port %u of 127.0.0.1 is taken; port %u of %s is at %u now\n", wanted,
                rule.port, rule.target == FORWARD_TO_WORLD ? "the world" : "a node", opened);
    } else {
        fprintf(stderr, "switch: port %u of 127.0.0.1 cannot be opened\n", wanted);
    }
}

void background_load_network(struct background *background)
{
    char text[COMMAND_SMALL_FILE_BYTES_MAX];
    struct forward_rules persistent;
    (void)forward_rules_read(FORWARDS_FILE, &persistent); /* `start` reports a failure */
    char *rest = file_read("network", text, sizeof text, NULL) == 0 ? text : NULL;
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n")) {
        struct forward_rule rule;
        unsigned a, b;
        if (forward_rule_parse(line, &rule)) {
            load_forward(background, rule, !forward_rules_have(&persistent, &rule));
        } else if (sscanf(line, "cut %u %u", &a, &b) == 2 && background_has_port(background, a) && background_has_port(background, b)) {
            switch_cut(&background->ethernet, a, b);
        } else if (sscanf(line, "isolated %u", &a) == 1 && background_has_port(background, a)) {
            switch_isolate(&background->ethernet, a);
        }
    }
    for (unsigned at = 0; at < persistent.count; at++) {
        load_forward(background, persistent.all[at], false);
    }
}

/* --- Members --- */

static void set_macs(const struct cluster *cluster)
{
    FOR_EACH_NODE (node, cluster->members) {
        uint8_t mac[6];
        cluster_node_mac(cluster, node, mac);
        stack_set_node_mac(node, mac);
    }
}

/* The link of a removed node is served until it has ended, and its requests have. */
static node_set managed_nodes(const struct background *background)
{
    node_set nodes = background->cluster.members;
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        const struct management_link *link = &background->links[node - 1];
        nodes |= link->state != MANAGEMENT_DOWN || link->request_count > 0 ? node_set_of(node) : 0;
    }
    return nodes;
}

bool background_reload(struct background *background)
{
    struct cluster *cluster = &background->cluster;
    const struct cluster before = *cluster;
    if (!cluster_reload(cluster) || placement_of(cluster) != placement_of(&before) ||
        (placement_of(cluster)->has_agents &&
         background_hosts_reload(&background->hosts, cluster) != OUTCOME_OK)) {
        *cluster = before;
        return false;
    }
    set_macs(cluster);
    /* Cut cables belong to a machine, not to its number. */
    FOR_EACH_NODE (node, cluster_newcomers(&before, cluster) | (before.members & ~cluster->members)) {
        switch_heal_port(&background->ethernet, node);
    }
    background_save_network(background);
    return true;
}

/* --- Life --- */

/* On one machine `start` asks for it; a cluster on hosts may never have been started from here. */
static bool open_terminal(struct background *background)
{
    uint16_t opened;
    const struct forward_rule rule = {.port = COMMAND_WORLD_TERMINAL_PORT};
    return way_in_forward(&background->way_in, rule, &opened) == STATUS_OK;
}

static enum outcome open_all(struct background *background)
{
    background->ethernet.to_gateway = frame_to_gateway;
    background->ethernet.observe = frame_observed;
    background->ethernet.context = background;
    background->gateway.output = frame_from_gateway;
    background->gateway.context = background;
    if (!gateway_init(&background->gateway)) {
        return outcome_fail(OUTCOME_FAILED, "libslirp cannot be initialised");
    }
    if (!way_in_init(&background->way_in, frame_from_gateway, background)) {
        return outcome_fail(OUTCOME_FAILED, "%s cannot be read: %s", background->cluster.shown, strerror(errno));
    }
    enum outcome outcome = background->ops->open(background);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    set_macs(&background->cluster);
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        management_init(&background->links[node - 1], node, background_server_answer, background);
    }
    background_server_init(background);
    background->taps = unix_listen("port.sock");
    background->control = background->taps < 0 ? background->taps : unix_listen("control.sock");
    if (background->control < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot listen on a socket in %s: %s", background->cluster.shown, strerror(-background->control));
    }
    return OUTCOME_OK;
}

static void serve_commands(struct background *background, const struct poll_set *set)
{
    if (poll_set_result(set, background->wake_poll_index) != 0) {
        uint64_t times;
        if (read(background->wake, &times, sizeof times) > 0) {
            background_server_look(background);
        }
    }
    background_server_serve(background, set);
    if (poll_set_result(set, background->control_poll_index) != 0) {
        background_server_accept(background);
    }
}

/* The process of who may only look is ended by no command, so it ends by itself. */
static void wait_for_use(struct background *background, struct poll_set *set, uint64_t now_ms)
{
    for (unsigned at = 0; at < COMMAND_CLIENTS_MAX; at++) {
        background->used_ms = background->clients[at].descriptor >= 0 || background->used_ms == 0 ? now_ms : background->used_ms;
    }
    background->quit |= now_ms >= background->used_ms + COMMAND_MONITOR_IDLE_MS;
    poll_set_wake_at(set, now_ms, background->used_ms + COMMAND_MONITOR_IDLE_MS);
}

/* No command reaches the process of a deleted directory, and its ports would stay open. Nodes on
 * hosts do not need it, unlike local ones. */
static void end_with_directory(struct background *background, struct poll_set *set, uint64_t now_ms)
{
    static uint64_t due_ms;
    if (now_ms >= due_ms) {
        struct stat directory;
        background->quit |= stat(".", &directory) == 0 && directory.st_nlink == 0;
        due_ms = now_ms + COMMAND_DIRECTORY_CHECK_MS;
    }
    poll_set_wake_at(set, now_ms, background->quit ? now_ms : due_ms);
}

/* A round of a cluster on hosts. */
static void serve_hosts_round(struct background *background, struct poll_set *set)
{
    uint64_t now_ms = clock_ms();
    set->count = 0;
    set->timeout_ms = UINT32_MAX;
    background->control_poll_index = poll_set_add(set, background_server_has_room(background) ? background->control : -1, POLLIN);
    background->wake_poll_index = poll_set_add(set, background->wake, POLLIN);
    background_server_fill(background, set);
    way_in_fill(&background->way_in, set, now_ms);
    background_hosts_fill(&background->hosts, set, now_ms);
    end_with_directory(background, set, now_ms);
    if (background->hosts.monitor) {
        wait_for_use(background, set, now_ms);
    }
    int timeout = set->timeout_ms > INT32_MAX ? -1 : (int)set->timeout_ms;
    if (poll(set->entries, (nfds_t)set->count, timeout) < 0) {
        set->count = 0;
    }
    way_in_serve(&background->way_in, set);
    background_hosts_serve(&background->hosts, set, clock_ms());
    serve_commands(background, set);
}

static void watch_host(struct background *background, struct poll_set *set, uint64_t now_ms)
{
    static struct host_watch watches[COMMAND_NODES_MAX];
    static uint64_t due_ms;
    if (now_ms >= due_ms) {
        FOR_EACH_NODE (node, background->cluster.members) {
            const unsigned at = node - 1;
            if (background->links[at].state != MANAGEMENT_DOWN) {
                host_watch_tend(&watches[at], &background->links[at]);
            }
        }
        due_ms = now_ms + HOST_WATCH_MS;
    }
    poll_set_wake_at(set, now_ms, due_ms);
}

static void serve_round(struct background *background, struct poll_set *set)
{
    static uint64_t uncache_ms;
    uint64_t now_ms = clock_ms();
    set->count = 0;
    set->timeout_ms = UINT32_MAX;
    reach_nodes(background, now_ms);
    wake_for_nodes(background, set, now_ms);
    disk_cache_tend(background->cluster.members, now_ms, &uncache_ms);
    poll_set_wake_at(set, now_ms, uncache_ms);
    watch_host(background, set, now_ms);
    background->control_poll_index = poll_set_add(set, background_server_has_room(background) ? background->control : -1, POLLIN);
    background->taps_poll_index = poll_set_add(set, background->taps, POLLIN);
    background->wake_poll_index = poll_set_add(set, background->wake, POLLIN);
    switch_fill(&background->ethernet, set);
    background_server_fill(background, set);
    const node_set managed = managed_nodes(background);
    FOR_EACH_NODE (node, managed) {
        management_fill(&background->links[node - 1], set, now_ms);
    }
    way_in_fill(&background->way_in, set, now_ms);
    gateway_fill(&background->gateway, set);

    int timeout = set->timeout_ms > INT32_MAX ? -1 : (int)set->timeout_ms;
    int count = poll(set->entries, (nfds_t)set->count, timeout);
    if (count < 0) {
        set->count = 0;
    }
    switch_serve(&background->ethernet, set);
    way_in_serve(&background->way_in, set);
    gateway_serve(&background->gateway, set, count < 0);
    switch_flush(&background->ethernet);
    now_ms = clock_ms();
    FOR_EACH_NODE (node, managed) {
        management_serve(&background->links[node - 1], set, now_ms);
    }
    if (poll_set_result(set, background->taps_poll_index) != 0) {
        accept_tap(background);
    }
    serve_commands(background, set);
}

/* --- The two placements --- */

static enum outcome open_local(struct background *background)
{
    background_load_network(background);
    return OUTCOME_OK;
}

static void serve_local(struct background *background)
{
    static struct poll_set set;
    while (!background->quit && !terminated) {
        serve_round(background, &set);
    }
}

static enum status submit_local(struct background *background, unsigned node, const char *line,
                                uint64_t deadline_ms, uint64_t ticket)
{
    return management_submit(&background->links[node - 1], line, deadline_ms, ticket);
}

static enum status submit_raw_local(struct background *background, unsigned node,
                                    const uint8_t *bytes, size_t count, uint64_t deadline_ms,
                                    uint64_t ticket)
{
    return management_submit_raw(&background->links[node - 1], bytes, count, deadline_ms, ticket);
}

static enum outcome open_hosts(struct background *background)
{
    enum outcome outcome = background_hosts_init(&background->hosts, &background->cluster,
                                                 background_server_answer, background);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    background->way_in.tunnel = &background->hosts.tunnel;
    background_load_network(background);
    if (!background->hosts.monitor && !open_terminal(background)) {
        return outcome_fail(OUTCOME_FAILED, "no port of 127.0.0.1 can be opened for %s: %s",
                            background->cluster.shown, strerror(errno));
    }
    return OUTCOME_OK;
}

static void serve_hosts(struct background *background)
{
    static struct poll_set set;
    background_save_network(background); /* so that the terminal keeps its port */
    while (!background->quit && !terminated) {
        serve_hosts_round(background, &set);
    }
    background_hosts_end(&background->hosts);
}

static enum status submit_hosts(struct background *background, unsigned node, const char *line,
                                uint64_t deadline_ms, uint64_t ticket)
{
    return background_hosts_submit(&background->hosts, node, line, deadline_ms, ticket);
}

static enum status submit_raw_hosts(struct background *background, unsigned node,
                                    const uint8_t *bytes, size_t count, uint64_t deadline_ms,
                                    uint64_t ticket)
{
    return background_hosts_raw(&background->hosts, node, bytes, count, deadline_ms, ticket);
}

static const struct background_ops ops_by_placement[PLACEMENT_KINDS] = {
    [PLACEMENT_LOCAL] = {open_local, serve_local, submit_local, submit_raw_local},
    [PLACEMENT_HOSTS] = {open_hosts, serve_hosts, submit_hosts, submit_raw_hosts},
};

/* --- The process --- */

static bool begin_threads(struct background *background)
{
    background->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return background->wake >= 0 && keeper_begin(&background->keeper, background->wake) && capture_begin(&background->capture, background->wake) &&
           switch_log_begin();
}

static void handle_signals(void)
{
    struct sigaction action = {.sa_handler = on_terminate};
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    action.sa_handler = SIG_IGN;
    sigaction(SIGPIPE, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
}

static void ask_for_open_files(void)
{
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < COMMAND_OPEN_FILES_MAX) {
        files.rlim_cur = files.rlim_max < COMMAND_OPEN_FILES_MAX ? files.rlim_max : COMMAND_OPEN_FILES_MAX;
        setrlimit(RLIMIT_NOFILE, &files);
    }
}

enum outcome background_run(const char *directory)
{
    static struct background background;
    enum outcome outcome = cluster_enter(&background.cluster, directory);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    background.ops = &ops_by_placement[placement_of(&background.cluster)->kind];
    umask(0077);
    handle_signals();
    ask_for_open_files();
    if (!switch_init(&background.ethernet)) {
        return outcome_fail(OUTCOME_FAILED, "there is no memory for the switch");
    }
    outcome = open_all(&background);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (!begin_threads(&background)) {
        return outcome_fail(OUTCOME_FAILED, "the system gives no more threads, memory or descriptors");
    }
    fprintf(stderr, "switch: started, process %ld\n", (long)getpid());
    background.ops->serve(&background);
    capture_end(&background.capture);
    keeper_end(&background.keeper);
    switch_log_end();
    unlink("control.sock");
    unlink("port.sock");
    unlink("switch.pid");
    fprintf(stderr, "switch: ended\n");
    return OUTCOME_OK;
}
