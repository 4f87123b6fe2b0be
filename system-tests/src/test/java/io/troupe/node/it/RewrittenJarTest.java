package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.serialization.RecordFactory;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** The build rewrites the classes of the node's jar, whereas unit tests run the original ones. */
final class RewrittenJarTest {
  @Test
  void theJvmVerifiesEveryClassAndEveryRecordIsAFactory()
      throws IOException, ClassNotFoundException {
    Path jar =
        Path.of(
            ShellRunner.run(Path.of(".."), "TROUPE_BUILD=no TROUPE_PRINT_JAR=node bin/troupe")
                .strip());
    List<Class<?>> records = new ArrayList<>();

    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader())) {
      for (String name : rewrittenClasses(jar)) {
        Class<?> type = Class.forName(name, false, loader);
        var unused = type.getDeclaredConstructors(); // links the class, which verifies it
        if (type.isRecord()) {
          records.add(type);
        }
      }

      Class<?> factory = loader.loadClass(RecordFactory.class.getName());
      assertThat(records).isNotEmpty().allMatch(factory::isAssignableFrom);
    }
  }

  /** Omits Pekko, parts of which need optional libraries. */
  private static List<String> rewrittenClasses(Path jar) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      return zip.stream()
          .map(ZipEntry::getName)
          .filter(path -> path.matches("(io/troupe|scala)/.*\\.class"))
          .map(path -> path.replaceFirst("\\.class$", "").replace('/', '.'))
          .toList();
    }
  }
}
