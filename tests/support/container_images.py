"""Containers' images, in the forms that engines save them in."""

import gzip
import hashlib
import io
import json
import tarfile


def member(name, content=b"", **facts):
    """A file; a folder if its name ends with a slash. `facts`: as tarfile.TarInfo has them."""
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(content), 0o755 if name.endswith("/") else 0o644
    entry.type = tarfile.DIRTYPE if name.endswith("/") else tarfile.REGTYPE
    for fact, value in facts.items():
        setattr(entry, fact, value)
    return entry, content


def link(name, to):
    return member(name, type=tarfile.SYMTYPE, linkname=to)


def other_name(name, of):
    return member(name, type=tarfile.LNKTYPE, linkname=of)


def tar(*members):
    made = io.BytesIO()
    with tarfile.open(fileobj=made, mode="w", format=tarfile.PAX_FORMAT) as archive:
        for entry, content in members:
            archive.addfile(entry, io.BytesIO(content))
    return made.getvalue()


def digest(data):
    return hashlib.sha256(data).hexdigest()


def configuration(layers, architecture="amd64", **config):
    return json.dumps({"architecture": architecture, "os": "linux", "config": config, "rootfs": {
        "type": "layers", "diff_ids": ["sha256:" + digest(layer) for layer in layers]}}).encode()


def docker(layers, copies=1, **config):
    """As `podman save` and older `docker save` write it: layers are reached by links."""
    told = configuration(layers, **config)
    parts = [member(digest(told) + ".json", told)]
    for number, layer in enumerate(layers):
        parts += [member(digest(layer) + ".tar", layer),
                  link(f"{number}/layer.tar", f"../{digest(layer)}.tar")]
    image = {"Config": digest(told) + ".json",
             "Layers": [f"{number}/layer.tar" for number in range(len(layers))]}
    return tar(*parts, member("manifest.json", json.dumps([image] * copies).encode()))


def oci(layers, pack=gzip.compress, **config):
    """As `skopeo copy --all` writes one for two kinds of machines, of which it has ours."""
    parts = [member("oci-layout", b'{"imageLayoutVersion": "1.0.0"}')]

    def blob(data, **more):
        parts.append(member("blobs/sha256/" + digest(data), data))
        return {"digest": "sha256:" + digest(data), "size": len(data), **more}

    def listing(*manifests):
        return json.dumps({"schemaVersion": 2, "manifests": manifests}).encode()

    manifest = {"config": blob(configuration(layers, **config)),
                "layers": [blob(pack(layer)) for layer in layers]}
    ours = blob(json.dumps(manifest).encode(), platform={"os": "linux", "architecture": "amd64"})
    other = {"digest": "sha256:" + "0" * 64, "platform": {"os": "linux", "architecture": "arm64"}}
    index = listing(blob(listing(other, ours)))
    return tar(*parts, member("index.json", index))


def builds(*platforms, names=None):
    """As containerd saves an image for several platforms, such as "amd64/v3": Docker's list has
    only the first. /etc/build names each. With `names` they are separate images."""
    parts, entries, listed = [], [], []

    def blob(data):
        data = data if isinstance(data, bytes) else json.dumps(data).encode()
        parts.append(member("blobs/sha256/" + digest(data), data))
        return {"digest": "sha256:" + digest(data)}

    for at, name in enumerate(platforms):
        platform = dict(zip(("architecture", "variant"), name.split("/")))
        layer = tar(member("etc/build", name.encode()))
        manifest = {"config": blob({**json.loads(configuration([layer])), **platform}),
                    "layers": [blob(layer)]}
        listed.append({"Config": parts[-2][0].name, "Layers": [parts[-1][0].name]})
        notes = {"io.containerd.image.name": names[at]} if names else {}
        entries.append({**blob(manifest), "platform": platform, "annotations": notes})
    return tar(*parts, member("index.json", json.dumps({"manifests": entries}).encode()),
               member("manifest.json", json.dumps(listed if names else listed[:1]).encode()))
