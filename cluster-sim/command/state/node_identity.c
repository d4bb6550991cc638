#include "cluster-sim/command/state/node_identity.h"

#include <stdio.h>

#include "cluster-sim/command/base/file.h"

enum { CHECKSUM_DIGITS = 2 * NODE_IDENTITY_CHECKSUM_BYTES };

int node_identity_write(unsigned node, const uint8_t checksum[NODE_IDENTITY_CHECKSUM_BYTES])
{
    char text[64];
    char digits[CHECKSUM_DIGITS + 1];
    format_hex(checksum, NODE_IDENTITY_CHECKSUM_BYTES, digits);
    int length = snprintf(text, sizeof text, "node %u cluster %s\n", node, digits);
    return file_write("node", text, (size_t)length);
}

bool node_identity_read(unsigned *node, uint8_t checksum[NODE_IDENTITY_CHECKSUM_BYTES])
{
    char text[64], digits[CHECKSUM_DIGITS + 1];
    return file_read("node", text, sizeof text, NULL) == 0 &&
           sscanf(text, "node %u cluster %32s", node, digits) == 2 && *node >= 1 &&
           *node <= COMMAND_NODES_MAX && parse_hex(digits, checksum, NODE_IDENTITY_CHECKSUM_BYTES);
}

unsigned node_identity_here(void)
{
    unsigned node;
    uint8_t checksum[NODE_IDENTITY_CHECKSUM_BYTES];
    return node_identity_read(&node, checksum) ? node : 0;
}

enum outcome node_identity_refuse(const struct cluster *cluster, unsigned node)
{
    return outcome_fail(OUTCOME_FAILED,
                        "%s has node %u alone, on its host; all else of the cluster is done on the "
                        "machine that made it; here: %s status %s, or `node start` or `backup`",
                        cluster->shown, node, command_name(), cluster->shown);
}
