package io.troupe.actors.carry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class CallerRunsThreadTest {
  /** Collects tasks without running them. */
  private final BlockingQueue<Runnable> pool = new LinkedBlockingQueue<>();

  private final List<String> ran = new ArrayList<>();
  private final AtomicLong nanoClock = new AtomicLong();

  @Test
  void runsSubmittedTasksInOrder() throws Exception {
    runInline(
        () -> {
          execute(
              () -> {
                execute(() -> ran.add("third"));
                ran.add("first");
              });
          execute(() -> ran.add("second"));
        });

    assertThat(ran).containsExactly("first", "second", "third");
    assertThat(pool).isEmpty();
  }

  @Test
  void offloadsEndlessTaskChain() throws Exception {
    var count = new AtomicInteger();
    runInline(
        () ->
            execute(
                new Runnable() {
                  @Override
                  public void run() {
                    count.incrementAndGet();
                    execute(this);
                  }
                }));

    assertThat(count).hasValueBetween(1, CallerRunsThread.MAX_TASKS);
    assertThat(pool).hasSize(1);
  }

  @Test
  void offloadsTasksAfterTimeLimit() throws Exception {
    runInline(
        () -> {
          execute(() -> nanoClock.addAndGet(CallerRunsThread.MAX_NANOS + 1));
          execute(() -> ran.add("rest"));
        });

    assertThat(ran).isEmpty();
    assertThat(pool).hasSize(1);
  }

  @Test
  void aDiskPoolThreadContinuesAfterOneSlowSync() throws Exception {
    Runnable second = slowStep(() -> ran.add("after the second"));
    Runnable first =
        slowStep(() -> CallerRunsThread.tryEnqueueBlocking(second, () -> ran.add("fallback")));

    onDiskPoolThread(() -> CallerRunsThread.tryEnqueueBlocking(first, () -> ran.add("fallback")));

    assertThat(ran).containsExactly("synced", "synced");
    assertThat(pool).hasSize(1);
  }

  @Test
  void aDiskPoolThreadRunsANonBlockingActorBeforeItsDiskWorkContinues() throws Exception {
    onDiskPoolThread(
        () -> {
          wakeNonBlocking(
              () -> {
                ran.add("member");
                wakeNonBlocking(() -> ran.add("another member"));
              });
          ran.add("disk work");
        });

    assertThat(ran).containsExactly("member", "disk work");
    assertThat(pool).as("the actor that would wait behind the disk work").hasSize(1);
  }

  @Test
  void aNonBlockingActorFollowsASyncAndOvertakesDiskActors() throws Exception {
    Runnable sync =
        () -> {
          CallerRunsThread.tryEnqueueDiskActor(() -> ran.add("replica"), pool::add);
          wakeNonBlocking(() -> ran.add("member"));
          ran.add("log unlocked");
        };

    onDiskPoolThread(() -> CallerRunsThread.tryEnqueueBlocking(sync, () -> ran.add("fallback")));

    assertThat(ran).containsExactly("log unlocked", "member", "replica");
    assertThat(pool).isEmpty();
  }

  @Test
  void aReadDoesNotHoldBackANonBlockingActorThatItWakes() throws Exception {
    Runnable read =
        () -> {
          wakeNonBlocking(() -> ran.add("member"));
          ran.add("next block");
        };

    onDiskPoolThread(() -> CallerRunsThread.readInlineOrInPool(read, pool::add));

    assertThat(ran).containsExactly("member", "next block");
  }

  @Test
  void theSyncOfANonBlockingActorDoesNotWaitForQueuedDiskWork() throws Exception {
    onDiskPoolThread(
        () -> {
          wakeNonBlocking(
              () ->
                  CallerRunsThread.tryEnqueueBlocking(
                      () -> ran.add("inline"), () -> ran.add("log thread")));
          CallerRunsThread.tryEnqueueDiskActor(() -> ran.add("replica"), pool::add);
        });

    assertThat(ran).containsExactly("log thread", "replica");
  }

  private void wakeNonBlocking(Runnable actor) {
    if (!CallerRunsThread.tryRunNonBlockingActor(actor, pool::add)) {
      pool.add(actor);
    }
  }

  private void onDiskPoolThread(Runnable action) throws InterruptedException {
    Thread thread =
        CallerRunsThread.forDiskPool(
            () -> CallerRunsThread.runInlineIfPossible(action),
            "disk",
            new SpareThreads(),
            nanoClock::get);
    thread.start();
    thread.join();
  }

  /** A blocking step that exceeds the time limit, and then wakes an actor. */
  private Runnable slowStep(Runnable actor) {
    return () -> {
      ran.add("synced");
      nanoClock.addAndGet(CallerRunsThread.MAX_NANOS + 1);
      CallerRunsThread.tryEnqueueDiskActor(actor, pool::add);
    };
  }

  @Test
  void keepsABoundedNumberOfTasks() throws Exception {
    runInline(
        () -> {
          for (int i = 0; i < 3 * CallerRunsThread.MAX_TASKS; i++) {
            execute(() -> ran.add("a task"));
          }
        });

    assertThat(ran.size() + pool.size()).isEqualTo(3 * CallerRunsThread.MAX_TASKS);
    assertThat(ran).hasSizeLessThanOrEqualTo(CallerRunsThread.MAX_TASKS);
  }

  @Test
  void rethrowsTaskFailureInPool() throws Exception {
    runInline(
        () -> {
          execute(
              () -> {
                throw new IllegalStateException("of the task");
              });
          execute(() -> ran.add("next"));
        });

    assertThat(ran).containsExactly("next");
    assertThat(pool).hasSize(1);
    assertThatThrownBy(() -> pool.remove().run()).hasMessage("of the task");
  }

  @Test
  void runsBlockingStepAfterQueuedTasks() throws Exception {
    runInline(
        () -> {
          assertThat(
                  CallerRunsThread.tryEnqueueBlocking(
                      () -> step("step"), () -> ran.add("elsewhere")))
              .isTrue();
          execute(() -> execute(() -> ran.add("second")));
          execute(() -> ran.add("first"));
        });

    assertThat(ran).containsExactly("first", "second", "step", "behind step");
  }

  private void step(String name) {
    ran.add(name);
    execute(() -> ran.add("behind " + name));
  }

  @Test
  void runsFallbackAfterTimeLimit() throws Exception {
    runInline(
        () -> {
          execute(
              () -> {
                CallerRunsThread.tryEnqueueBlocking(
                    () -> ran.add("here"), () -> ran.add("elsewhere"));
                nanoClock.addAndGet(CallerRunsThread.MAX_NANOS + 1);
              });
        });

    assertThat(ran).containsExactly("elsewhere");
  }

  @Test
  void acceptsOneBlockingStepAndCoalescesRepeats() throws Exception {
    Runnable one = () -> ran.add("one");
    runInline(
        () -> {
          assertThat(CallerRunsThread.tryEnqueueBlocking(one, () -> {})).isTrue();
          assertThat(CallerRunsThread.tryEnqueueBlocking(one, () -> {})).isTrue();
          assertThat(CallerRunsThread.tryEnqueueBlocking(() -> ran.add("other"), () -> {}))
              .isFalse();
        });

    assertThat(ran).containsExactly("one");
  }

  @Test
  void offloadsTasksBeforeWaiting() throws Exception {
    runInline(
        () -> {
          CallerRunsThread.tryEnqueueBlocking(() -> ran.add("here"), () -> ran.add("elsewhere"));
          execute(() -> ran.add("task"));
          CallerRunsThread.beforeWaiting();
          ran.add("waited");
          execute(() -> ran.add("afterwards"));
        });

    assertThat(ran).containsExactly("elsewhere", "waited", "afterwards");
    assertThat(pool).hasSize(1);
  }

  @Test
  void offloadsTasksWhenActionThrows() throws Exception {
    var thrown = new AtomicBoolean();
    onCallerRunsThread(
        thread -> {
          try {
            thread.runInline(
                () -> {
                  execute(() -> ran.add("rest"));
                  throw new IllegalStateException("of the errand");
                });
          } catch (IllegalStateException e) {
            thrown.set(true);
          }
          thread.runInline(() -> execute(() -> ran.add("next errand")));
        });

    assertThat(thrown).isTrue();
    assertThat(ran).containsExactly("next errand");
    assertThat(pool).hasSize(1);
  }

  @Test
  void threadsOutsideInlineModeUseThePool() throws Exception {
    assertThat(CallerRunsThread.tryEnqueue(() -> {}, pool::add)).isFalse();
    assertThat(CallerRunsThread.tryEnqueueBlocking(() -> {}, () -> {})).isFalse();

    onCallerRunsThread(
        thread -> {
          assertThat(CallerRunsThread.tryEnqueue(() -> {}, pool::add)).isFalse();
          assertThat(CallerRunsThread.tryEnqueueBlocking(() -> {}, () -> {})).isFalse();
        });
  }

  @Test
  void nonBlockingThreadRejectsBlockingSteps() throws Exception {
    onCallerRunsThread(
        false,
        thread ->
            thread.runInline(
                () -> {
                  assertThat(CallerRunsThread.tryEnqueueBlocking(() -> {}, () -> {})).isFalse();
                  assertThat(CallerRunsThread.tryEnqueue(() -> {}, pool::add)).isTrue();
                }));
  }

  private void execute(Runnable task) {
    Executor elsewhere = pool::add;
    if (!CallerRunsThread.tryEnqueue(task, elsewhere)) {
      elsewhere.execute(task);
    }
  }

  private void runInline(Runnable action) throws Exception {
    onCallerRunsThread(thread -> thread.runInline(action));
  }

  private interface Body {
    void run(CallerRunsThread thread);
  }

  private void onCallerRunsThread(Body body)
      throws InterruptedException, ExecutionException, TimeoutException {
    onCallerRunsThread(true, body);
  }

  private void onCallerRunsThread(boolean blocks, Body body)
      throws InterruptedException, ExecutionException, TimeoutException {
    var outcome = new CompletableFuture<Boolean>();
    var thread =
        new CallerRunsThread(
            () -> {
              try {
                body.run((CallerRunsThread) Thread.currentThread());
                outcome.complete(true);
              } catch (Throwable t) {
                outcome.completeExceptionally(t);
              }
            },
            "carrying",
            blocks,
            nanoClock::get);
    thread.setDaemon(true);
    thread.start();
    outcome.get(10, TimeUnit.SECONDS);
  }
}
