#include "cluster-sim/command/agent/agent_member.h"

#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/agent/agent.h"
#include "cluster-sim/command/agent/node_directory.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/disks/grow.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/state/cores.h"
#include "cluster-sim/command/state/operation_file.h"
#include "cluster-sim/command/state/sizes.h"
#include "include/abi/cores.h"

enum {
    BASE64 = sodium_base64_VARIANT_ORIGINAL,
    POLL_OFFSET = ROSTER_BYTES - 1, /* gives the generation, and hardly any data */
};

/* --- The roster in force --- */

static void admit(struct agent *agent)
{
    struct agent_member *member = &agent->member;
    struct roster_head head;
    member_head(&member->module.parts, &member->module.roster, &head);
    const struct owner_keys owners = member_owners(&head, member->proposer);
    owner_server_set_owners(agent->listener.server, &owners);
}

static void read_seeds(struct agent_seeds *seeds)
{
    char content[sizeof *seeds + 2] = {0};
    memset(seeds, 0, sizeof *seeds);
    if (file_read(NODE_DIRECTORY_SEED, content, sizeof content, NULL) == 0) {
        memcpy(seeds, content, sizeof *seeds);
    }
    explicit_bzero(content, sizeof content);
}

static bool follow(struct node_module *module)
{
    struct agent_seeds seeds;
    read_seeds(&seeds);
    const bool is_member = member_follow(&module->parts.config, &module->roster, &seeds);
    explicit_bzero(&seeds, sizeof seeds);
    return is_member;
}

static void act(struct agent *agent, bool is_removed)
{
    struct agent_member *member = &agent->member;
    char path[NODE_PATH_BYTES];
    uint8_t before[IDENTITY_PUBLIC_BYTES];
    memcpy(before, member->identity.public_key, sizeof before);
    identity_from_seed(&member->identity, member->module.parts.config.identity_seed);
    const bool is_renewed = !sodium_is_zero(before, sizeof before) &&
                            memcmp(before, member->identity.public_key, sizeof before) != 0;
    if (is_removed == member->is_removed && !is_renewed) {
        return;
    }
    const char *what = is_removed ? "stays down: " MEMBER_REMOVED : "has new keys";
    const enum event_level level = is_removed ? EVENT_WARNING : EVENT_INFO;
    member->is_removed = is_removed;
    agent_say(level, "node %u %s", agent->node, what);
    event_note(agent->node, level, EVENT_STOP, "node %u %s", agent->node, what);
    const bool is_wanted = agent->wanted || access(node_path(path, agent->node, "note"), F_OK) != 0;
    if (agent_end(agent, SIGTERM, NULL) == OUTCOME_OK && !is_removed && is_wanted) {
        agent_want(agent);
    }
}

int agent_member_update(struct agent *agent)
{
    static struct node_module stored, next;
    struct agent_member *member = &agent->member;
    int error = node_module_read(agent->node, &stored);
    /* Without its roster, a damaged file would admit a revoked owner. */
    if (error == 0 && (stored.parts.ssh.magic == 0 ||
                       (!sodium_is_zero((const uint8_t *)&stored.roster, ROSTER_BYTES) &&
                        !member_trusts(&stored.parts, NULL, &stored.roster)))) {
        error = EINVAL;
    }
    if (error == 0) {
        next = stored;
        if (member_trusts(&next.parts, &next.roster, &member->module.roster)) {
            next.roster = member->module.roster;
        }
        const bool is_member = follow(&next);
        error = memcmp(&next, &stored, sizeof next) == 0 ? 0 : node_module_write(&next);
        if (error == 0) {
            member->module = next;
            act(agent, !is_member);
        }
    }
    member->is_unstored = error != 0;
    admit(agent);
    explicit_bzero(&stored, sizeof stored);
    explicit_bzero(&next, sizeof next);
    return error;
}

static void take(struct agent *agent, const struct roster *offered)
{
    struct agent_member *member = &agent->member;
    if (!member_trusts(&member->module.parts, &member->module.roster, offered)) {
        return;
    }
    member->module.roster = *offered;
    memset(member->proposer, 0, sizeof member->proposer);
    const int error = agent_member_update(agent);
    if (error != 0) {
        agent_say(EVENT_ERROR, "cannot store the roster in node%u/boot.conf: %s; trying again",
                  agent->node, strerror(error));
    }
}

/* --- Downloading it from the node --- */

static void ask(struct agent *agent, size_t offset)
{
    char line[40];
    (void)snprintf(line, sizeof line, "roster get %zu", offset);
    agent->member.offset = offset;
    agent->member.is_asking =
        management_submit(&agent->link, line, clock_ms() + COMMAND_MANAGEMENT_DEADLINE_MS,
                          AGENT_ROSTER_TICKET) == STATUS_OK;
}

void agent_member_tend(struct agent *agent)
{
    if (agent->member.is_unstored && agent_member_update(agent) == 0) {
        agent_say(EVENT_INFO, "node%u/boot.conf is up to date again", agent->node);
    }
    if (!agent->member.is_asking && agent->link.state == MANAGEMENT_READY) {
        ask(agent, POLL_OFFSET);
    }
}

/* A roster that changes during the download fails its check, and the next poll repeats it. */
void agent_member_answered(struct agent *agent, enum status status, const char *text)
{
    static const char heading[] = "roster generation ", key[] = "\ndata ";
    struct agent_member *member = &agent->member;
    size_t end = member->offset, bytes;
    member->is_asking = false;
    if (status != STATUS_OK || strncmp(text, heading, strlen(heading)) != 0 ||
        strtoull(text + strlen(heading), NULL, 10) <= member->module.roster.head.generation) {
        return;
    }
    if (member->offset == POLL_OFFSET) {
        ask(agent, 0);
        return;
    }
    while ((text = strstr(text, key)) != NULL) {
        text += strlen(key);
        if (sodium_base642bin((uint8_t *)&member->download + end, ROSTER_BYTES - end, text,
                              strcspn(text, "\n"), NULL, &bytes, NULL, BASE64) != 0) {
            return;
        }
        end += bytes;
    }
    if (end == ROSTER_BYTES) {
        take(agent, &member->download);
    } else if (end > member->offset) {
        ask(agent, end);
    }
}

/* --- Requests. Each function returns the reply. --- */

static char reply[2 * sizeof(struct agent_operation)];
static uint64_t lease_end_ms;

static const char *refuse(enum status status, const char *why)
{
    (void)snprintf(reply, sizeof reply, "error %s %s\n", status_name(status), why);
    return reply;
}

static const char *fail_files(void)
{
    return refuse(STATUS_IO_ERROR, "the node's boot.conf is damaged, or the host's disk is full");
}

static const char *serve_offer(struct agent *agent, const struct owner_request *request,
                               bool is_proposal)
{
    static struct roster offered;
    struct agent_member *member = &agent->member;
    struct roster_head head;
    member_head(&member->module.parts, &member->module.roster, &head);
    const char *refusal =
        member_check_offer(&head, request->data, request->data_bytes, is_proposal, &offered);
    if (refusal != NULL) {
        return refuse(STATUS_REFUSED, refusal);
    }
    if (is_proposal) {
        memcpy(member->proposer, offered.signer, sizeof member->proposer);
        admit(agent);
        return "ok\n";
    }
    take(agent, &offered);
    return member->is_unstored ? fail_files() : "ok\n";
}

static struct agent_settings settings_of(const struct agent *agent)
{
    struct agent_settings settings = member_settings(&agent->member.module.parts);
    settings.disk_mib = agent->cluster.disk_mib;
    settings.memory_mib = cluster_node_memory_mib(&agent->cluster, agent->node);
    settings.cores_limit = agent->cluster.member[agent->node - 1].cores;
    settings.accel = (uint8_t)(1 + agent->cluster.accel);
    settings.cpu_level_max = accel_cpu_level_max(&agent->cluster);
    settings.host_cores = (uint16_t)cores_of_this_machine();
    settings.needs_restart = agent->process >= 0 && access(NODE_DIRECTORY_CHANGED, F_OK) == 0;
    settings.lacks_sizes = !grow_is_done(&agent->cluster, agent->node);
    return settings;
}

static const char *serve_settings(const struct agent *agent)
{
    const struct agent_settings settings = settings_of(agent);
    char text[2 * sizeof settings];
    sodium_bin2base64(text, sizeof text, (const uint8_t *)&settings, sizeof settings, BASE64);
    (void)snprintf(reply, sizeof reply, "data %s\nok\n", text);
    return reply;
}

/* Give `changed` the settings `wanted`. NULL: the node can run with them. */
static const char *plan_settings(const struct agent *agent, const struct agent_settings *now,
                                 const struct agent_settings *wanted, struct cluster *changed)
{
    changed->memory_mib = wanted->memory_mib;
    changed->member[agent->node - 1].cores = wanted->cores_limit;
    changed->member[agent->node - 1].memory_mib = 0;
    if (wanted->resizes) {
        changed->world_memory_mib = wanted->world_mib;
        changed->program_mib = wanted->program_mib;
        changed->disk_mib = wanted->disk_mib;
        changed->cores = wanted->cores;
        changed->cpu_level = wanted->cpu_level;
    }
    if (!hosts_take_network(&changed->hosts, wanted->world_address, &wanted->network) ||
        wanted->cores_limit > ABI_CORES_MAX ||
        ((wanted->resizes || wanted->memory_mib != now->memory_mib) &&
         sizes_check(changed) != OUTCOME_OK)) {
        return refuse(STATUS_REFUSED, "the node cannot run with that network, or those sizes");
    }
    return wanted->network.vlan.id != 0 && now->network.vlan.id == 0 &&
                   host_wire_drops_tags(&agent->wire)
               ? refuse(STATUS_REFUSED, HOST_WIRE_DROPS_TAGS)
               : NULL;
}

static const char *store_settings(struct agent *agent, struct node_module *module,
                                  const struct agent_settings *now,
                                  const struct agent_settings *wanted)
{
    static struct cluster changed;
    if (!wanted->resizes && wanted->memory_mib == now->memory_mib &&
        wanted->cores_limit == now->cores_limit && !member_needs_restart(now, wanted)) {
        const bool writes = !wanted->is_dry_run && !member_has_same_shared(now, wanted);
        return writes && node_module_write(module) != 0 ? fail_files() : NULL;
    }
    changed = agent->cluster;
    const char *refusal = plan_settings(agent, now, wanted, &changed);
    if (refusal != NULL || wanted->is_dry_run) {
        return refusal;
    }
    if (wanted->resizes && (qemu_running(agent->node, NULL) || agent->wanted)) {
        return refuse(STATUS_BUSY, "the node runs; it is resized only while it is down");
    }
    if (file_write(NODE_DIRECTORY_CHANGED, "", 0) != 0 || cluster_write(&changed, "cluster") != 0) {
        return fail_files();
    }
    agent->cluster = changed;
    const int error =
        wanted->resizes ? grow_node_files(&changed, agent->node) : node_module_write(module);
    return error == 0 ? NULL : fail_files();
}

static const char *serve_configure(struct agent *agent, const char *base64)
{
    if (node_directory_waits()) {
        return refuse(STATUS_BUSY, "a bundle is staged; run `eidolon start` first");
    }
    const struct agent_settings now = settings_of(agent);
    struct node_module module = agent->member.module;
    struct agent_seeds seeds;
    read_seeds(&seeds);
    struct agent_settings wanted;
    const char *why;
    const enum status status = member_configure(base64, &now, &module.parts, &seeds, &wanted, &why);
    const char *failure =
        status == STATUS_OK ? store_settings(agent, &module, &now, &wanted) : refuse(status, why);
    if (failure == NULL && !wanted.is_dry_run &&
        ((!sodium_is_zero(seeds.of[0], sizeof seeds.of[0]) &&
          file_write(NODE_DIRECTORY_SEED, &seeds, sizeof seeds) != 0) ||
         agent_member_update(agent) != 0)) {
        failure = fail_files();
    }
    explicit_bzero(&module, sizeof module);
    explicit_bzero(&seeds, sizeof seeds);
    return failure != NULL ? failure : "ok\n";
}

/* A damaged file counts as none, so the next operation replaces it. */
static const char *serve_operation(const char *arguments)
{
    struct agent_operation record;
    char text[sodium_base64_ENCODED_LEN(sizeof record, BASE64)];
    const char *why = "this release's agent does not know that request";
    const uint64_t now_ms = clock_ms();
    int error = operation_file_read(&record);
    if (error != 0 && error != ENOENT && error != EINVAL) {
        return refuse(STATUS_IO_ERROR, strerror(error));
    }
    if (arguments[0] == '\0') {
        sodium_bin2base64(text, sizeof text, (const uint8_t *)&record, sizeof record, BASE64);
        (void)snprintf(reply, sizeof reply, "lease left_ms %u\ndata %s\nok\n",
                       (unsigned)(lease_end_ms > now_ms ? lease_end_ms - now_ms : 0), text);
        return reply;
    }
    if (strncmp(arguments, " renew ", 7) == 0) {
        if (!member_holds_operation(arguments + 7, &record)) {
            return refuse(STATUS_STALE, MEMBER_OTHER_HOLDER);
        }
    } else {
        const enum status status = strncmp(arguments, " set ", 5) == 0
                                       ? member_set_operation(arguments + 5, &record, &why)
                                       : STATUS_INVALID;
        if (status != STATUS_OK) {
            return refuse(status, why);
        }
        error = operation_file_write(&record);
        if (error != 0) {
            return refuse(STATUS_IO_ERROR, strerror(error));
        }
    }
    lease_end_ms = clock_ms() + OPERATION_LEASE_MS;
    return "ok\n";
}

bool agent_member_serve(struct agent *agent, const struct owner_request *request)
{
    static const char configure[] = "agent configure ", operation[] = "agent operation";
    const struct roster *roster = &agent->member.module.roster;
    const char *line = request->line, *text;
    size_t data_bytes = 0;
    if (strcmp(line, "agent roster") == 0) {
        data_bytes = roster->head.generation != 0 ? sizeof *roster : 0;
        text = data_bytes != 0 ? "ok\n" : refuse(STATUS_NOT_FOUND, "the node has no roster");
    } else if (strcmp(line, "agent roster keep") == 0) {
        text = serve_offer(agent, request, false);
    } else if (strcmp(line, "agent roster propose") == 0) {
        text = serve_offer(agent, request, true);
    } else if (strcmp(line, "agent settings all") == 0) {
        text = agent_member_update(agent) == 0 ? serve_settings(agent) : fail_files();
    } else if (strncmp(line, configure, strlen(configure)) == 0) {
        text = agent_member_update(agent) == 0 ? serve_configure(agent, line + strlen(configure))
                                               : fail_files();
    } else if (strncmp(line, operation, strlen(operation)) == 0) {
        text = serve_operation(line + strlen(operation));
    } else {
        return false;
    }
    owner_server_answer_data(agent->listener.server, request->ticket, text, roster, data_bytes);
    return true;
}
