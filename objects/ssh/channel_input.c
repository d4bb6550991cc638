/* A channel's unread input: a ring buffer as large as its window. */
#include <stdlib.h>
#include <string.h>

#include "objects/core/state.h"
#include "objects/ssh/engine.h"

STATE_VARIABLE(unsigned, wide_channels);

/* A range of the ring: `first` bytes at `at`, and the rest at `ring`. */
struct range {
    uint8_t *ring, *at;
    size_t first;
};

static size_t ring_bytes(const struct ssh_channel *channel)
{
    return channel->wide_input != NULL ? SSH_WIDE_WINDOW_BYTES : SSH_WINDOW_BYTES;
}

static struct range range_of(const struct ssh_channel *channel, size_t from, size_t bytes)
{
    uint8_t *ring = channel->wide_input;
    if (ring == NULL)
        ring = (uint8_t *)(uintptr_t)channel->input;
    const size_t at = (channel->input_from + from) % ring_bytes(channel);
    const size_t to_end = ring_bytes(channel) - at;
    return (struct range){ring, ring + at, to_end < bytes ? to_end : bytes};
}

void channel_take_data(struct ssh_channel *channel, struct wire_text data)
{
    if (data.bytes > channel->window) {
        ssh_fail(channel->ssh, "the client sent more than a channel takes");
        return;
    }
    channel->window -= (uint32_t)data.bytes;
    if (channel->closes || channel->input_ended) {
        channel->taken += (uint32_t)data.bytes;
        return;
    }
    const struct range range = range_of(channel, channel->input_bytes, data.bytes);
    memcpy(range.at, data.at, range.first);
    memcpy(range.ring, data.at + range.first, data.bytes - range.first);
    channel->input_bytes += data.bytes;
    if (channel->service != NULL && data.bytes > 0)
        channel->service->arrived(channel);
}

size_t ssh_channel_peek(const struct ssh_channel *channel, size_t from, void *buffer, size_t bytes)
{
    if (from >= channel->input_bytes)
        return 0;
    if (bytes > channel->input_bytes - from)
        bytes = channel->input_bytes - from;
    const struct range range = range_of(channel, from, bytes);
    memcpy(buffer, range.at, range.first);
    memcpy((uint8_t *)buffer + range.first, range.ring, bytes - range.first);
    return bytes;
}

size_t ssh_channel_unread(const struct ssh_channel *channel)
{
    return channel->input_bytes;
}

/* Zeroing keeps what passes within one epoch out of its delta. */
void ssh_channel_take(struct ssh_channel *channel, size_t bytes)
{
    const struct range range = range_of(channel, 0, bytes);
    memset(range.at, 0, range.first);
    memset(range.ring, 0, bytes - range.first);
    channel->input_bytes -= bytes;
    /* From its beginning when it is empty: so keys that are typed touch one page. */
    channel->input_from =
        channel->input_bytes == 0 ? 0 : (channel->input_from + bytes) % ring_bytes(channel);
    channel->taken += (uint32_t)bytes;
    channel->ssh->host->due(channel->ssh->owner);
}

void ssh_channel_widen(struct ssh_channel *channel)
{
    if (channel->wide_input != NULL || STATE(wide_channels) == SSH_WIDE_CHANNELS_MAX)
        return;
    uint8_t *ring = malloc(SSH_WIDE_WINDOW_BYTES);
    if (ring == NULL)
        return;
    STATE(wide_channels)++;
    (void)ssh_channel_peek(channel, 0, ring, channel->input_bytes);
    channel->wide_input = ring;
    channel->input_from = 0;
    channel->taken += SSH_WIDE_WINDOW_BYTES - SSH_WINDOW_BYTES;
    channel->ssh->host->due(channel->ssh->owner);
}

bool ssh_channel_input_ended(const struct ssh_channel *channel)
{
    return channel->input_ended;
}

void channel_free_input(struct ssh_channel *channel)
{
    STATE(wide_channels) -= channel->wide_input != NULL;
    free(channel->wide_input);
}
