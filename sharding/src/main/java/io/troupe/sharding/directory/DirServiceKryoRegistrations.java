package io.troupe.sharding.directory;

import io.troupe.actors.serialization.KryoRegistrations;

/** Kryo numbers 430–439. */
public final class DirServiceKryoRegistrations implements KryoRegistrations {
  @Override
  public void register(Registrar registrar) {
    registrar.add(430, ClusterCatalogState.Former.class);
    registrar.add(431, DirServiceBootstrapActor.Standing.class);
    registrar.add(432, ClusterCatalogState.class);
    registrar.add(433, ClusterCatalogState.MaintenanceWindow.class);
    registrar.add(434, CatalogFormat.Head.class);
    registrar.add(435, CatalogFormat.Entry.class);
    registrar.add(436, CatalogFormat.Overflow.class);
  }
}
