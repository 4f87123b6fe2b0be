package io.troupe.actors.carry;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread that sequentially runs the tasks that it submits to caller-runs dispatchers ({@link
 * CarriedExecutor}), instead of waking pool threads. It continues after its own request has been
 * answered, because an actor that moved to a pool would process the next request there too. After a
 * time limit, the remaining tasks go to the pools.
 *
 * <p>A blocking step, such as a log sync, runs only when no task is queued, so it delays no other
 * work.
 */
public final class CallerRunsThread extends Thread {
  /** A create needs about ten tasks. Tasks beyond this limit go to their pool. */
  static final int MAX_TASKS = 64;

  /**
   * Time limit after which the pools take over. A blocking step may exceed it. For a thread of a
   * disk pool, it starts again after the first such step.
   */
  static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private record Task(Runnable task, Executor pool, boolean mayUseDisk) {}

  /** What a thread in inline mode is running. */
  private enum Activity {
    /** A task that may wait for a disk at any time. */
    DISK_WORK,
    /** A non-blocking actor, in the middle of disk work. */
    NESTED,
    /** A non-blocking actor or the log's sync, after which the next queued task follows. */
    OTHER
  }

  /**
   * A step that waits for a disk.
   *
   * @param isRead whether it may wait again after it has woken an actor
   * @param isOfNestedActor whether a non-blocking actor queued it in the middle of disk work. Such
   *     a step must not wait for the rest of that work
   */
  private record BlockingStep(
      Runnable inline, Runnable fallback, boolean isRead, boolean isOfNestedActor) {}

  private final ArrayDeque<Task> tasks = new ArrayDeque<>();
  private final LongSupplier nanoClock;
  private final boolean mayBlock;
  private boolean runsDiskActors = true;
  private boolean isDiskPoolThread;
  private Optional<SpareThreads> spareThreads = Optional.empty();
  private @Nullable BlockingStep blockingStep;
  private boolean runningInline;
  private Activity activity = Activity.DISK_WORK;

  /**
   * Creates a thread for a caller that may receive further requests at any time.
   *
   * @param mayBlock whether the thread also runs blocking steps, which delay those requests
   */
  public CallerRunsThread(Runnable run, String name, boolean mayBlock) {
    this(run, name, mayBlock, System::nanoTime);
  }

  CallerRunsThread(Runnable run, String name, boolean mayBlock, LongSupplier nanoClock) {
    super(run, name);
    this.mayBlock = mayBlock;
    this.nanoClock = nanoClock;
  }

  /**
   * Creates a thread that must never wait for a disk, such as a network poller. It runs no blocking
   * steps, and leaves the actors of a disk dispatcher to their pool.
   */
  public static CallerRunsThread forPoller(Runnable run, String name) {
    CallerRunsThread thread = new CallerRunsThread(run, name, false);
    thread.runsDiskActors = false;
    return thread;
  }

  /**
   * Creates a thread of a disk dispatcher's pool. Only such a thread runs disk reads inline. It
   * queues no actor of another dispatcher behind disk work, because a hung disk would stop it too.
   */
  static CallerRunsThread forDiskPool(Runnable run, String name, SpareThreads spare) {
    return forDiskPool(run, name, spare, System::nanoTime);
  }

  static CallerRunsThread forDiskPool(
      Runnable run, String name, SpareThreads spare, LongSupplier nanoClock) {
    CallerRunsThread thread = new CallerRunsThread(run, name, true, nanoClock);
    thread.isDiskPoolThread = true;
    thread.spareThreads = Optional.of(spare);
    return thread;
  }

  /**
   * Runs an action, and also the tasks that it submits if the current thread can enter inline mode.
   */
  public static void runInlineIfPossible(Runnable action) {
    if (Thread.currentThread() instanceof CallerRunsThread t && !t.runningInline) {
      t.runInline(action);
    } else {
      action.run();
    }
  }

  /** Runs an action and the tasks that it submits. Must be called on this thread. */
  public void runInline(Runnable action) {
    if (Thread.currentThread() != this || runningInline) {
      throw new IllegalStateException(
          "inline mode must be entered on its own thread, and cannot nest");
    }
    runningInline = true;
    activity = Activity.DISK_WORK;
    try {
      action.run();
      runTasks();
    } finally {
      runningInline = false;
      offloadToPools();
    }
  }

  private void runTasks() {
    long startNanos = nanoClock.getAsLong();
    // After a slow sync or read, a pool thread must not wake another one only to send the reply.
    boolean restartsLimit = isDiskPoolThread;
    for (int n = 0; n < MAX_TASKS; n++) {
      Task next = tasks.poll();
      if (next != null) {
        activity = next.mayUseDisk() ? Activity.DISK_WORK : Activity.OTHER;
        if (next.mayUseDisk() && blockingStep != null && blockingStep.isOfNestedActor()) {
          offloadBlockingStep();
        }
        run(next);
      } else if (blockingStep != null) {
        BlockingStep step = blockingStep;
        blockingStep = null;
        activity = step.isRead() ? Activity.DISK_WORK : Activity.OTHER;
        step.inline().run();
        if (restartsLimit) {
          restartsLimit = false;
          startNanos = nanoClock.getAsLong();
        }
      } else {
        return;
      }
      if (nanoClock.getAsLong() - startNanos > MAX_NANOS) {
        return;
      }
    }
  }

  private static void run(Task task) {
    try {
      task.task().run();
    } catch (Throwable t) {
      // Rethrow in the pool, which has the exception handler.
      task.pool()
          .execute(
              () -> {
                throw t;
              });
    }
  }

  /**
   * Moves the current thread's queued tasks to their pools. Call it before blocking, since the
   * thread might otherwise wait for one of those tasks.
   */
  public static void beforeWaiting() {
    if (Thread.currentThread() instanceof CallerRunsThread t && t.runningInline) {
      t.offloadToPools();
    }
  }

  /**
   * Runs an action that waits for another node, whose answer may need a thread of this one's disk
   * pool.
   */
  public static void whileWaitingForPeer(Runnable waiting) {
    Optional<SpareThreads> spare =
        Thread.currentThread() instanceof CallerRunsThread t ? t.spareThreads : Optional.empty();
    spare.ifPresent(threads -> threads.add(1));
    try {
      beforeWaiting();
      waiting.run();
    } finally {
      spare.ifPresent(threads -> threads.add(-1));
    }
  }

  /** Joins a reply of another node; see {@link #whileWaitingForPeer}. */
  public static <T> T awaitPeer(CompletableFuture<T> reply) {
    if (!reply.isDone()) {
      whileWaitingForPeer(reply::join);
    }
    return reply.join();
  }

  private void offloadBlockingStep() {
    if (blockingStep != null) {
      BlockingStep step = blockingStep;
      blockingStep = null;
      step.fallback().run();
    }
  }

  private void offloadToPools() {
    offloadBlockingStep();
    for (Task t = tasks.poll(); t != null; t = tasks.poll()) {
      t.pool().execute(t.task());
    }
  }

  /** Queues a task on the current thread if it is in inline mode; returns whether it was queued. */
  public static boolean tryEnqueue(Runnable task, Executor pool) {
    return Thread.currentThread() instanceof CallerRunsThread t
        && !t.isDiskPoolThread
        && t.add(task, pool);
  }

  private boolean add(Runnable task, Executor pool) {
    return runningInline && tasks.size() < MAX_TASKS && tasks.add(new Task(task, pool, true));
  }

  /**
   * As {@link #tryEnqueue}, for an actor that never blocks. A thread of a disk pool runs it ahead
   * of all disk work: at once if that work has woken it, and otherwise as its next task.
   */
  static boolean tryRunNonBlockingActor(Runnable mailbox, Executor pool) {
    return Thread.currentThread() instanceof CallerRunsThread t
        && t.runningInline
        && (t.isDiskPoolThread ? t.runAhead(new Task(mailbox, pool, false)) : t.add(mailbox, pool));
  }

  private boolean runAhead(Task actor) {
    return switch (activity) {
      case DISK_WORK -> {
        activity = Activity.NESTED;
        try {
          run(actor);
        } finally {
          activity = Activity.DISK_WORK;
        }
        yield true;
      }
      case NESTED -> false;
      case OTHER -> tasks.size() < MAX_TASKS && tasks.offerFirst(actor);
    };
  }

  /** As {@link #tryEnqueue}, for an actor that may wait for a disk. */
  static boolean tryEnqueueDiskActor(Runnable mailbox, Executor pool) {
    return Thread.currentThread() instanceof CallerRunsThread t
        && t.runsDiskActors
        && t.add(mailbox, pool);
  }

  /**
   * Runs a disk read as the current thread's blocking step if possible, and otherwise in the pool.
   */
  public static void readInlineOrInPool(Runnable read, Executor pool) {
    Runnable inPool = () -> pool.execute(read);
    if (!(Thread.currentThread() instanceof CallerRunsThread t
        && t.isDiskPoolThread
        && t.addBlocking(read, inPool, true))) {
      inPool.run();
    }
  }

  /**
   * Queues a blocking step on the current thread if it is in inline mode.
   *
   * @param inline runs on this thread when no task is left
   * @param fallback runs instead if the thread does not get that far; must not block
   * @return whether one of the two will run soon
   */
  public static boolean tryEnqueueBlocking(Runnable inline, Runnable fallback) {
    return Thread.currentThread() instanceof CallerRunsThread t
        && t.addBlocking(inline, fallback, false);
  }

  private boolean addBlocking(Runnable inline, Runnable fallback, boolean isRead) {
    if (!runningInline || !mayBlock) {
      return false;
    }
    if (blockingStep == null) {
      blockingStep = new BlockingStep(inline, fallback, isRead, activity == Activity.NESTED);
      return true;
    }
    return blockingStep.inline() == inline;
  }
}
