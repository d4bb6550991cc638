# A small database in one JSON file, which is open all the time and written over.
import json
import os


class Store:
    def __init__(self, path, mode="r+"):
        if not os.path.exists(path):
            open(path, "a").close()
        self.handle = open(path, mode)

    def read(self):
        self.handle.seek(0, 2)
        if not self.handle.tell():
            return None
        self.handle.seek(0)
        return json.load(self.handle)

    def write(self, data):
        self.handle.seek(0)
        text = json.dumps(data, ensure_ascii=False)
        self.handle.write(text)
        self.handle.flush()
        self.handle.truncate()


def shown(path):
    with open(path) as file:
        return file.read()


store = Store("store.json")
print(store.read())
store.write({"name": "a very long entry, with an é", "more": list(range(5))})
print(store.read(), shown("store.json"))
store.write({"name": "short"})
print(store.read(), shown("store.json"))
again = Store("store.json")
print(again.read())
store.write({})
print(again.read(), os.path.getsize("store.json"))
store.handle.close()
try:
    store.read()
except ValueError:
    print("ValueError")
# what cannot be written leaves the old file, if it is written beside it first
try:
    with open("store.tmp", "w") as file:
        json.dump({"a": 1, "b": {1, 2}}, file)
    os.replace("store.tmp", "store.json")
except TypeError:
    print("TypeError", shown("store.json"))
with open("store.tmp", "w") as file:
    json.dump({"z": 1, "a": [1.0, 2.50, None, True, "\u20ac\n"]}, file, indent=2,
              sort_keys=True, ensure_ascii=True)
os.replace("store.tmp", "store.json")
print(shown("store.json"), os.path.exists("store.tmp"))
os.remove("store.json")
