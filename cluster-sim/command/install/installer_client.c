#include "cluster-sim/command/install/installer_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/state/disk.h"
#include "include/agent/agent.h"
#include "replicate/installer/code.h"

static enum outcome parse_code(const char *code, struct installer_code *parsed)
{
    if (!installer_code_parse(code, parsed)) {
        return outcome_fail(OUTCOME_USAGE,
                            "--code takes the %d letters and digits on the machine's screen, as "
                            "in 7K3M-9QXD-2HTB-VW4R, not `%s`",
                            INSTALLER_CODE_DIGITS, code);
    }
    return OUTCOME_OK;
}

enum outcome installer_check_code(const char *code)
{
    struct installer_code parsed;
    return parse_code(code, &parsed);
}

enum outcome installer_connect(const char *address, const char *code, struct owner_client **client)
{
    struct installer_code parsed;
    struct identity identity;
    TRY(parse_code(code, &parsed));
    if (secrets_prepare() != 0) {
        return outcome_fail(OUTCOME_FAILED, "the system has no random number generator");
    }
    const struct owner_link_config link = installer_code_link(&parsed, OWNER_SIDE, &identity);
    struct owner_client *made = owner_client_new(&link, address, AGENT_PORT);
    identity_wipe(&identity);
    if (made == NULL) {
        return outcome_fail(OUTCOME_FAILED, "out of memory");
    }
    const enum status status = owner_client_connect(made);
    if (status == STATUS_OK) {
        *client = made;
        return OUTCOME_OK;
    }
    if (status == STATUS_REFUSED) {
        outcome_fail(OUTCOME_FAILED,
                     "the machine at %s does not accept the code %s; compare address and code "
                     "with its screen (5 and S, 8 and B look alike); each boot has a new code, and "
                     "an installed node has none",
                     address, parsed.text);
    } else {
        outcome_fail(OUTCOME_FAILED,
                     "no installer answers at %s: %s; boot the machine from `%s image --generic`, "
                     "and use the address on its screen",
                     address, owner_client_error(made), command_name());
    }
    owner_client_free(made);
    return OUTCOME_FAILED;
}

static bool parse_machine(const char *text, struct installer_machine *machine)
{
    int has_v3;
    if (sscanf(text, "machine release %*s memory %" SCNu64 " features %" SCNx64 " v3 %d lacks %63s",
               &machine->memory_bytes, &machine->cpu_features, &has_v3, machine->cpu_lacks) != 4) {
        return false;
    }
    machine->has_cpu_v3 = has_v3 != 0;
    if (strcmp(machine->cpu_lacks, "-") == 0) {
        machine->cpu_lacks[0] = '\0';
    }
    return true;
}

static bool parse_disk(const char *line, struct disk_info *disk)
{
    char holds[16], cluster[33];
    int is_installed, is_failing;
    _Static_assert(DISK_NAME_BYTES == 48 && sizeof disk->driver == 16, "the widths below");
    *disk = (struct disk_info){.holds = DISK_HOLDS_OTHER};
    if (sscanf(line,
               "disk %47s driver %15s bytes %" SCNu64 " sector %u holds %15s installed %d "
               "cluster %32s node %u failing %d model%*[ ]%47[^\n]",
               disk->serial, disk->driver, &disk->bytes, &disk->sector_bytes, holds, &is_installed,
               cluster, &disk->node_number, &is_failing, disk->model) < 9) {
        return false;
    }
    for (enum disk_holds kind = DISK_HOLDS_NOTHING; kind <= DISK_HOLDS_UNKNOWN; kind++) {
        disk->holds = strcmp(holds, installer_holds_words[kind]) == 0 ? kind : disk->holds;
    }
    disk->is_installed = is_installed != 0;
    disk->health = is_failing != 0 ? DISK_HEALTH_FAILING : DISK_HEALTH_UNKNOWN;
    return parse_hex(cluster, disk->cluster_id, sizeof disk->cluster_id);
}

static bool parse_disks(const char *text, struct installer_machine *machine)
{
    machine->disk_count = 0;
    for (const char *end; (end = strchr(text, '\n')) != NULL; text = end + 1) {
        if (strncmp(text, "disk ", 5) == 0 &&
            (machine->disk_count == INSTALLER_DISKS_MAX ||
             !parse_disk(text, &machine->disks[machine->disk_count++]))) {
            return false;
        }
    }
    return true;
}

static enum outcome query(struct owner_client *client, const char *line,
                          bool (*parse)(const char *text, struct installer_machine *machine),
                          struct installer_machine *machine)
{
    struct owner_reply reply;
    if (owner_client_ask(client, line, INSTALLER_REQUEST_MS, &reply) != STATUS_OK) {
        return outcome_fail(OUTCOME_FAILED,
                            "the installer did not describe its machine: %s; look at its screen",
                            owner_client_error(client));
    }
    return parse(reply.text, machine)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "this release cannot read the installer's reply; boot the machine "
                              "from a new image: %s image --generic --iso FILE",
                              command_name());
}

enum outcome installer_describe(struct owner_client *client, struct installer_machine *machine)
{
    TRY(query(client, "installer machine", parse_machine, machine));
    return query(client, "installer disks", parse_disks, machine);
}
