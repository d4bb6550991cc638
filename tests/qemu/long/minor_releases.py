"""For `make test-long`: the upgrade of test_previous_release.py, from each earlier minor release.

`minor_releases.From_0_7` runs one. tests/qemu/releases has the upgrades from 0.1 and 0.2."""

import earlier_releases
import lab
from test_previous_release import Upgrade

LAST_OF_MINOR = {release.version[:2]: release for release in earlier_releases.table()}

for minor, release in LAST_OF_MINOR.items():
    if minor >= (0, 3):
        name = "From_%d_%d" % minor
        globals()[name] = earlier_releases.needs(release.commit)(
            type(name, (Upgrade, lab.TestCase), {"RELEASE": release}))
