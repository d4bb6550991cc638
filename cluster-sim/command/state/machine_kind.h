/* What a node of a cluster on hosts runs on. DIR/nodeN/machine remembers what its agent last
 * reported, for when it is silent. Works in the cluster's directory. */
#ifndef EIDOLON_COMMAND_STATE_MACHINE_KIND_H
#define EIDOLON_COMMAND_STATE_MACHINE_KIND_H

#define MACHINE_KIND_FILE "machine"

/* All but the first are bare metal, with a built-in agent. */
enum machine_kind {
    MACHINE_HOSTED, /* or never heard of */
    MACHINE_INSTALLED,
    MACHINE_MEDIUM,
    MACHINE_ERASED, /* by a `destroy` that has not finished */
};

/* From the reply to `agent status`. */
enum machine_kind machine_kind_parse(const char *reply);

enum machine_kind machine_kind_recall(unsigned node);

/* Cheap if nothing changes. A failure is ignored, as a monitor's directory may be read-only. */
void machine_kind_remember(unsigned node, enum machine_kind kind);

#endif
