package io.troupe.actors.snapshot;

import io.troupe.actors.id.OsdId;
import java.util.Set;

/**
 * The object stores that know the newest snapshot. A change to any other store would alter that
 * snapshot, and has to wait.
 *
 * @param areAll whether all stores know it; the list is then empty
 */
public record InformedStores(boolean areAll, Set<OsdId> stores) {
  public static final InformedStores ALL = new InformedStores(true, Set.of());

  public InformedStores {
    stores = Set.copyOf(stores);
  }

  public boolean contains(OsdId store) {
    return areAll || stores.contains(store);
  }
}
