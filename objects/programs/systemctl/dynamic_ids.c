#include "objects/programs/systemctl/dynamic_ids.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/systemctl/accounts.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/world/services/places.h"

#define IDS SERVICES_STATE "/users"

/* FNV-1a. A name gets the same id in every world, unless that one is taken there. */
static uint32_t hash_of(const char *name)
{
    uint32_t hash = 2166136261u;
    for (; *name != 0; name++)
        hash = (hash ^ (unsigned char)*name) * 16777619u;
    return hash;
}

static bool is_link_to(const char *path, const char *name)
{
    char text[NAME_MAX + 1] = "";
    return readlink(path, text, NAME_MAX) > 0 && strcmp(text, name) == 0;
}

static const char *look_in_accounts(uint32_t id, bool *is_free)
{
    struct account user = {.name = NULL}, group = {.name = NULL};
    size_t mark = pool_mark();
    const char *fault = account_find(ACCOUNT_USER, NULL, id, &user);
    fault = fault != NULL ? fault : account_find(ACCOUNT_GROUP, NULL, id, &group);
    *is_free = fault == NULL && user.name == NULL && group.name == NULL;
    if (fault == NULL)
        pool_back_to(mark);
    return fault;
}

/* An id that an account has taken meanwhile is not the name's any more. */
const char *dynamic_id_find(const char *name, uint32_t *id)
{
    struct list entries = {0};
    const char *fault = list_add_entries(&entries, IDS, "");
    *id = 0;
    for (size_t i = 0; i < entries.count && fault == NULL && *id == 0; i++) {
        uint32_t number = 0;
        bool is_free = false;
        if (account_read_id(entries.items[i], &number) && number >= DYNAMIC_ID_MIN &&
            number <= DYNAMIC_ID_MAX && is_link_to(text_of(IDS "/%u", number), name))
            fault = look_in_accounts(number, &is_free);
        *id = is_free ? number : 0;
    }
    return fault;
}

const char *dynamic_id_take(const char *name, uint32_t *id)
{
    const uint32_t count = DYNAMIC_ID_MAX - DYNAMIC_ID_MIN + 1, first = hash_of(name) % count;
    const char *fault = dynamic_id_find(name, id);
    path_make_directories(IDS);
    for (uint32_t i = 0; i < count && fault == NULL && *id == 0; i++) {
        uint32_t number = DYNAMIC_ID_MIN + (first + i) % count;
        const char *path = text_of(IDS "/%u", number);
        bool is_free;
        fault = look_in_accounts(number, &is_free);
        if (is_free && symlink(name, path) != 0 && errno != EEXIST)
            fault = text_of("cannot create %s: %s", path, strerror(errno));
        else if (is_free && is_link_to(path, name))
            *id = number;
    }
    return fault != NULL || *id != 0
               ? fault
               : text_of("all ids from %u to %u are taken; remove those of services that are gone "
                         "from " IDS,
                         DYNAMIC_ID_MIN, DYNAMIC_ID_MAX);
}
