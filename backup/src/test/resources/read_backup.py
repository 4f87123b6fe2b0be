#!/usr/bin/python3
"""Extracts the newest backup in a directory without Troupe, as docs/internals/backup-format.md describes it.

usage: read_backup.py DEST TARGET [PASSWORD_FILE]

Restores directories, files, holes, hard and symbolic links, modes and times, and prints the extended attributes.
Needs the packages cryptography and zstandard.
"""
import hashlib
import io
import os
import stat
import sys
import unicodedata
from collections import defaultdict
from pathlib import Path

import zstandard
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

CHUNK_BYTES = 1 << 20
ROOT_INODE = 1
INODE, CHUNK, ENTRY = range(3)


def require(condition, message):
    if not condition:
        sys.exit(message)


class Decoder(io.BytesIO):
    def number(self):
        value = shift = 0
        while True:
            byte = self.read(1)[0]
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    def bytes(self):
        return self.read(self.number())

    def time(self):
        seconds = self.number()
        return (seconds - (seconds >> 63 << 64)) * 10**9 + self.number()

    def list(self, element):
        return [element() for _ in range(self.number())]

    def key(self):
        return self.number(), self.number(), self.number()

    def blob_ref(self):
        pack = "%016x%016x" % (self.number(), self.number())
        return pack, self.number(), self.number(), self.number(), self.bytes()

    def leaf(self):
        _first_key, ref, _inodes, _file_bytes = self.key(), self.blob_ref(), self.number(), self.number()
        return ref


class Repository:
    def __init__(self, root, password):
        self.root, self.cipher = root, None
        body, _, checksum = (root / "config").read_text().rpartition("sha256=")
        require(hashlib.sha256(body.encode()).hexdigest() == checksum.strip(), "config is damaged")
        config = dict(line.split("=", 1) for line in body.splitlines())
        require(config["troupe-backup-format"] == "1", "unknown format")
        if config["encryption"] != "none":
            derived = hashlib.pbkdf2_hmac("sha256", password, bytes.fromhex(config["salt"]), int(config["iterations"]))
            wrapped = bytes.fromhex(config["key"])
            self.cipher = AESGCM(AESGCM(derived).decrypt(wrapped[:12], wrapped[12:], None))

    def decode(self, stored, length):
        framed = self.cipher.decrypt(stored[:12], stored[12:], None) if self.cipher else stored
        return zstandard.ZstdDecompressor().decompress(framed[1:], length) if framed[0] == 1 else framed[1:]

    def blob(self, ref):
        pack, offset, stored_bytes, content_bytes, digest = ref
        require(int(pack, 16) != 0, "the volume could not read a chunk when the backup was made")
        with open(self.root / "packs" / pack[:2] / pack, "rb") as file:
            file.seek(offset)
            content = self.decode(file.read(stored_bytes), content_bytes)
        require(hashlib.sha256(content).digest() == digest, f"pack {pack} is damaged")
        return content

    def document(self, path):
        data = path.read_bytes()
        require(hashlib.sha256(data[:-32]).digest() == data[-32:], f"{path} is damaged")
        return self.decode(data[4:-32], int.from_bytes(data[:4], "big"))


def read_catalog(repository):
    """Returns the newest backup's values as {(inode, kind): {position: value}}."""
    manifest = Decoder(repository.document(max((repository.root / "manifests").iterdir())))
    _sequence, _snapshot, _time = manifest.number(), manifest.number(), manifest.time()
    catalog = defaultdict(dict)
    for leaves in manifest.list(lambda: manifest.list(manifest.leaf)):
        for ref in leaves:
            page = Decoder(repository.blob(ref))
            for (inode, kind, position), value in page.list(lambda: (page.key(), page.bytes())):
                catalog[inode, kind][position] = value
    return catalog


def extract(repository, catalog, inode, path, extracted):
    if inode in extracted:
        return os.link(extracted[inode], path, follow_symlinks=False)
    record = Decoder(catalog[inode, INODE][0])
    mode, size, _nlink, _uid, _gid, _rdev = (record.number() for _ in range(6))
    atime, mtime, _ctime, _btime = record.time(), record.time(), record.time(), record.list(record.time)
    _parent, _replicas, target = record.number(), record.number(), record.bytes()
    for name, value in record.list(lambda: (record.bytes(), record.bytes())):
        print(os.fsdecode(path), os.fsdecode(name), value.hex())
    if stat.S_ISDIR(mode):
        os.mkdir(path)
        for value in catalog[inode, ENTRY].values():
            entry = Decoder(value)
            child, name = entry.number(), entry.bytes()
            require(b"/" not in name and name not in (b"", b".", b".."), "invalid name")
            extract(repository, catalog, child, os.path.join(path, name), extracted)
    elif stat.S_ISREG(mode):
        with open(path, "xb") as file:
            for chunk, value in catalog[inode, CHUNK].items():
                file.seek(chunk * CHUNK_BYTES)
                file.write(repository.blob(Decoder(value).blob_ref()))
            file.truncate(size)
    elif stat.S_ISLNK(mode):
        os.symlink(target, path)
    else:
        return print(os.fsdecode(path), "is a special file, skipped")
    if not stat.S_ISLNK(mode):
        os.chmod(path, mode & 0o777)
    os.utime(path, ns=(atime, mtime), follow_symlinks=False)
    extracted[inode] = path


def main(destination, target, password_file=None):
    password = Path(password_file).read_bytes().splitlines()[0] if password_file else b""
    normalized = unicodedata.normalize("NFC", password.decode("utf-8-sig").strip()).encode()
    try:
        repository = Repository(Path(destination), normalized)
    except InvalidTag:
        repository = Repository(Path(destination), password)
    extract(repository, read_catalog(repository), ROOT_INODE, os.fsencode(target), {})


if __name__ == "__main__":
    require(len(sys.argv) in (3, 4), __doc__)
    main(*sys.argv[1:])
