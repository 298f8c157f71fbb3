"""A minimal, read-only image registry for the test cluster.

  registry.py serve DIR PORT          serve the images in DIR on the loopback interface
  registry.py push DIR NAME ARCHIVE   add the image in an OCI archive
  registry.py build DIR NAME CONFIG   add an image whose only layer is the tar file on standard input

containerd uses this registry as a mirror of all others, so the host in an image's name is ignored.
"""

import hashlib
import http.server
import json
import pathlib
import shutil
import sys
import tarfile

MEDIA_TYPE = "application/vnd.oci.image."


class Store:
    """Keeps each blob in a file named after its digest, and each tag in a file that contains a digest."""

    def __init__(self, directory):
        self.blobs = pathlib.Path(directory, "blobs")
        self.tags = pathlib.Path(directory, "tags")
        self.blobs.mkdir(parents=True, exist_ok=True)
        self.tags.mkdir(exist_ok=True)

    def add_blob(self, data):
        digest = "sha256:" + hashlib.sha256(data).hexdigest()
        (self.blobs / digest).write_bytes(data)
        return digest

    def add_part(self, kind, data):
        return {"mediaType": MEDIA_TYPE + kind, "digest": self.add_blob(data), "size": len(data)}

    def add_tag(self, name, digest):
        _host, *path = name.split("/")
        (self.tags / "+".join(path)).write_text(digest)

    def find(self, repository, reference):
        """Returns the file for a tag or a digest, or None."""
        tag = self.tags / ("+".join(repository) + ":" + reference)
        blob = self.blobs / (tag.read_text() if tag.is_file() else reference)
        return blob if blob.is_file() else None


def push(store, name, archive):
    with tarfile.open(archive) as tar:
        for member in tar:
            if member.isfile() and member.name.startswith("blobs/"):
                store.add_blob(tar.extractfile(member).read())
        index = json.load(tar.extractfile("index.json"))
    store.add_tag(name, index["manifests"][0]["digest"])


def build(store, name, runtime_config):
    layer = store.add_part("layer.v1.tar", sys.stdin.buffer.read())
    config = {
        "os": "linux",
        "architecture": "amd64",
        "config": json.loads(runtime_config),
        "rootfs": {"type": "layers", "diff_ids": [layer["digest"]]},
    }
    manifest = {
        "schemaVersion": 2,
        "mediaType": MEDIA_TYPE + "manifest.v1+json",
        "config": store.add_part("config.v1+json", json.dumps(config).encode()),
        "layers": [layer],
    }
    store.add_tag(name, store.add_blob(json.dumps(manifest).encode()))


def serve(store, port):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            # Docker first checks that the server is a registry.
            if self.path == "/v2/":
                self.send_response(200)
                self.end_headers()
                return

            # The path is /v2/REPOSITORY/manifests/REFERENCE or /v2/REPOSITORY/blobs/DIGEST.
            *repository, kind, reference = self.path.split("?")[0].split("/")[2:]
            blob = store.find(repository, reference)
            if blob is None:
                self.send_error(404)
                return

            self.send_response(200)
            if kind == "manifests":
                self.send_header("Content-Type", json.loads(blob.read_bytes())["mediaType"])
            self.send_header("Docker-Content-Digest", blob.name)
            self.send_header("Content-Length", blob.stat().st_size)
            self.end_headers()
            if self.command == "GET":
                with blob.open("rb") as content:
                    shutil.copyfileobj(content, self.wfile)

        do_HEAD = do_GET

    http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Handler).serve_forever()


if __name__ == "__main__":
    command, directory, *arguments = sys.argv[1:]
    {"serve": serve, "push": push, "build": build}[command](Store(directory), *arguments)
