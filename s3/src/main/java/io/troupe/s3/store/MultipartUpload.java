package io.troupe.s3.store;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.s3.checksum.ContentDigest;
import io.troupe.s3.checksum.DigestingStream;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A multipart upload, whose directory has these files:
 *
 * <pre>
 *   data     the future object, in which part N starts at (N - 1) * stride
 *   sealed   the same file, after a completion has begun
 *   slot.N   created exclusively by the only request that may write part N in place
 *   part.N   the record of a durable part: a link to slot.N, or a side file with the content
 * </pre>
 *
 * A part creates its slot and then looks for {@code data}. A completion renames {@code data} and
 * then lists the slots. So a completion sees the slot of every request that can still write to the
 * file.
 */
public record MultipartUpload(
    UploadDirectory parent, String id, long directory, UploadManifest manifest) {
  public static final int MAX_PARTS = 10_000;
  public static final long MAX_PART_BYTES = 5L << 30;
  static final long MIN_PART_BYTES = 5L << 20;

  private static final Name DATA = Name.of("data");
  private static final Name SEALED = Name.of("sealed");
  private static final Pattern NUMBERED = Pattern.compile("(slot|part)\\.([0-9]{1,5})");

  /** Clients send parts in parallel, and the short last part often arrives before the first. */
  private static final Duration STRIDE_WAIT = Duration.ofSeconds(2);

  private static final Duration STRIDE_POLL = Duration.ofMillis(20);

  /** Quotas count holes, so a part far beyond the file's end goes into a side file. */
  private static final long MAX_GAP_BYTES = 4L << 30;

  private static final int MAX_GAP_PARTS = 16;

  /** The files of an upload after {@link #seal}. */
  record Sealed(Optional<Attributes> data, long slots, SortedMap<Integer, Attributes> records) {}

  private record Slot(long record, long data, long offset) {}

  static S3Exception missing() {
    return S3Error.NO_SUCH_UPLOAD.because(
        "the upload was completed or aborted, has expired, or is another user's");
  }

  static boolean isOwnFile(Name name) {
    return name.equals(DATA) || name.equals(SEALED) || NUMBERED.matcher(name.toString()).matches();
  }

  private UserVolume volume() {
    return parent.bucket().volume();
  }

  public Instant initiated() {
    return Instant.ofEpochMilli(HexFormat.fromHexDigitsToLong(id, 0, 16));
  }

  /** If a directory quota separates the key from the bucket, all parts become side files. */
  void initialize(OpenFile data) {
    volume().unless(() -> volume().fs().link(data.inode(), directory, DATA), Errno.EXDEV);
    volume().setXattr(directory, Xattrs.UPLOAD, manifest.encode());
  }

  /** Stores a part durably, in place of an earlier one with its number. */
  public ContentDigest putPart(int number, DigestingStream content) throws IOException {
    try {
      Optional<Slot> slot =
          content.length().isPresent()
              ? claim(number, content.length().getAsLong())
              : Optional.empty();
      try (OpenFile file =
          (slot.isPresent()
                  ? volume().open(slot.get().data(), PermissionBits.WRITE)
                  : volume().createUnnamed(directory))
              .orElseThrow(MultipartUpload::missing)) {
        file.write(content, content.length(), slot.map(Slot::offset).orElse(0L));
        ContentDigest digest = content.finish();
        file.sync();
        long record = slot.map(Slot::record).orElse(file.inode());
        volume().setXattr(record, Xattrs.PART, UploadedPart.encode(digest, slot.map(Slot::offset)));
        volume().linkOver(record, directory, Name.of("part." + number)).orThrow();
        return digest;
      }
    } catch (FsException e) {
      boolean isGone = e.errno() == Errno.ENOENT || e.errno() == Errno.ESTALE;
      throw isGone && parent.find(id, manifest.key()).isEmpty() ? missing() : e;
    }
  }

  private Optional<Slot> claim(int number, long length) throws InterruptedIOException {
    long stride = stride(number, length);
    if (length > stride) {
      return Optional.empty();
    }
    long offset = (number - 1) * stride;
    int mode = FileType.REGULAR.bits() | UserVolume.FILE_MODE;
    return volume()
        .unless(
            () ->
                volume()
                    .fs()
                    .makeNode(directory, Name.of("slot." + number), mode, 0, volume().caller()),
            Errno.EEXIST)
        .flatMap(
            record ->
                volume()
                    .lookup(directory, DATA)
                    .filter(
                        data ->
                            offset - data.sizeBytes()
                                <= Math.max(MAX_GAP_BYTES, MAX_GAP_PARTS * stride))
                    .map(data -> new Slot(record.inode(), data.inode(), offset)));
  }

  /** Returns the length of part 1, or of the first other part that has waited for it in vain. */
  private long stride(int number, long length) throws InterruptedIOException {
    long polls = number == 1 ? 0 : STRIDE_WAIT.dividedBy(STRIDE_POLL);
    Optional<Long> stored = storedStride();
    for (int i = 0; stored.isEmpty() && i < polls; i++) {
      pause();
      stored = storedStride();
    }
    if (stored.isEmpty() && (number == 1 || length >= MIN_PART_BYTES)) {
      byte[] value = new Fields().with("bytes", length).encode();
      volume()
          .unless(
              () -> volume().fs().setXattr(directory, Xattrs.STRIDE, value, XattrMode.CREATE),
              Errno.EEXIST);
      stored = storedStride();
    }
    return stored.orElse(-1L);
  }

  private Optional<Long> storedStride() {
    return volume()
        .xattr(directory, Xattrs.STRIDE)
        .flatMap(bytes -> Fields.decode(bytes).number("bytes"))
        .filter(stride -> stride <= MAX_PART_BYTES);
  }

  private static void pause() throws InterruptedIOException {
    try {
      Thread.sleep(STRIDE_POLL);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the gateway is stopping");
    }
  }

  /** Keeps further parts from starting to write in place, and lists the files. */
  Sealed seal() {
    volume()
        .unless(
            () -> volume().fs().rename(directory, DATA, directory, SEALED, RenameMode.NO_REPLACE),
            Errno.ENOENT,
            Errno.ESTALE);
    List<DirectoryEntry> entries = files();
    // A removal drops the manifest before the slots, so this shows that the list is complete.
    parent.get(id, manifest.key());
    return new Sealed(
        volume().lookup(directory, SEALED),
        numbered(entries, "slot").size(),
        numbered(entries, "part"));
  }

  private List<DirectoryEntry> files() {
    return volume().entries(directory).filter(entry -> isOwnFile(entry.name())).toList();
  }

  private static SortedMap<Integer, Attributes> numbered(
      List<DirectoryEntry> entries, String kind) {
    SortedMap<Integer, Attributes> found = new TreeMap<>();
    for (DirectoryEntry entry : entries) {
      Matcher name = NUMBERED.matcher(entry.name().toString());
      if (name.matches() && name.group(1).equals(kind)) {
        found.put(Integer.parseInt(name.group(2)), entry.attributes());
      }
    }
    return found;
  }

  /** Returns the first parts after a number. */
  public List<UploadedPart> parts(int afterNumber, int max) {
    SortedMap<Integer, Attributes> records = numbered(files(), "part");
    return read(records, records.tailMap(afterNumber + 1).keySet().stream().limit(max).toList());
  }

  /** Reads the records with these numbers, and omits those that are missing. */
  List<UploadedPart> read(SortedMap<Integer, Attributes> records, List<Integer> numbers) {
    List<Map.Entry<Integer, Attributes>> wanted =
        numbers.stream()
            .flatMap(n -> Stream.ofNullable(records.get(n)).map(a -> Map.entry(n, a)))
            .toList();
    List<Result<byte[]>> values =
        volume().attemptAll(wanted, w -> volume().fs().getXattr(w.getValue().inode(), Xattrs.PART));
    List<UploadedPart> parts = new ArrayList<>();
    for (int i = 0; i < wanted.size(); i++) {
      Map.Entry<Integer, Attributes> record = wanted.get(i);
      UserVolume.valueUnless(values.get(i), Errno.ENOENT, Errno.ESTALE, Errno.ENODATA)
          .flatMap(bytes -> UploadedPart.decode(record.getKey(), record.getValue(), bytes))
          .ifPresent(parts::add);
    }
    return parts;
  }

  public void remove() {
    parent.remove(id, directory);
  }
}
