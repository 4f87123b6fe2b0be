package io.troupe.backup.catalog;

import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Repository;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The checkpoints of a repository, named {@code checkpoints/SEQUENCE-KofN-COUNTER}. */
public record CheckpointStore(Repository repository) {
  private static final String FOLDER = "checkpoints";
  private static final Pattern FILE =
      Pattern.compile("checkpoints/([0-9]{10})-([0-9]+of[0-9]+)-([0-9]{10})");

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

  /** A damaged checkpoint only costs the work that it has recorded. */
  private Optional<Checkpoint> read(Id id) {
    try {
      return repository.readDocument(id.file()).map(bytes -> Checkpoint.decode(new Decoder(bytes)));
    } catch (DamagedFileException e) {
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
          .flatMap(this::read)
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

  /** Writes a checkpoint, and deletes the share's older ones. All its blobs must be durable. */
  public void write(long sequence, Share share, Checkpoint checkpoint) {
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
    older.forEach(id -> repository.destination().delete(id.file()));
  }

  /** Deletes the checkpoints of the given backup and of all earlier ones. */
  public void deleteUpTo(long sequence) {
    list().stream()
        .filter(id -> id.sequence() <= sequence)
        .forEach(id -> repository.destination().delete(id.file()));
  }
}
