/* Streams in network namespaces (../netns/netns.h). A connection with the outside, or through a
 * published port, is translated: its pcb is the world's, and the stream shows other addresses. */
#include "include/world/container_network.h"
#include "objects/network/netns/bridge.h"
#include "objects/network/stream/private.h"
#include "objects/network/tcp_index.h"

void stream_set_netns(struct stream *stream, unsigned netns)
{
    if (netns == NETNS_FIRST)
        return;
    stream_annex(stream)->netns = stream->connection->netif_idx = (uint8_t)netns;
    stream_annex(stream)->is_translated = false;
}

unsigned stream_netns(const struct stream *stream)
{
    return stream->has_annex ? stream_annex(stream)->netns : NETNS_FIRST;
}

bool stream_is_translated(const struct stream *stream)
{
    return stream->has_annex && stream_annex(stream)->is_translated;
}

static void translate(struct stream *stream, u16_t port)
{
    stream_annex(stream)->is_translated = true;
    stream->local = bridge_endpoint(netns_host(stream_netns(stream)), port);
}

void stream_inherit_netns(struct stream *stream, const struct stream *listener)
{
    const unsigned netns = stream_netns(listener);
    stream_annex(stream)->netns = (uint8_t)netns;
    if (netns_of_index(stream->connection->netif_idx) == netns)
        return;
    translate(stream, listener->connection->local_port);
    if (ip_addr_isloopback(&stream->connection->remote_ip)) /* servers trust their own loopback */
        stream->remote = bridge_endpoint(BRIDGE_HOST_WORLD, stream->remote.port);
}

err_t stream_connect_outside(struct stream *stream, const ip_addr_t *address, u16_t port,
                             tcp_connected_fn connected)
{
    struct tcp_pcb *pcb = stream->connection;
    const u16_t bound_port = pcb->local_port;
    if (netns_bars(stream_netns(stream), address))
        return ERR_RTE;
    if (bound_port != 0)
        tcp_index_remove(&tcp_bound_pcbs, pcb);
    pcb->local_port = 0;
    pcb->netif_idx = NETIF_NO_INDEX;
    ip_addr_set_zero_ip4(&pcb->local_ip);
    const err_t error = tcp_connect(pcb, address, port, connected);
    if (error == ERR_OK) {
        translate(stream, bound_port != 0 ? bound_port : pcb->local_port);
        return ERR_OK;
    }
    pcb->local_port = bound_port;
    pcb->netif_idx = (u8_t)stream_netns(stream);
    if (bound_port != 0)
        tcp_index_add(&tcp_bound_pcbs, pcb);
    return error;
}
