/* The `settings` text of a roster (include/disk/roster.h): what the command knows of each member.
 *
 *   node N host [USER@]HOST | node N agent_port P | node N memory_mib M | node N machine KIND
 *   node N cores LIMIT
 *
 * Other lines are kept as they are. The text is untrusted: another administrator wrote it. */
#ifndef EIDOLON_COMMAND_STATE_MEMBER_SETTINGS_H
#define EIDOLON_COMMAND_STATE_MEMBER_SETTINGS_H

#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/machine_kind.h"
#include "include/disk/roster.h"

struct member_settings {
    struct member_setting {
        char host[COMMAND_HOST_NAME_BYTES_MAX]; /* empty in a local cluster */
        unsigned agent_port;                    /* 0: the cluster's */
        unsigned memory_mib;                    /* likewise */
        unsigned cores;                         /* an upper limit; 0: none */
        enum machine_kind machine;
    } nodes[COMMAND_NODES_MAX];        /* node 1 first; zeros for a free number */
    char other[ROSTER_SETTINGS_BYTES]; /* whole lines, each with its newline */
};

/* False: a known line has an invalid value, or the text is too long. */
MUST_CHECK bool member_settings_parse(const char *text, struct member_settings *out);

/* Pads `text` with zeros. False: it does not fit, or would not parse; `text` is unchanged. */
MUST_CHECK bool member_settings_format(const struct member_settings *settings,
                                       char text[ROSTER_SETTINGS_BYTES]);

#endif
