package io.troupe.actors.carry;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A thread that runs, one after the other, the tasks that its errand sets off in carried
 * dispatchers ({@link CarriedExecutor}), instead of waking threads of their pools for them. It goes
 * on when what it began is answered: an actor that is handed to a pool in between takes the next
 * request there, too. What is left when that takes too long goes to the pools.
 *
 * <p>A step that blocks, such as the sync of a log, comes last, when no task is left: nobody waits
 * for what this thread holds back.
 */
public final class CarryingThread extends Thread {
  /** A create takes about ten; what is beyond is for a pool. */
  static final int MAX_TASKS = 64;

  /** How long it goes on before the pools take over; a blocking step may take it longer. */
  static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private record Task(Runnable task, Executor pool) {}

  private record Step(Runnable here, Runnable elsewhere) {}

  private final ArrayDeque<Task> tasks = new ArrayDeque<>();
  private final LongSupplier nanoClock;
  private final boolean blocks;
  private boolean takesDiskActors = true;
  private boolean isOfDiskPool;
  private @Nullable Step last;
  private boolean carrying;

  public CarryingThread(Runnable run, String name) {
    this(run, name, true);
  }

  /**
   * Of somebody for whom more may come at any time.
   *
   * @param blocks whether it takes steps that block, too: what comes meanwhile has to wait
   */
  public CarryingThread(Runnable run, String name, boolean blocks) {
    this(run, name, blocks, System::nanoTime);
  }

  CarryingThread(Runnable run, String name, boolean blocks, LongSupplier nanoClock) {
    super(run, name);
    this.blocks = blocks;
    this.nanoClock = nanoClock;
  }

  /**
   * Creates a thread that must never wait for a disk, such as a network poller. It takes no
   * blocking steps, and leaves the actors of a disk dispatcher to their pool.
   */
  public static CarryingThread forPoller(Runnable run, String name) {
    CarryingThread thread = new CarryingThread(run, name, false);
    thread.takesDiskActors = false;
    return thread;
  }

  /**
   * Creates a thread of a disk dispatcher's pool. Only such a thread takes reads of the disk. It
   * takes no actors of other dispatchers, because a hung disk would stop them too.
   */
  static CarryingThread forDiskPool(Runnable run, String name) {
    CarryingThread thread = new CarryingThread(run, name);
    thread.isOfDiskPool = true;
    return thread;
  }

  /** Runs an errand, and also what that sets off if the calling thread is free to carry it. */
  public static void carryIfPossible(Runnable errand) {
    if (Thread.currentThread() instanceof CarryingThread t && !t.carrying) {
      t.carry(errand);
    } else {
      errand.run();
    }
  }

  /** Runs an errand and what that sets off. To be called on this thread. */
  public void carry(Runnable errand) {
    if (Thread.currentThread() != this || carrying) {
      throw new IllegalStateException("for the thread itself, one errand at a time");
    }
    carrying = true;
    try {
      errand.run();
      runTasks();
    } finally {
      carrying = false;
      handOver();
    }
  }

  private void runTasks() {
    long begun = nanoClock.getAsLong();
    for (int n = 0; n < MAX_TASKS; n++) {
      Task next = tasks.poll();
      if (next != null) {
        run(next);
      } else if (last != null) {
        Step step = last;
        last = null;
        step.here().run();
      } else {
        return;
      }
      if (nanoClock.getAsLong() - begun > MAX_NANOS) {
        return;
      }
    }
  }

  private static void run(Task task) {
    try {
      task.task().run();
    } catch (Throwable t) {
      // As if it had been thrown there: the pool has the handler for it.
      task.pool()
          .execute(
              () -> {
                throw t;
              });
    }
  }

  /**
   * To be called before the calling thread waits for something: what it carries goes to the pools,
   * since that may be what it would wait for.
   */
  public static void beforeWaiting() {
    if (Thread.currentThread() instanceof CarryingThread t && t.carrying) {
      t.handOver();
    }
  }

  private void handOver() {
    if (last != null) {
      Step step = last;
      last = null;
      step.elsewhere().run();
    }
    for (Task t = tasks.poll(); t != null; t = tasks.poll()) {
      t.pool().execute(t.task());
    }
  }

  /** Leaves a task to the calling thread, if that carries something. */
  public static boolean take(Runnable task, Executor pool) {
    return Thread.currentThread() instanceof CarryingThread t
        && !t.isOfDiskPool
        && t.add(task, pool);
  }

  private boolean add(Runnable task, Executor pool) {
    return carrying && tasks.size() < MAX_TASKS && tasks.add(new Task(task, pool));
  }

  /** As {@link #take}, for an actor that may wait for a disk. */
  static boolean takeDiskActor(Runnable mailbox, Executor pool) {
    return Thread.currentThread() instanceof CarryingThread t
        && t.takesDiskActors
        && t.add(mailbox, pool);
  }

  /** Runs a read of the disk as the last step of the calling thread, or else in the pool. */
  public static void readLast(Runnable read, Executor pool) {
    Runnable inPool = () -> pool.execute(read);
    if (!(Thread.currentThread() instanceof CarryingThread t
        && t.isOfDiskPool
        && takeLast(read, inPool))) {
      inPool.run();
    }
  }

  /**
   * Leaves a step that blocks to the calling thread, if that carries something.
   *
   * @param here run by this thread when no task is left
   * @param elsewhere run instead, when it does not come to that; does not block
   * @return whether one of both will be run soon
   */
  public static boolean takeLast(Runnable here, Runnable elsewhere) {
    if (!(Thread.currentThread() instanceof CarryingThread t) || !t.carrying || !t.blocks) {
      return false;
    }
    if (t.last == null) {
      t.last = new Step(here, elsewhere);
      return true;
    }
    return t.last.here() == here;
  }
}
