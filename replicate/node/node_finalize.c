#include "replicate/node/node_finalize.h"

#include "replicate/node/node_internal.h"

bool node_finalized(const struct node *node)
{
    return disk_is_finalized(store_superblock(node->store));
}

void node_choose_cipher(struct node *node)
{
    bool is_allowed = node_finalized(node);
    FOR_EACH_NODE (peer, node_peers(node)) {
        if (peers_is_up(node->peers, peer, PEERS_LANE_RAFT)) {
            is_allowed &= (node_peer_capabilities(node, peer) & CAPABILITY_AES) != 0;
        }
    }
    seal_keys_allow_aegis(&node->keys, is_allowed);
}

enum status node_finalize(struct node *node)
{
    const enum status status = store_finalize(node->store);
    if (status != STATUS_OK) {
        return status;
    }
    FOR_EACH_NODE (peer, node_peers(node)) {
        peers_reset(node->peers, peer);
    }
    node_choose_cipher(node);
    node_log(node, LOG_INFO, "the disk is finalized: releases before 0.12 cannot use it");
    return STATUS_OK;
}

bool node_finalize_accepts(struct node *node, const struct peers_hello *hello)
{
    const bool peer_is = (release_hello_of(hello->flags).capabilities & CAPABILITY_FINALIZED) != 0;
    if (peer_is == node_finalized(node)) {
        return true;
    }
    if (peer_is && (node->release.capabilities & CAPABILITY_FINALIZE) != 0) {
        (void)node_finalize(node); /* the next hello tries again */
    }
    return false;
}

void node_finalize_command(struct node *node, const struct node_answer *answer)
{
    if (!node_finalized(node) && (node_capabilities(node) & CAPABILITY_FINALIZE) == 0) {
        node_fail(answer, STATUS_REFUSED, "a node is not connected, or runs a release before 0.12");
        return;
    }
    const enum status status = node_finalized(node) ? STATUS_OK : node_finalize(node);
    if (status == STATUS_OK) {
        node_say(answer, "ok");
    } else {
        node_fail(answer, status,
                  status == STATUS_BUSY ? "a checkpoint is ending: ask again"
                                        : "the disk cannot be written");
    }
}
