/* Pathname and abstract addresses of Unix domain sockets. */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/namespaces/context.h"
#include "objects/linux/sockets/unix.h"
#include "objects/linux/sockets/unix_objects.h"

struct abstract_names {
    uint64_t key; /* of the hash, so that no program can choose names that collide; 0: none yet */
    struct end *buckets[NAME_BUCKETS];
};

STATE_VARIABLE(struct abstract_names, abstract_names);
static struct end *named; /* by an earlier release, and not in a bucket yet */

static struct end **hash(const struct address *address)
{
    uint64_t sum = STATE(abstract_names).key + address->bytes;
    for (uint32_t i = 0; i < address->bytes; i++) {
        sum = (sum ^ address->data[i]) * 0x9e3779b97f4a7c15ull;
        sum ^= sum >> 32;
    }
    return &STATE(abstract_names).buckets[sum % NAME_BUCKETS];
}

static void add_named(struct end *end, struct end **bucket)
{
    end->next_named = *bucket;
    *bucket = end;
}

static struct end **bucket_of(const struct address *address)
{
    while (STATE(abstract_names).key == 0)
        abi_entropy(&STATE(abstract_names).key, sizeof(uint64_t));
    while (named != NULL) {
        struct end *end = named;
        named = end->next_named;
        add_named(end, hash(&end->name));
    }
    return hash(address);
}

static int64_t find_path(const struct address *address, bool follow, struct path_lookup *lookup)
{
    struct process *process = process_current();
    const struct search search = {*process_root(process), *process_cwd(process), .follow = follow};
    char path[ADDRESS_BYTES_MAX + 1] = {0};
    memcpy(path, address->data + UNIX_PATH_FIRST, address->bytes - UNIX_PATH_FIRST);
    return tree_search(&search, path, lookup);
}

static int64_t check(const struct address *address)
{
    bool valid = address->bytes >= UNIX_PATH_FIRST && address->bytes <= ADDRESS_UNIX_BYTES_MAX &&
                 address->family == AF_UNIX;
    return valid ? 0 : -EINVAL;
}

static bool is_own_name(const struct address *address)
{
    return address->data[UNIX_PATH_FIRST] == 0;
}

/* Each type of socket has its own abstract names in each network namespace. */
static struct end *find_named(const struct address *address, const struct socket *socket)
{
    for (struct end *end = *bucket_of(address); end != NULL; end = end->next_named) {
        if (end->socket.type == socket->type && end->socket.netns == socket->netns &&
            end->name.bytes == address->bytes &&
            memcmp(end->name.data, address->data, address->bytes) == 0)
            return end;
    }
    return NULL;
}

int64_t find_end(const struct address *address, const struct socket *socket, struct end **found,
                 struct address *object_name)
{
    struct path_lookup lookup;
    int64_t error = check(address);
    if (error != 0 || address->bytes == UNIX_PATH_FIRST)
        return -EINVAL;
    if (is_own_name(address)) {
        *found = find_named(address, socket);
    } else {
        error = find_path(address, true, &lookup);
        if (error == 0 && lookup.inode != NULL)
            error = credentials_permit(credentials_current(), lookup.inode, MAY_WRITE);
        if (error != 0)
            return error;
        *found = lookup.inode != NULL && S_ISSOCK(lookup.inode->mode) ? lookup.inode->bound : NULL;
        if (*found == NULL && object_name != NULL)
            *found = unix_object_listener(&lookup, object_name);
        if (*found == NULL && lookup.inode == NULL)
            return -ENOENT;
    }
    if (*found == NULL)
        return -ECONNREFUSED;
    return (*found)->socket.type == socket->type ? 0 : -EPROTOTYPE;
}

/* The world finds one: five random digits, as Linux does. Most are free (SOCKETS_MAX). */
static void invent_name(struct address *address, const struct socket *socket)
{
    static uint32_t last;
    do {
        *address = (struct address){.bytes = UNIX_PATH_FIRST + 6, .family = AF_UNIX};
        abi_entropy(&last, sizeof last);
        for (unsigned i = 0; i < 5; i++)
            address->data[UNIX_PATH_FIRST + 1 + i] =
                (uint8_t) "0123456789abcdef"[last >> (4 * (4 - i)) & 15];
    } while (find_named(address, socket) != NULL);
}

int64_t unix_bind(struct socket *socket, const struct address *given)
{
    struct end *end = end_of(socket);
    struct address address = *given;
    int64_t error = check(&address);
    if (error != 0 || (end->name.bytes != 0 && is_own_name(&address)))
        return address.bytes == UNIX_PATH_FIRST && error == 0 ? 0 : -EINVAL;
    if (address.bytes == UNIX_PATH_FIRST)
        invent_name(&address, socket);
    if (is_own_name(&address)) {
        if (find_named(&address, socket) != NULL)
            return -EADDRINUSE;
        add_named(end, bucket_of(&address));
        end->name = address;
        return 0;
    }
    struct path_lookup lookup;
    error = find_path(&address, false, &lookup);
    if (error != 0 || lookup.inode != NULL)
        return error != 0 ? error : -EADDRINUSE;
    error = lookup_may_change(&lookup);
    if (error != 0 || end->name.bytes != 0)
        return error != 0 ? error : -EINVAL;
    const struct inode *own = file_inode(socket->file); /* the program may have set its rights */
    uint32_t mode = own == NULL ? S_IFSOCK | 0777 : own->mode;
    struct inode *inode = tree_add(&lookup, mode & ~*process_umask(process_current()));
    if (inode == NULL)
        return -ENOMEM;
    inode->bound = end;
    inode_get(inode);
    end->inode = inode;
    const uint8_t *end_of_path =
        memchr(address.data + UNIX_PATH_FIRST, 0, address.bytes - UNIX_PATH_FIRST);
    address.bytes =
        end_of_path == NULL ? address.bytes + 1 : (uint32_t)(end_of_path - address.data) + 1;
    end->name = address;
    return 0;
}

void unix_autobind(struct socket *socket)
{
    static const struct address none = {.bytes = UNIX_PATH_FIRST, .family = AF_UNIX};
    if (option_value(socket, SOL_SOCKET, SO_PASSCRED) != 0)
        (void)unix_bind(socket, &none);
}

void drop_name(struct end *end)
{
    if (end->inode != NULL) {
        end->inode->bound = NULL;
        inode_put(end->inode);
        end->inode = NULL;
        return;
    }
    if (end->name.bytes == 0)
        return;
    for (struct end **link = bucket_of(&end->name); *link != NULL; link = &(*link)->next_named) {
        if (*link == end) {
            *link = end->next_named;
            return;
        }
    }
}

int64_t unix_name(const struct socket *socket, bool peer, struct address *address)
{
    const struct end *end = end_of(socket);
    if (peer && end->peer == NULL)
        return -ENOTCONN;
    *address = peer ? end->peer->name : end->name;
    if (address->bytes == 0)
        *address = (struct address){.bytes = UNIX_PATH_FIRST, .family = AF_UNIX};
    return 0;
}
