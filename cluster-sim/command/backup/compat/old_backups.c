#include "cluster-sim/command/backup/compat/old_backups.h"

#include <stdio.h>
#include <string.h>

#define UTF8_BOM "\xef\xbb\xbf"

enum status old_backups_open(struct encrypted_reader **out, int descriptor,
                             const struct encrypted_header *header, const char *passphrase)
{
    char marked[sizeof UTF8_BOM + ENCRYPTED_PASSPHRASE_BYTES_MAX];
    enum status status = encrypted_reader_open(out, descriptor, header, passphrase);
    if (status != STATUS_REFUSED) {
        return status;
    }
    (void)snprintf(marked, sizeof marked, UTF8_BOM "%s", passphrase);
    status = encrypted_reader_open(out, descriptor, header, marked);
    explicit_bzero(marked, sizeof marked);
    return status;
}
