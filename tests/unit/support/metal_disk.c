/* What is the same for all kinds of disks, for tests of one kind: metal code is in no host library.
 * A test defines the kinds that it does not include. */
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "drivers/disk/disk.c"
#include "drivers/disk/disk_content.c"
#include "drivers/disk/disk_label.c"
#include "drivers/disk/disk_owner.c"
#include "drivers/disk/disk_select.c"
#include "drivers/disk/gpt.c"
/* NOLINTEND(bugprone-suspicious-include) */
