package io.troupe.lsm.pekko;

import com.typesafe.config.Config;
import io.troupe.lsm.pekko.follow.CompletionExceptionUnwrapper;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * The actor that Pekko starts for {@code lsm-journal.snapshot-store}; see {@link
 * EntitySnapshotStorage}.
 */
public final class LsmSnapshotStore extends SnapshotStore {
  private final EntitySnapshotStorage entitySnapshotStorage;

  /** Called by Pekko with the plugin's configuration. */
  public LsmSnapshotStore(Config config) {
    this.entitySnapshotStorage =
        LsmStores.get(context().system()).shared(config).entitySnapshotStorage();
  }

  @Override
  public Future<Optional<SelectedSnapshot>> doLoadAsync(
      String id, SnapshotSelectionCriteria criteria) {
    return asScala(entitySnapshotStorage.load(id, criteria));
  }

  @Override
  public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
    return asScala(entitySnapshotStorage.save(metadata, snapshot));
  }

  @Override
  public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
    return asScala(entitySnapshotStorage.delete(metadata));
  }

  @Override
  public Future<Void> doDeleteAsync(String id, SnapshotSelectionCriteria criteria) {
    return asScala(entitySnapshotStorage.delete(id, criteria));
  }

  private static <T> Future<T> asScala(CompletionStage<T> stage) {
    return FutureConverters.asScala(CompletionExceptionUnwrapper.stage(stage));
  }
}
