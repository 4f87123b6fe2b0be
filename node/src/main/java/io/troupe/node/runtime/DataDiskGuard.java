package io.troupe.node.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import io.troupe.fuse.mount.ProcMountInfo;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node from starting while the disk of its whole data directory is not mounted. The
 * directory would look new, or be an old copy that the mount normally hides.
 *
 * <p>Each start records the directory's mount point outside that disk, in a file of two lines: the
 * mount point and the directory. Only the mount point is compared, so a deleted directory or a
 * blank replacement disk starts a new node. {@link DataDirectoryValidator} covers stores on other
 * disks.
 */
public final class DataDiskGuard {
  private static final Logger LOG = LoggerFactory.getLogger(DataDiskGuard.class);
  private static final Path ROOT = Path.of("/");

  /** Lists the current mount points. */
  public interface MountTable {
    Set<String> read() throws IOException;
  }

  private final Config config;
  private final Path etc;
  private final MountTable mounts;

  public DataDiskGuard(Config config, Path etc, MountTable mounts) {
    this.config = config;
    this.etc = etc;
    this.mounts = mounts;
  }

  public static DataDiskGuard ofThisMachine(Config config) {
    return new DataDiskGuard(
        config, Path.of("/etc"), () -> ProcMountInfo.read().mountPointsWithoutSelfBinds());
  }

  /** Throws if the directory's disk is not mounted. Creates nothing. */
  public void requireMounted(Path directory) throws IOException {
    Path data = directory.toAbsolutePath().normalize();
    // This lookup comes first, because it triggers an automount.
    if (!DataDirectory.hasStarted(data)) {
      requireFstabMounts(data);
    }
    for (Path records : LocalNodeKeyLocator.searchDirectories(config)) {
      Path file = records.resolve(recordName(data));
      Optional<Path> recorded =
          text(file).lines().findFirst().filter(line -> line.startsWith("/")).map(Path::of);
      if (recorded.isPresent() && isMissing(recorded.get(), data)) {
        throw new IOException(
            "the disk of %s is not mounted: mount it or its replacement on %s, or delete %s to continue without that disk"
                .formatted(data, recorded.get(), file));
      }
    }
  }

  /** A directory that has moved to an unrelated mount no longer needs the recorded one. */
  private boolean isMissing(Path recorded, Path data) throws IOException {
    return !isMounted(recorded) && (!Files.exists(data) || recorded.startsWith(mountPointOf(data)));
  }

  /** Covers a first start, and a record that would be on the missing disk itself. */
  private void requireFstabMounts(Path data) throws IOException {
    Path fstab = etc.resolve("fstab");
    Path real = resolveLinks(data);
    for (String line : text(fstab).lines().toList()) {
      String[] fields = line.strip().split("\\s+", -1);
      if (fields.length < 3 || fields[0].startsWith("#") || fields[2].equals("tmpfs")) {
        continue;
      }
      // Compared as text, because the locale may be unable to encode another entry's path.
      String prefix = fstabPrefix(fields[1]);
      boolean isSelfBind = prefix.equals(fstabPrefix(fields[0]));
      if (!isSelfBind
          && Stream.of(data, real).anyMatch(path -> (path + "/").startsWith(prefix))
          && !isMounted(resolveLinks(Path.of(prefix)))) {
        throw new IOException(
            "the disk of %s is not mounted: mount %s, or remove it from %s"
                .formatted(data, Path.of(prefix), fstab));
      }
    }
  }

  private static String fstabPrefix(String field) {
    return field.replace("\\040", " ").replaceFirst("/*$", "/");
  }

  /** Records a directory's mount point. A full or read-only home directory stops no node. */
  public void record(Path data) {
    try {
      Path records = LocalNodeKeyLocator.writeDirectory(config).toAbsolutePath();
      String name = recordName(data);
      Path mount = mountPointOf(data);
      String content = mount + "\n" + data + "\n";
      boolean isRootOrTemporary = Path.of(System.getProperty("java.io.tmpdir")).startsWith(mount);
      if (isRootOrTemporary || resolveLinks(records).startsWith(mount)) {
        if (Files.exists(records.resolve(name))) {
          Files.delete(records.resolve(name));
        }
      } else if (!text(records.resolve(name)).equals(content)) {
        DurableFileWriter.write(Files.createDirectories(records), name, content);
      }
    } catch (IOException e) {
      LOG.warn("data={} event=mount-point-not-recorded cause=\"{}\"", data, e.toString());
    }
  }

  /** The mount point of the file system that has, or would get, an absolute path. */
  public Path mountPointOf(Path path) throws IOException {
    Path mount = resolveLinks(path);
    Set<String> mounted = mounts.read();
    while (mount != null && !mounted.contains(mount.toString())) {
      mount = mount.getParent();
    }
    return mount == null ? ROOT : mount;
  }

  /** Like {@link Path#toRealPath}, for an absolute path whose last names need not exist. */
  public static Path resolveLinks(Path path) throws IOException {
    Path parent = path.getParent();
    return parent == null || Files.exists(path)
        ? path.toRealPath()
        : resolveLinks(parent).resolve(path.getFileName());
  }

  /** The mount table of a chroot may lack the root. */
  private boolean isMounted(Path mountPoint) throws IOException {
    return mountPoint.equals(ROOT) || mounts.read().contains(mountPoint.toString());
  }

  /** Machines with different disks may share a home directory. */
  private String recordName(Path data) throws IOException {
    return UUID.nameUUIDFromBytes((text(etc.resolve("machine-id")) + data).getBytes(UTF_8))
        + ".disk";
  }

  private static String text(Path file) throws IOException {
    return Files.isRegularFile(file) && Files.isReadable(file)
        ? new String(Files.readAllBytes(file), UTF_8)
        : "";
  }
}
