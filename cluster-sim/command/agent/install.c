#include "cluster-sim/command/agent/install.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster-sim/command/agent/node_directory.h"
#include "cluster-sim/command/agent/node_status.h"
#include "cluster-sim/command/agent/service.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/files.h"
#include "replicate/agent/member.h"

enum { UNIT_BYTES = 4 * PATH_MAX, PRIVILEGED_PORTS = 1024 };

/* A word of a unit, in quotes. `doubled`: the characters that systemd would expand there.
 * False: it cannot be one. */
static bool quote(const char *word, const char *doubled, char *to, size_t bytes_max)
{
    size_t filled = 0;
    to[filled++] = '"';
    for (const char *at = word; *at != 0; at++) {
        if ((unsigned char)*at < ' ' || filled + 4 > bytes_max) {
            return false;
        }
        if (*at == '"' || *at == '\\') {
            to[filled++] = '\\';
        } else if (strchr(doubled, *at) != NULL) {
            to[filled++] = *at;
        }
        to[filled++] = *at;
    }
    to[filled++] = '"';
    to[filled] = 0;
    return true;
}

/* Does root own `path` and each directory above it? */
static bool is_roots(const char *path)
{
    char part[PATH_MAX];
    struct stat about;
    text_copy(part, sizeof part, path);
    for (char *end = strchr(part, 0); end != NULL && end != part; end = strrchr(part, '/')) {
        *end = 0;
        if (stat(part, &about) != 0 || about.st_uid != 0) {
            return false;
        }
    }
    return true;
}

/* Insert the agent's restrictions at the top of [Service], so that other lines override them.
 * False: the unit has no such section, or no room.
 *
 * The agent manages a tap device, and QEMU takes a user, whom the agent signals. /run has sockets
 * that give root everything, such as systemd's; only those that look up accounts stay. ProtectProc=
 * makes a new /proc, in which the host's hidepid= cannot hide QEMU from the agent. The emulator
 * rules out MemoryDenyWriteExecute=. */
static bool restrict_unit(const struct cluster *cluster, unsigned node, char unit[UNIT_BYTES])
{
    static const char section[] = "[Service]\n";
    char command[PATH_MAX], directory[PATH_MAX + 16], rest[UNIT_BYTES];
    char *at = strstr(unit, section);
    if (at == NULL || own_file_find(OWN_FILE_COMMAND, command) != OUTCOME_OK ||
        !quote(cluster->directory, "%", directory, sizeof directory)) {
        return false;
    }
    at += strlen(section);
    text_copy(rest, sizeof rest, at);
    const size_t room = UNIT_BYTES - (size_t)(at - unit);
    const int bytes = snprintf(
        at, room,
        "CapabilityBoundingSet=CAP_NET_ADMIN CAP_SETUID CAP_SETGID CAP_KILL%s%s\n"
        "NoNewPrivileges=yes\n"
        "ProtectSystem=strict\n"
        "ProtectHome=read-only\n"
        "TemporaryFileSystem=/run:ro /dev/shm:ro " HOSTS_NODE_DIRECTORIES ":ro\n"
        "BindPaths=%s\n"
        "BindReadOnlyPaths=-/run/nscd -/run/nslcd -/run/systemd/userdb\n"
        "InaccessiblePaths=-/etc/ssh -/root/.ssh\n"
        "DevicePolicy=closed\n"
        "DeviceAllow=/dev/kvm rw\n"
        "DeviceAllow=/dev/net/tun rw\n"
        "PrivateIPC=yes\n"
        "ProtectProc=invisible\n"
        "ProtectClock=yes\n"
        "ProtectControlGroups=yes\n"
        "ProtectHostname=yes\n"
        "ProtectKernelLogs=yes\n"
        "ProtectKernelModules=yes\n"
        "ProtectKernelTunables=yes\n"
        "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6\n"
        "RestrictNamespaces=yes\n"
        "RestrictRealtime=yes\n"
        "RestrictSUIDSGID=yes\n"
        "LockPersonality=yes\n"
        "SystemCallArchitectures=native\n"
        "SystemCallFilter=@system-service seccomp\n"
        "SystemCallErrorNumber=EPERM\n"
        "%s",
        is_roots(command) && is_roots(cluster->directory) ? "" : " CAP_DAC_OVERRIDE",
        cluster_agent_port(cluster, node) < PRIVILEGED_PORTS ? " CAP_NET_BIND_SERVICE" : "",
        directory, rest);
    return (size_t)bytes < room;
}

static enum outcome write_unit(const struct cluster *cluster, unsigned node,
                               const struct host_wire *wire, const char *cluster_name,
                               char text[UNIT_BYTES])
{
    char command[PATH_MAX], program[PATH_MAX + 16], directory[PATH_MAX + 16],
        name[HOSTS_NODE_NAME_BYTES];
    TRY(own_file_find(OWN_FILE_COMMAND, command));
    if (!quote(command, "%$", program, sizeof program) ||
        !quote(cluster->directory, "%$", directory, sizeof directory)) {
        return outcome_fail(
            OUTCOME_FAILED,
            "a unit of systemd cannot name %s or %s: one of them is too long or contains a newline",
            command, cluster->directory);
    }
    /* The agent ends its node itself. Where it dies, the node lives on and the next agent finds it:
     * so nothing else of the unit is killed. */
    (void)snprintf(text, UNIT_BYTES,
                   "[Unit]\n"
                   "Description=Eidolon: %s%s%s\n"
                   "Documentation=man:eidolon(1)\n"
                   "Wants=network-online.target\n"
                   "After=network-online.target\n"
                   "StartLimitIntervalSec=0\n"
                   "\n"
                   "[Service]\n"
                   "ExecStart=%s node run %s %s %s\n"
                   "Restart=always\n"
                   "RestartSec=1\n"
                   "KillMode=process\n"
                   "OOMScoreAdjust=-500\n"
                   "\n"
                   "[Install]\n"
                   "WantedBy=multi-user.target\n",
                   cluster_name, cluster_name[0] != 0 ? ", " : "",
                   hosts_node_name(cluster->id, node, name), program, directory,
                   wire->bridge[0] != 0 ? "--bridge" : "--tap",
                   wire->bridge[0] != 0 ? wire->bridge : wire->tap);
    return restrict_unit(cluster, node, text)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "a unit of systemd cannot name %s: it is too long",
                              cluster->directory);
}

static enum outcome start_service(const struct cluster *cluster, unsigned node, const char *verb)
{
    char name[SERVICE_NAME_BYTES];
    service_name(cluster, node, name);
    if (service_control("daemon-reload", NULL) != 0 || service_control(verb, name) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "node %u is installed but does not start; see: journalctl -u %s", node,
                            name);
    }
    return service_await_node(cluster, node);
}

enum outcome install_node(const struct cluster *cluster, unsigned node,
                          const struct host_wire *wire, const char *cluster_name, bool changed)
{
    char name[SERVICE_NAME_BYTES], path[sizeof SERVICE_UNITS + SERVICE_NAME_BYTES];
    char unit[UNIT_BYTES], older[UNIT_BYTES] = "";
    TRY(write_unit(cluster, node, wire, cluster_name, unit));
    (void)snprintf(path, sizeof path, SERVICE_UNITS "/%s", service_name(cluster, node, name));
    bool same = file_read(path, older, sizeof older, NULL) == 0 && strcmp(unit, older) == 0;
    int error = same ? 0 : file_write(path, unit, strlen(unit));
    if (error == 0 && chmod(path, 0644) != 0) {
        error = errno;
    }
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "cannot write the unit %s: %s; without systemd let the host start: "
                            "%s node run %s %s %s",
                            path, strerror(error), command_name(), cluster->shown,
                            wire->bridge[0] != 0 ? "--bridge" : "--tap",
                            wire->bridge[0] != 0 ? wire->bridge : wire->tap);
    }
    if (service_control("enable", name) != 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "systemd does not take the unit %s; see: systemd-analyze "
                            "verify %s",
                            name, path);
    }
    if (!service_manager_runs()) {
        progress("node %u is installed in %s and runs when this host starts: %s", node,
                 cluster->shown, name);
        return OUTCOME_OK;
    }
    /* A new description is no reason for a restart. */
    const bool runs_alike = strstr(older, strstr(unit, "\nDocumentation=")) != NULL;
    TRY(start_service(cluster, node, runs_alike && !changed ? "start" : "restart"));
    progress("node %u is installed in %s; what it does: %s status %s", node, cluster->shown,
             command_name(), cluster->shown);
    return OUTCOME_OK;
}

/* A copy of a node's directory has the same service name. False also if the directory of the unit
 * is gone, as after it was moved here. */
static bool serves_other_directory(const char *unit_path, char directory[PATH_MAX])
{
    static const char before[] = " node run \"";
    char unit[UNIT_BYTES];
    const char *at =
        file_read(unit_path, unit, sizeof unit, NULL) == 0 ? strstr(unit, before) : NULL;
    if (at == NULL) {
        return false;
    }
    size_t bytes = 0;
    for (at += strlen(before); *at != 0 && *at != '"' && bytes < PATH_MAX - 1; at++) {
        at += strchr("\\%$", *at) != NULL && at[1] != 0; /* undo `quote` */
        directory[bytes++] = *at;
    }
    directory[bytes] = 0;
    return access(directory, F_OK) == 0 && !file_is_same(directory, ".");
}

/* True: the node's unit lacked the restrictions, and has them now. All its other lines stay. */
static bool update_unit(const struct cluster *cluster, unsigned node)
{
    char name[SERVICE_NAME_BYTES], path[sizeof SERVICE_UNITS + SERVICE_NAME_BYTES];
    char unit[UNIT_BYTES], other[PATH_MAX];
    (void)snprintf(path, sizeof path, SERVICE_UNITS "/%s", service_name(cluster, node, name));
    if (file_read(path, unit, sizeof unit, NULL) != 0 || strstr(unit, "\nExecStart=") == NULL ||
        strstr(unit, "\nCapabilityBoundingSet=") != NULL || serves_other_directory(path, other)) {
        return false;
    }
    const int error =
        restrict_unit(cluster, node, unit) ? file_write(path, unit, strlen(unit)) : EINVAL;
    if (error != 0 || chmod(path, 0644) != 0) {
        progress("warning: cannot restrict the unit %s: %s; to write it again: eidolon deploy DIR",
                 path, strerror(error != 0 ? error : errno));
        return false;
    }
    progress("the unit %s now restricts the agent's privileges", name);
    return true;
}

void install_restrict_agent(const struct cluster *cluster, unsigned node)
{
    char name[SERVICE_NAME_BYTES];
    service_name(cluster, node, name);
    if (update_unit(cluster, node) &&
        (service_control("daemon-reload", NULL) != 0 || service_kill_agent(name) != 0)) {
        progress("warning: this agent keeps all privileges until: systemctl daemon-reload; "
                 "systemctl restart %s",
                 name);
    }
}

enum outcome start_installed_node(const struct cluster *cluster, unsigned node)
{
    char name[SERVICE_NAME_BYTES], unit[sizeof SERVICE_UNITS + SERVICE_NAME_BYTES];
    char note[NODE_PATH_BYTES], other[PATH_MAX];
    (void)snprintf(unit, sizeof unit, SERVICE_UNITS "/%s", service_name(cluster, node, name));
    if (qemu_running(node, NULL)) {
        progress("node %u is running already", node);
        return OUTCOME_OK;
    }
    if (node_status_is_removed(node)) {
        return outcome_fail(OUTCOME_FAILED, "node %u stays down: " MEMBER_REMOVED, node);
    }
    if (node_directory_waits()) {
        return outcome_fail(OUTCOME_FAILED,
                            "node %u stays down, as a `recover` is unfinished; finish it from the "
                            "cluster's directory, or save the old world: %s backup %s FILE",
                            node, command_name(), cluster->shown);
    }
    if (unlink(node_path(note, node, "note")) != 0 && errno != ENOENT) {
        return files_fail_write(cluster, note, errno);
    }
    if (!service_is_installed(name) || serves_other_directory(unit, other)) {
        return outcome_fail(OUTCOME_DEGRADED,
                            "node %u has no service here, and starts with its next agent; end any "
                            "that runs, then: %s node run %s --bridge BRIDGE",
                            node, command_name(), cluster->shown);
    }
    (void)update_unit(cluster, node); /* or the agent would, and not seem to stay up */
    return start_service(cluster, node, "restart");
}

enum outcome uninstall_node(const struct cluster *cluster, unsigned node)
{
    char name[SERVICE_NAME_BYTES], path[sizeof SERVICE_UNITS + SERVICE_NAME_BYTES];
    (void)snprintf(path, sizeof path, SERVICE_UNITS "/%s", service_name(cluster, node, name));
    if (!service_is_installed(name)) {
        progress("node %u is not installed as a service on this host", node);
        return OUTCOME_OK;
    }
    char other[PATH_MAX];
    if (serves_other_directory(path, other)) {
        progress("the service of node %u runs in %s, not in %s, and stays", node, other,
                 cluster->shown);
        return OUTCOME_OK;
    }
    if (service_manager_runs() && service_control("stop", name) != 0) {
        return outcome_fail(OUTCOME_FAILED, "node %u does not stop; see: journalctl -u %s", node,
                            name);
    }
    if (service_control("disable", name) != 0 || unlink(path) != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot remove the unit %s: %s", path, strerror(errno));
    }
    if (service_manager_runs() && service_control("daemon-reload", NULL) != 0) {
        progress("systemd did not read its units again");
    }
    return OUTCOME_OK;
}
