package io.troupe.actors.policy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls one policy so that its faults cannot harm the caller. A plug-in runs on its own bounded
 * pool of threads under a time limit; a built-in policy runs on the caller's thread. An exception,
 * a timeout or an invalid answer is logged and listed, and gives an empty result. Thread-safe.
 *
 * @param <P> the policy's interface
 */
public final class PolicyGuard<P> {
  private static final Logger LOG = LoggerFactory.getLogger(PolicyGuard.class);

  /** Calls beyond this fail at once. */
  private static final int MAX_QUEUED_CALLS = 4_096;

  private static final int MAX_FAULT_LENGTH = 300;
  private static final Duration THREAD_IDLE_TIME = Duration.ofSeconds(30);

  /**
   * Checks an answer. It runs under the guard too, because the answer may be an object of the
   * plug-in.
   */
  public interface Validator<T> {
    /** Returns what is wrong with an answer, such as "chose an OSD twice"; empty if it is valid. */
    Optional<String> problemOf(T answer);
  }

  private final LoadedPolicy loaded;
  private final P policy;
  private final Duration timeout;
  private final PolicyFaultTracker faults;
  private final LongSupplier nanoClock;
  private final ThreadPoolExecutor threads;

  PolicyGuard(
      LoadedPolicy loaded, P policy, Duration timeout, int maxThreads, LongSupplier nanoClock) {
    this.loaded = loaded;
    this.policy = policy;
    this.timeout = timeout;
    this.faults = new PolicyFaultTracker(nanoClock);
    this.nanoClock = nanoClock;
    // Platform threads, because an endless loop in a virtual thread would occupy a shared carrier.
    this.threads =
        new ThreadPoolExecutor(
            maxThreads,
            maxThreads,
            THREAD_IDLE_TIME.toSeconds(),
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MAX_QUEUED_CALLS),
            task -> {
              Thread thread =
                  Thread.ofPlatform().daemon().name("plugin-" + loaded.name()).unstarted(task);
              thread.setContextClassLoader(loaded.instance().getClass().getClassLoader());
              return thread;
            });
    threads.allowCoreThreadTimeOut(true);
  }

  public PolicyStatus status() {
    return new PolicyStatus(
        loaded.kind(), loaded.name(), loaded.source(), loaded.hash(), faults.fault());
  }

  /** Like {@link #callAsync}, but waits for the answer: for a plug-in, up to its time limit. */
  public <T> Optional<T> call(
      Function<? super P, ? extends T> question, Validator<? super T> validator) {
    return this.<T>callAsync(question, validator).toCompletableFuture().join();
  }

  /**
   * Asks the policy. The stage never fails, and completes within the time limit.
   *
   * @param question should pass only immutable values to the policy, and copy a collection that the
   *     policy returns
   * @return empty if the policy failed or is suspended
   */
  public <T> CompletionStage<Optional<T>> callAsync(
      Function<? super P, ? extends T> question, Validator<? super T> validator) {
    return this.<T>answer(question, validator)
        .thenApply(
            result ->
                result instanceof Result.Ok<T>(T answer) ? Optional.of(answer) : Optional.empty());
  }

  /**
   * Like {@link #callAsync}, with the kind of a failure: EAGAIN if the policy is slow or suspended,
   * so that a later call may get an answer, and EIO if it has thrown or answered wrongly.
   */
  public <T> CompletionStage<Result<T>> answer(
      Function<? super P, ? extends T> question, Validator<? super T> validator) {
    long startedAtNanos = nanoClock.getAsLong();
    if (loaded.isBuiltIn()) {
      return CompletableFuture.completedFuture(
          conclude(this.<T>ask(question, validator), startedAtNanos));
    }
    // A login may wait for its user, as for a second factor. That must not lock out the others.
    if (!loaded.kind().isForLogins() && !faults.admitsCall()) {
      return CompletableFuture.completedFuture(Result.failed(Errno.EAGAIN, "is suspended"));
    }
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    FutureTask<Boolean> task =
        new FutureTask<>(() -> answer.complete(this.<T>ask(question, validator)));
    try {
      threads.execute(task);
    } catch (RejectedExecutionException e) {
      answer.complete(
          Result.failed(Errno.EBUSY, "is too slow: " + MAX_QUEUED_CALLS + " calls are waiting"));
    }
    return answer
        .completeOnTimeout(
            Result.failed(Errno.ETIMEDOUT, "did not answer within " + timeout.toMillis() + " ms"),
            timeout.toNanos(),
            TimeUnit.NANOSECONDS)
        .thenApply(
            result -> {
              if (isTimeout(result)) {
                task.cancel(true);
                threads.remove(task);
              }
              return conclude(result, startedAtNanos);
            });
  }

  /** Reports a fault that only the caller can see, such as an answer that came too late to use. */
  public void reportFault(String cause) {
    var unused = conclude(Result.failed(Errno.EINVAL, cause), nanoClock.getAsLong());
  }

  private <T> Result<T> ask(
      Function<? super P, ? extends T> question, Validator<? super T> validator) {
    try {
      T answer = question.apply(policy);
      Optional<String> problem =
          answer == null ? Optional.of("returned null") : validator.problemOf(answer);
      return problem.isPresent() ? Result.failed(Errno.EINVAL, problem.get()) : Result.ok(answer);
    } catch (
        Throwable e) { // A plug-in's StackOverflowError or LinkageError must not stop the node.
      return Result.failed(Errno.EIO, describe(e));
    }
  }

  /**
   * Names the exception and the plug-in's line. Omits the message for logins, where it may quote a
   * credential.
   */
  private String describe(Throwable e) {
    boolean seesSecrets = loaded.kind().isForLogins();
    String classLoader = loaded.instance().getClass().getClassLoader().getName();
    String where =
        Arrays.stream(e.getStackTrace())
            .filter(frame -> Objects.equals(frame.getClassLoaderName(), classLoader))
            .findFirst()
            .map(frame -> " at " + frame.getFileName() + ":" + frame.getLineNumber())
            .orElse("");
    return "threw "
        + e.getClass().getName()
        + where
        + (seesSecrets || e.getMessage() == null ? "" : ": " + e.getMessage());
  }

  private <T> Result<T> conclude(Result<T> result, long startedAtNanos) {
    return switch (result) {
      case Result.Ok<T> _ -> {
        faults.onSuccess();
        yield result;
      }
      case Result.Failed<T>(Errno errno, String detail) -> {
        String cause = printable(detail.substring(0, Math.min(detail.length(), MAX_FAULT_LENGTH)));
        boolean isReported =
            switch (errno) {
              case ETIMEDOUT -> faults.onTimeout(cause, startedAtNanos);
              case EBUSY -> faults.onFault(cause);
              default -> faults.onBadAnswer(cause);
            };
        if (isReported) {
          LOG.warn(
              "kind={} policy={} source={} event=policy-failed cause=\"{}\"",
              loaded.kind().label(),
              loaded.name(),
              loaded.source(),
              cause);
        }
        yield Result.failed(
            errno == Errno.ETIMEDOUT || errno == Errno.EBUSY ? Errno.EAGAIN : Errno.EIO, cause);
      }
    };
  }

  private static boolean isTimeout(Result<?> result) {
    return result instanceof Result.Failed<?> f && f.errno() == Errno.ETIMEDOUT;
  }

  /** Sanitizes a plug-in's text for use as a quoted log value. */
  private static String printable(String text) {
    return text.replaceAll("[^ -~]|\"", "?");
  }
}
