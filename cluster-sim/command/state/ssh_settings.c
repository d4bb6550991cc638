#include "cluster-sim/command/state/ssh_settings.h"

#include <assert.h>
#include <stdio.h>

#include "cluster-sim/command/state/ssh_keys.h"

/* The path of a file of the cluster in quotes, as ssh_config(5) takes it. False: it cannot be written
 * there. */
static bool quote_path(const struct cluster *cluster, const char *file, char *to, size_t bytes_max)
{
    char path[PATH_MAX + 32];
    size_t filled = 0;
    (void)snprintf(path, sizeof path, "%s/%s", cluster->directory, file);
    to[filled++] = '"';
    for (const char *at = path; *at != 0; at++) {
        if (*at == '\n' || (at[0] == '$' && at[1] == '{') || filled + 4 > bytes_max) {
            return false;
        }
        if (*at == '"' || *at == '\\' || *at == '%') {
            to[filled++] = *at == '%' ? '%' : '\\';
        }
        to[filled++] = *at;
    }
    to[filled++] = '"';
    to[filled] = 0;
    return true;
}

enum outcome ssh_settings_fill(const struct cluster *cluster, const char *session,
                               const char *address, unsigned port, struct ssh_settings *settings)
{
    char owner[2 * PATH_MAX], known_hosts[2 * PATH_MAX], name[SSH_HOST_NAME_BYTES], number[16];
    if (!quote_path(cluster, SSH_OWNER_FILE, owner, sizeof owner) ||
        !quote_path(cluster, SSH_KNOWN_HOSTS_FILE, known_hosts, sizeof known_hosts)) {
        return outcome_fail(OUTCOME_FAILED,
                            "ssh cannot use files in %s, as that name has a newline or ${ in it, "
                            "or is too long; give the directory another name",
                            cluster->shown);
    }
    (void)snprintf(number, sizeof number, "%u", port);
    const char *const words[][2] = {
        {"HostName", address},
        {"Port", number},
        {"User", session},
        {"IdentityFile", owner},
        {"IdentitiesOnly", "yes"},
        {"IdentityAgent", "none"},
        {"HostKeyAlias", ssh_keys_host_name(cluster, name)},
        {"UserKnownHostsFile", known_hosts},
        {"GlobalKnownHostsFile", "/dev/null"},
        {"StrictHostKeyChecking", "yes"},
        {"CheckHostIP", "no"},
        {"UpdateHostKeys", "no"},
    };
    settings->count = sizeof words / sizeof words[0];
    static_assert(sizeof words / sizeof words[0] <= SSH_SETTINGS_MAX, "each has a line");
    for (size_t at = 0; at < settings->count; at++) {
        (void)snprintf(settings->lines[at], SSH_SETTING_BYTES_MAX, "%s %s", words[at][0],
                       words[at][1]);
    }
    return OUTCOME_OK;
}
