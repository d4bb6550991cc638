# Alarms sorted by their priority stay in the order in which they came.
from itertools import groupby

alarms = [("pump", 2), ("door", 1), ("level", 2), ("fire", 1), ("fan", 2), ("gas", 1)]
print(sorted(alarms, key=lambda alarm: alarm[1]))
print(sorted(alarms, key=lambda alarm: alarm[1], reverse=True))
alarms.sort()
alarms.sort(key=lambda alarm: alarm[1])
print(alarms)
readings = [(minute // 5, minute) for minute in range(20)]
for five, group in groupby(sorted(readings, key=lambda reading: reading[0]),
                           key=lambda reading: reading[0]):
    print(five, [minute for _, minute in group])
