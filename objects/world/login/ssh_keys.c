/* Who may enter the world by ssh, and as what (objects/ssh/authorized.h).
 *
 * A name is a user's if that has a login shell and no session has the name; else it is a session's.
 * Administrators' keys and those of /ssh/authorized_keys open both, those of ~/.ssh/authorized_keys
 * that user alone. No key opens a user's account that is closed, as an expired one. Files are read
 * at each login.
 *
 * The first usable line with the key decides. As for sshd a file counts only if nobody but its user
 * and root can change it. Options stand in a user's file only: a key for everything has none. */
#include <linux/stat.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/linux/files/tree.h"
#include "objects/session/session.h"
#include "objects/ssh/authorized.h"
#include "objects/ssh/authorized_line.h"
#include "objects/ssh/owner.h"
#include "objects/world/access/passes.h"
#include "objects/world/access/record.h"
#include "objects/world/login/ssh_handlers.h"
#include "objects/world/run/text_file.h"
#include "objects/world/run/users.h"

#define USER_KEYS "/.ssh/authorized_keys"

/* A key that is looked for. */
struct key_search {
    const uint8_t *key;
    size_t key_bytes;
    char text[sodium_base64_ENCODED_LEN(SSH_KEY_BLOB_BYTES_MAX, sodium_base64_VARIANT_ORIGINAL)];
    char line[AUTHORIZED_LINE_BYTES_MAX];
    uint8_t found[AUTHORIZED_LINE_BYTES_MAX];
};

/* Of the last key that was asked about; empty: it stands nowhere. */
static char why_not[AUTHORIZED_SENTENCE_BYTES_MAX];

const char authorized_how[] =
    "None of your keys is authorized for this name, and there are no passwords. `eidolon ssh DIR "
    "--config` names\r\nthe key of the cluster's owner; further ones go into " WORLD_KEYS
    ", those of a user\r\nin ~" USER_KEYS ", one a line.\r\n";

static const struct inode *inode_at(const char *path)
{
    struct path_lookup lookup;
    return tree_find(tree_root(), *path == 0 ? "/" : path, true, &lookup) == 0 ? lookup.inode
                                                                               : NULL;
}

/* Checks the file and its real parent directories, up to `top` or the root. */
static bool is_guarded(const struct inode *inode, uint32_t user, const char *top)
{
    char path[PATH_BYTES_MAX];
    const struct inode *last = inode_at(top);
    if (inode_path(inode, path, sizeof path) == 0)
        return false;
    while (inode != NULL && (inode->uid == 0 || inode->uid == user) &&
           (inode->mode & (S_IWGRP | S_IWOTH)) == 0) {
        char *slash = strrchr(path, '/');
        if (inode == last || slash == NULL)
            return true;
        *slash = 0;
        inode = inode_at(path);
    }
    return false;
}

/* `grant` NULL: no options count. */
static bool has_key(struct key_search *search, const char *path, uint32_t user, const char *top,
                    struct ssh_grant *grant)
{
    struct text_file file = text_file_open(path);
    while (text_file_take_line(&file, search->line, sizeof search->line)) {
        struct ssh_grant said = {.user_shell = NULL};
        size_t bytes;
        const char *why = NULL;
        if (strstr(search->line, search->text) == NULL)
            continue;
        enum status status =
            authorized_line_parse_options(search->line, strlen(search->line), search->found, &bytes,
                                          grant == NULL ? NULL : &said, &why);
        if (bytes != search->key_bytes || memcmp(search->found, search->key, bytes) != 0)
            continue;
        if (status == STATUS_OK && is_guarded(file.inode, user, top)) {
            if (grant != NULL)
                *grant = said;
            why_not[0] = 0;
            return true;
        }
        if (status == STATUS_OK)
            why = "others own the file or a directory above it, or may write there (chmod go-w)";
        (void)snprintf(why_not, sizeof why_not, "line %u of %s does not count: %s", file.line,
                       grant == NULL ? path : "~" USER_KEYS, why);
        if (status == STATUS_OK)
            break;
    }
    return false;
}

static bool user_has_key(struct key_search *search, const struct user *user,
                         struct ssh_grant *grant)
{
    char path[sizeof user->home + sizeof USER_KEYS];
    (void)snprintf(path, sizeof path, "%s" USER_KEYS, user->home);
    if (!has_key(search, path, user->id, user->home, grant))
        return false;
    grant->no_world_port = user->id != 0 || grant->has_command;
    return true;
}

/* For a key that would open the account. The reason goes to the log and to the client. */
static bool is_open(const struct user *user)
{
    char line[sizeof user->name + AUTHORIZED_SENTENCE_BYTES_MAX];
    const char *why = user_why_closed(user);
    if (why == NULL)
        return true;
    (void)snprintf(why_not, sizeof why_not, "%s", why);
    (void)snprintf(line, sizeof line, "ssh: login of %s refused: %s", user->name, why);
    console_log(line);
    return false;
}

bool authorized_key(const char *login, const uint8_t *key_blob, size_t key_bytes,
                    struct ssh_grant *grant)
{
    struct user user;
    bool has_shell = user_find(login, &user) && user_may_log_in(&user);
    bool is_user = has_shell && session_find(login, strlen(login)) == NULL;
    bool opens = owner_has_key(key_blob, key_bytes);
    struct key_search *search = opens || key_bytes == 0 ? NULL : malloc(sizeof *search);
    why_not[0] = 0;
    if (search != NULL) {
        search->key = key_blob;
        search->key_bytes = key_bytes;
        (void)sodium_bin2base64(search->text, sizeof search->text, key_blob, key_bytes,
                                sodium_base64_VARIANT_ORIGINAL);
        opens = access_record_is_applied() && has_key(search, WORLD_KEYS, 0, "/", NULL);
        bool is_users = !opens && has_shell && user_has_key(search, &user, grant);
        if (is_users && !is_user)
            (void)snprintf(why_not, sizeof why_not,
                           "it is this user's, but a session has the same name just now");
        opens = opens || (is_users && is_user);
        free(search);
    }
    grant->user_shell = is_user ? &channel_user_shell : NULL;
    return opens && (!is_user || is_open(&user));
}

uint32_t authorized_user_id(const char *user)
{
    struct user found;
    return user_find(user, &found) ? found.id : UINT32_MAX;
}

const char *authorized_why_not(const uint8_t *key_blob, size_t key_bytes)
{
    static char reported[AUTHORIZED_SENTENCE_BYTES_MAX];
    (void)key_blob, (void)key_bytes;
    memcpy(reported, why_not, sizeof reported);
    why_not[0] = 0; /* another client may ask next, whose key was not looked for */
    return reported[0] == 0 ? NULL : reported;
}
