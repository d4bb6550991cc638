# A recorder removes what is older than 30 days, and tells its newest file.
import os
import time

os.makedirs("recordings", exist_ok=True)
for name in ("b.csv", "c.csv", "a.csv"):
    with open("recordings/" + name, "w") as file:
        file.write("new\n")
    time.sleep(0.02)
print(os.path.basename(max(["recordings/" + n for n in os.listdir("recordings")],
                           key=os.path.getmtime)))
for name in os.listdir("recordings"):
    if time.time() - os.path.getmtime("recordings/" + name) > 30 * 86400:
        os.remove("recordings/" + name)
print(sorted(os.listdir("recordings")))
