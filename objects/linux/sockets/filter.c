#include "objects/linux/sockets/filter.h"

#include <asm-generic/errno.h>
#include <linux/if_ether.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/linux/lib/bpf.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/sockets/address_filter.h"
#include "objects/linux/sockets/interfaces.h"
#include "objects/linux/sockets/udp.h"
#include "objects/network/endpoint_lwip.h"
#include "objects/network/filter.h"
#include "objects/network/stream.h"

struct socket_filter {
    uint32_t references, count;
    struct sock_filter program[];
};

STATE_VARIABLE(uint32_t, filter_instructions);

bool filter_begin(const struct socket *socket)
{
    if (socket->kind == KIND_UDP)
        dgram_set_filter(ip_of(socket)->dgram_socket, socket);
    return socket->kind != KIND_TCP || stream_set_filter(ip_of(socket)->stream, socket);
}

static uint64_t weigh_filter(const struct socket *socket)
{
    const struct socket_filter *filter = socket->filter;
    return filter == NULL ? 0 : CENSUS_WHOLE * filter->count / filter->references;
}

static uint64_t count_instructions(uint32_t user)
{
    return sockets_sum(user, weigh_filter) / CENSUS_WHOLE;
}

int64_t filter_attach(struct socket *socket, const void *value, uint32_t bytes)
{
    struct sock_fprog reported;
    if (bytes != sizeof reported)
        return -EINVAL;
    memcpy(&reported, value, sizeof reported);
    if (option_value(socket, SOL_SOCKET, SO_LOCK_FILTER) != 0)
        return -EPERM;
    if (reported.filter == NULL || reported.len == 0 || reported.len > BPF_MAXINSNS)
        return -EINVAL;
    if (!shortage_admits(SHORTAGE_SOCKET_FILTERS, STATE(filter_instructions), reported.len,
                         FILTER_INSTRUCTIONS_MAX, count_instructions))
        return -ENOMEM;
    size_t program_bytes = reported.len * sizeof *reported.filter;
    struct socket_filter *filter = malloc(sizeof *filter + program_bytes);
    if (filter == NULL)
        return -ENOMEM;
    int64_t error = !program_take(filter->program, (uintptr_t)reported.filter, program_bytes)
                        ? -EFAULT
                    : !bpf_check(filter->program, reported.len, BPF_FOR_SOCKET) ? -EINVAL
                    : !filter_begin(socket)                                     ? -EOPNOTSUPP
                                                                                : 0;
    if (error != 0) {
        free(filter);
        return error;
    }
    filter_release(socket);
    filter->references = 1;
    filter->count = reported.len;
    STATE(filter_instructions) += reported.len;
    socket->filter = filter;
    socket->has_filter = true;
    return 0;
}

int64_t filter_detach(struct socket *socket)
{
    if (option_value(socket, SOL_SOCKET, SO_LOCK_FILTER) != 0)
        return -EPERM;
    if (!socket->has_filter)
        return -ENOENT;
    filter_release(socket);
    return 0;
}

int64_t filter_give(const struct socket *socket, uint64_t to, uint32_t room, uint64_t room_at)
{
    const struct socket_filter *filter = socket->filter;
    const uint32_t count = filter == NULL ? 0 : filter->count;
    if (room > 0 && room < count)
        return -EINVAL;
    if (room > 0 && count > 0 &&
        !program_give(to, filter->program, count * sizeof *filter->program))
        return -EFAULT;
    return program_give(room_at, &count, sizeof count) ? 0 : -EFAULT;
}

void filter_inherit(struct socket *accepted, const struct socket *listener)
{
    if (listener->filter == NULL || !filter_begin(accepted))
        return;
    accepted->filter = listener->filter;
    accepted->filter->references++;
    accepted->has_filter = true;
}

void filter_release(struct socket *socket)
{
    struct socket_filter *filter = socket->filter;
    socket->filter = NULL;
    socket->has_filter = false;
    if (filter == NULL || --filter->references > 0)
        return;
    STATE(filter_instructions) -= filter->count;
    free(filter);
}

/* --- Running ---------------------------------------------------------------------------------- */

static bool load_other(const struct bpf_input *input, int32_t offset, unsigned bytes,
                       uint32_t *value)
{
    const struct filter_input *packet = input->context;
    bool six = packet->head != NULL && packet->head[0] >> 4 == 6;
    int32_t head_bytes = six ? IP6_HEAD_BYTES : IP_HEAD_BYTES;
    *value = 0;
    if (packet->head != NULL && offset >= SKF_NET_OFF &&
        offset <= SKF_NET_OFF + head_bytes - (int32_t)bytes) {
        for (unsigned i = 0; i < bytes; i++)
            *value = *value << 8 | packet->head[(unsigned)(offset - SKF_NET_OFF) + i];
        return true;
    }
    if (offset == SKF_AD_OFF + SKF_AD_PROTOCOL && packet->head != NULL)
        *value = six ? ETH_P_IPV6 : ETH_P_IP;
    else if (offset == SKF_AD_OFF + SKF_AD_IFINDEX)
        *value = packet->link;
    else if (offset == SKF_AD_OFF + SKF_AD_HATYPE && packet->head != NULL)
        *value = interface_of(NETNS_FIRST, packet->link).kind;
    return offset >= SKF_AD_OFF && offset < 0;
}

static uint32_t run(const struct socket *socket, const struct filter_input *packet)
{
    const struct bpf_input input = {.data = packet->data,
                                    .bytes = (uint32_t)packet->bytes,
                                    .load_other = load_other,
                                    .context = packet};
    return socket->filter == NULL ? UINT32_MAX
                                  : bpf_run(socket->filter->program, BPF_FOR_SOCKET, &input);
}

bool filter_passes(const struct socket *socket, const void *data, size_t *bytes)
{
    if (socket->filter != NULL)
        programs_stop_writing(data, *bytes); /* until the message is copied */
    uint32_t kept = run(socket, &(const struct filter_input){.data = data, .bytes = *bytes});
    *bytes = kept < *bytes ? kept : *bytes;
    return kept > 0;
}

size_t filter_ask_owner(const void *owner, const struct filter_input *packet)
{
    const struct socket *socket = owner;
    if (socket->type == SOCK_RAW && icmp_is_blocked(socket, packet->data))
        return 0;
    if (packet->head != NULL && socket->cgroup != 0) {
        const bool six = packet->head[0] >> 4 == 6;
        const struct endpoint source = endpoint_at(six, packet->head + (six ? 8 : 12), 0);
        if (!address_filter_admits(socket, &source))
            return 0;
    }
    uint32_t kept = run(socket, packet);
    return kept < packet->bytes ? kept : packet->bytes;
}
