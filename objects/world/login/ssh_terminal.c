#include "objects/world/login/ssh_terminal.h"

#include <asm-generic/termbits.h>

#include "objects/linux/terminals/terminal.h"
#include "objects/ssh/ssh.h"
#include "objects/ssh/wire.h"

/* Numbers of modes (RFC 4254, 8; RFC 8160): where each kind begins. */
enum { FIRST_KEY = 1, FIRST_INPUT = 30, FIRST_LOCAL = 50, FIRST_OUTPUT = 70, MODES_END = 160 };
enum { NO_KEY = NCCS, KEY_OFF = 255 };

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

static const uint8_t keys[] = {VINTR,   VQUIT,  VERASE, VKILL,  VEOF,   VEOL,
                               VEOL2,   VSTART, VSTOP,  VSUSP,  NO_KEY, VREPRINT,
                               VWERASE, VLNEXT, NO_KEY, NO_KEY, NO_KEY, VDISCARD};
static const tcflag_t inputs[] = {IGNPAR, PARMRK, INPCK, ISTRIP, INLCR,   IGNCR, ICRNL,
                                  IUCLC,  IXON,   IXANY, IXOFF,  IMAXBEL, IUTF8};
static const tcflag_t locals[] = {ISIG,   ICANON, XCASE,  ECHO,    ECHOE,  ECHOK, ECHONL,
                                  NOFLSH, TOSTOP, IEXTEN, ECHOCTL, ECHOKE, PENDIN};
static const tcflag_t outputs[] = {OPOST, OLCUC, ONLCR, OCRNL, ONOCR, ONLRET};

static void set_flag(tcflag_t *flags, tcflag_t flag, uint32_t value)
{
    *flags = value != 0 ? *flags | flag : *flags & ~flag;
}

static void set_mode(struct termios *modes, unsigned mode, uint32_t value)
{
    if (mode - FIRST_KEY < COUNT(keys) && keys[mode - FIRST_KEY] != NO_KEY)
        modes->c_cc[keys[mode - FIRST_KEY]] = value == KEY_OFF ? 0 : (cc_t)value;
    else if (mode - FIRST_INPUT < COUNT(inputs))
        set_flag(&modes->c_iflag, inputs[mode - FIRST_INPUT], value);
    else if (mode - FIRST_LOCAL < COUNT(locals))
        set_flag(&modes->c_lflag, locals[mode - FIRST_LOCAL], value);
    else if (mode - FIRST_OUTPUT < COUNT(outputs))
        set_flag(&modes->c_oflag, outputs[mode - FIRST_OUTPUT], value);
}

void ssh_terminal_set_modes(struct terminal *terminal, const struct ssh_channel *channel)
{
    struct termios modes;
    size_t bytes;
    const uint8_t *reported = ssh_channel_modes(channel, &bytes);
    struct wire_reader reader = wire_reader(reported, bytes);
    terminal_get_modes(terminal, &modes);
    for (;;) {
        unsigned mode = wire_take_byte(&reader);
        uint32_t value = wire_take_number(&reader);
        if (reader.bad || mode == 0 || mode >= MODES_END)
            break;
        set_mode(&modes, mode, value);
    }
    terminal_set_modes(terminal, &modes);
}
