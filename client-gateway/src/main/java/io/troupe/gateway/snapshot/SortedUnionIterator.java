package io.troupe.gateway.snapshot;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.BinaryOperator;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Merges ascending iterators. Of several items with the same key, it returns that of the first
 * source, or their combination.
 */
final class SortedUnionIterator<T> implements Iterator<T> {
  private record Head<T>(T item, long key, int source) {}

  private final List<Iterator<T>> sources;
  private final ToLongFunction<T> key;
  private final BinaryOperator<T> combine;
  private final Queue<Head<T>> heads =
      new PriorityQueue<>(
          Comparator.<Head<T>>comparingLong(Head::key).thenComparingInt(Head::source));

  /** The sources whose next item is not among the heads. */
  private final Queue<Integer> consumed = new ArrayDeque<>();

  /** Creates the union of sources whose keys are strictly ascending. */
  SortedUnionIterator(List<Iterator<T>> sources, ToLongFunction<T> key) {
    this(sources, key, (first, _) -> first);
  }

  /** Creates a union that combines the items with the same key, in the order of their sources. */
  SortedUnionIterator(List<Iterator<T>> sources, ToLongFunction<T> key, BinaryOperator<T> combine) {
    this.combine = combine;
    this.sources = List.copyOf(sources);
    this.key = key;
    IntStream.range(0, sources.size()).forEach(consumed::add);
  }

  @Override
  public boolean hasNext() {
    while (!consumed.isEmpty()) {
      int source = consumed.element();
      if (sources.get(source).hasNext()) {
        T item = sources.get(source).next();
        heads.add(new Head<>(item, key.applyAsLong(item), source));
      }
      consumed.remove();
    }
    return !heads.isEmpty();
  }

  @Override
  public T next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    Head<T> first = heads.remove();
    consumed.add(first.source());
    T item = first.item();
    while (!heads.isEmpty() && heads.element().key() == first.key()) {
      Head<T> same = heads.remove();
      consumed.add(same.source());
      item = combine.apply(item, same.item());
    }
    return item;
  }
}
