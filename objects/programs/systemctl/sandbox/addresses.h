/* IPAddressAllow= and IPAddressDeny= (systemd.resource-control(5)), for both managers. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_ADDRESSES_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_SANDBOX_ADDRESSES_H

#include "objects/programs/systemctl/unit.h"

/* Whether the value is valid for them. */
bool addresses_is_list(const char *value);

#define ADDRESSES_ROOT_SLICE "-.slice"

/* Whether the unit denies any address. */
bool addresses_are_denied(const struct unit *unit);

/* Makes the unit's lists the rules of the control group at `directory`. The root group can have
 * none, so its children also get those of the root slice. Returns NULL, or why that is impossible. */
const char *addresses_apply(const struct unit *unit, const char *directory);

#endif
