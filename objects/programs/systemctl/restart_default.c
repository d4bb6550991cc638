#include "objects/programs/systemctl/restart_default.h"

const char *restart_default(const struct unit *unit)
{
    const char *type = unit_type(unit);
    if (text_is_one_of(type, "forking notify notify-reload"))
        return unit_is_packaged(unit) ? "always" : "on-abort";
    return text_is_one_of(type, "oneshot") ? "no" : "on-abort";
}
