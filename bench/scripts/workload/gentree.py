#!/usr/bin/env python3
"""gentree.py FILE N: writes a reproducible tar archive of N small text files in about N/20 directories."""
import io, math, random, sys, tarfile

out, n = sys.argv[1], int(sys.argv[2])
r = random.Random(4711)
words = ["".join(r.choice("etaoinshrdlucmfwypvbgkjqxz") for _ in range(r.randint(2, 11))) for _ in range(4000)]
dirs = ["src"]
for i in range(max(1, n // 20)):
    dirs.append(f"{r.choice(dirs[-60:])}/{r.choice(words)}{i}")
with tarfile.open(out, "w") as t:
    def info(name, kind, size=0):
        x = tarfile.TarInfo(name)
        x.type, x.size, x.mtime = kind, size, 1700000000
        x.mode = 0o755 if kind == tarfile.DIRTYPE else 0o644
        return x
    for d in dirs:
        t.addfile(info(d, tarfile.DIRTYPE))
    for i in range(n):
        size = min(65536, max(40, int(r.lognormvariate(math.log(3000), 1.1))))
        line, buf, k = [], [], 0
        while k < size:
            w = words[min(3999, int(r.expovariate(1 / 300)))]
            line.append(w)
            k += len(w) + 1
            if len(line) == 9:
                buf.append(" ".join(line))
                line = []
        buf.append(" ".join(line))
        if i % 50 == 0:
            buf.append("needle in the haystack")
        data = ("\n".join(buf) + "\n").encode()
        t.addfile(info(f"{r.choice(dirs)}/{r.choice(words)}_{i}.txt", tarfile.REGTYPE, len(data)), io.BytesIO(data))
