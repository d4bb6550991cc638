# A data logger keeps its last files: none of its lines may get lost on the way.
import logging
import logging.handlers
import os
import threading

os.makedirs("logs", exist_ok=True)
log = logging.getLogger("plant.sensor")
log.setLevel(logging.DEBUG)
log.propagate = False
handler = logging.handlers.RotatingFileHandler("logs/sensor.log", maxBytes=2000,
                                               backupCount=50, encoding="utf-8")
handler.setFormatter(logging.Formatter("%(levelname)-7s %(name)s %(threadName)s %(message)s"))
log.addHandler(handler)


def measure(name):
    for number in range(40):
        log.info("%s=%d é", name, number)


threads = [threading.Thread(target=measure, args=(name,), name=name)
           for name in ("north", "south", "west")]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
logging.shutdown()
lines, sizes = [], []
for file in sorted(os.listdir("logs")):
    with open("logs/" + file, encoding="utf-8") as text:
        lines += text.read().splitlines()
    sizes.append(os.path.getsize("logs/" + file))
print(len(lines), len(set(lines)), max(sizes) <= 2000, len(sizes) > 2)
print(sorted(lines)[0])
for file in os.listdir("logs"):
    os.remove("logs/" + file)
os.rmdir("logs")
