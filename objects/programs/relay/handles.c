#include "objects/programs/relay/handles.h"

#include <dirent.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "objects/programs/relay/keys.h"
#include "objects/programs/relay/limits.h"
#include "objects/programs/relay/message.h"
#include "objects/programs/relay/sockets.h"
#include "objects/programs/relay/store.h"

enum { HALF_BYTES = 8, HANDLE_BYTES = 2 * HALF_BYTES, TOKEN_BYTES_MAX = 64 };

static const char *path_of(const struct handles *handles, const char *handle)
{
    static char path[sizeof STORE + 64];
    (void)snprintf(path, sizeof path, STORE "/handles/%s/%.32s", handles->grant, handle);
    return path;
}

static unsigned scan(const struct handles *handles, bool removes)
{
    unsigned count = 0;
    DIR *directory = opendir(path_of(handles, ""));
    if (directory == NULL)
        return 0;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (entry->d_name[0] != '.' && !(removes && unlink(path_of(handles, entry->d_name)) == 0))
            count++;
    }
    closedir(directory);
    return count;
}

void handles_open(struct handles *handles)
{
    hex_format(handles->digest, RELAY_ID_DIGITS / 2, handles->grant);
    handles->count = scan(handles, false);
}

void handles_remove_all(struct handles *handles)
{
    handles->count = scan(handles, true);
    (void)rmdir(path_of(handles, ""));
}

bool handles_remove(struct handles *handles, const char *handle)
{
    if (!handle_is_authentic(handles->digest, handle) || unlink(path_of(handles, handle)) != 0)
        return false;
    handles->count--;
    return true;
}

static bool look_up(const struct handles *handles, const char *handle, char token[TOKEN_BYTES_MAX])
{
    const ssize_t bytes = readlink(path_of(handles, handle), token, TOKEN_BYTES_MAX - 1);
    token[bytes > 0 ? bytes : 0] = 0;
    return reference_is_valid(token);
}

bool handles_export(void *context, json_t *string)
{
    struct handles *handles = context;
    const char *token = message_string(string);
    uint8_t bytes[DIGEST_BYTES], mac[DIGEST_BYTES];
    char handle[2 * HANDLE_BYTES + 1], known[TOKEN_BYTES_MAX];
    if (!reference_is_valid(token))
        return false;
    keys_digest(handles->digest, token, strlen(token), bytes);
    keys_digest(handles->digest, bytes, HALF_BYTES, mac);
    memcpy(bytes + HALF_BYTES, mac, HALF_BYTES);
    hex_format(bytes, HANDLE_BYTES, handle);
    if (!look_up(handles, handle, known) || strcmp(known, token) != 0) {
        (void)mkdir(STORE "/handles", 0700);
        (void)mkdir(path_of(handles, ""), 0700);
        if (handles->count >= GRANT_REFERENCES_MAX || symlink(token, path_of(handles, handle)) != 0)
            return false;
        handles->count++;
    }
    return json_string_set(string, handle) == 0;
}

bool handles_import(void *context, json_t *string)
{
    const struct handles *handles = context;
    const char *handle = message_string(string);
    char token[TOKEN_BYTES_MAX];
    return handle_is_authentic(handles->digest, handle) && look_up(handles, handle, token) &&
           json_string_set(string, token) == 0;
}

bool handle_is_authentic(const uint8_t digest[DIGEST_BYTES], const char *handle)
{
    uint8_t bytes[HANDLE_BYTES], mac[DIGEST_BYTES];
    if (!hex_parse(handle, bytes, sizeof bytes))
        return false;
    keys_digest(digest, bytes, HALF_BYTES, mac);
    return sodium_memcmp(bytes + HALF_BYTES, mac, HALF_BYTES) == 0;
}
