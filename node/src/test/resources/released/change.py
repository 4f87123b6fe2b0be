#!/usr/bin/env python3
"""Changes the tree of fill.py in each way that a snapshot must preserve. Usage: change.py DIR 1|2 (as root)."""
import os, sys

os.chdir(sys.argv[1])
step = int(sys.argv[2])


def overwrite(name, offset, length):
    with open(name, "r+b") as f:
        f.seek(offset)
        f.write(bytes([step]) * length)
        f.flush()
        os.fsync(f.fileno())


overwrite("sizes/3145745", 1048000 * step, 9000)
overwrite("sizes/4097", 10, 10)
overwrite("sparse/holes", step * 1048576, 100)
os.truncate("sizes/1048577", 500000 // step)
os.unlink(("sizes/1048576", "sizes/65536")[step - 1])
os.unlink(("links/second", "links/third")[step - 1])
os.rename("many/%05d" % step, "renamed/moved")
os.chmod("modes/owned", 0o600 + step)
os.setxattr("xattrs/file", "user.small", b"step %d" % step)
os.mkdir("step%d" % step)
directory = os.open(".", os.O_RDONLY)
os.fsync(directory)
