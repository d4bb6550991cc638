# How people format a report's lines.
import datetime
import json

name, watts, path, space, precision = "boiler", 1234567.891, "a\\b", 12, 1
table = {"a": [1, 2], "b": {"c": "d"}}
now = datetime.datetime(2024, 3, 9, 7, 5, 4, 90)
print(f"{watts:,}|{watts:,.2f}|{watts:15,.1f}|{1234567:,}|{1234567:_}|{-1234:012,}")
print(f"{path!r:>10}|{name!s:^10}|{name:*<10}|{name:.3}")
print(f"{watts:{space}.{precision}f}|{name:>{space}}|{0.125:.0%}|{0.1234:7.1%}")
print(f"{table['a'][1]}|{table['b']['c']!r}|{ {'x': 1}['x'] }|{[x * 2 for x in (1, 2)]}")
print(f"{name=}|{1 + 1 = }|{watts=:.1f}|{{literal}}|{'nested ' + f'{name}'}")
print(f"{json.dumps({'a': f'{name}'})}|{now:%Y-%m-%d %H:%M}|{now!s}")
print(f"{255:#x}|{255:#010b}|{255:o}|{255:X}|{5:+d}|{-5: d}|{5: d}|{65:c}|"
      f"{True:d}|{True}|{True:5}|{None}")
print(f"{3.0}|{3.0:g}|{1e16}|{1e15}|{123456789.0:g}|{0.00001234:g}|{3.14159:.3g}|"
      f"{1e100:.3e}|{float('nan'):5.1f}|{float('-inf')}")
print("{0[a][1]} {0[b][c]} {t.year} {1:>{w}}".format(table, 7, t=now, w=4))
print("%5.1f|%-8s|%08.3f|%+d|%x|%%|%s|%r|%c|%5s%%"
      % (2.25, "ab", -3.14159, 4, 255, None, "q", "c", 7))
print("%(n)s %(v)06.2f %(v)d" % {"n": "k", "v": 3.999})
print(f'''{
    name.upper()
}''')
print(f"{'a' if watts > 5 else 'b'}|{(lambda x: x * 2)(4)}|{watts > 5!r}")
print("{:>8}|{:<8}|{:^8}|{:08.2f}|{:e}".format("é", "ü", "ß", -1.5, 12345.678))
print("{!r}".format("tab\t"), "{:%H}".format(now), "{:d}".format(10**30),
      "{:,}".format(10**30), "{:.2e}".format(10**30))
