package io.troupe.hadoop;

import com.sun.security.auth.module.UnixSystem;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.fs.RecursiveDelete;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.fs.VolumeStatistics;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.BlockLocation;
import org.apache.hadoop.fs.CommonPathCapabilities;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FsStatus;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.util.Progressable;
import org.jspecify.annotations.Nullable;

/** A Troupe volume as a Hadoop file system, {@code troupe://VOLUME/PATH}. Thread-safe. */
@SuppressWarnings("NullAway.Init") // Hadoop calls initialize after the constructor
public final class TroupeFileSystem extends FileSystem {
  static final String SCHEME = "troupe";

  private static final long BLOCK_BYTES = 128L << 20;
  private static final int PAGE_ENTRIES = 512;
  private static final Duration LOCATION_TIMEOUT = Duration.ofMinutes(1);

  private final AccountNames users = new AccountNames("passwd");
  private final AccountNames groups = new AccountNames("group");
  private final AtomicBoolean isOpen = new AtomicBoolean();
  private URI uri;
  private SharedClient shared;
  private VolumeFileSystem fs;
  private PathResolver paths;
  private volatile Path workingDirectory;

  /** Creates a file system that needs {@link #initialize}. */
  public TroupeFileSystem() {}

  @Override
  public void initialize(URI name, Configuration conf) throws IOException {
    super.initialize(name, conf);
    setConf(conf);
    if (name.getAuthority() == null) {
      throw new IOException(name + " names no volume; write troupe://VOLUME/PATH");
    }
    uri = URI.create(SCHEME + "://" + name.getRawAuthority());
    workingDirectory = new Path(uri + "/");
    shared = SharedClient.acquire(conf);
    try {
      fs = shared.volume(name.getAuthority(), workingDirectory);
    } catch (IOException e) {
      shared.close();
      throw e;
    }
    isOpen.set(true);
    UnixSystem process = new UnixSystem();
    paths = new PathResolver(fs, new Caller((int) process.getUid(), (int) process.getGid()));
  }

  @Override
  public String getScheme() {
    return SCHEME;
  }

  @Override
  public URI getUri() {
    return uri;
  }

  /** The authority is no host, and the cluster issues no delegation tokens. */
  @Override
  public @Nullable String getCanonicalServiceName() {
    return null;
  }

  /** Hadoop ignores the case of an authority, but volumes may differ only in that. */
  @Override
  protected void checkPath(Path path) {
    super.checkPath(path);
    String volume = path.toUri().getAuthority();
    if (volume != null && !volume.equals(uri.getAuthority())) {
      throw new IllegalArgumentException(
          path
              + " is not in volume "
              + uri.getAuthority()
              + "; set fs.troupe.impl.disable.cache to use both");
    }
  }

  @Override
  public Path getWorkingDirectory() {
    return workingDirectory;
  }

  @Override
  public void setWorkingDirectory(Path directory) {
    workingDirectory = makeQualified(directory);
  }

  @Override
  public long getDefaultBlockSize(Path path) {
    return BLOCK_BYTES;
  }

  @Override
  public boolean hasPathCapability(Path path, String capability) throws IOException {
    return Set.of(
                CommonPathCapabilities.FS_APPEND,
                CommonPathCapabilities.FS_PERMISSIONS,
                CommonPathCapabilities.FS_TRUNCATE)
            .contains(capability)
        || super.hasPathCapability(path, capability);
  }

  // ---- files

  private OpenedFile openRegular(Path path, int rights) throws IOException {
    Attributes found = paths.require(path);
    if (!found.isRegular()) {
      throw new FileNotFoundException(path + " is not a regular file");
    }
    HadoopErrors.call(path, fs.mayOpen(found.inode(), paths.caller().uid(), rights));
    return HadoopErrors.call(path, fs.open(found.inode(), false));
  }

  @Override
  public FSDataInputStream open(Path file, int bufferBytes) throws IOException {
    Path path = makeQualified(file);
    OpenedFile opened = openRegular(path, PermissionBits.READ);
    return new FSDataInputStream(
        new HadoopInputStream(
            path,
            TroupeFile.of(path.toString(), fs, opened),
            opened.attributes().sizeBytes(),
            statistics));
  }

  @Override
  public FSDataOutputStream append(Path file, int bufferBytes, Progressable progress)
      throws IOException {
    Path path = makeQualified(file);
    OpenedFile opened = openRegular(path, PermissionBits.WRITE);
    return new FSDataOutputStream(
        new HadoopOutputStream(path, fs, opened, true),
        statistics,
        opened.attributes().sizeBytes());
  }

  /** The directory's settings in Troupe decide the redundancy, and the block size is fixed. */
  @Override
  public FSDataOutputStream create(
      Path file,
      @Nullable FsPermission permission,
      boolean overwrites,
      int bufferBytes,
      short replication,
      long blockBytes,
      Progressable progress)
      throws IOException {
    Path path = makeQualified(file);
    return create(
        path,
        paths.makeDirectories(parentOf(path), modeOf(FsPermission.getDirDefault()), Errno.ENOTDIR),
        permission,
        overwrites);
  }

  @Override
  public FSDataOutputStream createNonRecursive(
      Path file,
      @Nullable FsPermission permission,
      EnumSet<CreateFlag> flags,
      int bufferBytes,
      short replication,
      long blockBytes,
      Progressable progress)
      throws IOException {
    Path path = makeQualified(file);
    return flags.contains(CreateFlag.APPEND) && exists(path)
        ? append(path, bufferBytes, progress)
        : create(
            path,
            paths.require(parentOf(path)).inode(),
            permission,
            flags.contains(CreateFlag.OVERWRITE));
  }

  private static Path parentOf(Path path) throws IOException {
    if (path.isRoot()) {
      throw HadoopErrors.of(path, Errno.EISDIR, "is the root directory");
    }
    return path.getParent();
  }

  /**
   * An overwrite makes a new file, as in HDFS, so that readers and an earlier writer keep theirs.
   */
  private FSDataOutputStream create(
      Path path, long directory, @Nullable FsPermission permission, boolean overwrites)
      throws IOException {
    int mode = modeOf(Objects.requireNonNullElseGet(permission, FsPermission::getFileDefault));
    Name name = PathResolver.nameOf(path);
    Result<OpenedFile> created =
        paths.change(path, () -> fs.create(directory, name, mode, paths.caller(), true, false));
    if (overwrites && HadoopErrors.failedWith(created, Errno.EEXIST)) {
      HadoopErrors.call(
          path,
          AsyncResultCombinators.recover(
              paths.user().during(() -> fs.unlink(directory, name)),
              Errno.ENOENT,
              _ -> AsyncResultCombinators.done()));
      created =
          paths.change(path, () -> fs.create(directory, name, mode, paths.caller(), true, false));
    }
    return new FSDataOutputStream(
        new HadoopOutputStream(path, fs, HadoopErrors.value(path, created), false), statistics);
  }

  private int modeOf(FsPermission permission) {
    return permission.applyUMask(FsPermission.getUMask(getConf())).toShort();
  }

  @Override
  public boolean truncate(Path file, long sizeBytes) throws IOException {
    Path path = makeQualified(file);
    Attributes found = paths.require(path);
    if (sizeBytes < 0 || sizeBytes > found.sizeBytes()) {
      throw new IllegalArgumentException(
          "%s has %d bytes, and cannot be truncated to %d"
              .formatted(path, found.sizeBytes(), sizeBytes));
    }
    HadoopErrors.value(path, paths.change(path, () -> fs.truncate(found.inode(), sizeBytes)));
    return true;
  }

  // ---- names

  @Override
  public boolean mkdirs(Path directory, @Nullable FsPermission permission) throws IOException {
    paths.makeDirectories(
        makeQualified(directory),
        modeOf(Objects.requireNonNullElseGet(permission, FsPermission::getDirDefault)),
        Errno.EEXIST);
    return true;
  }

  /** Renames atomically, and as in HDFS: into a target that is a directory, and over nothing. */
  @Override
  public boolean rename(Path source, Path target) throws IOException {
    Path from = makeQualified(source);
    Path named = makeQualified(target);
    Optional<Attributes> existing = paths.find(named);
    if (from.isRoot() || from.equals(named)) {
      return existing.filter(Attributes::isRegular).isPresent() && !from.isRoot();
    }
    Path to =
        existing.filter(Attributes::isDirectory).isPresent()
            ? new Path(named, new Path(null, null, "./" + from.getName()))
            : named;
    Result<Done> result =
        to.equals(from)
            ? paths.find(from).map(_ -> Result.ok(Done.DONE)).orElse(Result.failed(Errno.ENOENT))
            : rename(from, to, RenameMode.NO_REPLACE);
    if (HadoopErrors.failedWith(
        result, Errno.ENOENT, Errno.ESTALE, Errno.EEXIST, Errno.ENOTDIR, Errno.EINVAL)) {
      return false;
    }
    HadoopErrors.value(from, result);
    return true;
  }

  /**
   * The rename of {@code FileContext}, by which streaming jobs commit. The default is not atomic.
   */
  @Override
  @SuppressWarnings("deprecation")
  public void rename(Path source, Path target, Options.Rename... options) throws IOException {
    Path to = makeQualified(target);
    HadoopErrors.value(
        to,
        rename(
            makeQualified(source),
            to,
            List.of(options).contains(Options.Rename.OVERWRITE)
                ? RenameMode.REPLACE
                : RenameMode.NO_REPLACE));
  }

  private Result<Done> rename(Path from, Path to, RenameMode mode) throws IOException {
    Optional<Attributes> fromDirectory = paths.find(parentOf(from));
    Optional<Attributes> toDirectory = paths.find(parentOf(to));
    if (fromDirectory.isEmpty() || toDirectory.isEmpty()) {
      return Result.failed(Errno.ENOENT);
    }
    Result<Done> result =
        paths.change(
            from,
            () ->
                fs.rename(
                    fromDirectory.get().inode(),
                    PathResolver.nameOf(from),
                    toDirectory.get().inode(),
                    PathResolver.nameOf(to),
                    mode));
    return HadoopErrors.failedWith(result, Errno.EXDEV)
        ? Result.failed(Errno.EXDEV, "(a rename cannot enter or leave a directory with a quota)")
        : result;
  }

  @Override
  public boolean delete(Path file, boolean isRecursive) throws IOException {
    Path path = makeQualified(file);
    Optional<Attributes> found = paths.find(path);
    if (found.isEmpty() || path.isRoot()) {
      return false;
    }
    long parent = paths.require(path.getParent()).inode();
    Name name = PathResolver.nameOf(path);
    Result<Done> result =
        paths.change(
            path,
            () ->
                isRecursive
                    ? new RecursiveDelete(fs, paths.user()).remove(parent, name)
                    : found.get().isDirectory()
                        ? fs.removeDirectory(parent, name)
                        : fs.unlink(parent, name));
    if (HadoopErrors.failedWith(result, Errno.ENOENT, Errno.ESTALE)) {
      return false;
    }
    HadoopErrors.value(path, result);
    return true;
  }

  // ---- attributes

  private FileStatus statusOf(Path path, Attributes a) throws IOException {
    return new FileStatus(
        a.isDirectory() ? 0 : a.sizeBytes(),
        a.isDirectory(),
        a.isDirectory() ? 0 : 1,
        BLOCK_BYTES,
        millisOf(a.mtime()),
        millisOf(a.atime()),
        new FsPermission((short) (a.mode() & 01777)),
        users.nameOf(a.uid()),
        groups.nameOf(a.gid()),
        path);
  }

  private static long millisOf(FileTime time) {
    return time.seconds() * 1_000 + time.nanos() / 1_000_000;
  }

  @Override
  public FileStatus getFileStatus(Path file) throws IOException {
    Path path = makeQualified(file);
    return statusOf(path, paths.require(path));
  }

  @Override
  public FileStatus[] listStatus(Path directory) throws IOException {
    Path path = makeQualified(directory);
    Attributes found = paths.require(path);
    if (!found.isDirectory()) {
      return new FileStatus[] {statusOf(path, found)};
    }
    HadoopErrors.call(path, fs.mayOpen(found.inode(), paths.caller().uid(), PermissionBits.READ));
    List<FileStatus> all = new ArrayList<>();
    DirectoryPage page = new DirectoryPage(List.of(), 0, false);
    while (!page.last()) {
      page = HadoopErrors.call(path, fs.readDirectory(found.inode(), page.next(), PAGE_ENTRIES));
      for (DirectoryEntry entry : page.entries()) {
        // The prefix keeps a colon in the name from reading as a scheme.
        all.add(
            statusOf(
                new Path(path, new Path(null, null, "./" + entry.name())), entry.attributes()));
      }
    }
    return all.stream().sorted().toArray(FileStatus[]::new);
  }

  @Override
  public BlockLocation @Nullable [] getFileBlockLocations(
      @Nullable FileStatus file, long start, long length) throws IOException {
    if (file == null || start < 0 || length < 0 || file.getLen() <= start) {
      return super.getFileBlockLocations(file, start, length);
    }
    Path path = makeQualified(file.getPath());
    VolumeAdmin volume = shared.client().admin().volume(fs.volume(), LOCATION_TIMEOUT);
    return HadoopErrors.call(path, volume.describe(paths.require(path).inode()))
        .xlocs()
        .map(
            layout ->
                new BlockLocator(volume.lastView(), layout, file.getLen(), BLOCK_BYTES)
                    .locate(start, length))
        .orElseGet(() -> new BlockLocation[0]);
  }

  private void change(Path file, AttributeChange change) throws IOException {
    Path path = makeQualified(file);
    long inode = paths.require(path).inode();
    HadoopErrors.value(path, paths.change(path, () -> fs.setAttributes(inode, change)));
  }

  @Override
  public void setPermission(Path file, FsPermission permission) throws IOException {
    change(file, AttributeChange.NONE.withMode(permission.toShort()));
  }

  @Override
  public void setOwner(Path file, @Nullable String user, @Nullable String group)
      throws IOException {
    AttributeChange change =
        user == null ? AttributeChange.NONE : AttributeChange.NONE.withUid(users.idOf(user));
    change(file, group == null ? change : change.withGid(groups.idOf(group)));
  }

  @Override
  public void setTimes(Path file, long modifiedMillis, long accessedMillis) throws IOException {
    AttributeChange change =
        modifiedMillis < 0
            ? AttributeChange.NONE
            : AttributeChange.NONE.withMtime(FileTime.of(Instant.ofEpochMilli(modifiedMillis)));
    change(
        file,
        accessedMillis < 0
            ? change
            : change.withAtime(FileTime.of(Instant.ofEpochMilli(accessedMillis))));
  }

  @Override
  public FsStatus getStatus(@Nullable Path file) throws IOException {
    Path path = makeQualified(Objects.requireNonNullElse(file, new Path("/")));
    VolumeStatistics space = HadoopErrors.call(path, fs.statistics(paths.require(path).inode()));
    return new FsStatus(
        space.totalBytes(), space.totalBytes() - space.freeBytes(), space.freeBytes());
  }

  @Override
  public void close() throws IOException {
    super.close();
    if (isOpen.getAndSet(false)) {
      try (SharedClient _ = shared) {
        HadoopErrors.call(workingDirectory, fs.sync());
      }
    }
  }
}
