/* Socket system calls. Each returns a result, or a negative error number. User addresses are
 * integers (memory/program_memory.h). */
#ifndef OBJECTS_LINUX_SOCKETS_CALLS_H
#define OBJECTS_LINUX_SOCKETS_CALLS_H

#include <stddef.h>
#include <stdint.h>

/* socket.c */
int64_t linux_socket(int family, uint32_t type, int protocol);
int64_t linux_socketpair(int family, uint32_t type, int protocol, uint64_t numbers);
int64_t linux_bind(int fd, uint64_t address, uint32_t bytes);
int64_t linux_listen(int fd, int backlog);
int64_t linux_accept(int fd, uint64_t address, uint64_t room_at);
int64_t linux_accept4(int fd, uint64_t address, uint64_t room_at, uint32_t flags);
int64_t linux_connect(int fd, uint64_t address, uint32_t bytes);
int64_t linux_getsockname(int fd, uint64_t address, uint64_t room_at);
int64_t linux_getpeername(int fd, uint64_t address, uint64_t room_at);
int64_t linux_shutdown(int fd, int how);

/* transfer.c */
int64_t linux_sendto(int fd, uint64_t data, size_t bytes, int flags, uint64_t to,
                     uint32_t to_bytes);
int64_t linux_recvfrom(int fd, uint64_t buffer, size_t bytes, int flags, uint64_t from,
                       uint64_t room_at);

/* messages.c */
int64_t linux_sendmsg(int fd, uint64_t message, int flags);
int64_t linux_recvmsg(int fd, uint64_t message, int flags);
int64_t linux_sendmmsg(int fd, uint64_t messages, unsigned count, int flags);
int64_t linux_recvmmsg(int fd, uint64_t messages, unsigned count, int flags, uint64_t timeout);

/* sockopt.c */
int64_t linux_setsockopt(int fd, int level, int option, uint64_t value, uint32_t bytes);
int64_t linux_getsockopt(int fd, int level, int option, uint64_t value, uint64_t room_at);

/* interfaces.c: the ioctls of netdevice(7). */
int64_t interfaces_control(unsigned netns, uint64_t request, uint64_t argument);

/* In each scheduler round: frees unreachable sockets and records exhausted resources. */
void sockets_tidy(void);

#endif
