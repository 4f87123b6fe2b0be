package io.troupe.lsm.pekko.follow;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.stage.AbstractOutHandler;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.stream.stage.TimerGraphStageLogic;

/**
 * A stream source that reads pages on demand. It buffers at most one page and holds no cursor while
 * waiting.
 *
 * <p>No element is missed, because a signal is raised only once its data is readable: a read covers
 * all earlier signals, and a later signal is handled after the read.
 */
public final class PagedQuerySource<T> extends GraphStage<SourceShape<T>> {
  private static final String REFRESH = "refresh";

  /**
   * The subscription that wakes a waiting stream.
   *
   * @param refresh the polling interval, in case a signal is lost
   */
  public record Watch(Signals signals, Topic topic, Duration refresh) {}

  private final Outlet<T> out = Outlet.create("Follow.out");
  private final SourceShape<T> shape = SourceShape.of(out);
  private final Supplier<Pages<T>> pages;
  private final long start;
  private final Optional<Watch> watch;

  private PagedQuerySource(Supplier<Pages<T>> pages, long start, Optional<Watch> watch) {
    this.pages = pages;
    this.start = start;
    this.watch = watch;
  }

  /**
   * Creates a source that runs asynchronously on a dispatcher for blocking work.
   *
   * @param pages called on that dispatcher when the stream starts
   * @param watch if empty, the stream completes instead of waiting
   */
  public static <T> Source<T, NotUsed> source(
      Supplier<Pages<T>> pages, long start, Optional<Watch> watch, String dispatcher) {
    return Source.fromGraph(new PagedQuerySource<>(pages, start, watch)).async(dispatcher);
  }

  @Override
  public SourceShape<T> shape() {
    return shape;
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic();
  }

  private final class Logic extends TimerGraphStageLogic {
    private final Pages<T> reader = pages.get();
    private final ArrayDeque<T> page = new ArrayDeque<>();
    private final AtomicBoolean signalled = new AtomicBoolean();
    private final AsyncCallback<NotUsed> wake = createAsyncCallback(x -> onWakeUp());
    private final AsyncCallback<NotUsed> continueReading =
        createAsyncCallback(x -> emitIfDemanded());
    private final Runnable signal = this::signal;
    private long position = start;
    private Page.Then then = Page.Then.READ_ON;

    Logic() {
      super(shape);
      setHandler(
          out,
          new AbstractOutHandler() {
            @Override
            public void onPull() {
              emitNext();
            }
          });
    }

    @Override
    public void preStart() {
      watch.ifPresent(
          w -> {
            w.signals().watch(w.topic(), signal);
            scheduleWithFixedDelay(REFRESH, w.refresh(), w.refresh());
          });
    }

    @Override
    public void postStop() {
      watch.ifPresent(w -> w.signals().cancel(w.topic(), signal));
    }

    @Override
    public void onTimer(Object key) {
      onWakeUp();
    }

    /** Coalesces signals into one wake-up. Called on the committing thread. */
    private void signal() {
      if (signalled.compareAndSet(false, true)) {
        wake.invoke(NotUsed.getInstance());
      }
    }

    private void onWakeUp() {
      signalled.set(false);
      if (then == Page.Then.WAIT) {
        then = Page.Then.READ_ON;
        emitIfDemanded();
      }
    }

    private void emitIfDemanded() {
      if (isAvailable(out)) {
        emitNext();
      }
    }

    private void emitNext() {
      if (page.isEmpty() && then == Page.Then.READ_ON) {
        Page<T> next = reader.read(position);
        page.addAll(next.elements());
        position = next.position();
        then = next.then();
      }
      T element = page.poll();
      if (element != null) {
        push(out, element);
      }
      if (page.isEmpty() && isLast()) {
        completeStage();
      } else if (element == null && then == Page.Then.READ_ON) {
        // The page had no matches. Yield before reading on, so that a cancellation can be
        // processed.
        continueReading.invoke(NotUsed.getInstance());
      }
    }

    private boolean isLast() {
      return then == Page.Then.END || (then == Page.Then.WAIT && watch.isEmpty());
    }
  }
}
