#include "cluster-sim/command/compose/file/service_keys.h"

#include <ctype.h>
#include <stdint.h>
#include <string.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/build.h"
#include "cluster-sim/command/compose/file/command_line.h"
#include "cluster-sim/command/compose/file/environment.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/mounts.h"
#include "cluster-sim/command/compose/file/networks.h"
#include "cluster-sim/command/compose/file/ports.h"
#include "cluster-sim/command/compose/file/privileges.h"
#include "cluster-sim/command/compose/file/secrets.h"
#include "cluster-sim/command/compose/file/supervision.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"
#include "cluster-sim/command/compose/file/volumes.h"

static const char no_labels[] = "nothing reads labels";
static const char no_cpu_limits[] = "services share the world's CPUs without limits";
static const char only_memory_limit[] = "only a hard memory limit is applied";
static const char for_swarm[] = "it is for Docker Swarm";
static const char for_windows[] = "it is for Windows containers";
static const char no_devices[] = "a world has none of this machine's devices; remove this key";
static const char no_sharing[] = "each service has namespaces of its own; remove this key";
static const char no_replicas[] = "a service runs once, and the cluster replicates it; set it to 1";
static const char no_hooks[] =
    "hooks are not run; move the command into the entrypoint or into a service";
static const char unenforced[] = "it " PRIVILEGES_UNENFORCED;
static const char no_plugins[] = "there are no Docker plugins; use a service with an image";

static void read_image(const struct item *item, json_t *service)
{
    for (const char *at = item->text; *at != 0; at++) {
        if (iscntrl((unsigned char)*at) || item->text[0] == '-') {
            value_invalid(item, "an image such as redis:7");
            break;
        }
    }
    json_object_set_new(service, "image", value_text(item));
    json_object_set_new(service, "image_at", item_at(item));
}

static json_t *pull_policy_value(const struct item *item)
{
    if (item->kind == ITEM_SCALAR && strcmp(item->text, "if_not_present") == 0) {
        return json_string("missing");
    }
    if (text_is_among(item->text, "refresh, daily, weekly") ||
        text_after(item->text, "every_") != NULL) {
        item_notice(item, "ignored: images are not pulled on a schedule");
        return NULL;
    }
    return value_choice(item, "missing, always, never, build");
}

/* An empty string, as an unset variable leaves it, keeps the image's command. */
static json_t *command_value(const struct item *item)
{
    const bool is_blank =
        item->kind == ITEM_SCALAR && item->text[strspn(item->text, " \t\r\n")] == 0;
    return is_blank ? NULL : command_line_value(item);
}

static json_t *directory_value(const struct item *item)
{
    return item->text[0] == '/' || item->text[0] == 0 ? value_text(item)
                                                      : value_invalid(item, "an absolute path");
}

static json_t *pids_value(const struct item *item)
{
    return value_if_positive(value_integer(item, -1, INT32_MAX));
}

static json_t *oom_score_value(const struct item *item)
{
    return value_integer(item, -1000, 1000);
}

static const struct key limit_keys[] = {
    {"memory", .value = value_bytes, .as = "memory_bytes_max"},
    {"pids", .value = pids_value, .as = "pids_max"},
    {"cpus", .ignored = no_cpu_limits},
    {0},
};

static const struct key reservation_keys[] = {
    {"cpus", .ignored = no_cpu_limits},
    {"memory", .ignored = only_memory_limit},
    {"generic_resources", .ignored = for_swarm},
    {"devices", .refused = no_devices},
    {0},
};

static const struct key resource_keys[] = {
    {"limits", .keys = limit_keys},
    {"reservations", .keys = reservation_keys},
    {0},
};

static const struct key deploy_keys[] = {
    {"resources", .keys = resource_keys},
    {"restart_policy", .read = supervision_parse_restart_policy},
    {"replicas", .refused = no_replicas, .unless = "1"},
    {"labels", .ignored = no_labels},
    {"mode", .ignored = for_swarm, .unless = "replicated"},
    {"endpoint_mode", .ignored = for_swarm},
    {"placement", .ignored = for_swarm},
    {"rollback_config", .ignored = for_swarm},
    {"update_config", .ignored = for_swarm},
    {0},
};

static const struct key service_keys[] = {
    {"image", .read = read_image},
    {"build", .read = build_parse},
    {"pull_policy", .value = pull_policy_value},
    {"entrypoint", .value = command_line_value},
    {"command", .value = command_value},
    {"environment", .entry = environment_parse_variable},
    {"env_file", .read = environment_parse_files},
    {"user", .value = value_word},
    {"group_add", .element = value_word},
    {"working_dir", .value = directory_value},
    {"init", .value = value_boolean},
    {"stdin_open", .value = value_boolean},
    {"tty", .value = value_boolean},
    {"attach", .value = value_boolean},

    {"hostname", .value = networks_uts_name_value},
    {"domainname", .value = networks_uts_name_value},
    {"container_name", .read = networks_parse_alias},
    {"networks", .entry = networks_parse_entry},
    {"extra_hosts", .element = networks_extra_host_value},
    {"dns", .element = networks_server_value},
    {"dns_search", .element = value_word},
    {"dns_opt", .element = value_word},
    {"ports", .each = ports_parse_entry},
    {.name = "expose"}, /* services reach all ports of each other */

    {"volumes", .each = volumes_parse_entry},
    {"tmpfs", .each = volumes_parse_tmpfs},
    {"secrets", .each = secrets_parse_entry},
    {"configs", .each = secrets_parse_entry},
    {"read_only", .value = value_boolean},
    {"shm_size", .value = value_bytes, .as = "shm_bytes"},

    {"healthcheck", .value = supervision_healthcheck_value},
    {"restart", .read = supervision_parse_restart, .unless = "none, false"},
    {"stop_signal", .value = supervision_signal_value},
    {"stop_grace_period", .value = value_duration, .as = "stop_grace_ms"},

    {"cap_drop", .each = privileges_parse_cap_drop},
    {"cap_add", .each = privileges_parse_cap_add},
    {"security_opt", .each = privileges_parse_security_opt},
    {"ulimits", .entry = privileges_parse_ulimit},
    {"mem_limit", .value = value_bytes, .as = "memory_bytes_max"},
    {"pids_limit", .value = pids_value, .as = "pids_max"},
    {"oom_score_adj", .value = oom_score_value},
    {"deploy", .keys = deploy_keys}, /* after the keys that it overrides */

    /* Read by dependencies.c, merge.c and project.c. */
    {.name = "depends_on"},
    {.name = "extends"},
    {.name = "links"},
    {.name = "profiles"},
    {.name = "volumes_from"},

    {"annotations", .ignored = no_labels},
    {"blkio_config", .ignored = "a world has no block devices"},
    {"cgroup_parent", .ignored = "each service gets a control group of its own"},
    {"cpu_count", .ignored = no_cpu_limits},
    {"cpu_percent", .ignored = no_cpu_limits},
    {"cpu_period", .ignored = no_cpu_limits},
    {"cpu_quota", .ignored = no_cpu_limits},
    {"cpu_rt_period", .ignored = no_cpu_limits},
    {"cpu_rt_runtime", .ignored = no_cpu_limits},
    {"cpu_shares", .ignored = no_cpu_limits},
    {"cpus", .ignored = no_cpu_limits},
    {"cpuset", .ignored = no_cpu_limits},
    {"credential_spec", .ignored = for_windows},
    {"develop", .ignored = "files are not watched"},
    {"label_file", .ignored = no_labels},
    {"labels", .ignored = no_labels},
    {"logging", .ignored = "output goes to the service's log in the world"},
    {"mac_address", .ignored = "addresses are assigned automatically"},
    {"mem_reservation", .ignored = only_memory_limit},
    {"mem_swappiness", .ignored = only_memory_limit},
    {"memswap_limit", .ignored = only_memory_limit},
    {"oom_kill_disable", .ignored = only_memory_limit, .unless = "false"},
    {"pull_refresh_after", .ignored = "images are not pulled on a schedule"},
    {"storage_opt", .ignored = "services share the world's storage without quotas"},
    {"sysctls", .ignored = "kernel parameters keep the world's values",
     .read = privileges_check_settings},

    {"cgroup", .refused = no_sharing, .unless = "private"},
    {"device_cgroup_rules", .refused = no_devices},
    {"devices", .refused = no_devices},
    {"external_links", .refused = "there are no other containers; use \"extra_hosts\""},
    {"gpus", .refused = no_devices},
    {"ipc", .refused = no_sharing, .unless = "private, shareable"},
    {"isolation", .refused = unenforced, .unless = "default, process"},
    {"models", .refused = no_plugins},
    {"network_mode", .refused = "use host, none or bridge, or connect services by \"networks\"",
     .unless = "bridge, default, host, none"},
    {"pid", .refused = no_sharing, .unless = "private"},
    {"platform", .refused = "a world runs x86-64 programs; use linux/amd64",
     .unless = "linux, amd64, x86_64, linux/amd64, linux/amd64/v1, linux/x86_64, linux/x86-64"},
    {"post_start", .refused = no_hooks},
    {"pre_start", .refused = no_hooks},
    {"pre_stop", .refused = no_hooks},
    {"privileged", .refused = "a service has no access to the host; remove it, or use \"cap_add\"",
     .unless = "false, no, off"},
    {"provider", .refused = no_plugins},
    {"runtime", .refused = "there is only the built-in runtime; remove this key", .unless = "runc"},
    {"scale", .refused = no_replicas, .unless = "1"},
    {"use_api_socket", .refused = "a world has no Docker socket; remove this key",
     .unless = "false"},
    {"userns_mode", .refused = unenforced, .unless = "host"},
    {"uts", .refused = no_sharing},
    {0},
};

static json_t *new_service(const struct item *definition)
{
    static const char *const lists[] = {"group_add", "dns",          "dns_search",
                                        "dns_opt",   "aliases",      "extra_hosts",
                                        "ports",     "volumes_from", "ulimits"};
    static const char *const flags[] = {"read_only", "init", "stdin_open", "no_new_privileges"};
    json_t *service = json_pack("{so ss ss si sI s{} s{} s{} s{}}", "at", item_at(definition),
                                "pull_policy", "", "restart", "no", "restarts_max", 0,
                                "capabilities", PRIVILEGES_DEFAULT_CAPABILITIES, "environment",
                                "mounts", "depends_on", "healthcheck");
    for (size_t index = 0; index < sizeof lists / sizeof *lists; index++) {
        json_object_set_new(service, lists[index], json_array());
    }
    for (size_t index = 0; index < sizeof flags / sizeof *flags; index++) {
        json_object_set_new(service, flags[index], json_false());
    }
    json_object_set_new(service, "networks", json_object());
    return service;
}

json_t *service_keys_read(const struct item *definition)
{
    json_t *service = new_service(definition);
    const bool valid = keys_read(definition, service_keys, service);
    mounts_finish(service);
    networks_finish(definition, service);
    if (member_is(service, "pull_policy", "build") && json_object_get(service, "build") == NULL) {
        item_notice(item_get(definition, "pull_policy"), "ignored: the service has no \"build\"");
        json_object_set_new(service, "pull_policy", json_string(""));
    }
    if (valid && member_optional(service, "image") == NULL) {
        item_error(definition, "\"image\" is missing or empty; add it");
    }
    return service;
}
