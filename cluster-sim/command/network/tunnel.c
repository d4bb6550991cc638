#include "cluster-sim/command/network/tunnel.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/state/ssh_settings.h"

void tunnel_init(struct tunnel *tunnel, const struct cluster *cluster)
{
    *tunnel = (struct tunnel){.cluster = cluster, .connection = -1, .poll_index = -1, .probe = -1};
}

/* --- The end of an ssh --- */

static void end_probe(struct tunnel *tunnel)
{
    if (tunnel->probe >= 0) {
        close(tunnel->probe);
    }
    tunnel->probe = -1;
    tunnel->answered_ms = 0;
}

/* All that went through it breaks off. Who waits has the next one. */
static void fall(struct tunnel *tunnel, uint64_t now_ms)
{
    for (unsigned at = 0; at < COMMAND_TUNNEL_CLIENTS_MAX; at++) {
        if (tunnel->clients[at].state == TUNNEL_OPEN) {
            tunnel_client_reset(&tunnel->clients[at]);
        } else if (tunnel->clients[at].state == TUNNEL_OPENING) {
            tunnel_client_wait_again(&tunnel->clients[at]);
        }
    }
    child_kill(tunnel->ssh);
    if (tunnel->connection >= 0) {
        close(tunnel->connection);
    }
    end_probe(tunnel);
    tunnel->ssh = 0;
    tunnel->connection = -1;
    tunnel->poll_index = -1;
    tunnel->state = TUNNEL_DOWN;
    tunnel->next_ms = now_ms + COMMAND_TUNNEL_PAUSE_MS;
}

void tunnel_end(struct tunnel *tunnel)
{
    fall(tunnel, clock_ms());
    for (unsigned at = 0; at < COMMAND_TUNNEL_CLIENTS_MAX; at++) {
        if (tunnel->clients[at].state != TUNNEL_FREE) {
            tunnel_client_reset(&tunnel->clients[at]);
        }
    }
    (void)unlink(SSH_CONTROL_FILE);
    child_kill(tunnel->refresher);
    tunnel->refresher = 0;
}

/* --- Clients --- */

static unsigned count_clients(const struct tunnel *tunnel, enum tunnel_client_state least)
{
    unsigned count = 0;
    for (unsigned at = 0; at < COMMAND_TUNNEL_CLIENTS_MAX; at++) {
        count += tunnel->clients[at].state >= least;
    }
    return count;
}

bool tunnel_has_room(const struct tunnel *tunnel, uint16_t port)
{
    unsigned kept = port == COMMAND_WORLD_TERMINAL_PORT ? 0 : COMMAND_TUNNEL_FOR_TERMINAL;
    return count_clients(tunnel, TUNNEL_WAITING) + kept < COMMAND_TUNNEL_CLIENTS_MAX;
}

void tunnel_take(struct tunnel *tunnel, int client, const struct forward_rule *rule)
{
    for (unsigned at = 0; at < COMMAND_TUNNEL_CLIENTS_MAX; at++) {
        if (tunnel->clients[at].state == TUNNEL_FREE) {
            tunnel_client_begin(&tunnel->clients[at], client, rule, clock_ms());
            return;
        }
    }
    close(client);
}

/* --- Making an ssh --- */

static void begin_connecting(struct tunnel *tunnel, uint64_t now_ms)
{
    uint8_t world[4];
    cluster_world_address(tunnel->cluster, world);
    int connection = tcp_begin(world, COMMAND_WORLD_SSH_PORT);
    if (connection < 0) {
        tunnel->next_ms =
            now_ms + COMMAND_TUNNEL_PAUSE_MS; /* there is no way to that network now */
        return;
    }
    tunnel->connection = connection;
    tunnel->deadline_ms = now_ms + COMMAND_TUNNEL_CONNECT_MS;
    tunnel->state = TUNNEL_CONNECTING;
}

/* ssh speaks on the connection that it finds as its standard input and output, and ends with us. */
static pid_t run_ssh(const struct ssh_settings *settings, int connection)
{
    const char *arguments[2 * SSH_SETTINGS_MAX + 16] = {"ssh",  "-F",
                                                        "none", "-N",
                                                        "-T",   "-M",
                                                        "-S",   SSH_CONTROL_FILE,
                                                        "-o",   "ProxyCommand=-",
                                                        "-o",   "ControlPersist=no"};
    size_t filled = 12;
    for (size_t at = 0; at < settings->count; at++) {
        arguments[filled++] = "-o";
        arguments[filled++] = settings->lines[at];
    }
    arguments[filled++] = SSH_SETTINGS_HOST;
    arguments[filled] = NULL;
    const struct child_setup setup = {.death_signal = SIGKILL,
                                      .unblocks_signals = true,
                                      .resets_sigpipe = true,
                                      .input.descriptor = connection,
                                      .output.descriptor = connection};
    return child_start(arguments, &setup);
}

static bool start_ssh(struct tunnel *tunnel)
{
    static struct ssh_settings settings;
    char address[16];
    uint8_t world[4];
    cluster_world_address(tunnel->cluster, world);
    (void)snprintf(address, sizeof address, "%u.%u.%u.%u", world[0], world[1], world[2], world[3]);
    if (ssh_settings_fill(tunnel->cluster, "main", address, COMMAND_WORLD_SSH_PORT, &settings) !=
        OUTCOME_OK) {
        return false;
    }
    (void)unlink(SSH_CONTROL_FILE);
    const pid_t child = run_ssh(&settings, tunnel->connection);
    tunnel->ssh = child > 0 ? child : 0;
    return child > 0;
}

static void look_at_connecting(struct tunnel *tunnel, uint64_t now_ms)
{
    if (tcp_error(tunnel->connection) != 0 || !start_ssh(tunnel)) {
        fall(tunnel, now_ms);
        return;
    }
    tunnel->deadline_ms = now_ms + COMMAND_TUNNEL_LOGIN_MS;
    tunnel->state = TUNNEL_LOGGING_IN;
}

static void refresh_directory(struct tunnel *tunnel, uint64_t now_ms)
{
    char command[PATH_MAX];
    if (tunnel->refresher > 0 || now_ms < tunnel->refresh_ms ||
        own_file_find(OWN_FILE_COMMAND, command) != OUTCOME_OK) {
        return;
    }
    const char *const words[] = {command, "status", tunnel->cluster->directory, NULL};
    const struct child_setup setup = {
        .death_signal = SIGKILL, .unblocks_signals = true, .output.path = "/dev/null"};
    tunnel->refresher = child_start(words, &setup);
    tunnel->refresh_ms = now_ms + COMMAND_TUNNEL_REFRESH_MS;
}

/* --- Is it alive? --- */

static bool reap(pid_t *child)
{
    if (*child <= 0 || child_runs(*child, 0)) {
        return false;
    }
    (void)child_wait(*child);
    *child = 0;
    return true;
}

/* What was sent is acknowledged by whichever node has the world. If nothing is, while a second
 * connection is answered, then the world knows the first no more, or its way is another now. */
static bool is_dead(struct tunnel *tunnel, uint64_t now_ms)
{
    struct tcp_info info = {0};
    socklen_t bytes = sizeof info;
    uint8_t world[4];
    if (getsockopt(tunnel->connection, IPPROTO_TCP, TCP_INFO, &info, &bytes) != 0) {
        return true;
    }
    /* Without its old address this machine cannot even send. */
    bool waits = info.tcpi_unacked > 0 || info.tcpi_notsent_bytes > 0;
    if (!waits || info.tcpi_bytes_acked != tunnel->acknowledged) {
        tunnel->acknowledged = info.tcpi_bytes_acked;
        tunnel->silent_ms = waits ? now_ms : 0;
        end_probe(tunnel);
        return false;
    }
    if (tunnel->silent_ms == 0) {
        tunnel->silent_ms = now_ms;
    }
    if (tunnel->probe < 0 && now_ms >= tunnel->silent_ms + COMMAND_TUNNEL_SILENT_MS) {
        cluster_world_address(tunnel->cluster, world);
        tunnel->probe = tcp_begin(world, COMMAND_WORLD_SSH_PORT);
    } else if (tunnel->probe >= 0 && tunnel->answered_ms == 0 &&
               descriptor_wait(tunnel->probe, POLLOUT, 0)) {
        if (tcp_error(tunnel->probe) == 0) {
            tunnel->answered_ms = now_ms;
        } else {
            end_probe(tunnel);
        }
    }
    return tunnel->answered_ms != 0 && now_ms >= tunnel->answered_ms + COMMAND_TUNNEL_DEAD_MS;
}

/* --- Rounds --- */

static void ask_for_waiting(struct tunnel *tunnel)
{
    for (unsigned at = 0; at < COMMAND_TUNNEL_CLIENTS_MAX; at++) {
        if (tunnel->clients[at].state == TUNNEL_WAITING) {
            (void)tunnel_client_ask(&tunnel->clients[at], SSH_CONTROL_FILE);
        }
    }
}

void tunnel_fill(struct tunnel *tunnel, struct poll_set *set, uint64_t now_ms)
{
    bool wanted = count_clients(tunnel, TUNNEL_WAITING) > 0;
    tunnel->poll_index = -1;
    if (tunnel->state == TUNNEL_DOWN && wanted) {
        poll_set_wake_at(set, now_ms, tunnel->next_ms);
    } else if (tunnel->state == TUNNEL_CONNECTING) {
        tunnel->poll_index = poll_set_add(set, tunnel->connection, POLLOUT);
        poll_set_wake_at(set, now_ms, tunnel->deadline_ms);
    } else if (tunnel->state == TUNNEL_LOGGING_IN) {
        poll_set_wake_at(set, now_ms, now_ms + COMMAND_TUNNEL_END_MS);
    } else if (tunnel->state == TUNNEL_UP) {
        poll_set_wake_at(set, now_ms, wanted ? tunnel->look_ms : now_ms + COMMAND_TUNNEL_IDLE_MS);
    }
    for (unsigned at = 0; at < COMMAND_TUNNEL_CLIENTS_MAX; at++) {
        if (tunnel->clients[at].state != TUNNEL_FREE) {
            tunnel_client_fill(&tunnel->clients[at], set, now_ms);
        }
    }
}

/* Does nobody go through it, and has nobody for long? Who comes then has a fresh one. */
static bool is_idle(struct tunnel *tunnel)
{
    uint64_t waking_ms = clock_waking_ms();
    bool idle = tunnel->state == TUNNEL_UP && count_clients(tunnel, TUNNEL_OPENING) == 0 &&
                waking_ms >= tunnel->used_ms + COMMAND_TUNNEL_IDLE_MS;
    if (count_clients(tunnel, TUNNEL_OPENING) > 0) {
        tunnel->used_ms = waking_ms;
    }
    return idle;
}

static bool has_to_fall(struct tunnel *tunnel, uint64_t now_ms)
{
    bool making = tunnel->state == TUNNEL_CONNECTING || tunnel->state == TUNNEL_LOGGING_IN;
    bool looks = tunnel->state == TUNNEL_UP && now_ms >= tunnel->look_ms;
    if (looks) {
        tunnel->look_ms = now_ms + COMMAND_TUNNEL_LOOK_MS;
    }
    return (tunnel->state >= TUNNEL_LOGGING_IN && reap(&tunnel->ssh)) || is_idle(tunnel) ||
           (making && now_ms >= tunnel->deadline_ms) || (looks && is_dead(tunnel, now_ms));
}

static void serve_ssh(struct tunnel *tunnel, const struct poll_set *set, uint64_t now_ms)
{
    bool wanted = count_clients(tunnel, TUNNEL_WAITING) > 0;
    (void)reap(&tunnel->refresher);
    if (has_to_fall(tunnel, now_ms)) {
        if (tunnel->state == TUNNEL_LOGGING_IN) {
            refresh_directory(tunnel, now_ms);
        }
        fall(tunnel, now_ms);
    } else if (tunnel->state == TUNNEL_DOWN && wanted && now_ms >= tunnel->next_ms) {
        begin_connecting(tunnel, now_ms);
    } else if (tunnel->state == TUNNEL_CONNECTING &&
               poll_set_result(set, tunnel->poll_index) != 0) {
        look_at_connecting(tunnel, now_ms);
    } else if (tunnel->state == TUNNEL_LOGGING_IN && access(SSH_CONTROL_FILE, F_OK) == 0) {
        tunnel->state = TUNNEL_UP;
        tunnel->silent_ms = 0;
        tunnel->used_ms = clock_waking_ms();
    }
}

void tunnel_serve(struct tunnel *tunnel, const struct poll_set *set, uint64_t now_ms)
{
    serve_ssh(tunnel, set, now_ms);
    for (unsigned at = 0; at < COMMAND_TUNNEL_CLIENTS_MAX; at++) {
        if (tunnel->clients[at].state != TUNNEL_FREE) {
            tunnel_client_serve(&tunnel->clients[at], set, now_ms);
        }
    }
    if (tunnel->state == TUNNEL_UP) {
        ask_for_waiting(tunnel);
    }
}
