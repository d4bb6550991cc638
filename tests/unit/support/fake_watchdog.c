/* For tests of drivers that feed the watchdog while they wait. */
#include "drivers/watchdog/watchdog.h"

void watchdog_feed(void)
{
}
