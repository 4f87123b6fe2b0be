package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.schema.KryoSerializable;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.lsm.pekko.StateMapping;
import io.troupe.lsm.pekko.WithChanges;
import io.troupe.sharding.group.DirServiceStorageKeys;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Stores the catalog as a {@link Head}, which is the DIR's durable state, and one {@link Entry} for
 * each node, volume, set and policy. A write commits the head and the changed entries in one batch.
 * Until {@link ClusterFeature#BOUNDED_SETS}, the durable state is the whole catalog.
 *
 * <pre>
 *   key in "dir.catalog"   | kind, such as "set" | "/" | id or number, as text |
 *   value                  | Entry, serialized |
 * </pre>
 */
record CatalogFormat(Store store, KryoSerializer serializer) implements StateMapping {
  /** With the head, a batch must fit into one proposal of 1 MiB. */
  private static final int MAX_ENTRY_BYTES_PER_WRITE = 256 << 10;

  /**
   * An element of one of the catalog's lists.
   *
   * @param position orders the list
   */
  record Entry(long position, Object value) implements KryoSerializable {}

  /**
   * The durable state. An older release cannot read it, and so cannot take it for an empty catalog.
   *
   * @param rest the catalog without its entries
   * @param overflow an {@link Overflow}, compressed; empty if there is none
   */
  record Head(ClusterCatalogState rest, byte[] overflow) implements KryoSerializable {}

  /**
   * The entries of a change that exceeds one batch, such as the migration. They supersede their
   * records until later writes have stored them, so the change is still atomic.
   */
  record Overflow(List<Entry> entries) implements KryoSerializable {}

  /** A catalog, with the entries that have records, by key. */
  record Stored(ClusterCatalogState state, Map<String, Entry> records) {}

  /**
   * A write.
   *
   * @param value for the durable state plugin
   * @param records what is stored after it
   * @param isComplete false if the catalog should be written again, to empty the overflow
   */
  record Write(WithChanges value, Map<String, Entry> records, boolean isComplete) {}

  /** Makes the durable state plugin read the DIR's state as {@link Stored}. */
  static CatalogFormat install(ActorSystem<?> system) {
    LsmStores stores = LsmStores.get(system);
    CatalogFormat format = new CatalogFormat(stores.store(), KryoSerializer.of(system));
    stores.mapStates(DirServiceStorageKeys.PERSISTENCE_ID, format);
    return format;
  }

  @Override
  public Optional<Object> read(String persistenceId, Optional<Object> own) {
    Map<String, Entry> records = new HashMap<>();
    try (Cursor all =
        store.cursor(store.index(DirServiceStorageKeys.CATALOG_INDEX), KeyRange.all())) {
      while (all.next()) {
        records.put(
            new String(all.key(), StandardCharsets.UTF_8),
            (Entry) serializer.fromBinaryJava(all.value(), null));
      }
    }
    if (own.isEmpty() && records.isEmpty()) {
      return Optional.empty();
    }
    // The entries are still valid if a repair of the store has dropped the head.
    Object value = own.orElseGet(() -> new Head(ClusterCatalogState.EMPTY, new byte[0]));
    return Optional.of(
        new Stored(
            value instanceof Head head ? join(head, records) : ClusterCatalogState.read(value),
            records));
  }

  private ClusterCatalogState join(Head head, Map<String, Entry> records) {
    Map<String, Entry> entries = new HashMap<>(records);
    if (head.overflow().length > 0) {
      Overflow overflow = (Overflow) serializer.fromBinaryJava(head.overflow(), null);
      overflow.entries().forEach(entry -> entries.put(keyOf(entry.value()), entry));
    }
    return withValues(
        head.rest(),
        entries.values().stream()
            .sorted(Comparator.comparingLong(Entry::position))
            .map(Entry::value)
            .toList());
  }

  private static ClusterCatalogState withValues(ClusterCatalogState rest, List<Object> values) {
    return new ClusterCatalogState(
            only(NodeRegistration.class, values),
            only(RegisteredVolume.class, values),
            rest.dirGroup(),
            Math.max(rest.protocol(), ProtocolVersions.RELEASE_0_4),
            only(ReplicaSet.class, values),
            rest.draining(),
            Optional.empty(),
            rest.maintenance(),
            rest.replaceable())
        .with(
            new ClusterPolicies(
                only(NodePolicies.class, values),
                only(ClusterPolicies.OfVolume.class, values),
                only(ClusterPolicies.OfSet.class, values)));
  }

  private static <T> List<T> only(Class<T> type, List<Object> values) {
    return values.stream().filter(type::isInstance).map(type::cast).toList();
  }

  /** Returns the write that turns the stored records into this catalog. */
  Write encode(ClusterCatalogState state, Map<String, Entry> stored) {
    if (!ClusterFeature.BOUNDED_SETS.isEnabled(state.protocol())) {
      return new Write(new WithChanges(state, List.of(), true, Durability.SYNC), stored, true);
    }
    Map<String, Entry> wanted = entriesOf(state, stored);
    Map<String, Entry> records = new HashMap<>(stored);
    List<RecordChange> changes = new ArrayList<>();
    for (String key : stored.keySet()) {
      if (!wanted.containsKey(key)) {
        records.remove(key);
        changes.add(
            RecordChange.delete(
                DirServiceStorageKeys.CATALOG_INDEX, key.getBytes(StandardCharsets.UTF_8)));
      }
    }
    List<Entry> overflow = new ArrayList<>();
    int bytes = 0;
    for (String key : wanted.keySet()) {
      Entry entry = wanted.get(key);
      if (entry.equals(stored.get(key))) {
        continue;
      }
      if (bytes < MAX_ENTRY_BYTES_PER_WRITE) {
        byte[] value = serializer.toBinary(entry);
        bytes += key.length() + value.length;
        records.put(key, entry);
        changes.add(
            RecordChange.put(
                DirServiceStorageKeys.CATALOG_INDEX, key.getBytes(StandardCharsets.UTF_8), value));
      } else {
        overflow.add(entry);
      }
    }
    Head head =
        new Head(
            withValues(state, List.of()),
            overflow.isEmpty()
                ? new byte[0]
                : serializer.toCompressedBinary(new Overflow(overflow)));
    return new Write(
        new WithChanges(head, changes, true, Durability.SYNC), records, overflow.isEmpty());
  }

  /** An entry keeps its position if the order allows it, so that few records change. */
  private static Map<String, Entry> entriesOf(
      ClusterCatalogState state, Map<String, Entry> stored) {
    ClusterPolicies policies = state.policies();
    Map<String, Entry> entries = new LinkedHashMap<>();
    for (List<?> list :
        List.<List<?>>of(
            state.services(),
            state.volumes(),
            state.sets(),
            policies.nodes(),
            policies.volumes(),
            policies.sets())) {
      long position = 0;
      for (Object value : list) {
        String key = keyOf(value);
        Entry before = stored.get(key);
        position = Math.max(position + 1, before == null ? 0 : before.position());
        entries.put(key, new Entry(position, value));
      }
    }
    return entries;
  }

  private static String keyOf(Object value) {
    return switch (value) {
      case NodeRegistration node -> "node/" + node.node().uuid();
      case RegisteredVolume volume -> "volume/" + volume.id().uuid();
      case ReplicaSet set -> "set/" + set.number();
      case NodePolicies policies -> "node-policy/" + policies.node().uuid();
      case ClusterPolicies.OfVolume policy -> "volume-policy/" + policy.volume().uuid();
      case ClusterPolicies.OfSet policy -> "set-policy/" + policy.set();
      default ->
          throw new IllegalArgumentException("the catalog has no entries of " + value.getClass());
    };
  }
}
