#include "cluster-sim/command/state/offline.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/hosts.h"

const char *offline_describe(unsigned reach, const char *shown)
{
    static char line[2 * PATH_MAX];
    if (reach != HOSTS_OFFLINE) {
        return reach == HOSTS_ONLINE
                   ? "network: online; this clone reaches devices and servers outside it"
                   : NULL;
    }
    (void)snprintf(line, sizeof line,
                   "network: offline; this clone reaches nothing outside, and only port forwards "
                   "reach it; to connect it: %s network set %s --online",
                   command_name(), shown);
    return line;
}

void offline_report(unsigned reach, const char *shown)
{
    const char *line = offline_describe(reach, shown);
    if (line != NULL) {
        progress("%s", line);
    }
}

const char *offline_describe_ending(const char *shown)
{
    static char line[2 * PATH_MAX];
    (void)snprintf(line, sizeof line,
                   "network: online after `%s start %s`, which first restarts the services that "
                   "use TLS",
                   command_name(), shown);
    return line;
}

bool offline_ends_at_start(const struct cluster *cluster)
{
    return cluster->hosts.reach == HOSTS_OFFLINE && access(GOES_ONLINE_FILE, F_OK) == 0;
}
