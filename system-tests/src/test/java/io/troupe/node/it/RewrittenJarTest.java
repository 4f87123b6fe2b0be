package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.troupe.actors.serialization.RecordFactory;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** The build rewrites the classes of the node's jar, whereas unit tests run the original ones. */
final class RewrittenJarTest {
  @Test
  void theJvmVerifiesEveryClassAndEveryRecordIsAFactory()
      throws IOException, ClassNotFoundException {
    assumeFalse(TroupeProcess.JAR.isEmpty(), "the tests run without the jar");
    List<Class<?>> records = new ArrayList<>();

    try (URLClassLoader loader =
        new URLClassLoader(
            new URL[] {Path.of(TroupeProcess.JAR).toUri().toURL()},
            ClassLoader.getPlatformClassLoader())) {
      for (String name : rewrittenClasses()) {
        verified(name, loader).filter(Class::isRecord).ifPresent(records::add);
      }

      Class<?> factory = loader.loadClass(RecordFactory.class.getName());
      assertThat(records).isNotEmpty().allMatch(factory::isAssignableFrom);
    }
  }

  /** Empty for a class of Pekko that needs an optional library. */
  private static Optional<Class<?>> verified(String name, ClassLoader loader)
      throws ClassNotFoundException {
    try {
      Class<?> type = Class.forName(name, false, loader);
      var unused = type.getDeclaredConstructors(); // links the class, which verifies it
      return Optional.of(type);
    } catch (NoClassDefFoundError missing) {
      assertThat(name).as("a class that needs %s", missing).startsWith("org.apache.pekko.");
      return Optional.empty();
    }
  }

  private static List<String> rewrittenClasses() throws IOException {
    try (ZipFile zip = new ZipFile(TroupeProcess.JAR)) {
      return zip.stream()
          .map(ZipEntry::getName)
          .filter(path -> path.matches("(io/troupe|org/apache/pekko|scala|picocli)/.*\\.class"))
          .map(path -> path.replaceFirst("\\.class$", "").replace('/', '.'))
          .toList();
    }
  }
}
