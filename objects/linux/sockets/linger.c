/* SO_LINGER with a time: the last `close` of a TCP socket waits for its data to be acknowledged. */
#include "objects/core/abi_calls.h"
#include "objects/linux/events/epoll.h"
#include "objects/linux/events/fasync.h"
#include "objects/linux/files/file.h"
#include "objects/linux/sockets/ip.h"

/* With unread data the connection is reset instead. */
bool socket_must_linger(const struct file *file)
{
    struct socket *socket = file->state;
    return socket->linger[0] != 0 && socket->linger[1] != 0 && !socket->listens &&
           file->references == 1 && ip_in_flight(socket) != 0 && tcp_kind.unread(socket) == 0;
}

void socket_linger(struct file *file)
{
    enum { FIN_BYTES = 1 }; /* its acknowledgement alone is no event */
    struct socket *socket = file->state;
    const uint64_t deadline_ns = abi_clock() + (uint32_t)socket->linger[1] * 1000000000ull;
    epolls_forget(file);
    listener_forget(file);
    int64_t error = tcp_kind.shutdown(socket, SEND_SHUTDOWN);
    while (error == 0 && ip_in_flight(socket) > FIN_BYTES && tcp_kind.unread(socket) == 0 &&
           abi_clock() < deadline_ns)
        error = file_wait(file, file->awaited, deadline_ns);
}
