package io.troupe.lsm.pekko.follow;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The settings of query streams.
 *
 * @param pageSize maximum number of elements that a stream reads and buffers at a time
 * @param refresh the polling interval of live streams
 * @param dispatcher the dispatcher for blocking reads
 */
public record QueryStreamSettings(int pageSize, Duration refresh, String dispatcher) {
  public QueryStreamSettings {
    if (refresh.isNegative() || refresh.isZero()) {
      throw new IllegalArgumentException("refresh-interval is " + refresh + ", must be positive");
    }
  }

  /** Reads the settings from a read journal's configuration. */
  public static QueryStreamSettings of(Config query, String dispatcher) {
    return new QueryStreamSettings(
        query.getInt("page-size"), query.getDuration("refresh-interval"), dispatcher);
  }

  /** Creates a finite stream of the elements that exist when it starts. */
  public <T> Source<T, NotUsed> current(Supplier<Pages<T>> pages, long start) {
    return PagedQuerySource.source(pages, start, Optional.empty(), dispatcher);
  }

  /** Creates a live stream that resumes whenever the topic is signalled. */
  public <T> Source<T, NotUsed> live(
      Supplier<Pages<T>> pages, long start, Signals signals, Topic topic) {
    return PagedQuerySource.source(
        pages, start, Optional.of(new PagedQuerySource.Watch(signals, topic, refresh)), dispatcher);
  }

  /** Reads a page of names after a given name, or from the start. */
  public interface Names {
    List<String> after(Optional<String> name, int limit);
  }

  /** Streams names in order, one page at a time. */
  public Source<String, NotUsed> names(Names names, Optional<String> after, long limit) {
    return Source.unfold(after, last -> next(names, last))
        .mapConcat(page -> page)
        .take(limit)
        .async(dispatcher);
  }

  private Optional<Pair<Optional<String>, List<String>>> next(Names names, Optional<String> last) {
    List<String> page = names.after(last, pageSize);
    return page.isEmpty()
        ? Optional.empty()
        : Optional.of(Pair.create(Optional.of(page.getLast()), page));
  }
}
