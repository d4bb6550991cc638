/* What an ssh client sends to prove who it is, and a line of the list of keys. Input: which
 * algorithm, and the lengths of key and signature (two bytes each), then key, signature and the
 * message, which is also the line. */
#include <stdlib.h>
#include <string.h>

#include "objects/ssh/authorized_line.h"
#include "objects/ssh/signature.h"
#include "objects/ssh/ssh.h"
#include "tests/fuzz/support/fuzz.h"

static const char *const names[] = {
    "ssh-ed25519",
    "ecdsa-sha2-nistp256",
    "ecdsa-sha2-nistp384",
    "ecdsa-sha2-nistp521",
    "rsa-sha2-256",
    "rsa-sha2-512",
    "sk-ssh-ed25519@openssh.com",
    "sk-ecdsa-sha2-nistp256@openssh.com",
};

/* With an exact end for the sanitizer. */
static uint8_t *take(struct fuzz_input *input, size_t bytes)
{
    uint8_t *part = malloc(bytes > 0 ? bytes : 1);
    CHECK(part != NULL);
    fuzz_copy(input, part, bytes);
    return part;
}

static void check_line(const uint8_t *line, size_t bytes)
{
    uint8_t *key = malloc(bytes > 0 ? bytes : 1);
    size_t key_bytes = 0;
    const char *why = NULL;
    CHECK(key != NULL);
    struct ssh_grant grant = {.user_shell = NULL};
    enum status status =
        authorized_line_parse_options((const char *)line, bytes, key, &key_bytes, &grant, &why);
    if (status == STATUS_OK) {
        CHECK(key_bytes <= bytes);
        CHECK(signature_key_valid(key, key_bytes));
    } else {
        CHECK(status == STATUS_EMPTY || why != NULL);
    }
    free(key);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    const char *name = names[fuzz_byte(&input) % (sizeof names / sizeof names[0])];
    size_t key_bytes = fuzz_short(&input) % 4096, signature_bytes = fuzz_short(&input) % 4096;
    uint8_t *key = take(&input, key_bytes), *signature = take(&input, signature_bytes);
    size_t message_bytes = input.left;
    uint8_t *message = take(&input, message_bytes);
    if (signature_valid(key, key_bytes, name, strlen(name), signature, signature_bytes, message,
                        message_bytes)) {
        CHECK(signature_key_valid(key, key_bytes));
    }
    check_line(message, message_bytes);
    free(key);
    free(signature);
    free(message);
    return 0;
}
