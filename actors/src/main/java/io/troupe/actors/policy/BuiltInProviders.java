package io.troupe.actors.policy;

import java.util.List;
import java.util.ServiceLoader;

/**
 * Finds the implementations that Troupe's own modules list in {@code META-INF/services}.
 *
 * <p>Each list is read once per process. A {@link ServiceLoader} opens the jar again by its path,
 * where an upgrade or a rebuild may have put another version since the process started.
 */
public final class BuiltInProviders {
  private static final ClassValue<List<ServiceLoader.Provider<?>>> PROVIDERS =
      new ClassValue<>() {
        @Override
        protected List<ServiceLoader.Provider<?>> computeValue(Class<?> service) {
          return List.copyOf(
              ServiceLoader.load(service, service.getClassLoader()).stream().toList());
        }
      };

  private BuiltInProviders() {}

  /** Returns a new instance of each implementation. */
  public static <T> List<T> create(Class<T> service) {
    return PROVIDERS.get(service).stream().map(provider -> service.cast(provider.get())).toList();
  }
}
