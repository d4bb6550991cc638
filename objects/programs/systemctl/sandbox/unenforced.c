#include "objects/programs/systemctl/sandbox/unenforced.h"

#include <string.h>

#include "objects/programs/systemctl/words.h"

/* They need options of proc, user namespaces, BPF programs or security modules. */
static const char tolerated[] =
    "ProtectProc ProcSubset PrivateUsers DevicePolicy DeviceAllow SocketBindDeny "
    "RestrictNetworkInterfaces RestrictFileSystems AppArmorProfile SELinuxContext "
    "SmackProcessLabel";
/* No package needs these. */
static const char refused[] = "IPIngressFilterPath IPEgressFilterPath BPFProgram";

bool unenforced_is_key(const char *key)
{
    return text_is_one_of(key, tolerated) || text_is_one_of(key, refused);
}

/* A label after `-` is optional. */
static bool restricts(const char *value)
{
    return *value != 0 && *value != '-' && !words_say_no(value) &&
           !text_is_one_of(value, "auto default all");
}

/* Those of `keys` that are in effect, each as `KEY=`. */
static struct list find(const struct unit *unit, const char *keys)
{
    struct list all = {0}, found = {0};
    words_add(&all, keys);
    /* Sockets belong to the control group of systemd itself. */
    if (keys == tolerated && text_ends(unit->name, ".socket"))
        list_add(&all, "IPAddressDeny");
    for (size_t i = 0; i < all.count; i++) {
        if (restricts(unit_value(unit, all.items[i], "")))
            list_add(&found, text_of("%s=", all.items[i]));
    }
    return found;
}

static bool is_own(const struct unit *unit, const char *key)
{
    for (size_t i = 0; i < unit->own_settings.count; i++) {
        const char *setting = unit->own_settings.items[i];
        if (text_begins(setting, key) && restricts(setting + strlen(key)))
            return true;
    }
    return false;
}

const char *unenforced_refusal(const struct unit *unit)
{
    const struct list candidates = find(unit, tolerated);
    struct list keys = find(unit, refused);
    for (size_t i = 0; i < candidates.count; i++) {
        if (is_own(unit, candidates.items[i]))
            list_add(&keys, candidates.items[i]);
    }
    return keys.count == 0
               ? NULL
               : text_of("an Eidolon world cannot enforce %s, and the unit would run with less "
                         "protection than it asks for; remove %s",
                         list_join(&keys, ", "),
                         keys.count == 1 ? "that setting" : "these settings");
}

const char *unenforced_warning(const struct unit *unit)
{
    const struct list keys = find(unit, tolerated);
    return keys.count == 0 || unenforced_refusal(unit) != NULL
               ? NULL
               : text_of(
                     "%s runs without these restrictions of its package, which an Eidolon world "
                     "cannot enforce: %s",
                     unit->name, list_join(&keys, ", "));
}
