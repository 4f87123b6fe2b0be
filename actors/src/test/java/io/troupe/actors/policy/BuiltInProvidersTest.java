package io.troupe.actors.policy;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BuiltInProvidersTest {
  public interface Service {}

  public static final class Implementation implements Service {}

  @Test
  void keepsItsProvidersWhenAnUpgradeReplacesTheirList(@TempDir Path installed) throws Exception {
    Path services = Files.createDirectories(installed.resolve("META-INF/services"));
    Path list = services.resolve(Service.class.getName());
    Files.writeString(list, Implementation.class.getName());
    URL[] classPath = {
      installed.toUri().toURL(), Service.class.getProtectionDomain().getCodeSource().getLocation()
    };
    try (var loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
      Class<?> service = loader.loadClass(Service.class.getName());
      Object first = BuiltInProviders.create(service).getFirst();

      Files.writeString(list, "io.troupe.OnlyInTheNextRelease");

      Object second = BuiltInProviders.create(service).getFirst();
      assertThat(second).hasSameClassAs(first).isNotSameAs(first);
    }
  }
}
