/* What is the same for all kinds of network cards, for tests of one kind: metal code is in no host
 * library. A test defines the kinds that it does not include. */
#include "drivers/nic/card.c" /* NOLINT(bugprone-suspicious-include) */
