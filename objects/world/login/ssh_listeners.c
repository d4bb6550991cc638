#include "objects/world/login/ssh_listeners.h"

#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/sockets/own_socket.h"
#include "objects/ssh/port_ssh.h"
#include "objects/world/login/limits.h"
#include "objects/world/login/ssh_relay.h"
#include "objects/world/run/users.h"

#define AGENT_NAME "/agent"
#define NO_ROOM "the world has no room for another listener"

struct ssh_listener {
    struct ssh_listener *next;
    struct ssh *ssh;            /* NULL: the next poll closes it, outside the network's callbacks */
    struct socket *sockets[2];  /* IPv4 or Unix; IPv6 or NULL */
    struct socket *accepted;    /* waits for a channel */
    struct ssh_address address; /* of a forward, as the client named it */
    char path[40];              /* of an agent; empty: it is a forward */
    uint64_t reserved[2];
};

STATE_VARIABLE(struct ssh_listener *, ssh_listeners);
STATE_VARIABLE(bool, ssh_listeners_are_due);

/* It counts as ended until it gets its `ssh`. NULL: the connection has too many, or no memory. */
static struct ssh_listener *new_listener(const struct ssh *ssh)
{
    unsigned count = 0;
    for (const struct ssh_listener *at = STATE(ssh_listeners); at != NULL; at = at->next)
        count += at->ssh == ssh;
    struct ssh_listener *listener =
        count < LOGIN_LISTENERS_MAX ? calloc(1, sizeof *listener) : NULL;
    if (listener != NULL) {
        listener->next = STATE(ssh_listeners);
        STATE(ssh_listeners) = listener;
    }
    return listener;
}

static void end_listener(struct ssh_listener *listener)
{
    listener->ssh = NULL;
    STATE(ssh_listeners_are_due) = true;
}

/* --- Remote forwards -------------------------------------------------------------------------- */

static const char *open_forward(struct ssh *ssh, struct ssh_address *address)
{
    struct user user = {.id = 0}; /* a session is root's */
    const char *name = ssh_user(ssh);
    if (name != NULL &&
        (!user_find(name, &user) || !user_may_log_in(&user) || user_why_closed(&user) != NULL))
        return "this user may not log in any more";
    struct ssh_listener *listener = new_listener(ssh);
    if (listener == NULL)
        return NO_ROOM;
    struct endpoint local = {.address = {127, 0, 0, 1}, .port = address->port};
    int64_t error = own_socket_listen_tcp(&local, user.id, &listener->sockets[0]);
    if (error != 0)
        return error == -EACCES       ? "only root may listen on a port below 1024"
               : error == -EADDRINUSE ? "this port of the world is in use"
                                      : NO_ROOM;
    address->port = local.port;
    local = (struct endpoint){.address6[15] = 1, .port = address->port, .version = ENDPOINT_IP6};
    (void)own_socket_listen_tcp(&local, user.id, &listener->sockets[1]); /* as sshd: one suffices */
    listener->address = *address;
    listener->ssh = ssh;
    return NULL;
}

static bool cancel_forward(struct ssh *ssh, const struct ssh_address *address)
{
    for (struct ssh_listener *at = STATE(ssh_listeners); at != NULL; at = at->next) {
        if (at->ssh == ssh && at->path[0] == 0 && at->address.port == address->port &&
            strcmp(at->address.host, address->host) == 0) {
            end_listener(at);
            return true;
        }
    }
    return false;
}

static void forget_all(struct ssh *ssh)
{
    for (struct ssh_listener *at = STATE(ssh_listeners); at != NULL; at = at->next) {
        if (at->ssh == ssh)
            end_listener(at);
    }
}

const struct ssh_listening channel_listeners = {
    .listen = open_forward, .cancel = cancel_forward, .forget = forget_all};

/* --- Agents ----------------------------------------------------------------------------------- */

static struct inode *make_inode(const char *path, uint32_t mode, const struct user *user)
{
    struct path_lookup lookup;
    if (tree_find(tree_root(), path, false, &lookup) != 0 || lookup.inode != NULL ||
        lookup_may_change(&lookup) != 0)
        return NULL;
    struct inode *inode = tree_add(&lookup, mode);
    if (inode != NULL) {
        inode->uid = user->id;
        inode->gid = user->group;
    }
    return inode;
}

static bool find_inode(const char *path, struct path_lookup *lookup)
{
    return tree_find(tree_root(), path, false, lookup) == 0 && lookup->inode != NULL &&
           !lookup_is_mount_point(lookup);
}

/* The user may have put anything else at the path. */
static bool find_socket(const struct ssh_listener *agent, struct path_lookup *lookup)
{
    return find_inode(agent->path, lookup) && S_ISSOCK(lookup->inode->mode) &&
           lookup->inode->bound == agent->sockets[0];
}

static void remove_agent_files(struct ssh_listener *agent)
{
    struct path_lookup lookup;
    if (find_socket(agent, &lookup))
        tree_unlink(&lookup);
    agent->path[strlen(agent->path) - strlen(AGENT_NAME)] = 0;
    if (find_inode(agent->path, &lookup) && S_ISDIR(lookup.inode->mode) &&
        lookup.inode->first == NULL)
        tree_unlink(&lookup);
}

const char *ssh_listeners_agent(struct ssh *ssh, const struct user *user)
{
    struct path_lookup lookup;
    for (struct ssh_listener *at = STATE(ssh_listeners); at != NULL; at = at->next) {
        if (at->ssh != ssh || at->path[0] == 0)
            continue;
        if (find_socket(at, &lookup))
            return at->path;
        end_listener(at);
    }
    char directory[32];
    unsigned random[2] = {0};
    abi_entropy(random, sizeof random);
    (void)snprintf(directory, sizeof directory, "/tmp/ssh-%08x%08x", random[0], random[1]);
    struct ssh_listener *agent = new_listener(ssh);
    if (agent == NULL || make_inode(directory, S_IFDIR | 0700, user) == NULL)
        return NULL;
    (void)snprintf(agent->path, sizeof agent->path, "%s" AGENT_NAME, directory);
    struct inode *inode = make_inode(agent->path, S_IFSOCK | 0600, user);
    agent->sockets[0] = inode == NULL ? NULL : own_socket_listen_unix(inode, agent->path);
    if (agent->sockets[0] == NULL)
        return NULL;
    agent->ssh = ssh;
    return agent->path;
}

/* --- Rounds ----------------------------------------------------------------------------------- */

/* False: nobody waits, or there is no room. */
static bool take_peer(struct ssh_listener *listener)
{
    for (unsigned i = 0; i < 2 && listener->accepted == NULL && listener->sockets[i] != NULL; i++) {
        struct socket *accepted = own_socket_accept(listener->sockets[i]);
        if (accepted != NULL)
            listener->accepted = accepted;
    }
    if (listener->accepted == NULL || listener->ssh == NULL ||
        !ssh_relay_begin(listener->ssh, listener->accepted,
                         listener->path[0] == 0 ? &listener->address : NULL))
        return false;
    listener->accepted = NULL;
    return true;
}

void ssh_listeners_poll(void)
{
    if (STATE(ssh_listeners_are_due))
        STATE(ssh_listeners_are_due) = false;
    for (struct ssh_listener **link = &STATE(ssh_listeners); *link != NULL;) {
        struct ssh_listener *listener = *link;
        if (listener->ssh != NULL) {
            if (!take_peer(listener))
                link = &listener->next;
            continue;
        }
        *link = listener->next;
        STATE(ssh_listeners_are_due) = true; /* for peers that are reset */
        if (listener->path[0] != 0)
            remove_agent_files(listener);
        own_socket_close(listener->accepted, true);
        own_socket_close(listener->sockets[0], false);
        own_socket_close(listener->sockets[1], false);
        free(listener);
    }
    ssh_relays_poll();
}

bool ssh_listeners_poll_is_due(void)
{
    return STATE(ssh_listeners_are_due) || ssh_relays_poll_is_due();
}
