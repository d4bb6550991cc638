#include "objects/programs/systemctl/unit_support.h"

#include <string.h>

#include "objects/programs/systemctl/conditions.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/resources.h"
#include "objects/programs/systemctl/sandbox/addresses.h"
#include "objects/programs/systemctl/sandbox/calls.h"
#include "objects/programs/systemctl/sandbox/sandbox.h"
#include "objects/programs/systemctl/sandbox/unenforced.h"
#include "objects/programs/systemctl/user.h"
#include "objects/programs/systemctl/words.h"

static bool is_boolean(const char *value)
{
    return words_say_yes(value) || words_say_no(value);
}

static bool is_time_span(const char *value)
{
    return words_ms(value, 0) == words_ms(value, 1);
}

static bool is_signal(const char *value)
{
    return words_signal(value) != 0;
}

static bool is_mode(const char *value)
{
    return value[strspn(value, "01234567")] == 0;
}

static bool is_file(const char *value)
{
    return text_begins(value, "file:/") || text_begins(value, "append:/") ||
           text_begins(value, "truncate:/");
}

static bool has_no_link(const char *value)
{
    return strchr(value, ':') == NULL;
}

static bool names_units_that_run(const char *value)
{
    struct list names = {0};
    words_add(&names, value);
    for (size_t i = 0; i < names.count; i++) {
        if (!text_ends(names.items[i], ".service") && !text_ends(names.items[i], ".target"))
            return false;
    }
    return true;
}

/* A world runs the system calls of no other. */
static bool names_this_architecture(const char *value)
{
    struct list names = {0};
    words_add(&names, value);
    return list_has(&names, "native") || list_has(&names, "x86-64");
}

/* A value is supported if it is one of `values`, or if `accepts` it; any is if both are NULL. */
static const struct rule {
    const char *keys, *values;
    bool (*accepts)(const char *value);
} rules[] = {
    {"Description Documentation SourcePath After Before PartOf ReloadPropagatedFrom WantedBy "
     "RequiredBy Alias Also ExecCondition ExecStartPre ExecStart ExecStartPost ExecReload ExecStop "
     "ExecStopPost PIDFile SuccessExitStatus RestartPreventExitStatus RestartForceExitStatus User "
     "Group SupplementaryGroups Environment EnvironmentFile "
     "WorkingDirectory Nice",
     NULL, NULL},
    {"Wants Requires", NULL, names_units_that_run},
    {"Type", "simple exec forking oneshot notify notify-reload", NULL},
    {"NotifyAccess", "none main exec all", NULL},
    {"Restart", "no always on-success on-failure on-abnormal on-abort", NULL},
    {"KillMode", "control-group mixed process none", NULL},
    {"KillSignal FinalKillSignal ReloadSignal", NULL, is_signal},
    {"TimeoutSec TimeoutStartSec TimeoutStopSec RestartSec", NULL, is_time_span},
    {"RemainAfterExit PermissionsStartOnly SendSIGKILL SendSIGHUP "
     "GuessMainPID CPUSchedulingResetOnFork",
     NULL, is_boolean},
    {"IgnoreSIGPIPE", NULL, words_say_no},
    {"AmbientCapabilities", "CAP_NET_BIND_SERVICE", NULL},
    {"RuntimeDirectory StateDirectory CacheDirectory LogsDirectory ConfigurationDirectory", NULL,
     has_no_link},
    {"RuntimeDirectoryMode StateDirectoryMode CacheDirectoryMode LogsDirectoryMode "
     "ConfigurationDirectoryMode UMask",
     NULL, is_mode},
    {"RuntimeDirectoryPreserve", "restart", is_boolean},
    {"LimitNOFILE LimitNPROC LimitRTPRIO", NULL, resources_is_count_limit},
    {"LimitMEMLOCK LimitCORE LimitFSIZE LimitAS LimitDATA LimitSTACK", NULL,
     resources_is_size_limit},
    {"LimitRTTIME", NULL, resources_is_time_limit},
    {"CPUSchedulingPolicy", "other batch idle fifo rr", NULL},
    {"CPUSchedulingPriority", NULL, resources_is_priority},
    {"StandardInput", "null", NULL},
    {"StandardOutput StandardError", "inherit null journal syslog", is_file},
};

/* An unsupported value of one of these is a refusal. */
static const struct rule restrictions[] = {
    {"DynamicUser NoNewPrivileges PrivateDevices PrivateNetwork PrivateIPC PrivateMounts "
     "ProtectClock ProtectControlGroups ProtectHostname ProtectKernelLogs ProtectKernelModules "
     "ProtectKernelTunables LockPersonality MemoryDenyWriteExecute RestrictRealtime "
     "RestrictSUIDSGID",
     NULL, is_boolean},
    {"PrivateTmp", "disconnected", is_boolean},
    {"ProtectSystem", "full strict", is_boolean},
    {"ProtectHome", "read-only tmpfs", is_boolean},
    {"ReadWritePaths ReadOnlyPaths InaccessiblePaths ReadWriteDirectories ReadOnlyDirectories "
     "InaccessibleDirectories ExecPaths NoExecPaths TemporaryFileSystem BindPaths "
     "BindReadOnlyPaths CapabilityBoundingSet",
     NULL, NULL},
    {"SystemCallArchitectures", NULL, names_this_architecture},
    {"SystemCallFilter", NULL, calls_is_filter},
    {"SystemCallErrorNumber", NULL, calls_is_error},
    {"RestrictAddressFamilies", NULL, calls_is_family_list},
    {"RestrictNamespaces", NULL, calls_is_namespace_list},
    {"IPAddressAllow IPAddressDeny", NULL, addresses_is_list},
    {"MemoryMax MemoryLimit TasksMax", NULL, sandbox_is_limit},
};

static const struct rule *restriction_of(const char *key)
{
    for (size_t i = 0; i < sizeof restrictions / sizeof *restrictions; i++) {
        if (text_is_one_of(key, restrictions[i].keys))
            return &restrictions[i];
    }
    return NULL;
}

static const char *key_of(const char *setting)
{
    return text_of("%.*s", (int)strcspn(setting, "="), setting);
}

static bool supports(const struct rule *rule, const char *value)
{
    return *value == 0 || (rule->values == NULL && rule->accepts == NULL) ||
           (rule->values != NULL && text_is_one_of(value, rule->values)) ||
           (rule->accepts != NULL && rule->accepts(value));
}

static const struct rule *rule_of(const char *key)
{
    static const struct rule any = {0};
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (text_is_one_of(key, rules[i].keys))
            return &rules[i];
    }
    return condition_is_known(key) || restriction_of(key) != NULL || unenforced_is_key(key) ? &any
                                                                                            : NULL;
}

/* How a warning names the setting; NULL: it is supported. Free text may be a secret, and is left
 * out. */
static const char *unsupported_part(const char *setting)
{
    const char *value = strchr(setting, '=') + 1;
    const char *key = key_of(setting);
    const struct rule *rule = rule_of(key);
    if (rule == NULL)
        return text_begins(key, "X-") ? NULL : text_of("%.60s=", key);
    const char specifier = unit_unknown_specifier(value);
    if (specifier != 0)
        return text_of("%%%c in %s=", specifier, key);
    return supports(rule, value) ? NULL : text_of("%.100s", setting);
}

struct list unit_warnings(const struct unit *unit)
{
    struct list warnings = {0}, parts = {0};
    for (size_t i = 0; i < unit->warnings.count; i++)
        list_add(&warnings, unit->warnings.items[i]);
    for (size_t i = 0; i < unit->settings.count && parts.count <= UNSUPPORTED_MAX; i++) {
        const char *part = unsupported_part(unit->settings.items[i]);
        if (part != NULL && !list_has(&parts, part))
            list_add(&parts, parts.count == UNSUPPORTED_MAX ? "and more" : part);
    }
    if (parts.count > 0)
        list_add(&warnings, text_of("%s has settings that are not supported without systemd, and "
                                    "are ignored: %s",
                                    unit->name, list_join(&parts, ", ")));
    const char *mark = unenforced_warning(unit);
    if (mark != NULL)
        list_add(&warnings, mark);
    return warnings;
}

static const char *identity_restriction(const struct unit *unit)
{
    static const char *const keys[] = {"RootDirectory", "RootImage", "PAMName",
                                       "NetworkNamespacePath", "IPCNamespacePath"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (unit_value(unit, keys[i], NULL) != NULL)
            return keys[i];
    }
    if (unit_says_yes(unit, "PrivatePIDs"))
        return "PrivatePIDs";
    const struct list bits = unit_words(unit, "SecureBits");
    if (list_has(&bits, "noroot") || list_has(&bits, "noroot-locked"))
        return "SecureBits";
    /* A user namespace takes root's privileges. Another user keeps its id, and has none to lose. */
    if (!words_say_no(unit_value(unit, "PrivateUsers", "no")) && !user_is_asked_for(unit))
        return "PrivateUsers";
    return NULL;
}

bool unit_has_sandbox(const struct unit *unit)
{
    bool has = false;
    for (size_t i = 0, mark = pool_mark(); i < unit->settings.count && !has; i++) {
        has = restriction_of(key_of(unit->settings.items[i])) != NULL;
        pool_back_to(mark);
    }
    return has;
}

/* A value that an empty assignment has dropped does not count. */
static const char *invalid_restriction(const struct unit *unit, const struct rule *rule,
                                       const char *key)
{
    const char *fault = NULL;
    for (size_t i = 0; i < unit->settings.count; i++) {
        const char *setting = unit->settings.items[i];
        if (!text_begins(setting, key) || setting[strlen(key)] != '=')
            continue;
        const char *value = setting + strlen(key) + 1;
        if (*value == 0)
            fault = NULL;
        else if (unit_unknown_specifier(value) != 0 || !supports(rule, unit_expand(unit, value)))
            fault = setting;
    }
    return fault;
}

const char *unit_refusal(const struct unit *unit)
{
    const char *key = identity_restriction(unit);
    if (key != NULL)
        return text_of("%s= is not supported without systemd, and the service would have more "
                       "privileges without it; remove the line, or install systemd",
                       key);
    for (size_t i = 0; i < sizeof restrictions / sizeof *restrictions; i++) {
        struct list keys = {0};
        words_add(&keys, restrictions[i].keys);
        for (size_t at = 0; at < keys.count; at++) {
            const char *setting = invalid_restriction(unit, &restrictions[i], keys.items[at]);
            if (setting != NULL)
                return text_of("`%.200s` cannot be enforced, as its value is not valid here; "
                               "correct the line, or remove it",
                               setting);
        }
    }
    return unenforced_refusal(unit);
}
