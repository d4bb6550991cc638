#include "objects/programs/systemctl/sandbox/addresses.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "include/world/address_filter.h"
#include "objects/programs/common/isolation.h"
#include "objects/programs/systemctl/words.h"

/* ADDRESS[/BITS] */
static bool read_rule(const char *word, struct address_rule *rule)
{
    char *bits = text_of("%s", word), *end;
    const char *address = strsep(&bits, "/");
    rule->is_ipv6 = strchr(address, ':') != NULL;
    rule->prefix_bits = rule->is_ipv6 ? 128 : 32;
    if (bits != NULL) {
        const unsigned long given = strtoul(bits, &end, 10);
        if (end == bits || *end != 0 || given > rule->prefix_bits)
            return false;
        rule->prefix_bits = (uint8_t)given;
    }
    return inet_pton(rule->is_ipv6 ? AF_INET6 : AF_INET, address, rule->address) == 1;
}

static struct list prefixes_of(const char *value)
{
    static const char *const ranges[] = {"0.0.0.0/0 ::/0", "127.0.0.0/8 ::1",
                                         "169.254.0.0/16 fe80::/64", "224.0.0.0/4 ff00::/8"};
    struct list words = {0}, prefixes = {0};
    words_add(&words, value);
    for (size_t i = 0; i < words.count; i++) {
        const int index = text_index_in(words.items[i], "any localhost link-local multicast");
        words_add(&prefixes, index >= 0 ? ranges[index] : words.items[i]);
    }
    return prefixes;
}

bool addresses_is_list(const char *value)
{
    const struct list prefixes = prefixes_of(value);
    for (size_t i = 0; i < prefixes.count; i++) {
        if (!read_rule(prefixes.items[i], &(struct address_rule){0}))
            return false;
    }
    return true;
}

bool addresses_are_denied(const struct unit *unit)
{
    return unit_values(unit, "IPAddressDeny").count > 0;
}

static const char *add_rules(const struct unit *unit, const char *key, struct address_rule *rules,
                             uint32_t *count)
{
    const struct list prefixes =
        prefixes_of(list_join((struct list[]){unit_values(unit, key)}, " "));
    for (size_t i = 0; i < prefixes.count; i++) {
        if (*count == ADDRESS_RULES_MAX)
            return text_of("IPAddressAllow= and IPAddressDeny= have more than %u addresses",
                           ADDRESS_RULES_MAX);
        rules[*count] = (struct address_rule){.allows = text_ends(key, "Allow")};
        if (!read_rule(prefixes.items[i], &rules[(*count)++]))
            return text_of("%s= has `%.60s`, which is no IP address", key, prefixes.items[i]);
    }
    return NULL;
}

static const char *add_lists(const struct unit *unit, struct address_rule *rules, uint32_t *count)
{
    const char *fault = add_rules(unit, "IPAddressAllow", rules, count);
    return fault != NULL ? fault : add_rules(unit, "IPAddressDeny", rules, count);
}

const char *addresses_apply(const struct unit *unit, const char *directory)
{
    static struct address_rule rules[ADDRESS_RULES_MAX];
    struct address_filter_request request = {.rules = (uintptr_t)rules};
    const char *fault = add_lists(unit, rules, &request.count);
    if (fault == NULL && path_name(directory) == directory + sizeof CGROUPS)
        fault = add_lists((struct unit[]){unit_read(ADDRESSES_ROOT_SLICE)}, rules, &request.count);
    if (fault != NULL)
        return fault;
    request.cgroup = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int control = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (ioctl(control, ADDRESS_FILTER_SET, &request) != 0 && request.count > 0)
        fault = text_of("cannot apply IPAddressDeny=: %s", strerror(errno));
    close(control);
    close(request.cgroup);
    return fault;
}
