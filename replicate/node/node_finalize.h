/* Finalization: the one-way change to the formats of release 0.12.
 *
 * Until then a node writes only what older releases read, so that an upgrade can be rolled back.
 * The owner finalizes an upgraded cluster, and so does a leader that is to replace or remove a dead
 * node (roster/log.c). A new cluster is created finalized.
 *
 *   1. A finalized disk has a version that older kernels refuse (include/disk_format.h).
 *   2. Two nodes are linked only if both are finalized, or neither.
 *   3. A node that meets a finalized one finalizes its own disk, and connects again.
 *
 * So whatever a finalized node writes or sends reaches no older kernel, whichever nodes are down. */
#ifndef EIDOLON_REPLICATE_NODE_FINALIZE_H
#define EIDOLON_REPLICATE_NODE_FINALIZE_H

#include <stdbool.h>

#include "consensus/peers.h"

struct node;
struct node_answer;

/* May this node use the formats of release 0.12? Once true, it stays true. */
bool node_finalized(const struct node *node);
/* Finalize the disk, and end all links. BUSY, IO_ERROR: as store_finalize. */
enum status node_finalize(struct node *node);
/* May the link with this hello come up? This can finalize the node, and end all its links. */
bool node_finalize_accepts(struct node *node, const struct peers_hello *hello);
/* Write with AEGIS if the node is finalized, and neither it nor a connected peer lacks AES-NI.
 * Call it when the disk is open, and when a peer has connected. */
void node_choose_cipher(struct node *node);
/* The management command `finalize`. */
void node_finalize_command(struct node *node, const struct node_answer *answer);

#endif
