#include "objects/linux/sockets/defaults.h"

#include "objects/linux/sockets/socket.h"

static const struct {
    enum tunable tunable;
    int option;
} tcp_defaults[] = {
    {TUNABLE_KEEPALIVE_TIME, TCP_KEEPIDLE},  {TUNABLE_KEEPALIVE_INTVL, TCP_KEEPINTVL},
    {TUNABLE_KEEPALIVE_PROBES, TCP_KEEPCNT}, {TUNABLE_SYN_RETRIES, TCP_SYNCNT},
    {TUNABLE_FIN_TIMEOUT, TCP_LINGER2},
};

/* None of these options needs memory, so this cannot fail. */
static void set_option(struct socket *socket, int level, int option, enum tunable tunable)
{
    option_store(socket, level, option, (int)tunable_get(tunable));
    (void)kind_of(socket)->set(socket, level, option, (int)tunable_get(tunable));
}

void defaults_apply(struct socket *socket)
{
    if (socket->kind != KIND_TCP) {
        if (!tunable_is_default(TUNABLE_RMEM_DEFAULT))
            set_option(socket, SOL_SOCKET, SO_RCVBUF, TUNABLE_RMEM_DEFAULT);
        return;
    }
    for (size_t i = 0; i < sizeof tcp_defaults / sizeof *tcp_defaults; i++) {
        if (!tunable_is_default(tcp_defaults[i].tunable))
            set_option(socket, IPPROTO_TCP, tcp_defaults[i].option, tcp_defaults[i].tunable);
    }
    if (tunable_get(TUNABLE_CUBIC) != 0 &&
        tcp_kind.set(socket, IPPROTO_TCP, TCP_CONGESTION, 1) == 0)
        socket->congestion = CONGESTION_CUBIC;
}

void defaults_change(enum tunable tunable, unsigned value)
{
    const int previous = (int)tunable_get(tunable);
    tunable_set(tunable, value);
    for (size_t i = 0; i < sizeof tcp_defaults / sizeof *tcp_defaults; i++) {
        const int option = tcp_defaults[i].option;
        if (tcp_defaults[i].tunable != tunable)
            continue;
        for (const struct socket *one = sockets_next(NULL); one != NULL; one = sockets_next(one)) {
            if (one->kind == KIND_TCP && option_value(one, IPPROTO_TCP, option) == previous)
                set_option((struct socket *)(uintptr_t)one, IPPROTO_TCP, option, tunable);
        }
    }
}

unsigned defaults_limit_backlog(int backlog)
{
    const unsigned most = tunable_get(TUNABLE_SOMAXCONN);
    return (unsigned)backlog < most ? (unsigned)backlog : most;
}
