#include "objects/programs/systemctl/unit_support.h"

#include <string.h>

#include "objects/programs/systemctl/conditions.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/resources.h"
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

/* A value is supported if it is one of `values`, or if `accepts` it; any is if both are NULL. */
static const struct rule {
    const char *keys, *values;
    bool (*accepts)(const char *value);
} rules[] = {
    {"Description Documentation SourcePath After Before PartOf ReloadPropagatedFrom WantedBy "
     "RequiredBy Alias Also ExecCondition ExecStartPre ExecStart ExecStartPost ExecReload ExecStop "
     "ExecStopPost PIDFile SuccessExitStatus RestartPreventExitStatus RestartForceExitStatus User "
     "Group SupplementaryGroups CapabilityBoundingSet Environment EnvironmentFile "
     "WorkingDirectory Nice",
     NULL, NULL},
    {"Wants Requires", NULL, names_units_that_run},
    {"Type", "simple exec forking oneshot notify notify-reload", NULL},
    {"NotifyAccess", "none main exec all", NULL},
    {"Restart", "no always on-success on-failure on-abnormal on-abort", NULL},
    {"KillMode", "control-group mixed process none", NULL},
    {"KillSignal FinalKillSignal ReloadSignal", NULL, is_signal},
    {"TimeoutSec TimeoutStartSec TimeoutStopSec RestartSec", NULL, is_time_span},
    {"RemainAfterExit DynamicUser NoNewPrivileges PermissionsStartOnly SendSIGKILL SendSIGHUP "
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
    {"LimitNOFILE LimitRTPRIO", NULL, resources_is_count_limit},
    {"LimitMEMLOCK", NULL, resources_is_size_limit},
    {"LimitRTTIME", NULL, resources_is_time_limit},
    {"CPUSchedulingPolicy", "other batch idle fifo rr", NULL},
    {"CPUSchedulingPriority", NULL, resources_is_priority},
    {"StandardInput", "null", NULL},
    {"StandardOutput StandardError", "inherit null journal syslog", is_file},
};

static const struct rule *rule_of(const char *key)
{
    static const struct rule condition = {0};
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (text_is_one_of(key, rules[i].keys))
            return &rules[i];
    }
    return condition_is_known(key) ? &condition : NULL;
}

/* How a warning names the setting; NULL: it is supported. Free text may be a secret, and is left
 * out. */
static const char *unsupported_part(const char *setting)
{
    const char *value = strchr(setting, '=') + 1;
    const char *key = text_of("%.*s", (int)(value - 1 - setting), setting);
    const struct rule *rule = rule_of(key);
    if (rule == NULL)
        return text_begins(key, "X-") ? NULL : text_of("%.60s=", key);
    const char specifier = unit_unknown_specifier(value);
    if (specifier != 0)
        return text_of("%%%c in %s=", specifier, key);
    const bool is_supported = *value == 0 || (rule->values == NULL && rule->accepts == NULL) ||
                              (rule->values != NULL && text_is_one_of(value, rule->values)) ||
                              (rule->accepts != NULL && rule->accepts(value));
    return is_supported ? NULL : text_of("%.100s", setting);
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
    return warnings;
}

static const char *identity_restriction(const struct unit *unit)
{
    static const char *const keys[] = {"RootDirectory", "RootImage", "PAMName"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (unit_value(unit, keys[i], NULL) != NULL)
            return keys[i];
    }
    const struct list bits = unit_words(unit, "SecureBits");
    if (list_has(&bits, "noroot") || list_has(&bits, "noroot-locked"))
        return "SecureBits";
    /* A user namespace takes root's privileges. Another user keeps its id, and has none to lose. */
    if (!words_say_no(unit_value(unit, "PrivateUsers", "no")) && !user_is_asked_for(unit))
        return "PrivateUsers";
    return NULL;
}

const char *unit_refusal(const struct unit *unit)
{
    const char *key = identity_restriction(unit);
    return key == NULL ? NULL
                       : text_of("%s= is not supported without systemd, and the service would have "
                                 "more privileges without it; remove the line, or install systemd",
                                 key);
}
