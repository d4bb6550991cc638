/* Channel requests that set the terminal and the environment (RFC 4254, 6.2, 6.4 and 6.7). */
#include <string.h>

#include "objects/ssh/engine.h"

#define SIDE_MAX 10000u

static bool has_byte(struct wire_text text, int byte)
{
    return text.bytes > 0 && memchr(text.at, byte, text.bytes) != NULL;
}

static bool keep_variable(struct ssh_channel *channel, struct wire_text name,
                          struct wire_text value)
{
    char *at = channel->variables + channel->variables_bytes;
    size_t bytes = name.bytes + value.bytes + 2;
    if (channel->ssh->grant.user_shell == NULL || value.bytes == 0 || has_byte(name, 0) ||
        has_byte(name, '=') || has_byte(value, 0) ||
        bytes > sizeof channel->variables - channel->variables_bytes)
        return false;
    memcpy(at, name.at, name.bytes);
    at[name.bytes] = '=';
    memcpy(at + name.bytes + 1, value.at, value.bytes);
    at[bytes - 1] = 0;
    channel->variables_bytes += bytes;
    return true;
}

/* Only what changes no program's rights: a key may be for one command alone. */
bool settings_take_variable(struct ssh_channel *channel, struct wire_reader *reader)
{
    struct wire_text name = wire_take_text(reader), value = wire_take_text(reader);
    bool is_harmless = wire_is(name, "LANG") || wire_is(name, "COLORTERM") ||
                       wire_is(name, "GIT_PROTOCOL") ||
                       (name.bytes > 3 && memcmp(name.at, "LC_", 3) == 0);
    return !reader->bad && is_harmless && keep_variable(channel, name, value);
}

void settings_take_size(struct ssh_channel *channel, struct wire_reader *reader)
{
    uint32_t columns = wire_take_number(reader), rows = wire_take_number(reader);
    if (columns < SIDE_MAX && rows < SIDE_MAX) {
        channel->columns = columns;
        channel->rows = rows;
    }
}

bool settings_take_terminal(struct ssh_channel *channel, struct wire_reader *reader)
{
    struct wire_text kind = wire_take_text(reader);
    settings_take_size(channel, reader);
    channel->terminal = !reader->bad && !channel->ssh->grant.no_terminal;
    if (!channel->terminal)
        return false;
    (void)keep_variable(channel, (struct wire_text){(const uint8_t *)"TERM", 4}, kind);
    struct wire_reader rest = *reader; /* a client may leave it out */
    (void)wire_take_number(&rest);     /* the size in pixels */
    (void)wire_take_number(&rest);
    struct wire_text modes = wire_take_text(&rest);
    channel->modes_bytes =
        modes.bytes < sizeof channel->modes ? modes.bytes : sizeof channel->modes;
    if (channel->modes_bytes > 0)
        memcpy(channel->modes, modes.at, channel->modes_bytes);
    return true;
}

const char *ssh_channel_variables(const struct ssh_channel *channel, size_t *bytes)
{
    *bytes = channel->variables_bytes;
    return channel->variables;
}

const uint8_t *ssh_channel_modes(const struct ssh_channel *channel, size_t *bytes)
{
    *bytes = channel->modes_bytes;
    return channel->modes;
}
