package io.troupe.node.plugins;

import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs a plug-in's startup code under a time limit, so that a start fails with the cause instead of
 * hanging.
 */
public final class PluginInitializer {
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  private PluginInitializer() {}

  /**
   * Returns the result of the code.
   *
   * @param location names the plug-in's file in an error
   * @throws PluginException if the code throws or does not return in time
   */
  public static <T> T call(String location, Class<?> plugin, Callable<T> code) {
    return call(location, plugin, code, TIMEOUT);
  }

  static <T> T call(String location, Class<?> plugin, Callable<T> code, Duration timeout) {
    FutureTask<T> task = new FutureTask<>(code);
    Thread thread = Thread.ofPlatform().daemon().name("plugin-startup").unstarted(task);
    thread.setContextClassLoader(plugin.getClassLoader());
    thread.start();
    try {
      return task.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      Throwable cause = e;
      while ((cause instanceof ExecutionException
              || cause instanceof InvocationTargetException
              || cause instanceof ExceptionInInitializerError)
          && cause.getCause() != null) {
        cause = cause.getCause();
      }
      throw new PluginException(
          "%s: %s failed to start%s: %s"
              .formatted(
                  location,
                  plugin.getName(),
                  lineIn(cause.getStackTrace()),
                  cause.toString().replaceAll("\\s+", " ")));
    } catch (TimeoutException e) {
      throw new PluginException(
          "%s: %s did not start within %d s; it is still waiting%s"
              .formatted(
                  location, plugin.getName(), timeout.toSeconds(), lineIn(thread.getStackTrace())));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new PluginException(location + ": interrupted");
    } finally {
      task.cancel(true);
    }
  }

  private static String lineIn(StackTraceElement[] stack) {
    return Arrays.stream(stack)
        .filter(frame -> PluginClassLoader.NAME.equals(frame.getClassLoaderName()))
        .findFirst()
        .map(frame -> " at " + frame.getFileName() + ":" + frame.getLineNumber())
        .orElse("");
  }
}
