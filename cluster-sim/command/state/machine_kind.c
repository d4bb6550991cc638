#include "cluster-sim/command/state/machine_kind.h"

#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/cluster.h"

static const char *const names[] = {
    [MACHINE_HOSTED] = "hosted\n",
    [MACHINE_INSTALLED] = "installed\n",
    [MACHINE_MEDIUM] = "medium\n",
    [MACHINE_ERASED] = "erased\n",
};

enum machine_kind machine_kind_parse(const char *reply)
{
    return strstr(reply, "\nmachine kind medium") != NULL ? MACHINE_MEDIUM
           : strstr(reply, "\nmachine kind ") != NULL     ? MACHINE_INSTALLED
                                                          : MACHINE_HOSTED;
}

enum machine_kind machine_kind_recall(unsigned node)
{
    char path[NODE_PATH_BYTES], name[16];
    if (file_read(node_path(path, node, MACHINE_KIND_FILE), name, sizeof name, NULL) != 0) {
        return MACHINE_HOSTED;
    }
    for (unsigned kind = 0; kind < sizeof names / sizeof names[0]; kind++) {
        if (strcmp(name, names[kind]) == 0) {
            return (enum machine_kind)kind;
        }
    }
    return MACHINE_HOSTED;
}

void machine_kind_remember(unsigned node, enum machine_kind kind)
{
    char path[NODE_PATH_BYTES];
    if (machine_kind_recall(node) != kind) {
        const int ignored =
            file_write(node_path(path, node, MACHINE_KIND_FILE), names[kind], strlen(names[kind]));
        (void)ignored;
    }
}
