/* The installer's code: 80 random bits that a person copies from the machine's screen.
 *
 * Both identities of the owner link are derived from it, so each side proves that it knows the
 * code. It is written in Crockford's base 32. Used by the installer and by the command. */
#ifndef EIDOLON_REPLICATE_INSTALLER_CODE_H
#define EIDOLON_REPLICATE_INSTALLER_CODE_H

#include "crypto/owner_link.h"

enum { INSTALLER_CODE_DIGITS = 16, INSTALLER_CODE_TEXT_BYTES = sizeof "7K3M-9QXD-2HTB-VW4R" };

struct installer_code {
    char text[INSTALLER_CODE_TEXT_BYTES]; /* in that form exactly */
};

/* Each digit takes five bits of one random byte. */
struct installer_code installer_code_generate(const uint8_t random[INSTALLER_CODE_DIGITS]);

/* Ignores case, dashes and spaces; reads O as 0, and I and L as 1. False: it is no code. */
MUST_CHECK bool installer_code_parse(const char *typed, struct installer_code *code);

/* The configuration of one side's link, without `machine`. It borrows *identity, which is set. */
struct owner_link_config installer_code_link(const struct installer_code *code,
                                             enum owner_side side, struct identity *identity);

#endif
