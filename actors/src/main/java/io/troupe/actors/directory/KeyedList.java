package io.troupe.actors.directory;

import java.util.AbstractList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.RandomAccess;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list that finds an element by its key in constant time. The first search builds the
 * index. Thread-safe.
 */
public final class KeyedList<V> extends AbstractList<V> implements RandomAccess {
  private final List<V> values;
  private final Function<V, ?> keyOf;
  private volatile @Nullable Map<Object, V> index;

  private KeyedList(List<V> values, Function<V, ?> keyOf) {
    this.values = List.copyOf(values);
    this.keyOf = keyOf;
  }

  /** Keys sets by number. A list that is keyed already keeps its index. */
  public static KeyedList<ReplicaSet> ofSets(List<ReplicaSet> sets) {
    return of(sets, ReplicaSet::number);
  }

  static KeyedList<RegisteredNode> ofNodes(List<RegisteredNode> nodes) {
    return of(nodes, n -> n.record().node());
  }

  static KeyedList<ClusterPolicies.OfSet> ofSetPolicies(List<ClusterPolicies.OfSet> sets) {
    return of(sets, ClusterPolicies.OfSet::set);
  }

  private static <V> KeyedList<V> of(List<V> values, Function<V, ?> keyOf) {
    return values instanceof KeyedList<V> keyed ? keyed : new KeyedList<>(values, keyOf);
  }

  /** Returns the first element with the key. */
  public Optional<V> find(Object key) {
    Map<Object, V> built = index;
    if (built == null) {
      built = HashMap.newHashMap(values.size());
      for (V value : values) {
        built.putIfAbsent(keyOf.apply(value), value);
      }
      index = built;
    }
    return Optional.ofNullable(built.get(key));
  }

  @Override
  public V get(int position) {
    return values.get(position);
  }

  @Override
  public int size() {
    return values.size();
  }
}
