#include "cluster-sim/command/network/peer.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

/* Has the connection not been reset? */
static bool is_connected(int descriptor)
{
    struct tcp_info info;
    socklen_t bytes = sizeof info;
    return getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &bytes) == 0 &&
           info.tcpi_state != TCP_CLOSE;
}

enum status peer_find(int connected, struct socket_facts *facts)
{
    struct sockaddr_in own = {0}, other = {0};
    socklen_t own_bytes = sizeof own, other_bytes = sizeof other;
    if (getsockname(connected, (struct sockaddr *)&own, &own_bytes) != 0 ||
        getpeername(connected, (struct sockaddr *)&other, &other_bytes) != 0) {
        return STATUS_NOT_FOUND;
    }
    enum status status = sockets_find(&other, &own, facts);
    /* As long as our end stands, no other socket can have taken the peer's place. So this is
     * looked at last. */
    return is_connected(connected) ? status : STATUS_NOT_FOUND;
}

bool peer_is_gone(int connected)
{
    struct socket_facts facts;
    return peer_find(connected, &facts) == STATUS_NOT_FOUND;
}
