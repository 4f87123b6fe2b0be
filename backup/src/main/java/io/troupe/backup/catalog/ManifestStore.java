package io.troupe.backup.catalog;

import io.troupe.backup.BackupException;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Repository;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The manifests of a repository, named {@code manifests/SEQUENCE-REVISION}. A prune that moves
 * blobs writes a new revision, which supersedes the older ones.
 */
public record ManifestStore(Repository repository) {
  public static final String LATEST = "latest";
  private static final String FOLDER = "manifests";
  private static final Pattern FILE = Pattern.compile("manifests/([0-9]{10})-([0-9]{6})");

  /** The name of a manifest's file. */
  public record Id(long sequence, int revision) {
    public String file() {
      return String.format(Locale.ROOT, "%s/%010d-%06d", FOLDER, sequence, revision);
    }

    public Id nextRevision() {
      return new Id(sequence, revision + 1);
    }
  }

  /** Lists all files, including superseded revisions, oldest first. */
  public List<Id> allRevisions() {
    return repository.destination().list(FOLDER).stream()
        .map(file -> FILE.matcher(file.name()))
        .filter(Matcher::matches)
        .map(name -> new Id(Long.parseLong(name.group(1)), Integer.parseInt(name.group(2))))
        .toList();
  }

  /** Lists the current revision of each backup, oldest first. */
  public List<Id> list() {
    Map<Long, Id> newest = new TreeMap<>();
    allRevisions().forEach(id -> newest.put(id.sequence(), id));
    return List.copyOf(newest.values());
  }

  public Manifest read(Id id) {
    Manifest manifest =
        Manifest.decode(
            new Decoder(
                repository
                    .readDocument(id.file())
                    .orElseThrow(
                        () ->
                            new BackupException(
                                "%s in %s was just removed by a prune; run the command again"
                                    .formatted(id.file(), repository)))));
    if (manifest.sequence() != id.sequence()) {
      throw repository.damaged(id.file());
    }
    return manifest;
  }

  /** Like {@link #read}, but returns empty if the manifest is damaged. */
  public Optional<Manifest> readIfIntact(Id id) {
    try {
      return Optional.of(read(id));
    } catch (DamagedFileException e) {
      return Optional.empty();
    }
  }

  /** Writes a manifest, unless another share has written it. All its blobs must be durable. */
  public void write(Id id, Manifest manifest) {
    var unused = repository.writeDocument(id.file(), manifest.encode());
  }

  /**
   * Finds a backup by its name, by its sequence number, as {@code latest}, or as the newest one at
   * or before a time. A time without an offset is in the given zone, and a date means the end of
   * that day.
   */
  public Manifest find(String wanted, ZoneId zone) {
    List<Id> ids = list();
    if (ids.isEmpty()) {
      throw new BackupException(repository + " holds no complete backup; run troupe backup create");
    }
    if (wanted.equals(LATEST)) {
      return read(ids.getLast());
    }
    Optional<Instant> time = parseTime(wanted, zone);
    Optional<Manifest> found =
        time.isPresent()
            ? newestUpTo(time.get(), ids)
            : ids.stream()
                .filter(
                    id ->
                        wanted.equals(Long.toString(id.sequence()))
                            || wanted.endsWith("Z-" + id.sequence()))
                .map(this::read)
                .filter(m -> !wanted.contains("-") || m.name().equals(wanted))
                .findFirst();
    return found.orElseThrow(
        () ->
            new BackupException(
                "%s has no backup %s %s; give a name from troupe backup list, or a time such as 2030-01-31T18:00"
                    .formatted(repository, time.isPresent() ? "from before" : "named", wanted)));
  }

  /** Fails at a damaged manifest only if that may be the wanted one. */
  private Optional<Manifest> newestUpTo(Instant time, List<Id> ids) {
    Optional<Id> damaged = Optional.empty();
    for (Id id : ids.reversed()) {
      Optional<Manifest> manifest = readIfIntact(id);
      if (manifest.isEmpty()) {
        damaged = Optional.of(id);
      } else if (manifest.get().time().truncatedTo(ChronoUnit.SECONDS).isAfter(time)) {
        damaged = Optional.empty();
      } else {
        return damaged.map(this::read).or(() -> manifest);
      }
    }
    return damaged.map(this::read);
  }

  private static Optional<Instant> parseTime(String text, ZoneId zone) {
    try {
      String iso = text.replace(' ', 'T');
      return Optional.of(
          iso.contains("T")
              ? ZonedDateTime.parse(iso, DateTimeFormatter.ISO_DATE_TIME.withZone(zone)).toInstant()
              : LocalDate.parse(iso).plusDays(1).atStartOfDay(zone).toInstant().minusNanos(1));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }
}
