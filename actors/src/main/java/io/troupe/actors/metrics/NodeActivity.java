package io.troupe.actors.metrics;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import java.util.List;

/**
 * What clients have done at one node in the last {@link RecentLoads#SECONDS} seconds. Each list has
 * the busiest ones.
 *
 * @param clients those that use a volume whose first partition the node serves
 */
public record NodeActivity(
    Load metadata, Load data, List<OfVolume> volumes, List<OfFile> files, List<OfClient> clients) {
  /** The load on a volume's metadata and data. */
  public record OfVolume(VolumeId volume, Load load) {}

  /** The reads and writes of a file. */
  public record OfFile(FileId file, Load load) {}

  /** A mount or program that uses a volume, with the calls that it has reported. */
  public record OfClient(Client client, Load load) {}

  /**
   * Identifies a client's use of a volume.
   *
   * @param id as {@code troupe session} shows it
   * @param label its host and process
   */
  public record Client(VolumeId volume, long id, String label) {}

  public NodeActivity {
    volumes = List.copyOf(volumes);
    files = List.copyOf(files);
    clients = List.copyOf(clients);
  }
}
