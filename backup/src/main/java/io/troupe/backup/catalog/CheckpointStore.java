package io.troupe.backup.catalog;

import io.troupe.backup.destination.Destination;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Repository;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The state of a repository's unfinished backups: checkpoints, named {@code
 * checkpoints/SEQUENCE-KofN-COUNTER}, and empty files that record each {@link Start}.
 */
public record CheckpointStore(Repository repository) {
  private static final String FOLDER = "checkpoints";
  private static final Pattern FILE =
      Pattern.compile("checkpoints/([0-9]{10})-([0-9]+of[0-9]+)-([0-9]{10})");

  private static final Pattern START =
      Pattern.compile(
          "checkpoints/([0-9]{10})-([0-9]{1,3})of([0-9]{1,3})-(started|repeated)-([0-9]{1,9})");

  /**
   * The record that a share has begun a backup.
   *
   * @param variant distinguishes the backup's snapshot from those that copies of the repository
   *     have taken for the same sequence number
   * @param isRepeated whether an earlier run had begun the same work
   */
  public record Start(Share share, int variant, boolean isRepeated) {}

  private record Id(String file, long sequence, String share, long counter) {}

  private List<Id> list() {
    return repository.destination().list(FOLDER).stream()
        .map(file -> FILE.matcher(file.name()))
        .filter(Matcher::matches)
        .map(
            name ->
                new Id(
                    name.group(),
                    Long.parseLong(name.group(1)),
                    name.group(2),
                    Long.parseLong(name.group(3))))
        .toList();
  }

  private static String label(Share share) {
    return share.number() + "of" + share.count();
  }

  private static List<Id> ofShare(List<Id> all, long sequence, Share share) {
    return all.stream()
        .filter(id -> id.sequence() == sequence && id.share().equals(label(share)))
        .toList();
  }

  /** An unreadable checkpoint only costs a backup the work that it has recorded. */
  private Optional<Checkpoint> readIfPossible(Id id) {
    try {
      return read(id);
    } catch (DamagedFileException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns empty if the checkpoint is gone or its content is wrong, and throws if the read fails.
   */
  private Optional<Checkpoint> read(Id id) {
    try {
      return repository.readDocument(id.file()).map(bytes -> Checkpoint.decode(new Decoder(bytes)));
    } catch (DamagedFileException e) {
      if (e.mayBeIntact()) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Returns the newest checkpoint of each of the given shares that has one. */
  public Map<Share, Checkpoint> newest(long sequence, List<Share> shares) {
    List<Id> all = list();
    Map<Share, Checkpoint> found = new HashMap<>();
    for (Share share : shares) {
      ofShare(all, sequence, share).reversed().stream()
          .findFirst()
          .flatMap(this::readIfPossible)
          .ifPresent(checkpoint -> found.put(share, checkpoint));
    }
    return found;
  }

  /** Returns all checkpoints of the backups after the given one. */
  public List<Checkpoint> after(long sequence) {
    return list().stream()
        .filter(id -> id.sequence() > sequence)
        .flatMap(id -> read(id).stream())
        .toList();
  }

  /** Returns the recorded starts of a backup. Release 0.3 recorded only its checkpoints. */
  public List<Start> starts(long sequence) {
    List<Start> starts = new ArrayList<>();
    for (Destination.StoredFile file : repository.destination().list(FOLDER)) {
      Matcher start = START.matcher(file.name());
      Matcher checkpoint = FILE.matcher(file.name());
      if (start.matches() && Long.parseLong(start.group(1)) == sequence) {
        starts.add(
            new Start(
                Share.parse(start.group(2) + "/" + start.group(3)),
                Integer.parseInt(start.group(5)),
                start.group(4).equals("repeated")));
      } else if (checkpoint.matches() && Long.parseLong(checkpoint.group(1)) == sequence) {
        starts.add(new Start(Share.parse(checkpoint.group(2).replace("of", "/")), 0, false));
      }
    }
    return starts;
  }

  public void record(long sequence, Start start) {
    var unused =
        repository
            .destination()
            .create(
                String.format(
                    Locale.ROOT,
                    "%s/%010d-%s-%s-%d",
                    FOLDER,
                    sequence,
                    label(start.share()),
                    start.isRepeated() ? "repeated" : "started",
                    start.variant()),
                new byte[0]);
  }

  /**
   * Writes a checkpoint. All its blobs must be durable.
   *
   * @return the files of the share's older checkpoints, for the caller to delete
   */
  public List<String> write(long sequence, Share share, Checkpoint checkpoint) {
    List<Id> older = ofShare(list(), sequence, share);
    var unused =
        repository.writeDocument(
            String.format(
                Locale.ROOT,
                "%s/%010d-%s-%010d",
                FOLDER,
                sequence,
                label(share),
                older.isEmpty() ? 0 : older.getLast().counter() + 1),
            checkpoint.encode());
    return older.stream().map(Id::file).toList();
  }

  /**
   * Deletes the checkpoints whose content is wrong. A prune does not know their packs, so no backup
   * may continue from them if they become readable again.
   */
  public void deleteDamaged() {
    list().stream()
        .filter(id -> read(id).isEmpty())
        .forEach(id -> repository.destination().delete(id.file()));
  }

  /** Deletes a share's checkpoints, so that a prune can free their packs. */
  public void delete(long sequence, Share share) {
    ofShare(list(), sequence, share).forEach(id -> repository.destination().delete(id.file()));
  }

  /** Deletes the checkpoints and starts of the given backup and of all earlier ones. */
  public void deleteUpTo(long sequence) {
    for (Destination.StoredFile file : repository.destination().list(FOLDER)) {
      if (Stream.of(FILE.matcher(file.name()), START.matcher(file.name()))
          .anyMatch(name -> name.matches() && Long.parseLong(name.group(1)) <= sequence)) {
        repository.destination().delete(file.name());
      }
    }
  }
}
