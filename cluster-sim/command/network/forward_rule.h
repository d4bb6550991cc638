/* What a port forward joins, and its text form:
 *
 *   forward TARGET PORT HOSTPORT [ADDRESS]        TCP
 *   udp-forward TARGET PORT HOSTPORT [ADDRESS]    UDP
 *   screen-forward 0 5900 HOSTPORT USER           VNC, to that user's screen
 *
 * Without ADDRESS it listens on 127.0.0.1, as it always does in releases before 0.14.0.
 *
 * These lines are requests to the background process, part of its `info`, and the content of two
 * files. DIR/network has the open forwards, and belongs to the background process while that runs.
 * DIR/forwards has the persistent ones, and is written by commands under the cluster's lock. */
#ifndef EIDOLON_COMMAND_NETWORK_FORWARD_RULE_H
#define EIDOLON_COMMAND_NETWORK_FORWARD_RULE_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/base/limits.h"
#include "include/status.h"
#include "include/world/screen.h"

#define FORWARDS_FILE "forwards"

enum { FORWARD_TO_WORLD = 0, FORWARD_LINE_BYTES = 40 + SCREEN_USER_BYTES_MAX };

struct forward_rule {
    unsigned target;    /* FORWARD_TO_WORLD or a node */
    uint16_t port;      /* of the target */
    uint16_t host_port; /* 0: any */
    bool is_udp;
    char screen[SCREEN_USER_BYTES_MAX + 1]; /* its user; empty: it leads to `port` */
    char listen[sizeof "255.255.255.255"];  /* its local address; empty: 127.0.0.1 */
};

struct forward_rules {
    struct forward_rule all[COMMAND_FORWARDS_MAX];
    unsigned count;
};

/* The line ends with a newline or a zero. False: it is no rule. */
MUST_CHECK bool forward_rule_parse(const char *line, struct forward_rule *rule);
/* Without a newline. Returns `line`. */
const char *forward_rule_format(const struct forward_rule *rule, char line[FORWARD_LINE_BYTES]);

/* Sets `listen`. Returns NULL, or why this rule cannot have that address. */
const char *forward_rule_set_address(struct forward_rule *rule, const char *address);
const char *forward_rule_address(const struct forward_rule *rule);

/* Are they equal, except for `listen`, and a host port that `pattern` leaves open? */
bool forward_rule_matches(const struct forward_rule *rule, const struct forward_rule *pattern);
bool forward_rule_is_terminal(const struct forward_rule *rule);
bool forward_rule_is_screen(const struct forward_rule *rule);

/* The rules among the lines of `text`, as many as fit. */
void forward_rules_parse(const char *text, struct forward_rules *rules);
bool forward_rules_have(const struct forward_rules *rules, const struct forward_rule *pattern);

/* These return 0 or an errno value. A missing file has no rules, nor has an unreadable one. */
int forward_rules_read(const char *path, struct forward_rules *rules);
/* Drop the rules that match `pattern`, then append `added` unless it is NULL. Other lines stay. */
MUST_CHECK int forward_rules_replace(const char *path, const struct forward_rule *pattern,
                                     const struct forward_rule *added);

#endif
